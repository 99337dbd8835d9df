use std::path::PathBuf;

use crossterm::event::{KeyCode, KeyEvent};

use super::*;
use crate::{
    runtime::ssh::{
        connect::{AuthMethod, RootAccess},
        host_keys::EntryLocation,
        prompt::{HostKeyStatus, PresentedHostKey, Reply},
    },
    ui::screen::{
        Choice, Context, Job, JobResult, Model, Msg, pages::access::status::row_status,
        status_line, update,
    },
};

fn fake_fingerprint(letter: char) -> String {
    format!("SHA256:{}", letter.to_string().repeat(43))
}

fn press(model: &mut Model, code: KeyCode) -> Vec<Effect> {
    update(model, Msg::Key(KeyEvent::from(code)))
}

fn type_in(model: &mut Model, text: &str) {
    text.chars().for_each(|ch| drop(press(model, KeyCode::Char(ch))));
}

/// The open page, with three members whose host keys are new.
fn open_page() -> (Model, Vec<Effect>) {
    let mut model = Model::from(Context { page: PageId::Nodes, ..Context::default() });
    update(&mut model, Msg::Paste("n1 10.0.0.1\nn2 10.0.0.2\nn3 10.0.0.3".to_owned()));
    for n in 1..=3 {
        let reason = "its host key is not known".to_owned();
        let login = LoginResult::Failed { stage: LoginStage::NewKey, reason };
        update(&mut model, Msg::Done(JobResult::LoginFinished { address: address(n), login }));
    }
    model.answers.nodes.form.focus = model.answers.nodes.form.fields.len();
    let effects = press(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Access);
    (model, effects)
}

fn address(n: u8) -> Address {
    format!("10.0.0.{n}").parse().unwrap()
}

fn host_key_prompt(n: u8, fingerprint: String) -> Prompt {
    Prompt::HostKey {
        host: format!("10.0.0.{n}"),
        address: None,
        key_type: "ssh-ed25519".to_owned(),
        fingerprint,
        replaces: None,
    }
}

/// The open page, with the keys a, b and c waiting to be confirmed.
fn with_pending_keys() -> Model {
    let (mut model, _) = open_page();
    for (n, letter) in [(1, 'a'), (2, 'b'), (3, 'c')] {
        update(
            &mut model,
            Msg::Prompt { id: n.into(), prompt: host_key_prompt(n, fake_fingerprint(letter)) },
        );
    }
    assert!(model.dialogs.is_empty(), "rows, no dialogs");
    model
}

fn password(is_retry: bool) -> Prompt {
    Prompt::Password {
        user: "ops".to_owned(),
        host: "10.0.0.1".to_owned(),
        is_jump_host: false,
        is_retry,
    }
}

fn accepted_ids(effects: &[Effect]) -> Vec<u64> {
    let accepted_id = |effect: &Effect| match effect {
        Effect::Reply { id, reply: Reply::Yes } => Some(*id),
        _ => None,
    };
    effects.iter().filter_map(accepted_id).collect()
}

fn secrets(effects: &[Effect]) -> Vec<(u64, Vec<u8>)> {
    let secret = |effect: &Effect| match effect {
        Effect::Reply { id, reply: Reply::Secret(secret) } => Some((*id, secret.reveal().to_vec())),
        _ => None,
    };
    effects.iter().filter_map(secret).collect()
}

fn disables_prompts(effects: &[Effect]) -> bool {
    effects.iter().any(|effect| matches!(effect, Effect::AcceptPrompts(false)))
}

