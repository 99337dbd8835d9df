//! The page with the host keys.

use quorate::{
    runtime::ssh::prompt::HostKeyStatus,
    ui::screen::{Model, Msg, PageId, frame::Choice, update, wizard::answers::nodes::LoginStage},
};

use super::{
    FINGERPRINTS, ask, ask_about_key, assert_shows, connecting, fail, host, key_prompt,
    known_hosts, login_users, nodes_page, replies, show_key, show_known_key, type_keys,
};
use crate::{snapshot, ui_text};

const ALL_ACCEPTED: [&str; 3] = ["1 yes", "2 yes", "3 yes"];

pub(crate) fn states() -> Vec<Model> {
    vec![new_keys(), twins(), mismatch(), changed(), known()]
}

pub(crate) fn new_keys() -> Model {
    let mut model = nodes_page();
    for machine in 1..=3 {
        show_key(&mut model, machine, HostKeyStatus::New);
        fail(&mut model, machine, LoginStage::NewKey);
    }
    assert_eq!(login_users(&type_keys(&mut model, "\n")), [None; 3]);
    for machine in 1..=3 {
        ask_about_key(&mut model, machine);
    }
    assert_eq!(model.page, PageId::HOST_KEYS);
    model
}

fn twins() -> Model {
    let mut model = new_keys();
    ask(&mut model, 4, key_prompt(&host(3), FINGERPRINTS[0]));
    model
}

fn mismatch() -> Model {
    let mut model = new_keys();
    paste(&mut model, &format!("{}\n{}: {}", FINGERPRINTS[0], host(2), FINGERPRINTS[3]));
    model
}

/// The second machine's key has this status, and the others are known.
fn with_status(status: HostKeyStatus) -> Model {
    let mut model = new_keys();
    show_known_key(&mut model, 1);
    show_key(&mut model, 2, status);
    show_known_key(&mut model, 3);
    fail(&mut model, 2, LoginStage::ChangedKey);
    model
}

fn changed() -> Model {
    with_status(HostKeyStatus::Changed { location: known_hosts(9), known: FINGERPRINTS[3].into() })
}

fn known() -> Model {
    let mut model = super::login::asked();
    type_keys(&mut model, "\x1b");
    model
}

fn paste(model: &mut Model, text: &str) -> Vec<String> {
    replies(&update(model, Msg::Paste(text.to_owned())))
}

#[test]
fn each_state_of_the_page() {
    for (name, mut model, keys) in [
        ("host-keys", new_keys(), ""),
        ("host-keys-compare", new_keys(), "\n"),
        ("host-keys-twins", twins(), ""),
        ("host-keys-pasted", mismatch(), ""),
        ("host-keys-changed", changed(), ""),
        ("host-keys-both", changed(), "\n"),
        ("host-keys-known", known(), ""),
    ] {
        type_keys(&mut model, keys);
        snapshot(name, model);
    }
}

#[test]
fn a_deliberate_choice_accepts_the_keys() {
    for keys in ["y\n", "yes\n", "←\n", "\nyes\ny\n\t\n"] {
        let mut model = new_keys();
        assert_eq!(replies(&type_keys(&mut model, keys)), ALL_ACCEPTED, "{keys:?}");
        assert_shows(&model, "▸ User");
    }
}

#[test]
fn neither_enter_nor_text_for_the_next_page_accepts_a_key() {
    for keys in ["\n\n\n\n\n\n\n\n", "admin\nqwer-ra1\n\n", "yann\nyes-1234\n", "\nno\n"] {
        let mut model = new_keys();
        assert!(type_keys(&mut model, keys).is_empty(), "{keys:?}");
        assert_eq!(model.page, PageId::HOST_KEYS);
    }
}

#[test]
fn one_accepted_key_of_three_does_not_finish_the_page() {
    let mut model = new_keys();
    assert_eq!(replies(&type_keys(&mut model, "\ny\n\n\n\n")), ["1 yes"]);
    for text in ["▸ Access", "✓ accepted by you", "Accept both", "Not accepted."] {
        assert_shows(&model, text);
    }
}

