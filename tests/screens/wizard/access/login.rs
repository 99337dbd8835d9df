//! The login page.

use quorate::{
    runtime::ssh::prompt::Prompt,
    ui::screen::{
        Context, Effect, Model, Msg, PageId, update,
        wizard::answers::{
            draft::Draft,
            etcd,
            nodes::{LoginResult, LoginStage, SshRoute},
        },
    },
};

use super::{
    FINGERPRINTS, address, ask, ask_about_key, assert_shows, connecting, fail, host, key_prompt,
    let_in, login_users, nodes_page, replies, show_known_key, type_keys,
};
use crate::{draw, snapshot, ui_text};

/// The states that wait for the user. The others end with the next result.
pub(crate) fn states() -> Vec<Model> {
    let mut states = vec![wrong_password(), sudo_refused(), with_key_file(), refused(), done()];
    for model in &mut states {
        type_keys(model, "x⌫");
    }
    states
}

fn password(user: &str, machine: usize, is_retry: bool) -> Prompt {
    Prompt::Password { user: user.to_owned(), host: host(machine), is_jump_host: false, is_retry }
}

fn sudo(owner: &str, is_retry: bool) -> Prompt {
    let user = "admin".to_owned();
    Prompt::SudoPassword { user, owner: owner.to_owned(), host: host(1), is_retry }
}

fn passphrase(is_retry: bool) -> Prompt {
    Prompt::Passphrase { file: "/home/ops/.ssh/id_ed25519".into(), is_retry }
}

/// The host keys are known, and no key has let this computer's user in.
fn opened() -> Model {
    let mut model = nodes_page();
    for machine in 1..=3 {
        show_known_key(&mut model, machine);
        fail(&mut model, machine, LoginStage::Login);
    }
    type_keys(&mut model, "\n");
    model
}

pub(crate) fn asked() -> Model {
    let mut model = opened();
    ask(&mut model, 1, password("kim", 1, false));
    model
}

/// The first machine is checking admin's password.
fn trying() -> Model {
    let mut model = asked();
    type_keys(&mut model, "admin\nqwer\n");
    assert_eq!(ask(&mut model, 2, password("admin", 1, false)), ["2 qwer"]);
    model
}

pub(crate) fn wrong_password() -> Model {
    let mut model = trying();
    assert!(ask(&mut model, 3, password("admin", 1, true)).is_empty());
    model
}

fn sudo_refused() -> Model {
    let mut model = trying();
    assert_eq!(ask(&mut model, 3, sudo("admin", false)), ["3 qwer"]);
    assert!(!ui_text(&model).contains("sudo password"));
    assert!(ask(&mut model, 4, sudo("admin", true)).is_empty());
    model
}

/// The machines take no passwords.
fn refused() -> Model {
    let mut model = opened();
    for machine in 1..=3 {
        fail(&mut model, machine, LoginStage::Login);
    }
    model
}

fn with_key_file() -> Model {
    let mut model = refused();
    assert_eq!(login_users(&type_keys(&mut model, "\t\t\t\n~/cloud.pem\n")), [None; 3]);
    ask(&mut model, 1, Prompt::Passphrase { file: "/home/ops/cloud.pem".into(), is_retry: false });
    model
}

fn done() -> Model {
    let mut model = asked();
    type_keys(&mut model, "ops\n");
    let_in(&mut model);
    model
}

#[test]
fn each_state_of_the_page() {
    snapshot("login", asked());
    snapshot("login-trying", trying());
    snapshot("login-wrong-password", wrong_password());
    snapshot("login-sudo", sudo_refused());
    snapshot("login-refused", refused());
    snapshot("login-key-file", with_key_file());
    snapshot("login-done", done());
}

#[test]
fn the_user_and_the_password_arrive_whenever_the_logins_ask() {
    for keys in ["admin\nqw? r1 \n", "admin\tqw? r1 \n"] {
        let user_entered = "admin\n".len();
        for new_at in user_entered..=keys.len() {
            for old_at in 0..=new_at {
                let mut model = opened();
                let mut sent = replies(&type_keys(&mut model, &keys[..old_at]));
                sent.extend(ask(&mut model, 1, password("kim", 1, false)));
                sent.extend(replies(&type_keys(&mut model, &keys[old_at..new_at])));
                sent.extend(ask(&mut model, 2, password("admin", 1, false)));
                sent.extend(replies(&type_keys(&mut model, &keys[new_at..])));

                sent.retain(|reply| reply != "1 no");
                assert_eq!(sent, ["2 qw? r1 "], "{keys:?} {old_at} {new_at}");
                let_in(&mut model);
                assert_eq!(model.page, PageId::CERTIFICATES);
            }
        }
    }
}