#[test]
fn the_page_is_skipped_if_there_is_nothing_to_ask() {
    let (mut model, effects) = open_page();
    assert!(
        matches!(effects.first(), Some(Effect::AcceptPrompts(true))),
        "before anything is tried"
    );
    let started = effects.iter().filter(|e| matches!(e, Effect::Job(Job::TryLogin(_)))).count();
    assert_eq!(started, 3, "all at once");

    for n in 1..=3 {
        let user = "ops".to_owned();
        let root = RootAccess::Sudo;
        let login = LoginResult::LoggedIn {
            caller: None,
            user,
            auth_method: AuthMethod::Password,
            root,
            took_ms: Some(1),
            facts: None,
        };
        update(&mut model, Msg::Done(JobResult::LoginFinished { address: address(n), login }));
    }
    assert!(!has_prompts(&model));
    // Login times are discarded, because they include the user's typing.
    let is_untimed =
        |login: &LoginResult| matches!(login, LoginResult::LoggedIn { took_ms: None, .. });
    assert!(model.answers.nodes.logins.values().all(is_untimed));

    let effects = press(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Certificates);
    assert!(disables_prompts(&effects));
    press(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Nodes, "it is skipped on the way back, too");

    model.mode = RunMode::Practice;
    let login = LoginResult::Failed { stage: LoginStage::NewKey, reason: String::new() };
    update(&mut model, Msg::Done(JobResult::LoginFinished { address: address(1), login }));
    assert!(!has_prompts(&model));
}

#[test]
fn enter_opens_the_key_comparison_with_cancel_selected() {
    let mut model = with_pending_keys();
    assert_eq!(unconfirmed_count(&model), 3);
    assert_eq!(model.answers.access.focus, Focus::Row("n1".to_owned()));
    press(&mut model, KeyCode::Enter);
    assert!(
        model.dialogs.front().is_some_and(|d| d.presented_key().is_some() && d.selected() == 0)
    );
    assert_eq!(accepted_ids(&press(&mut model, KeyCode::Enter)), Vec::<u64>::new());
    assert_eq!(unconfirmed_count(&model), 3);
    assert_eq!(model.answers.access.focus, Focus::Row("n2".to_owned()), "the next one");
    press(&mut model, KeyCode::Enter);
    press(&mut model, KeyCode::Down);
    assert_eq!(accepted_ids(&press(&mut model, KeyCode::Enter)), [2]);
    assert_eq!(unconfirmed_count(&model), 2);
}

#[test]
fn one_paste_accepts_all_matching_keys_and_reports_the_others() {
    for (text, accepted, differ) in [
        (
            format!(
                "{}\n{}\n{}",
                fake_fingerprint('a'),
                fake_fingerprint('b'),
                fake_fingerprint('c')
            ),
            vec![1, 2, 3],
            vec![],
        ),
        // No key was pasted for the third machine.
        (format!("{}\n{}", fake_fingerprint('a'), fake_fingerprint('b')), vec![1, 2], vec![]),
        // No machine shows the pasted key d, so it must be the third machine's real key.
        (
            format!(
                "{}\n{}\n{}",
                fake_fingerprint('a'),
                fake_fingerprint('b'),
                fake_fingerprint('d')
            ),
            vec![1, 2],
            vec!["10.0.0.3"],
        ),
        (
            format!("{}\n{}", fake_fingerprint('a'), fake_fingerprint('d')),
            vec![1],
            vec!["10.0.0.2", "10.0.0.3"],
        ),
        // A name on the line ties the key to that machine.
        (
            format!("{}\nn2: {}", fake_fingerprint('a'), fake_fingerprint('d')),
            vec![1],
            vec!["10.0.0.2"],
        ),
        // A key pasted for n1 does not count for n2, even though n2 shows it.
        (
            format!("{}\nn1: {}", fake_fingerprint('c'), fake_fingerprint('b')),
            vec![3],
            vec!["10.0.0.1"],
        ),
        // A pasted RSA key cannot contradict an Ed25519 key.
        (
            format!("{}\n2048 {} x (RSA)", fake_fingerprint('a'), fake_fingerprint('d')),
            vec![1],
            vec![],
        ),
    ] {
        let mut model = with_pending_keys();
        let effects = update(&mut model, Msg::Paste(text.clone()));
        assert_eq!(accepted_ids(&effects), accepted, "{text}");
        let keys = model.answers.access.keys.values().filter(|key| key.differs());
        let hosts: Vec<_> = keys.map(|key| key.presented.host.as_str()).collect();
        assert_eq!(hosts, differ, "{text}");
        assert_eq!(unconfirmed_count(&model), 3 - accepted.len());
    }

    let mut model = with_pending_keys();
    update(&mut model, Msg::Paste("hello".to_owned()));
    assert!(model.notice.as_deref().is_some_and(|message| message.contains("No fingerprint")));

    // A paste also works before the key is shown, and while the comparison is open.
    let (mut model, _) = open_page();
    update(&mut model, Msg::Paste(fake_fingerprint('a')));
    assert_eq!(
        accepted_ids(&update(
            &mut model,
            Msg::Prompt { id: 9, prompt: host_key_prompt(1, fake_fingerprint('a')) }
        )),
        [9]
    );

    let mut model = with_pending_keys();
    press(&mut model, KeyCode::Enter);
    assert_eq!(accepted_ids(&update(&mut model, Msg::Paste(fake_fingerprint('a')))), [1]);
    assert!(model.dialogs.is_empty(), "the paste closes the comparison");
}

