//! The Access step. The helpers play the part of three machines' logins.

pub(crate) mod host_keys;
pub(crate) mod login;

use std::sync::Arc;

use crossterm::event::KeyCode;
use quorate::{
    cluster::Address,
    runtime::ssh::{
        connect::RootAccess,
        host_keys::EntryLocation,
        prompt::{HostKeyStatus, PresentedHostKey, Prompt, Reply},
        ssh_config::UserSource,
    },
    ui::screen::{
        Computer, Context, Effect, Job, Model, Msg, PageId, update,
        wizard::{
            WizardJob, WizardResult,
            answers::nodes::{LoginResult, LoginStage},
        },
    },
};

use super::navigation::logged_in;
use crate::{key, ui_text};

const FINGERPRINTS: [&str; 4] = [
    "SHA256:1e80gvfWyvEB8piZATnv2L0iDSjI7C6CMXuXIdMj8Zk",
    "SHA256:gAEjC8cpB6IioyQvovU2HdWbZsRd1ZS0eIWggWj1en4",
    "SHA256:a4cZXuHgf9uwSCy94H2afGTqlnt1n327YUXHTbiRS5E",
    "SHA256:vX0m9n4WqjL2hT8cRk5sYb1uEo7iPz3aGd6fJtNlQxA",
];

fn host(machine: usize) -> String {
    format!("192.0.2.1{machine}")
}

fn address(machine: usize) -> Address {
    host(machine).parse().expect("an address")
}

/// Types one key at a time. `\n` is Enter.
fn type_keys(model: &mut Model, keys: &str) -> Vec<Effect> {
    let code = |ch| match ch {
        '\n' => KeyCode::Enter,
        '\t' => KeyCode::Tab,
        '\x1b' => KeyCode::Esc,
        '↑' => KeyCode::Up,
        '←' => KeyCode::Left,
        '⌫' => KeyCode::Backspace,
        _ => KeyCode::Char(ch),
    };
    keys.chars().flat_map(|ch| update(model, Msg::Key(code(ch).into()))).collect()
}

#[track_caller]
fn assert_shows(model: &Model, text: &str) {
    assert!(ui_text(model).contains(text), "no {text:?} in\n{}", ui_text(model));
}

/// Each reply, as its prompt's ID and the answer.
fn replies(effects: &[Effect]) -> Vec<String> {
    let describe = |effect: &Effect| {
        let Effect::Reply { id, reply } = effect else { return None };
        Some(match reply {
            Reply::Yes => format!("{id} yes"),
            Reply::No => format!("{id} no"),
            Reply::Secret(secret) => format!("{id} {}", String::from_utf8_lossy(secret.reveal())),
        })
    };
    effects.iter().filter_map(describe).collect()
}

/// The user of each login that is started.
fn login_users(effects: &[Effect]) -> Vec<Option<&str>> {
    let users = effects.iter().filter_map(|effect| match effect {
        Effect::Job(Job::Wizard(WizardJob::TryLogin(request))) => {
            Some(request.cluster.login.user.as_deref())
        }
        _ => None,
    });
    users.collect()
}

fn ask(model: &mut Model, id: u64, prompt: Prompt) -> Vec<String> {
    replies(&update(model, Msg::Prompt { id, prompt }))
}

fn key_prompt(host: &str, fingerprint: &str) -> Prompt {
    Prompt::HostKey {
        host: host.to_owned(),
        address: None,
        key_type: "ssh-ed25519".to_owned(),
        fingerprint: fingerprint.to_owned(),
        replaces: None,
    }
}

fn show_key(model: &mut Model, machine: usize, status: HostKeyStatus) -> Vec<String> {
    let key = PresentedHostKey {
        host: host(machine),
        address: Some(address(machine).ip()),
        key_type: "ssh-ed25519".to_owned(),
        fingerprint: FINGERPRINTS[machine - 1].to_owned(),
        status,
        user: Some(("kim".to_owned(), UserSource::LocalUser)),
    };
    replies(&update(model, Msg::HostKey(key)))
}

