//! The Access page: the table of host keys, and the field for secrets.

use std::{net::IpAddr, time::Duration};

use crossterm::event::KeyCode;
use quorate::{
    cluster::Address,
    runtime::ssh::{
        connect::{AuthMethod, RootAccess},
        host_keys::EntryLocation,
        prompt::{HostKeyStatus, PresentedHostKey, Prompt},
        ssh_config::UserSource,
    },
    ui::screen::{
        JobResult, Model, Msg, PageId,
        answers::nodes::{LoginResult, LoginStage},
        update,
    },
};

use super::{
    draw, key, snapshot, ui_text,
    wizard::{logged_in, nodes, welcome},
};

const FINGERPRINTS: [&str; 5] = [
    "SHA256:OLTmUuRNp/I3DZ4mDicTZVCko6bQf1wMMy+LEiQIP9I",
    "SHA256:K5AviRHoGBj4yZ1dXZgxlXUE2Q6UXeLo9U7ngcx19jY",
    "SHA256:2FCZCVqjABZaZwNvm1QNa48L4hEkF5w92fc4F85uEY0",
    "SHA256:vX0m9n4WqjL2hT8cRk5sYb1uEo7iPz3aGd6fJtNlQxA",
    "SHA256:e4RkTqY7nHs0WbZl9UvCm2xJdP8gFi5oAa1QzKtLh3M",
];

fn tried(model: &mut Model, last: u8, tried: LoginResult) {
    let address = format!("198.18.30.{last}").parse().expect("an address");
    update(model, Msg::Done(JobResult::LoginFinished { address, login: tried }));
}

fn new_key() -> LoginResult {
    LoginResult::Failed {
        stage: LoginStage::NewKey,
        reason: "its host key is not known".to_owned(),
    }
}

fn saw(model: &mut Model, last: u8, fingerprint: &str, status: HostKeyStatus) {
    let user = ("ops".to_owned(), UserSource::Config("/home/ops/.ssh/config".into()));
    saw_as(model, last, fingerprint, status, user);
}

fn saw_as(
    model: &mut Model,
    last: u8,
    fingerprint: &str,
    status: HostKeyStatus,
    user: (String, UserSource),
) {
    let address: Option<IpAddr> = format!("198.18.30.{last}").parse().ok();
    update(
        model,
        Msg::HostKey(PresentedHostKey {
            host: format!("198.18.30.{last}"),
            address,
            key_type: "ssh-ed25519".to_owned(),
            fingerprint: fingerprint.to_owned(),
            status,
            user: Some(user),
        }),
    );
}

fn known_hosts(line: usize) -> EntryLocation {
    EntryLocation { file: "/home/ops/.ssh/known_hosts".into(), line }
}

/// The Access page with two known host keys and three new ones.
pub(super) fn access() -> Model {
    let mut model = nodes();
    model.home = Some("/home/ops".into());
    key(&mut model, KeyCode::Enter);
    saw(&mut model, 32, FINGERPRINTS[3], HostKeyStatus::Known(known_hosts(7)));
    saw(&mut model, 34, FINGERPRINTS[4], HostKeyStatus::Known(known_hosts(12)));
    tried(&mut model, 35, new_key());
    tried(&mut model, 36, new_key());
    model.answers.nodes.form.focus = model.answers.nodes.form.fields.len();
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Access);
    for (id, (last, fingerprint)) in (0..).zip([33, 35, 36].into_iter().zip(FINGERPRINTS)) {
        saw(&mut model, last, fingerprint, HostKeyStatus::New);
        let ask = Prompt::HostKey {
            host: format!("198.18.30.{last}"),
            address: None,
            key_type: "ssh-ed25519".to_owned(),
            fingerprint: fingerprint.to_owned(),
            replaces: None,
        };
        update(&mut model, Msg::Prompt { id, prompt: ask });
    }
    update(&mut model, Msg::Tick(Duration::from_millis(40_300)));
    model
}

/// The Access page with all host keys accepted, prompting for a password again.
pub(super) fn password() -> Model {
    let mut model = access();
    update(&mut model, Msg::Paste(FINGERPRINTS.join("\n")));
    let (user, host) = ("ops".to_owned(), "198.18.30.33".to_owned());
    update(
        &mut model,
        Msg::Prompt {
            id: 9,
            prompt: Prompt::SudoPassword {
                owner: String::clone(&user),
                user,
                host,
                is_retry: true,
            },
        },
    );
    "xyzzy".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    model
}

