//! No login counts against the user, unless they have typed something wrong.

use std::{collections::BTreeMap, fs};

use quorate::runtime::ssh::{connect::ConnectError, prompt::Reply};

use super::{
    client::{FakePrompter, connect, secret, wait_until},
    security_key::{ED25519, SecurityKey},
    server::{CONNECTION, LOGIN, Server},
    site::Site,
    wizard::start_in,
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
    assert!(check.contains("none was typed at a terminal"), "{check}");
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
        let mut files =
            fs::read_dir(site.file("state/logins")).unwrap().map(|file| file.unwrap().path());
        let file = files.find(|file| fs::read_to_string(file).unwrap().contains("lapsed")).unwrap();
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

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn giving_up_at_a_prompt_counts_on_one_machine() {
    // Ctrl-D cancels nothing, so the other machines always get their turn. After Ctrl-C, that is a race.
    let (ctrl_c, ctrl_d) = ("\x03", "\x04");
    for (config, prompt, progress, key) in [
        ("", "sudo password", LOGIN, ctrl_c),
        ("", "sudo password", LOGIN, ctrl_d),
        ("PubkeyAuthentication no", "Password for", CONNECTION, ctrl_c),
        ("PubkeyAuthentication no", "Password for", CONNECTION, ctrl_d),
    ] {
        let site = Site::new(&[config; 3], 3, "IdentityFile ~/key");
        site.shell("truncate -s 0 server*/sudoers");
        let mut check = start_in(site.home.path(), &["check", ".site/", "--plain"]);
        check.wait_for(prompt);
        wait_until("every machine is reached", || !site.count(progress).contains(&0));
        wait_until("the prompt reads single keys", || !check.echoes());
        check.press(key);
        check.wait_for_exit();

        site.servers.iter().for_each(Server::wait_until_idle);
        assert_eq!(
            site.servers.iter().map(Server::pam_attempts).sum::<usize>(),
            1,
            "{prompt}, {key:?}"
        );
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn status_does_not_repeat_a_refused_sudo_until_a_check() {
    let site = Site::new(&[""], 1, "IdentityFile ~/key");
    let log = site.file("sudo.log");
    let rules = format!("Defaults logfile={}", log.display());
    let calls_after = |command| {
        site.unattended(command);
        fs::read_to_string(&log).unwrap().matches("COMMAND=").count()
    };
    site.servers[0].sudoers(&rules);
    assert_eq!(["status"; 3].map(calls_after), [1; 3]);

    site.servers[0].sudoers(&format!("{rules}\nalice ALL=(ALL:ALL) NOPASSWD: ALL"));
    assert!(calls_after("check") < calls_after("status"));
}