/// The prompt's ID is the machine's number.
fn ask_about_key(model: &mut Model, machine: usize) -> Vec<String> {
    ask(model, machine as u64, key_prompt(&host(machine), FINGERPRINTS[machine - 1]))
}

fn known_hosts(line: usize) -> EntryLocation {
    EntryLocation { file: "/home/ops/.ssh/known_hosts".into(), line }
}

fn show_known_key(model: &mut Model, machine: usize) -> Vec<String> {
    show_key(model, machine, HostKeyStatus::Known(known_hosts(machine)))
}

fn finish(model: &mut Model, machine: usize, login: LoginResult) -> Vec<Effect> {
    update(
        model,
        Msg::Done(WizardResult::LoginFinished { address: address(machine), login }.into()),
    )
}

fn fail(model: &mut Model, machine: usize, stage: LoginStage) -> Vec<Effect> {
    let reason = format!(
        "{} rejected the login as kim: tried the key ~/.ssh/id_ed25519; the server accepts publickey",
        host(machine)
    );
    finish(model, machine, LoginResult::Failed { stage, reason })
}

fn let_in(model: &mut Model) -> Vec<Effect> {
    (1..=3).flat_map(|n| finish(model, n, logged_in(RootAccess::Sudo, 11, None))).collect()
}

/// The Nodes page with three addresses, whose logins are running.
fn nodes_page() -> Model {
    let home = Some("/home/ops".into());
    let mut model = Model::from(Context {
        page: PageId::NODES,
        computer: Arc::new(Computer { home, ..Computer::default() }),
        ..Context::default()
    });
    update(&mut model, Msg::Paste((1..=3).map(|machine| host(machine) + "\n").collect()));
    model
}

/// The user has continued before any machine has answered.
fn connecting() -> Model {
    let mut model = nodes_page();
    key(&mut model, KeyCode::Enter);
    model
}

#[test]
fn both_pages_are_skipped_if_there_is_nothing_to_ask_and_back_reaches_them() {
    let mut model = nodes_page();
    show_known_key(&mut model, 1);
    let_in(&mut model);
    key(&mut model, KeyCode::Enter);
    assert_shows(&model, "✓ Access ─ ▸ Certificates");

    for page in [PageId::ACCESS, PageId::HOST_KEYS, PageId::NODES] {
        key(&mut model, KeyCode::Esc);
        let_in(&mut model);
        assert_eq!(model.page, page);
    }
}

#[test]
fn running_logins_are_awaited_and_then_the_step_is_skipped() {
    let mut model = connecting();
    assert_shows(&model, "Logging in to the machines.");
    let effects = let_in(&mut model);
    assert_eq!(model.page, PageId::CERTIFICATES);
    assert!(effects.iter().any(|effect| matches!(effect, Effect::AcceptPrompts(false))));
}

#[test]
fn an_unreachable_machine_holds_nothing_up_but_access_is_not_done() {
    let mut model = nodes_page();
    let_in(&mut model);
    fail(&mut model, 3, LoginStage::Connect);
    key(&mut model, KeyCode::Enter);
    assert_shows(&model, "Continue anyway");
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Enter);
    assert_shows(&model, "─ Access ─ ▸ Certificates");
}

#[test]
fn a_login_that_could_not_ask_is_retried_once() {
    let mut model = connecting();
    assert_eq!(login_users(&fail(&mut model, 1, LoginStage::Login)), [None]);
    assert!(fail(&mut model, 1, LoginStage::Login).is_empty());
    assert_eq!(login_users(&type_keys(&mut model, "\n\n")), [None], "Continue tries again");
}

#[test]
fn leaving_the_step_leaves_no_login_waiting() {
    let drops_prompts =
        |effects: &[Effect]| effects.iter().any(|e| matches!(e, Effect::AcceptPrompts(false)));
    let mut model = host_keys::new_keys();
    assert!(drops_prompts(&type_keys(&mut model, "\x1b")));
    assert_eq!(model.page, PageId::NODES);

    let late = Msg::Prompt { id: 5, prompt: key_prompt(&host(1), FINGERPRINTS[0]) };
    assert!(drops_prompts(&update(&mut model, late)) && model.dialogs.is_empty());
}