#[test]
fn keys_are_compared_at_once() {
    snapshot("access", access());
    let mut model = access();
    key(&mut model, KeyCode::Char('w'));
    snapshot("access-why", model);
    let mut model = access();
    key(&mut model, KeyCode::Enter);
    snapshot("access-compare", model);
    let mut model = access();
    let text = format!(
        "root@icc-etcd-2:~# ssh-keygen -lf x\n256 {} root@icc-etcd-2 (ED25519)\n\
                        256 SHA256:{} root@icc-etcd-4 (ED25519)",
        FINGERPRINTS[0],
        "A".repeat(43)
    );
    update(&mut model, Msg::Paste(text));
    snapshot("access-pasted", model);
}

#[test]
fn a_changed_key_shows_both_and_the_line() {
    let mut model = access();
    let known = FINGERPRINTS[1].to_owned();
    saw(
        &mut model,
        36,
        FINGERPRINTS[2],
        HostKeyStatus::Changed { location: known_hosts(9), known },
    );
    let reason = "its host key is another one".to_owned();
    tried(&mut model, 36, LoginResult::Failed { stage: LoginStage::ChangedKey, reason });
    for _ in 0..3 {
        key(&mut model, KeyCode::Down);
    }
    key(&mut model, KeyCode::Enter);
    snapshot("access-changed", model);
}

#[test]
fn secrets_are_asked_for_on_the_page_and_never_shown() {
    let model = password();
    let shown = ui_text(&model);
    assert!(!shown.contains("xyz") && shown.contains("•••••"), "{shown}");
    snapshot("access-password", model);
    let mut model = password();
    key(&mut model, KeyCode::Enter);
    for last in [33, 35, 36] {
        tried(&mut model, last, logged_in(RootAccess::SudoPassword, 11, None));
    }
    snapshot("access-done", model);
}

#[test]
fn what_is_typed_survives_a_resize() {
    let mut model = password();
    for (columns, rows) in [(60, 16), (120, 40), (40, 10), (80, 24)] {
        update(&mut model, Msg::Resized(columns, rows));
        draw(&model, columns, rows);
    }
    assert!(ui_text(&model).contains("•••••"));
}

#[test]
fn machines_that_show_the_same_key_are_pointed_out() {
    let mut model = access();
    saw(&mut model, 34, FINGERPRINTS[3], HostKeyStatus::Known(known_hosts(12)));
    snapshot("access-twins", model);
}

/// The Access page after the servers have rejected the local user name.
fn refused() -> Model {
    let mut model = pasted("198.18.30.32 198.18.30.33 198.18.30.34");
    let refuse = |model: &mut Model| {
        for (last, fingerprint) in [32, 33, 34].into_iter().zip(FINGERPRINTS) {
            let known = HostKeyStatus::Known(known_hosts(last.into()));
            saw_as(model, last, fingerprint, known, ("kim".to_owned(), UserSource::LocalUser));
            let reason = format!(
                "198.18.30.{last} rejected the login as kim: tried key ~/.ssh/id_ed25519; the \
                 server accepts \
                 publickey, password"
            );
            tried(model, last, LoginResult::Failed { stage: LoginStage::Login, reason });
        }
    };
    refuse(&mut model);
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Access);
    refuse(&mut model);
    model
}

fn pasted(text: &str) -> Model {
    let mut model = welcome();
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Enter);
    update(&mut model, Msg::Paste(text.to_owned()));
    model
}

#[test]
fn a_refused_name_is_answered_with_another_one() {
    snapshot("access-refused", refused());
    let typed = || {
        let mut model = refused();
        "debian".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
        model
    };
    snapshot("access-login", typed());
    let mut model = typed();
    key(&mut model, KeyCode::Enter);
    for last in 32..=34 {
        tried(&mut model, last, logged_in(RootAccess::Sudo, 11, None));
    }
    snapshot("access-as-typed", model);
    // If not all errors fit, the selected machine's error is shown.
    let mut model = refused();
    (0..4).for_each(|_| key(&mut model, KeyCode::Up));
    (0..2).for_each(|_| key(&mut model, KeyCode::Down));
    snapshot("access-reason", model);
    snapshot("nodes-login", pasted("debian@198.18.30.32\ndebian@198.18.30.33"));
}

#[test]
fn a_login_that_began_before_the_page_and_waited_at_a_prompt_has_no_time() {
    let mut model = password();
    model.answers.access.attempted.clear();
    let login = LoginResult::LoggedIn {
        user: "ops".to_owned(),
        auth_method: AuthMethod::Password,
        root: RootAccess::Sudo,
        took_ms: Some(27_500),
        facts: None,
        caller: None,
    };
    tried(&mut model, 33, login);

    let stored =
        &model.answers.nodes.logins[&"198.18.30.33".parse::<Address>().expect("an address")];
    assert!(matches!(stored, LoginResult::LoggedIn { took_ms: None, .. }));
}
