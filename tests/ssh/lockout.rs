//! No login counts against the user, unless they have typed something wrong.

use std::{collections::BTreeMap, fs};

use quorate::runtime::ssh::{connect::ConnectError, prompt::Reply};

use super::{
    client::{FakePrompter, connect, secret},
    security_key::{ED25519, SecurityKey},
    server::{CONNECTION, LOGIN, Server},
    site::Site,
};

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn without_a_terminal_no_empty_password_is_sent_and_no_login_is_repeated() {
    let configs = [
        "PubkeyAuthentication no",
        "AuthenticationMethods publickey,keyboard-interactive",
        "AuthorizedKeysFile none\nKbdInteractiveAuthentication no",
    ];
    let site = Site::new(&configs, 3, "IdentityFile ~/key");
    let pam_attempts = || site.servers.iter().map(Server::pam_attempts).sum::<usize>();
    for _ in 0..3 {
        site.unattended("status");
        assert_eq!(pam_attempts(), 0);
    }
    assert_eq!(site.count(CONNECTION), [1, 1, 1]);

    let check = site.unattended("check");
    assert!(check.contains("quorate cannot ask for it here"), "{check}");
    assert_eq!(pam_attempts(), 0);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn status_logs_in_once_with_a_key_and_leaves_no_prompt_of_sudo_unanswered() {
    let site = Site::new(&[""], 1, "IdentityFile ~/key");
    site.servers[0].sudoers("");
    for run in 1..=2 {
        site.unattended("status");
        assert_eq!(site.servers[0].pam_attempts(), 0);
        assert_eq!(site.count(LOGIN), [run]);
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn status_logs_in_again_with_another_key_or_after_a_check_that_worked() {
    let site = Site::new(&[""], 1, "");
    let logins_after = |command| {
        site.unattended(command);
        site.count(LOGIN)[0]
    };
    assert_eq!(logins_after("status"), 0);
    site.shell("cp key .ssh/id");
    assert_eq!(logins_after("status"), 1);

    site.shell(": >server1/authorized");
    assert_eq!(logins_after("status"), 1);
    site.shell("cat key.pub >server1/authorized");
    assert_eq!(["status", "check", "status"].map(logins_after), [1, 2, 3]);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn only_a_login_that_the_user_asked_for_needs_a_touch() {
    let site = Site::new(&[""], 1, "");
    let key = SecurityKey::serve(ED25519, &site.file("agent"));
    fs::write(site.file("server1/authorized"), key.line()).unwrap();
    for (command, touches) in [("status", 0), ("check", 1), ("status", 1)] {
        site.unattended(command);
        assert_eq!(key.touches(), touches, "{command}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_declined_prompt_gets_no_answer() {
    let server = Server::with_config("PubkeyAuthentication no");
    for reply in [Reply::No, secret("")] {
        let error = connect(&server.spec("alice"), &FakePrompter::with_replies([reply])).err();
        assert!(matches!(error, Some(ConnectError::Declined)), "{error:?}");
    }
    server.wait_until_idle();
    assert_eq!((server.pam_attempts(), server.count("Failed keyboard-interactive")), (2, 0));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_key_that_used_to_work_is_tried_again_every_20_minutes() {
    let site = Site::new(&[""], 1, "IdentityFile ~/key");
    site.unattended("status");
    site.shell(": >server1/authorized");
    site.unattended("status");

    let connections_after = |minutes: u64| {
        let file = fs::read_dir(site.file("state/logins")).unwrap().next().unwrap().unwrap().path();
        let mut history: BTreeMap<String, BTreeMap<String, u64>> =
            serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        for refused_at in history.values_mut().flat_map(BTreeMap::values_mut) {
            *refused_at -= minutes * 60;
        }
        fs::write(file, serde_json::to_vec(&history).unwrap()).unwrap();

        site.unattended("status");
        site.count(CONNECTION)[0]
    };
    assert_eq!([15, 5, 15].map(connections_after), [2, 3, 3]);

    site.shell("cat key.pub >server1/authorized");
    assert_eq!((connections_after(5), site.count(LOGIN)[0]), (4, 2));
}