#[test]
fn promise_a_changed_key_is_never_accepted() {
    let (mut model, _) = open_page();
    let location = EntryLocation { file: PathBuf::from("/home/ops/.ssh/known_hosts"), line: 7 };
    let status = HostKeyStatus::Changed { location, known: fake_fingerprint('z') };
    let host = "10.0.0.2".to_owned();
    let key_type = "ssh-ed25519".to_owned();
    let fingerprint = fake_fingerprint('b');
    let presented =
        PresentedHostKey { host, address: None, key_type, fingerprint, status, user: None };
    update(&mut model, Msg::HostKey(presented));

    // A changed key is rejected even if the pasted fingerprint matches.
    assert!(accepted_ids(&update(&mut model, Msg::Paste(fake_fingerprint('b')))).is_empty());
    for _ in 0..3 {
        press(&mut model, KeyCode::Up);
    }
    assert_eq!(model.answers.access.focus, Focus::Row("n2".to_owned()));
    press(&mut model, KeyCode::Enter);
    let dialog = model.dialogs.front().unwrap();
    assert_eq!(dialog.choices(), [Choice::Cancel]);
    assert!(accepted_ids(&press(&mut model, KeyCode::Enter)).is_empty());
    assert!(!model.answers.access.keys.values().any(|key| key.accepted));
}

#[test]
fn a_key_that_changes_during_the_comparison_is_not_accepted() {
    let mut model = with_pending_keys();
    press(&mut model, KeyCode::Enter);
    press(&mut model, KeyCode::Down);
    let effects = update(
        &mut model,
        Msg::Prompt { id: 7, prompt: host_key_prompt(1, fake_fingerprint('x')) },
    );
    assert!(matches!(effects.as_slice(), [Effect::Reply { id: 1, reply: Reply::No }]));
    assert!(accepted_ids(&press(&mut model, KeyCode::Enter)).is_empty());
    assert_eq!(unconfirmed_count(&model), 3);
}

#[test]
fn no_password_is_sent_before_the_keys_are_settled() {
    let mut model = with_pending_keys();
    update(&mut model, Msg::Prompt { id: 4, prompt: password(false) });
    for _ in 0..4 {
        press(&mut model, KeyCode::Down);
    }
    assert_eq!(model.answers.access.focus, Focus::Secret);

    // Shortcut letters type text in the password field.
    type_in(&mut model, "qwhr");
    assert!(secrets(&press(&mut model, KeyCode::Enter)).is_empty());
    assert!(
        model.notice.as_deref().is_some_and(|message| message.contains("Compare the keys first"))
    );

    update(
        &mut model,
        Msg::Paste(format!(
            "{}\n{}\n{}",
            fake_fingerprint('a'),
            fake_fingerprint('b'),
            fake_fingerprint('c')
        )),
    );
    assert_eq!(model.answers.access.focus, Focus::Secret, "only the password is left");
    assert_eq!(secrets(&press(&mut model, KeyCode::Enter)), [(4, b"qwhr".to_vec())]);
    assert_eq!(model.answers.access.focus, Focus::Continue);

    // A wrong password is asked for again. A pasted one may end in a line break.
    update(&mut model, Msg::Prompt { id: 5, prompt: password(true) });
    assert!(secrets(&press(&mut model, KeyCode::Enter)).is_empty(), "nothing typed");
    update(&mut model, Msg::Paste("hunter2\n".to_owned()));
    assert!(!format!("{model:?}").contains("hunter2"), "a secret is not shown");
    assert_eq!(secrets(&press(&mut model, KeyCode::Enter)), [(5, b"hunter2".to_vec())]);
}