#[test]
fn a_key_that_arrives_after_the_others_were_accepted_needs_its_own_choice() {
    let mut model = connecting();
    ask_about_key(&mut model, 1);
    ask_about_key(&mut model, 2);
    assert_shows(&model, "Waiting for the host key of");
    assert_eq!(replies(&type_keys(&mut model, "y\n")), ["1 yes", "2 yes"]);

    assert!(ask_about_key(&mut model, 3).is_empty());
    assert!(type_keys(&mut model, "\n\n").is_empty());
    assert_eq!(replies(&type_keys(&mut model, "y\n")), ["3 yes"]);
}

#[test]
fn one_paste_accepts_all_matching_keys_and_reports_the_others() {
    let [first, second, third, other] = FINGERPRINTS;
    for (text, accepted, differing) in [
        (format!("{first}\n{second}\n{third}"), &ALL_ACCEPTED[..], &[][..]),
        (format!("{first}\n{second}"), &["1 yes", "2 yes"], &[]),
        // No machine shows the other key, so it must be the third machine's real key.
        (format!("{first}\n{second}\n{other}"), &["1 yes", "2 yes"], &[3]),
        (format!("{first}\n{other}"), &["1 yes"], &[2, 3]),
        // A name on the line ties the key to that machine, even if another one shows it.
        (format!("{first}\n{}: {other}", host(2)), &["1 yes"], &[2]),
        (format!("{third}\n{}: {second}", host(1)), &["3 yes"], &[1]),
        // An RSA key cannot contradict an Ed25519 key.
        (format!("{first}\n2048 {other} x (RSA)"), &["1 yes"], &[]),
    ] {
        let mut model = new_keys();
        assert_eq!(paste(&mut model, &text), accepted, "{text}");
        assert_eq!(model.page == PageId::ACCESS, accepted.len() == 3);

        let screen = ui_text(&model);
        let marked = (1..=3).filter(|n| screen.contains(&format!("{n}   ✗ not what you pasted")));
        assert_eq!(marked.collect::<Vec<_>>(), differing, "{screen}");
    }
}

#[test]
fn a_paste_works_in_the_comparison_and_before_the_key_is_shown() {
    let mut model = connecting();
    ask_about_key(&mut model, 1);
    paste(&mut model, "hello");
    assert_shows(&model, "No fingerprint found.");

    type_keys(&mut model, "\n");
    assert_eq!(paste(&mut model, &FINGERPRINTS[..3].join("\n")), ["1 yes"]);
    assert!(model.dialogs.is_empty());
    assert_eq!(ask_about_key(&mut model, 2), ["2 yes"]);
}

#[test]
fn yes_leaves_out_a_key_that_differs_from_the_pasted_one() {
    let mut model = mismatch();
    assert_eq!(replies(&type_keys(&mut model, "yes\n")), ["3 yes"]);
    assert_eq!(model.page, PageId::HOST_KEYS);
}

#[test]
fn promise_a_changed_or_revoked_key_is_never_accepted() {
    for mut model in [changed(), with_status(HostKeyStatus::Revoked(known_hosts(9)))] {
        assert!(paste(&mut model, FINGERPRINTS[1]).is_empty());
        assert!(type_keys(&mut model, "yes\n\n").is_empty());
        assert_eq!(model.dialog().expect("a dialog").1.choices(), [Choice::cancel()]);
        assert!(type_keys(&mut model, "y\n").is_empty());
        assert_eq!(model.page, PageId::HOST_KEYS);
    }
}

#[test]
fn a_changed_key_is_a_new_one_once_the_old_one_is_removed() {
    let mut model = changed();
    assert_eq!(login_users(&type_keys(&mut model, "\t\n")), [None]);
    assert!(ask_about_key(&mut model, 2).is_empty());
    assert_shows(&model, "Accept its host key?");
}

#[test]
fn a_key_that_changes_during_the_comparison_is_not_accepted() {
    let mut model = new_keys();
    type_keys(&mut model, "\ny");
    assert_eq!(ask(&mut model, 7, key_prompt(&host(1), FINGERPRINTS[3])), ["1 no"]);
    assert!(type_keys(&mut model, "\n").is_empty());
    assert_shows(&model, "It shows a different key now.");
}
