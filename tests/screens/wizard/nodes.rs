//! The Nodes page, as people type and paste into it.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use quorate::{
    cluster::Release,
    logic::{machine_list::parse_machine, survey::Facts},
    runtime::ssh::connect::RootAccess,
    ui::screen::{
        Context, Effect, Job, Model, Msg, PageId, update,
        wizard::{
            WizardJob, WizardProgress, WizardResult,
            answers::{
                draft::Draft,
                etcd,
                nodes::{LoginResult, LoginStage, SshRoute},
            },
            pages::welcome::MenuItem,
        },
    },
};

use super::navigation::{self as wizard, logged_in};
use crate::{assert_shows, draw, snapshot, ui_text, words};

/// Arrows, `⌫` and `⌦` stand for their keys, `⎋` for Esc, and a capital letter after `^` for Ctrl.
pub(super) fn press(model: &mut Model, keys: &str) -> Vec<Effect> {
    let mut effects = Vec::new();
    let mut keys = keys.chars();
    while let Some(ch) = keys.next() {
        let key = match ch {
            '\n' => KeyCode::Enter.into(),
            '\t' => KeyCode::Tab.into(),
            '↑' => KeyCode::Up.into(),
            '↓' => KeyCode::Down.into(),
            '⌫' => KeyCode::Backspace.into(),
            '⌦' => KeyCode::Delete.into(),
            '⎋' => KeyCode::Esc.into(),
            '^' => {
                let letter = keys.next().expect("a letter").to_ascii_lowercase();
                KeyEvent::new(KeyCode::Char(letter), KeyModifiers::CONTROL)
            }
            ch => KeyCode::Char(ch).into(),
        };
        effects.extend(update(model, Msg::Key(key)));
    }
    effects
}

pub(super) fn typed(keys: &str) -> Model {
    let mut model = Model::from(Context { page: PageId::NODES, ..Context::default() });
    press(&mut model, keys);
    model
}

fn pasted(text: &str) -> Model {
    let mut model = typed("");
    update(&mut model, Msg::Paste(text.to_owned()));
    model
}

fn lines(model: &Model) -> String {
    model
        .answers
        .nodes
        .filled_rows()
        .map(|row| row.entry.line.as_str())
        .collect::<Vec<_>>()
        .join(", ")
}

pub(super) fn members(model: &Model) -> String {
    let members = model.answers.nodes.members().expect("valid rows");
    members.iter().map(|(name, ip)| format!("{name} {ip}")).collect::<Vec<_>>().join(", ")
}

/// Ends the lookup of a line; an empty address is none.
pub(super) fn resolve(model: &mut Model, line: &str, address: &str) {
    let machine = Box::new(parse_machine(line).expect("a machine"));
    let route = SshRoute {
        host: machine.ssh_host(),
        login: machine.login.clone(),
        address: address.parse().ok(),
        ..SshRoute::default()
    };
    update(model, Msg::Progress(WizardProgress::RouteResolved { machine, route }.into()));
}

fn finish(model: &mut Model, address: &str, login: LoginResult) {
    let address = address.parse().expect("an address");
    update(model, Msg::Done(WizardResult::LoginFinished { address, login }.into()));
}

pub(super) fn log_in(model: &mut Model, address: &str, hostname: &str) {
    let facts = Facts { hostname: hostname.to_owned(), ..Facts::assumed(Release::Trixie) };
    finish(model, address, logged_in(RootAccess::Sudo, 9, Some(Box::new(facts))));
}

pub(super) fn fail(model: &mut Model, address: &str, stage: LoginStage) {
    finish(
        model,
        address,
        LoginResult::Failed { stage, reason: format!("{address} refused the connection") },
    );
}

fn three_machines() -> Model {
    let mut model = typed("db1.example.org\nadmin@192.0.2.12:2222\n192.0.2.13\n");
    resolve(&mut model, "db1.example.org", "192.0.2.11");
    log_in(&mut model, "192.0.2.11", "db1");
    log_in(&mut model, "192.0.2.12", "db2");
    fail(&mut model, "192.0.2.13", LoginStage::NewKey);
    model
}

fn long_error() -> Model {
    typed("198.19.30.134-132\n")
}

fn aliases() -> Model {
    let mut model = pasted("etcd-a\netcd-b.lab.example\netcd-c\n");
    resolve(&mut model, "etcd-a", "192.0.2.1");
    resolve(&mut model, "etcd-c", "");
    model
}

fn many_notes() -> Model {
    pasted(&(1..=15).map(|n| format!("n{n} 192.0.2.{n} 203.0.113.{n}\n")).collect::<String>())
}

pub(crate) fn states() -> [Model; 5] {
    [typed(""), three_machines(), long_error(), aliases(), many_notes()]
}