#[test]
fn esc_clears_the_password_then_goes_back_and_leaves_no_login_waiting() {
    let (mut model, _) = open_page();
    update(&mut model, Msg::Prompt { id: 4, prompt: password(false) });
    type_in(&mut model, "abc");
    press(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Access);
    let effects = press(&mut model, KeyCode::Esc);
    assert!(disables_prompts(&effects));
    assert_eq!(model.page, PageId::Nodes);
    assert!(model.answers.access.secrets.is_empty());

    // A prompt sent just before the page closed opens no dialog.
    let effects = update(&mut model, Msg::Prompt { id: 5, prompt: password(false) });
    assert!(disables_prompts(&effects) && model.dialogs.is_empty());

    let mut model = with_pending_keys();
    let effects = press(&mut model, KeyCode::Char('q'));
    assert!(disables_prompts(&effects));
    assert!(effects.iter().any(|effect| matches!(effect, Effect::Exit(_))));
}

#[test]
fn a_login_that_failed_before_the_page_opened_is_retried_once() {
    let (mut model, _) = open_page();
    model.answers.access.attempted.remove(&address(1));
    let refused =
        || LoginResult::Failed { stage: LoginStage::Login, reason: "not let in".to_owned() };
    let effects = update(
        &mut model,
        Msg::Done(JobResult::LoginFinished { address: address(1), login: refused() }),
    );
    assert!(matches!(effects.as_slice(), [Effect::Job(Job::TryLogin(_))]));
    assert!(
        update(
            &mut model,
            Msg::Done(JobResult::LoginFinished { address: address(1), login: refused() })
        )
        .is_empty()
    );
    let row = rows(&model).into_iter().find(|row| row.name == "n1").unwrap();
    assert_eq!(row_status(&row, &model), "Cannot log in to n1; its row shows why. r tries again.");

    model.answers.access.focus = Focus::Continue;
    let retry = press(&mut model, KeyCode::Char('r'));
    assert!(matches!(retry.as_slice(), [Effect::Job(Job::TryLogin(_))]), "r tries it again");
}

#[test]
fn a_jump_hosts_key_is_confirmed_once_for_all_members() {
    let (mut model, _) = open_page();
    let prompt = || Prompt::HostKey {
        host: "bastion".to_owned(),
        address: None,
        key_type: "ssh-ed25519".to_owned(),
        fingerprint: fake_fingerprint('j'),
        replaces: None,
    };
    for id in [11, 12, 13] {
        update(&mut model, Msg::Prompt { id, prompt: prompt() });
    }
    assert_eq!(rows(&model).first().map(|row| row.name.clone()), Some("bastion".to_owned()));
    assert_eq!(unconfirmed_count(&model), 1);
    assert_eq!(accepted_ids(&update(&mut model, Msg::Paste(fake_fingerprint('j')))), [11, 12, 13]);
}

#[test]
fn no_password_is_sent_before_every_machine_has_shown_its_key() {
    let (mut model, _) = open_page();
    let show = |model: &mut Model, n: u8, letter| {
        update(
            model,
            Msg::Prompt { id: n.into(), prompt: host_key_prompt(n, fake_fingerprint(letter)) },
        );
        update(model, Msg::Paste(fake_fingerprint(letter)));
    };
    show(&mut model, 1, 'a');
    show(&mut model, 2, 'b');

    update(&mut model, Msg::Prompt { id: 7, prompt: password(false) });
    type_in(&mut model, "secret");
    assert!(secrets(&press(&mut model, KeyCode::Enter)).is_empty());
    assert!(
        model.notice.as_deref().is_some_and(|message| message.contains("n3")),
        "{:?}",
        model.notice
    );

    // The typed text stays. A passphrase never leaves this computer, so it need not wait.
    let file = PathBuf::from("/home/ops/.ssh/id_ed25519");
    update(&mut model, Msg::Prompt { id: 8, prompt: Prompt::Passphrase { file, is_retry: false } });
    assert!(secrets(&press(&mut model, KeyCode::Enter)).is_empty());
    type_in(&mut model, "open");
    assert_eq!(secrets(&press(&mut model, KeyCode::Enter)), [(8, b"open".to_vec())]);

    // An unreachable machine does not hold up the others.
    let login =
        LoginResult::Failed { stage: LoginStage::Connect, reason: "it does not answer".to_owned() };
    update(&mut model, Msg::Done(JobResult::LoginFinished { address: address(3), login }));
    assert_eq!(secrets(&press(&mut model, KeyCode::Enter)), [(7, b"secret".to_vec())]);
}