#[test]
fn a_login_that_needs_no_password_does_not_take_the_field_away() {
    let mut model = done();
    assert!(type_keys(&mut model, "qwer").is_empty());
    assert_shows(&model, "▸ Password   ••••");
    type_keys(&mut model, "\n");
    assert_eq!(model.page, PageId::CERTIFICATES);
}

#[test]
fn enter_after_a_wrong_password_sends_nothing_and_keeps_the_error() {
    let mut model = wrong_password();
    assert!(type_keys(&mut model, "\n\n\n").is_empty());
    assert_shows(&model, "refused this user or password.");

    update(&mut model, Msg::Paste("hunter2\n".to_owned()));
    assert!(!format!("{model:?}{}", ui_text(&model)).contains("hunter2"));
    assert_eq!(replies(&type_keys(&mut model, "\n")), ["3 hunter2"]);
    assert!(!format!("{model:?}").contains("hunter2"));
}

#[test]
fn an_empty_password_is_never_sent() {
    let mut model = asked();
    assert!(type_keys(&mut model, "\n\n\n\n").is_empty());
    assert_shows(&model, "Type the password");
}

#[test]
fn typed_text_survives_a_refusal_a_resize_and_back() {
    let mut model = trying();
    type_keys(&mut model, "qu");
    ask(&mut model, 3, password("admin", 1, true));
    for (columns, rows) in [(60, 16), (120, 40), (40, 10), (80, 24)] {
        update(&mut model, Msg::Resized(columns, rows));
        draw(&model, columns, rows);
    }
    assert_eq!(replies(&type_keys(&mut model, "\x1b\n\niet\n")), ["3 quiet"]);
}

#[test]
fn a_password_that_has_ended_one_login_reaches_no_other_machine() {
    let mut model = trying();
    assert!(ask(&mut model, 3, password("admin", 2, false)).is_empty());
    assert!(fail(&mut model, 1, LoginStage::Login).is_empty());
    assert_shows(&model, "refused this user or password.");

    let effects = type_keys(&mut model, "right\n");
    assert_eq!(replies(&effects), ["3 right"]);
    assert_eq!(login_users(&effects), [Some("admin")]);
}

#[test]
fn a_password_is_not_kept_for_another_user() {
    let mut model = asked();
    type_keys(&mut model, "admin\nqwer\n↑2\n");
    assert!(ask(&mut model, 2, password("admin2", 1, false)).is_empty());
}

#[test]
fn sudo_gets_its_own_field_if_it_refuses_the_password_or_wants_roots() {
    let mut wants_roots = trying();
    assert!(ask(&mut wants_roots, 4, sudo("root", false)).is_empty());
    for mut model in [sudo_refused(), wants_roots] {
        assert_eq!(replies(&type_keys(&mut model, "\nother\n")), ["4 other"]);
        assert_shows(&model, "▸ sudo password");
    }
}

#[test]
fn after_a_login_with_a_key_the_password_is_for_sudo() {
    let mut model = opened();
    type_keys(&mut model, "admin\nwrong\n");
    assert_eq!(ask(&mut model, 1, sudo("admin", false)), ["1 wrong"]);
    assert!(ask(&mut model, 2, sudo("admin", true)).is_empty());
    assert_shows(&model, "▸ Password");
    assert_eq!(replies(&type_keys(&mut model, "right\n")), ["2 right"]);
}

#[test]
fn a_passphrase_neither_takes_the_focus_nor_goes_to_a_machine() {
    let mut model = opened();
    type_keys(&mut model, "admin\nqw");
    ask(&mut model, 1, passphrase(false));
    assert_eq!(replies(&type_keys(&mut model, "er\nsesame\n")), ["1 sesame"]);

    ask(&mut model, 2, passphrase(true));
    assert_shows(&model, "That passphrase is wrong.");
    assert_eq!(replies(&type_keys(&mut model, "\n")), ["2 no"], "an empty one skips the key");
    assert_eq!(ask(&mut model, 3, password("admin", 1, false)), ["3 qwer"]);
}

#[test]
fn each_machine_gets_its_own_one_time_code() {
    let mut model = trying();
    for (id, machine) in [(3, 1), (4, 2)] {
        let prompt = Prompt::Interactive {
            host: host(machine),
            is_jump_host: false,
            prompt: "Code:".to_owned(),
            echo: false,
            is_retry: false,
        };
        assert!(ask(&mut model, id, prompt).is_empty());
    }
    assert_shows(&model, "1 asks: Code:");
    assert_eq!(replies(&type_keys(&mut model, "111\n222\n")), ["3 111", "4 222"]);
}

/// A password is typed, but the third machine has not shown its key.
fn held_back() -> Model {
    let mut model = connecting();
    type_keys(&mut model, "admin\nqwer\n");
    show_known_key(&mut model, 1);
    show_known_key(&mut model, 2);
    assert!(ask(&mut model, 7, password("admin", 1, false)).is_empty());
    assert_shows(&model, "The password waits for the host key of");
    model
}