#[test]
fn the_page() {
    snapshot("nodes", wizard::nodes());
    snapshot("nodes-empty", typed(""));
    snapshot("nodes-three", three_machines());
    snapshot("nodes-long-error", long_error());
    snapshot("nodes-aliases", aliases());
}

#[test]
fn typed_and_pasted_text_give_the_same_rows() {
    for (text, expected) in [
        ("rocky1\napp1\nweb1\nqa1\n", "rocky1, app1, web1, qa1"),
        ("192.0.2.1\n192.0.2.2\n", "192.0.2.1, 192.0.2.2"),
        ("ubuntu@192.0.2.1\n192.0.2.2:2222\n", "ubuntu@192.0.2.1, 192.0.2.2:2222"),
        ("db1 192.0.2.1\n", "192.0.2.1"),
        ("db1 db2 db3\n", "db1, db2, db3"),
        ("db[1-2]\ndb7\n", "db1, db2, db7"),
        ("ssh -p 2222 jo@db1\n", "jo@db1:2222"),
    ] {
        assert_eq!(lines(&typed(text)), expected);
        assert_eq!(ui_text(&typed(text)), ui_text(&pasted(text)));
    }
}

#[test]
fn a_pasted_list_keeps_the_other_rows_and_one_host_goes_to_the_cursor() {
    let mut model = typed("db1\njo@");
    for text in ["db2\n", "db3\rdb4\r", "db4 db5"] {
        update(&mut model, Msg::Paste(text.to_owned()));
    }
    assert_eq!(lines(&model), "db1, jo@db2, db3, db4, db5");
}

#[test]
fn correcting_a_row_never_destroys_it() {
    for (keys, expected) in [
        ("↑⌫4\n", "a 192.0.2.1, b 192.0.2.4"),
        ("↑ ↓", "a 192.0.2.1, b 192.0.2.2"),
        ("↑⌦↓", "a 192.0.2.1, b 192.0.2.2"),
        ("↑\t2\t⌫9\n", "a 192.0.2.1, b2 192.0.2.9"),
        ("↑↑^U\n", "b 192.0.2.2"),
        ("↑↑^U\n↑^Y\n", "a 192.0.2.1, b 192.0.2.2"),
        ("192.0.2.3\tc\n", "a 192.0.2.1, b 192.0.2.2, c 192.0.2.3"),
        ("c\t192.0.2.3\n", "a 192.0.2.1, b 192.0.2.2, c 192.0.2.3"),
        ("gate\tc\t192.0.2.3\n", "a 192.0.2.1, b 192.0.2.2, c 192.0.2.3"),
    ] {
        let model = typed(&format!("a 192.0.2.1\nb 192.0.2.2\n{keys}"));
        assert_eq!((model.page, members(&model).as_str()), (PageId::NODES, expected), "{keys}");
    }
}

#[test]
fn tab_reaches_continue() {
    assert_shows(&typed("192.0.2.1-3\n\t"), "▸ Continue");
}

#[test]
fn enter_corrects_the_handouts_typo_once_it_is_shown() {
    let mut model = typed("192.0.2.352380\n");
    assert_shows(&model, "Enter changes it to 192.0.2.35.");
    press(&mut model, "↓↑");
    assert_eq!(lines(&model), "192.0.2.352380");
    press(&mut model, "\n192.0.2.36\n");
    assert_eq!(lines(&model), "192.0.2.35, 192.0.2.36");
}

#[test]
fn a_fast_user_gets_on_as_soon_as_the_names_are_looked_up() {
    assert_ne!(typed("192.0.2.1\n192.0.2.2\n192.0.2.3\n\n").page, PageId::NODES);

    for (later_keys, address, stays) in [
        ("", "192.0.2.2", false),
        ("\n", "192.0.2.2", false),
        ("", "", true),
        ("d", "192.0.2.2", true),
        ("↑", "192.0.2.2", true),
    ] {
        let mut model = typed(&format!("db1\ndb2\n\n{later_keys}"));
        resolve(&mut model, "db1", "192.0.2.1");
        assert_eq!(model.page, PageId::NODES);
        resolve(&mut model, "db2", address);
        assert_eq!(model.page == PageId::NODES, stays, "{later_keys:?} {address}");
    }
}

#[test]
fn a_late_result_changes_no_text_and_no_other_machine() {
    let mut model = typed("db1\t");
    resolve(&mut model, "db1", "192.0.2.1");
    log_in(&mut model, "192.0.2.1", "oak");
    press(&mut model, "⌫7\n");
    assert_eq!(members(&model), "db7 192.0.2.1");

    let mut model = typed("db1\n↑⌫2\n");
    resolve(&mut model, "db2", "192.0.2.2");
    resolve(&mut model, "db1", "192.0.2.1");
    assert_eq!(members(&model), "db2 192.0.2.2");
}

