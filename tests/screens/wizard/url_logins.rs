//! The password in a mirror's URL, wherever the screen could show or store it.

use quorate::ui::screen::{
    Model,
    wizard::answers::{draft::Draft, etcd::Setting},
};

use super::navigation as wizard;
use crate::{
    cluster::edits::{type_text, unreadable, upgrading},
    draw, enter,
};

const URL: &str = "https://jo:Zq9@m.example";
const HIDDEN: &str = "https://…@m.example";

/// The largest layout, which must not show the password's beginning.
#[track_caller]
fn checked_screen(model: &Model) -> String {
    let screen = draw(model, 200, 60).backend().to_string();
    assert!(!screen.contains(":Z"), "{screen}");
    screen
}

#[test]
fn the_wizard_asks_again_for_the_login_that_its_draft_leaves_out() {
    let mut model = wizard::etcd();
    model.answers.etcd.field_mut(Setting::Source).set(URL);
    assert!(!checked_screen(&model).contains("do not commit"));
    assert_eq!(Draft::unless_empty(&model, &model.answers).expect("a draft").etcd.source, HIDDEN);

    model.answers.etcd.field_mut(Setting::Source).set(HIDDEN);
    assert!(enter(&mut model).is_empty(), "nothing is saved");
    assert!(checked_screen(&model).contains("login was not saved"));
}

#[test]
fn an_upgrade_hides_the_password_after_every_key() {
    let mut model = upgrading();
    type_text(&mut model, "\t");
    for ch in URL.chars() {
        type_text(&mut model, &ch.to_string());
        checked_screen(&model);
    }
    let screen = checked_screen(&model);
    assert!(screen.contains(HIDDEN) && !screen.contains("do not commit"), "{screen}");
}

#[test]
fn a_file_that_its_password_breaks_is_shown_without_it() {
    let mut model = unreadable();
    model.pages.run.unreadable.file = Some(format!("source = \"{}\"", URL.replace('9', "\" 9")));
    assert!(checked_screen(&model).contains(HIDDEN));
}
