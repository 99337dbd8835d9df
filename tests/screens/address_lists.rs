//! Lists and mistakes in the address fields of the Nodes page.

use crossterm::event::KeyCode;
use quorate::ui::screen::{
    Model, Msg,
    answers::{etcd, nodes},
    update,
};

use super::{draw, edits::type_text, key, snapshot, ui_text, wizard::welcome, words};

/// The Nodes page, with the first address being edited.
fn editing() -> Model {
    let mut model = welcome();
    for code in [KeyCode::Down, KeyCode::Enter, KeyCode::Right, KeyCode::Enter] {
        key(&mut model, code);
    }
    assert!(model.typing() && model.answers.nodes.form.focus == 1);
    model
}

fn rows(model: &Model) -> String {
    let members = nodes::members(&model.answers.nodes.form).expect("valid rows");
    members.iter().map(|(name, ip)| format!("{name} {ip}")).collect::<Vec<_>>().join(", ")
}

#[test]
fn a_list_in_an_address_field_fills_the_rows_and_keeps_their_names() {
    let expected = "db 10.0.0.9, icc-etcd-2 10.0.0.10, icc-etcd-3 10.0.0.11";
    for list in ["10.0.0.9-11", "10.0.0.9, 10.0.0.10 10.0.0.11", "10.0.0.9\r10.0.0.10-10.0.0.11\r"]
    {
        let (mut pasted, mut typed) = (editing(), editing());
        for model in [&mut pasted, &mut typed] {
            model.answers.nodes.form.set(0, "db");
        }
        update(&mut pasted, Msg::Paste(list.to_owned()));
        type_text(&mut typed, &(list.replace('\r', " ") + "\n"));
        for model in [pasted, typed] {
            assert_eq!(rows(&model), expected, "{list}");
            assert!(
                model.answers.nodes.form.on_button() && model.answers.nodes.logins.len() == 3,
                "{list}"
            );
        }
    }
}

#[test]
fn a_list_overwrites_no_other_address_and_adds_rows_up_to_the_limit() {
    let mut model = editing();
    model.answers.nodes.form.set(3, "10.0.0.99");
    type_text(&mut model, "10.0.0.1-15\n");
    assert!(ui_text(&model).contains("15 addresses are too many"), "{}", ui_text(&model));
    type_text(&mut model, "10.0.0.1-6\n");
    let rows = rows(&model);
    assert!(rows.starts_with("icc-etcd-1 10.0.0.1, icc-etcd-2 10.0.0.99, icc-etcd-3 10.0.0.2,"));
    assert!(rows.ends_with("icc-etcd-7 10.0.0.6"), "{rows}");
}

#[test]
fn named_lists_and_ranges_can_be_pasted_anywhere_and_one_address_at_the_cursor() {
    let mut model = editing();
    update(&mut model, Msg::Paste("10.0.0.1\n".to_owned()));
    assert_eq!((model.typing(), model.answers.nodes.form.text(1)), (true, "10.0.0.1"));
    update(&mut model, Msg::Paste("n1 10.0.0.1\nn2 10.0.0.2\n".to_owned()));
    assert_eq!(rows(&model), "n1 10.0.0.1, n2 10.0.0.2");
    update(&mut model, Msg::Paste("10.0.0.7-8".to_owned()));
    assert_eq!(rows(&model), "icc-etcd-1 10.0.0.7, icc-etcd-2 10.0.0.8");
}

fn empty_page() -> Model {
    let mut model = welcome();
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Enter);
    model
}

#[test]
fn three_servers_are_typed_row_by_row_and_nothing_of_the_lab_remains() {
    assert!(!ui_text(&empty_page()).contains("5 members"));
    snapshot("nodes-empty", empty_page());

    let ways: [&[KeyCode]; 3] =
        [&[KeyCode::Enter, KeyCode::Down], &[KeyCode::Down], &[KeyCode::Tab]];
    for to_next_row in ways {
        let mut model = empty_page();
        for n in 1..=3 {
            type_text(&mut model, &format!("db{n}\n192.0.2.{n}"));
            for code in to_next_row {
                key(&mut model, *code);
            }
        }
        let screen = ui_text(&model);
        assert!(screen.contains("db-etcd · 3 members") && !screen.contains("icc"), "{screen}");

        key(&mut model, KeyCode::End);
        key(&mut model, KeyCode::Enter);
        assert_eq!(rows(&model), "db1 192.0.2.1, db2 192.0.2.2, db3 192.0.2.3");
        assert_eq!(model.answers.etcd.folder(), "./db-etcd");
    }
}

#[test]
fn a_name_in_an_empty_address_field_names_the_row() {
    let mut model = editing();
    type_text(&mut model, "db1\n192.0.2.1-2\n");
    assert_eq!(rows(&model), "db1 192.0.2.1, member-2 192.0.2.2");
}

#[test]
fn the_cluster_is_named_after_its_members_until_the_user_names_it() {
    let mut model = empty_page();
    for (names, expected) in
        [("pg-01 pg-02", "pg-etcd"), ("n1 n2", "etcd"), ("icc-etcd-1 icc-etcd-2", "icc-etcd")]
    {
        update(&mut model, Msg::Paste(names.to_owned()));
        assert_eq!(etcd::name(&model), expected);
    }

    model.answers.etcd.field_mut(etcd::Setting::Name).set("shop");
    update(&mut model, Msg::Paste("db1 db2".to_owned()));
    assert_eq!(etcd::name(&model), "shop");
}

#[test]
fn a_new_host_key_is_no_error() {
    let mut model = editing();
    type_text(&mut model, "192.0.2.1\n");
    let reason = "the host key was not accepted".to_owned();
    let login = nodes::LoginResult::Failed { stage: nodes::LoginStage::NewKey, reason };
    model.answers.nodes.logins.insert("192.0.2.1".parse().expect("an address"), login);

    let screen = ui_text(&model);
    assert!(screen.contains("· new") && screen.contains("on the next page"), "{screen}");
    assert!(!screen.contains('✗') && !screen.contains("not accepted"), "{screen}");
}

pub(super) fn long_error() -> Model {
    let mut model = editing();
    type_text(&mut model, "198.19.30.134-132\n");
    model
}

#[test]
fn an_error_is_never_cut_off() {
    snapshot("nodes-long-error", long_error());
    let mut model = long_error();
    let error = nodes::members(&model.answers.nodes.form).expect_err("a bad address");
    for (width, height) in [(60, 16), (80, 24), (120, 40), (200, 50)] {
        for focus in [1, model.answers.nodes.form.fields.len()] {
            model.answers.nodes.form.focus = focus;
            update(&mut model, Msg::Resized(width, height));
            let screen = draw(&model, width, height).backend().to_string();
            assert!(words(&screen).contains(&words(&error)), "{screen}");
        }
    }
}