#[test]
fn a_changed_or_failed_row_is_tried_again() {
    let mut model = typed("192.0.2.1:222\n");
    let effects = press(&mut model, "↑2\n");
    assert!(
        matches!(&effects[..], [Effect::CancelLogins, Effect::Job(Job::Wizard(WizardJob::TryLogin(request)))]
        if request.machine.login.port == Some(2222))
    );

    fail(&mut model, "192.0.2.1", LoginStage::Connect);
    assert_shows(&model, "✗ 192.0.2.1 refused the connection.");
    assert!(press(&mut model, "↑↓↑").is_empty());
    assert!(matches!(
        press(&mut model, "\n")[..],
        [Effect::Job(Job::Wizard(WizardJob::TryLogin(_)))]
    ));
}

#[test]
fn a_member_gets_its_machines_name_even_on_a_later_page() {
    for (host_names, expected) in [
        (["oak", "PG_2", "elm"], ["oak", "pg-2", "mine"]),
        (["debian", "debian", "debian"], ["member-1", "db2", "mine"]),
        (["localhost", "mine", "elm"], ["member-1", "db2", "mine"]),
        (["db2", "db2", "elm"], ["member-1", "member-2", "mine"]),
    ] {
        let mut model = typed("192.0.2.1\ndb2.example.org\nmine 192.0.2.3\n\n");
        resolve(&mut model, "db2.example.org", "192.0.2.2");
        assert_ne!(model.page, PageId::NODES);
        for (name, n) in host_names.into_iter().zip(1..) {
            log_in(&mut model, &format!("192.0.2.{n}"), name);
        }
        let [first, second, third] = expected;
        assert_eq!(
            members(&model),
            format!("{first} 192.0.2.1, {second} 192.0.2.2, {third} 192.0.2.3")
        );
    }
}

#[test]
fn the_cluster_is_named_after_its_members_until_the_user_names_it() {
    for (names, expected) in [
        (["pg-01", "pg-02"], "pg-etcd"),
        (["n1", "n2"], "etcd"),
        (["icc-etcd-1", "icc-etcd-2"], "icc-etcd"),
    ] {
        let mut model = typed("192.0.2.1-3\n\n");
        log_in(&mut model, "192.0.2.1", names[0]);
        log_in(&mut model, "192.0.2.2", names[1]);
        assert_eq!(etcd::cluster(&model.answers).expect("a cluster").name.as_str(), expected);
    }

    let mut model = typed("");
    model.answers.etcd.field_mut(etcd::Setting::Name).set("shop");
    press(&mut model, "db[1-2] 192.0.2.1-2\n");
    assert_eq!(etcd::cluster(&model.answers).expect("a cluster").name.as_str(), "shop");
}

#[test]
fn the_cluster_file_has_each_login_and_a_shared_user_once() {
    let cluster = etcd::cluster(&three_machines().answers).expect("a cluster");
    let logins: Vec<_> = cluster
        .members
        .iter()
        .map(|member| (member.ssh_host.as_deref(), member.login.user.as_deref(), member.login.port))
        .collect();
    assert_eq!(
        logins,
        [
            (Some("db1.example.org"), None, None),
            (None, Some("admin"), Some(2222)),
            (None, None, None)
        ]
    );

    let cluster = etcd::cluster(&typed("jo@192.0.2.1-3\n\n").answers).expect("a cluster");
    assert_eq!(cluster.login.user.as_deref(), Some("jo"));
    assert!(cluster.members.iter().all(|member| member.login.user.is_none()));
}

#[test]
fn forwarded_ports_ask_for_the_members_addresses() {
    for keys in ["192.0.2.1\n192.0.2.2\n", "192.0.2.1-2\n"] {
        let mut model = pasted("a 127.0.0.1:2222\nb 127.0.0.1:2200\n");
        assert_shows(&model, "Type the address for the other members.");
        press(&mut model, keys);
        assert_eq!(members(&model), "a 192.0.2.1, b 192.0.2.2");
    }
}

#[test]
fn an_unknown_name_takes_an_address_after_it() {
    let mut model = typed("db1\n");
    resolve(&mut model, "db1", "");
    assert_shows(&model, "type the address after it");
    press(&mut model, "\n 192.0.2.1\n");
    assert_eq!(members(&model), "db1 192.0.2.1");
}