#[test]
fn a_jump_host_gets_its_password_before_the_machines_behind_it_show_their_keys() {
    let (mut model, _) = open_page();
    let name = "n3".parse().unwrap();
    model
        .answers
        .nodes
        .routes
        .insert(name, nodes::SshRoute { via: vec!["bastion".to_owned()], ..<_>::default() });
    for (n, letter) in [(1, 'a'), (2, 'b')] {
        update(
            &mut model,
            Msg::Prompt { id: n.into(), prompt: host_key_prompt(n, fake_fingerprint(letter)) },
        );
        update(&mut model, Msg::Paste(fake_fingerprint(letter)));
    }

    update(&mut model, Msg::Prompt { id: 7, prompt: password(false) });
    type_in(&mut model, "secret");
    let user = "ops".to_owned();
    let host = "bastion".to_owned();
    let prompt = Prompt::Password { user, host, is_jump_host: true, is_retry: false };
    update(&mut model, Msg::Prompt { id: 8, prompt });

    // The jump host comes first, and never gets what was typed for another machine.
    assert!(secrets(&press(&mut model, KeyCode::Enter)).is_empty());
    assert!(secrets(&press(&mut model, KeyCode::Enter)).is_empty());
    type_in(&mut model, "way");
    assert_eq!(secrets(&press(&mut model, KeyCode::Enter)), [(8, b"way".to_vec())]);
    assert!(secrets(&press(&mut model, KeyCode::Enter)).is_empty(), "n3 has not shown its key");

    update(&mut model, Msg::Prompt { id: 3, prompt: host_key_prompt(3, fake_fingerprint('c')) });
    update(&mut model, Msg::Paste(fake_fingerprint('c')));
    assert_eq!(secrets(&press(&mut model, KeyCode::Enter)), [(7, b"secret".to_vec())]);
}

#[test]
fn the_age_of_a_key_redraws_the_screen_only_when_its_text_changes() {
    let mut model = with_pending_keys();
    let status_at = |model: &mut Model, ms| {
        update(model, Msg::Tick(std::time::Duration::from_millis(ms)));
        (status_line(model), model.redraw_after().map(|redraw_ms| redraw_ms.as_millis()))
    };
    for (ms, ago, redraw_ms) in [
        (400, "just now", 600),
        (40_300, "40 s ago", 700),
        (61_000, "1 min ago", 59_000),
        (3_600_000, "1 h ago", 3_600_000),
    ] {
        let expected = format!("n1 showed this key {ago}. Nothing secret has been sent to it.");
        assert_eq!(status_at(&mut model, ms), (expected, Some(redraw_ms)));
    }

    // Showing the key again resets its age. With no age on the screen, nothing is redrawn.
    update(&mut model, Msg::Prompt { id: 1, prompt: host_key_prompt(1, fake_fingerprint('a')) });
    assert!(status_at(&mut model, 3_600_000).0.contains("just now"));
    press(&mut model, KeyCode::Enter);
    assert_eq!(model.redraw_after(), None, "the dialog hides the age");
    press(&mut model, KeyCode::Esc);
    for _ in 0..4 {
        press(&mut model, KeyCode::Down);
    }
    assert_eq!((&model.answers.access.focus, model.redraw_after()), (&Focus::Continue, None));
}

#[test]
fn two_members_with_the_same_key_are_reported() {
    let mut model = with_pending_keys();
    assert_eq!(duplicate_keys(&rows(&model)), None);
    update(&mut model, Msg::Prompt { id: 5, prompt: host_key_prompt(3, fake_fingerprint('a')) });
    assert_eq!(duplicate_keys(&rows(&model)), Some(("n1".to_owned(), "n3".to_owned())));
}