#[test]
fn no_password_is_sent_before_every_machines_key_is_trusted() {
    assert_eq!(show_known_key(&mut held_back(), 3), ["7 qwer"]);
    assert_eq!(replies(&fail(&mut held_back(), 3, LoginStage::Connect)), ["7 qwer"]);

    let mut model = held_back();
    assert!(ask_about_key(&mut model, 3).is_empty());
    assert_eq!(replies(&type_keys(&mut model, "y\n")), ["3 yes", "7 qwer"]);
}

#[test]
fn a_jump_host_gets_its_own_password_before_the_machines_behind_it_show_their_keys() {
    let mut model = held_back();
    let route = SshRoute { via: vec!["bastion".to_owned()], ..SshRoute::default() };
    model.answers.nodes.set_route(address(3), route);
    for id in [11, 12] {
        ask(&mut model, id, key_prompt("bastion", FINGERPRINTS[3]));
    }
    assert_shows(&model, "Accept its host key?");
    assert_eq!(replies(&type_keys(&mut model, "y\n")), ["11 yes", "12 yes"]);

    let (user, host) = ("kim".to_owned(), "bastion".to_owned());
    let prompt = Prompt::Password { user, host, is_jump_host: true, is_retry: false };
    assert!(ask(&mut model, 8, prompt).is_empty());
    assert_eq!(replies(&type_keys(&mut model, "\nway\n")), ["8 way"]);
    assert_eq!(show_known_key(&mut model, 3), ["7 qwer"]);
}

#[test]
fn another_user_is_tried_on_all_machines_and_an_empty_field_leaves_it_to_ssh() {
    let mut model = refused();
    let effects = type_keys(&mut model, "jo\n");
    assert!(matches!(effects.first(), Some(Effect::CancelLogins)));
    assert_eq!(login_users(&effects), [Some("jo"); 3]);

    type_keys(&mut model, "↑⌫⌫");
    assert_eq!(model.answers.access.user(), "jo", "text counts once it is entered");
    assert_eq!(login_users(&type_keys(&mut model, "\n")), [None; 3]);
}

#[test]
fn an_invalid_user_stays_in_the_field_and_gets_no_password() {
    let mut model = asked();
    assert!(type_keys(&mut model, "de bian\tqwer\n").is_empty());
    assert_shows(&model, "▸ User       de bian");
    assert_shows(&model, "✗ The user");
}

#[test]
fn the_user_and_the_key_file_go_into_the_cluster_file_and_the_draft() {
    let mut model = with_key_file();
    type_keys(&mut model, "↑↑jo\n");
    let login = etcd::cluster(&model.answers).expect("a cluster").login;
    assert_eq!((login.user, login.identity), (Some("jo".into()), Some("~/cloud.pem".into())));

    let draft = Draft::unless_empty(&model, &model.answers).expect("a draft");
    assert_eq!([draft.user, draft.key_file], ["jo", "~/cloud.pem"]);
}

#[test]
fn a_refused_login_can_be_left_for_later_without_a_check_mark() {
    let mut model = refused();
    type_keys(&mut model, "\t\t\t\t\n");
    assert_shows(&model, "─ Access ─ ▸ Certificates");
}

#[test]
fn a_login_that_may_have_waited_for_the_user_has_no_time() {
    let mut model = connecting();
    ask(&mut model, 1, passphrase(false));
    let_in(&mut model);
    let login = &model.answers.nodes.logins[&address(2)];
    assert!(matches!(login, LoginResult::LoggedIn { took_ms: None, .. }));
}

#[test]
fn the_password_comes_first_if_every_machine_was_typed_with_its_user() {
    for (second, focus) in [("ops@", "▸ Password"), ("jo@", "▸ Password"), ("", "▸ User")] {
        let mut model = Model::from(Context { page: PageId::NODES, ..Context::default() });
        let lines = format!("ops@{}\n{second}{}\nops@{}\n", host(1), host(2), host(3));
        update(&mut model, Msg::Paste(lines));
        type_keys(&mut model, "\nquince");
        assert_shows(&model, focus);
        assert_eq!(ui_text(&model).contains("quince"), second.is_empty());
    }
}

#[test]
fn the_password_is_not_repeated_after_sudo_has_refused_it_from_the_connector() {
    let mut model = trying();
    assert!(ask(&mut model, 3, sudo("admin", true)).is_empty());
    assert_eq!(replies(&type_keys(&mut model, "\nother\n")), ["3 other"]);
}

#[test]
fn the_password_does_not_wait_for_a_machine_behind_a_member() {
    let mut model = held_back();
    let route = SshRoute { via: vec![host(1)], ..SshRoute::default() };
    model.answers.nodes.set_route(address(3), route);
    assert_eq!(show_known_key(&mut model, 2), ["7 qwer"]);
}