#[test]
fn a_mistake_is_explained_and_keeps_the_user_on_the_page() {
    for (keys, error) in [
        ("N1 192.0.2.1", "The name contains 'N'"),
        ("n1 192.0.2.300", "\"192.0.2.300\" is not an IP address"),
        ("n1 0.0.0.0", "cannot be reached from other machines"),
        ("192.0.2.1\n127.0.0.2", "cannot be reached from other machines"),
        ("n1 192.0.2.1\nn1 192.0.2.2", "Another machine is named n1."),
        ("n1 192.0.2.1\nn2 192.0.2.1", "Another machine has the address 192.0.2.1."),
        ("192.0.2.99\n192.0.2.1-15", "That makes 16 machines; the limit is 15."),
        ("ssh -J gate db1", "Put the rest into ~/.ssh/config."),
        ("192.0.2.1\t\t192.0.2.7-8", "These are 2 addresses for 1 machine."),
        ("", "For example"),
    ] {
        let model = typed(&format!("{keys}\n\n\n"));
        assert_eq!(model.page, PageId::NODES, "{keys}");
        assert_shows(&model, &words(error));
    }
}

#[test]
fn an_error_is_never_cut_off() {
    let mut model = long_error();
    let error = model.answers.nodes.members().expect_err("a bad address");
    for (width, height) in [(60, 16), (80, 24), (120, 40), (200, 50)] {
        update(&mut model, Msg::Resized(width, height));
        let screen = draw(&model, width, height).backend().to_string();
        let table: Vec<_> = screen.lines().filter_map(|line| line.split('│').nth(1)).collect();
        assert!(words(&table.join(" ")).contains(&words(&error)), "{screen}");
    }
}

#[test]
fn the_page_shows_choices_limits_and_refusals() {
    assert_shows(&many_notes(), "n1: took 192.0.2.1, not 203.0.113.1. Help has the rest");
    for (text, expected) in [
        (
            (1..=16).map(|n| format!("192.0.2.{n} ")).collect(),
            "Skipped 192.0.2.16 (the limit is 15 rows).",
        ),
        ("x".repeat(64 * 1024 + 1), "the text is 65 KiB, and the limit is 64 KiB."),
        ("n1.lab.example ansible_private_key_file='{{ key }}'\n".to_owned(), "its value."),
    ] {
        assert_shows(&pasted(&text), expected);
    }
}

#[test]
fn a_field_stops_growing_when_a_long_paste_arrives_as_keys() {
    let mut model = pasted(&"y".repeat(4095));
    press(&mut model, "z");
    assert_shows(&model, "yyyz");
    press(&mut model, "abc");
    assert_shows(&model, "yyyz ");
    assert_shows(&model, "The text is cut off: a field takes 4096 characters.");
}

#[test]
fn a_field_refuses_a_very_long_paste() {
    for text in ["[".repeat(60_000), "a ".repeat(30_000), "[".repeat(4097)] {
        let mut model = pasted(&text);
        assert_shows(&model, &format!("has {} characters, and a field takes 4096.", text.len()));
        press(&mut model, "n1\n");
        assert_eq!(lines(&model), "n1");
    }

    let longest = pasted(&"[".repeat(4096));
    assert_shows(&longest, "[[[[");
    assert_eq!(longest.notice, None);
}

#[test]
fn the_user_chooses_between_several_lists() {
    let text = "public_ips = [203.0.113.1, 203.0.113.2]\nprivate_ips = [192.0.2.1, 192.0.2.2]";
    for (keys, expected) in
        [("\n", "192.0.2.1, 192.0.2.2"), ("↓\n", "203.0.113.1, 203.0.113.2"), ("⎋", "")]
    {
        let mut model = pasted(text);
        assert_shows(&model, "private_ips: 192.0.2.1 and 1 more");
        press(&mut model, keys);
        assert_eq!(lines(&model), expected);
    }
}

#[test]
fn a_draft_keeps_found_names_and_a_half_typed_line() {
    let mut model = three_machines();
    press(&mut model, "192.0.2.14");
    let text = serde_json::to_string(&Draft::unless_empty(&model, &model.answers)).expect("JSON");

    let mut resumed = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    resumed.pages.wizard.welcome.unfinished = serde_json::from_str(&text).expect("a draft");
    resumed.pages.wizard.welcome.select(&resumed.cx, &resumed.answers, &MenuItem::ResumeDraft);
    press(&mut resumed, "\n");
    assert_eq!(lines(&resumed), "db1.example.org, admin@192.0.2.12:2222, 192.0.2.13, 192.0.2.14");
    assert!(members(&resumed).starts_with("db1 192.0.2.11, db2 192.0.2.12, "));
}

#[test]
fn tab_lists_addresses_and_backspace_returns_to_the_line_above() {
    assert_eq!(
        lines(&typed("192.0.2.1\t192.0.2.2\t192.0.2.3\n")),
        "192.0.2.1, 192.0.2.2, 192.0.2.3"
    );
    assert_eq!(lines(&typed("192.0.2.1\n⌫⌫7\n")), "192.0.2.7");
    assert_eq!(lines(&typed("192.0.2.1\nx⌫⌫⌫")), "192.0.2.1");
}
