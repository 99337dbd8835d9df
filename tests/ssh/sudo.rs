//! Becoming root.

use std::fs;

use quorate::runtime::ssh::{
    Cancel,
    connect::{ConnectError, RootAccess},
    keys::KeyCache,
    prompt::{Prompt, Prompter, Reply},
    ssh_host::SshHost,
    sudo::SudoError,
};
use rustix::process::Pid;

use super::{
    client::{FakePrompter, connect, run, secret, wait_until},
    download::assert_download_is_exact,
    server::{PASSWORD, Server, children},
};

fn password(again: bool) -> Prompt {
    Prompt::SudoPassword {
        user: "alice".into(),
        owner: "alice".into(),
        host: "127.0.0.1".into(),
        is_retry: again,
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_wrong_password_is_asked_again_and_never_tried_twice() {
    let server = Server::start();
    let prompter = FakePrompter::with_replies([secret("wrong"), secret(PASSWORD)]);
    let mut ssh = connect(&server.spec("alice"), &prompter).unwrap();
    assert_eq!(ssh.connection_info.root, RootAccess::SudoPassword);
    assert_eq!(prompter.prompts(), [password(false), password(true)]);
    assert_eq!(server.pam_attempts(), 2, "no prompt is abandoned");
    let answer = run(&mut ssh, "cat; id -un; ps -ef | grep '[s]udo'").unwrap();
    assert!(answer.stdout.starts_with("root\n"), "{}", answer.stdout);
    assert!(answer.stdout.contains("sudo --stdin -p"), "{}", answer.stdout);
    assert!(!answer.stdout.contains(PASSWORD) && !answer.stderr.contains(PASSWORD));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn sudo_that_gives_no_root_says_why() {
    let server = Server::start();
    let sudo = |user: &str, prompter: &FakePrompter| match connect(&server.spec(user), prompter) {
        Err(ConnectError::Sudo(error)) => error,
        Err(other) => panic!("{other}"),
        Ok(_) => panic!("{user} became root"),
    };
    let nobody = FakePrompter::default();
    assert_eq!(
        sudo("alice", &nobody),
        SudoError::PasswordRequired { user: "alice".into(), owner: "alice".into() }
    );
    let declines = FakePrompter::with_replies([Reply::No]);
    assert_eq!(sudo("alice", &declines), SudoError::Declined);
    let wrong = FakePrompter::with_replies([secret("a"), secret("b"), secret("c")]);
    assert_eq!(sudo("alice", &wrong), SudoError::WrongPassword { owner: "alice".into() });
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn with_targetpw_the_prompt_and_the_error_name_root() {
    let server = Server::start();
    server.sudoers("Defaults targetpw");
    let nobody = FakePrompter::default();
    let error = connect(&server.spec("alice"), &nobody).err().unwrap().to_string();
    assert!(error.contains("root's password") && error.contains("give alice"), "{error}");
    let prompts = nobody.prompts();
    assert!(matches!(&prompts[..], [Prompt::SudoPassword { owner, .. }] if owner == "root"));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn an_option_that_rules_out_scripts_is_named_with_a_line_that_works() {
    let server = Server::start();
    let log_in = || connect(&server.spec("bob"), &FakePrompter::default());
    for option in ["requiretty", "noexec"] {
        server.sudoers(&format!("Defaults {option}"));
        let error = log_in().err().unwrap().to_string();
        let (_, line) = error.split_once("add to sudoers: ").expect(&error);
        server.sudoers(&format!("Defaults {option}\n{line}"));
        log_in().unwrap();
    }
}

const PRINT_IO_LOGS: &str = "find /var/log/sudo-io -type f -exec cat {} +";

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn promise_6_no_script_output_or_password_reaches_sudos_io_log() {
    for rule in [
        "Defaults log_input, log_output",
        "Defaults log_stdin, timestamp_type=global",
        "Defaults:alice,bob,carol log_output",
        "alice ALL=(ALL) LOG_INPUT: ALL\nbob,carol ALL=(ALL) NOPASSWD: LOG_INPUT: ALL",
    ] {
        let server = Server::with_config("MaxSessions 2");
        server.sudoers(&format!("Defaults !compress_io, iolog_flush\n{rule}"));

        // bob's login prints text, and carol's shell is fish.
        for (user, replies) in
            [("alice", vec![secret(PASSWORD)]), ("bob", vec![]), ("carol", vec![])]
        {
            let prompter = FakePrompter::with_replies(replies);
            let mut ssh = connect(&server.spec(user), &prompter).unwrap();
            let answer = run(&mut ssh, "echo Zq~key; echo Zq~error >&2; id -u; exit 3").unwrap();
            assert_eq!((answer.status, answer.stdout.as_str()), (3, "Zq~key\n0\n"), "{rule}");
            assert_eq!(answer.stderr, "Zq~error\n");
            assert_download_is_exact(&mut ssh);
            assert_eq!(prompter.prompts().len(), usize::from(user == "alice"));
        }
        server.wait_until_idle();

        let mut root = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
        let logs = run(&mut root, PRINT_IO_LOGS).unwrap().stdout;
        assert!(logs.contains("carol"), "sudo has no log with {rule}");
        assert!(!logs.contains("Zq~") && !logs.contains(PASSWORD), "{rule}: {logs}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_sudo_without_an_io_log_starts_once_and_needs_no_pipes() {
    let server = Server::start();
    server.sudoers("Defaults use_pty\nDefaults:bob log_input");
    let prompter = FakePrompter::with_replies([secret(PASSWORD)]);
    let mut ssh = connect(&server.spec("alice"), &prompter).unwrap();
    assert_eq!(server.pam_attempts(), 1);
    assert!(run(&mut ssh, "readlink /proc/$$/fd/0").unwrap().stdout.starts_with("pipe:"));
}

/// Delays its first reply until sudo has timed out.
struct SlowPrompter<'a> {
    person: FakePrompter,
    server: &'a Server,
}

impl Prompter for SlowPrompter<'_> {
    fn ask(&self, ask: &Prompt) -> Option<Reply> {
        if self.person.prompts().is_empty() {
            wait_until("sudo has timed out", || !runs_sudo(self.server.pid()));
            // On a busy computer, the next sudo could time out too.
            self.server.sudoers("");
        }
        self.person.ask(ask)
    }
}

/// Whether `process` or one of its descendants is sudo.
fn runs_sudo(process: Pid) -> bool {
    let command = fs::read(format!("/proc/{}/cmdline", process.as_raw_nonzero()));
    command.is_ok_and(|command| command.starts_with(b"sudo\0"))
        || children(process).into_iter().any(runs_sudo)
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_password_that_came_too_late_for_sudo_is_given_to_a_new_one() {
    let server = Server::start();
    // The unit is minutes. One second is sudo's minimum.
    server.sudoers("Defaults passwd_timeout=0.02");
    let person = FakePrompter::with_replies([secret(PASSWORD)]);
    let slow = SlowPrompter { person, server: &server };
    let ssh =
        SshHost::connect(&server.spec("alice"), &KeyCache::default(), &slow, &Cancel::default());
    assert_eq!(ssh.unwrap().connection_info.root, RootAccess::SudoPassword);
    assert_eq!(slow.person.prompts(), [password(false)]);
}
