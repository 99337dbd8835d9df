//! The debug log (`QUORATE_LOG`) explains a login, and has no secrets.
//!
//! The logins run in subprocesses, because a process has only one global subscriber.

use std::{
    env,
    fs::{self, File},
    io::{self, Write},
    net::{Shutdown, TcpListener},
    path::{Path, PathBuf},
    thread,
};

use quorate::runtime::ssh::connect::{ConnectError, HostSpec, RootAccess};
use tracing::Level;

use super::{
    client::{FakePrompter, connect, run, secret},
    secrets::{MISTYPED, PASSPHRASE},
    server::{CODE, PASSWORD, SUDO_PASSWORD, Server},
    subprocess,
};

const LOG_FILE: &str = "debug.log";
const MISTYPED_PASSPHRASE: &str = "open barley";
const MISTYPED_SUDO_PASSWORD: &str = "battery staple";

/// In a subprocess: a file in the folder of the parent test's server.
fn server_file(name: &str) -> PathBuf {
    Path::new(&env::var("TEST_SSHD").expect("run by another test")).join(name)
}

/// In a subprocess: logs as `src/cli/logging.rs` does, but without times, whose digits could match
/// a one-time code.
fn start_logging() {
    let file = File::create(server_file(LOG_FILE)).unwrap();
    let subscriber =
        tracing_subscriber::fmt().with_max_level(Level::DEBUG).without_time().with_writer(file);
    tracing::subscriber::set_global_default(subscriber.finish()).unwrap();
}

/// Runs a subprocess with this ssh configuration, and returns its log. Asserts that every line
/// names the node and its host.
fn log_of(test: &str, server: &Server, config: &str) -> String {
    subprocess::with_config(&format!("debug_log::{test}"), server, config);
    let log = fs::read_to_string(server.file(LOG_FILE)).unwrap();
    assert!(log.lines().all(|line| line.contains("ssh{node=n1 host=")), "{log}");
    log
}

#[track_caller]
fn assert_in_order(log: &str, parts: &[&str]) {
    let mut rest = log;
    for part in parts {
        let Some((_, after)) = rest.split_once(part) else { panic!("no {part:?} in:\n{log}") };
        rest = after;
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn the_log_names_the_refused_key_and_the_offered_methods() {
    let server = Server::with_config("KbdInteractiveAuthentication no");
    fs::write(server.file("authorized"), "").unwrap();
    let [key, missing] = ["key", "missing"].map(|name| server.file(name).display().to_string());

    let log = log_of("subprocess_with_a_refused_key", &server, &format!("IdentityFile {missing}"));

    let host_key = ssh_key::PublicKey::read_openssh_file(server.file("host_key.pub")).unwrap();
    let fingerprint = host_key.fingerprint(ssh_key::HashAlg::Sha256);
    assert_in_order(
        &log,
        &[
            &format!("logging in to 127.0.0.1 port {} as bob", server.address.port()),
            "route: direct",
            &format!("TCP connection to {}: established", server.address),
            &format!("host key: ssh-ed25519 {fingerprint}"),
            &format!("the host key matches {}:1", server.file("known_hosts").display()),
            "the server offers: publickey,password",
            &format!("the key {missing}: skipped ("),
            &format!("the key {key}: refused"),
            "password: skipped (prompting is unavailable)",
            "login failed: 127.0.0.1 wants a password or a code for bob",
        ],
    );
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_file_that_is_no_key_is_not_blamed_on_the_server() {
    let server = Server::with_config("KbdInteractiveAuthentication no");
    fs::write(server.file("key"), "junk\n").unwrap();

    let log = log_of("subprocess_with_a_refused_key", &server, "");

    assert_in_order(&log, &["login failed: ", "key (the file is not a private key"]);
}

#[test]
#[ignore = "run by the tests above, with a configuration of its own"]
fn subprocess_with_a_refused_key() {
    start_logging();
    assert!(connect(&subprocess::spec_with_key("bob"), &FakePrompter::default()).is_err());
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn no_wrong_or_right_password_passphrase_or_sudo_password_is_in_the_log() {
    for method in ["password", "keyboard-interactive"] {
        let server = Server::with_config(&format!("AuthenticationMethods publickey,{method}"));
        server.separate_sudo_password();

        let log = log_of("subprocess_with_mistyped_secrets", &server, "");

        assert_in_order(
            &log,
            &[
                "wrong passphrase for the key",
                "locked: accepted, but the login is not complete",
                &format!("{method}: refused"),
                &format!("{method}: accepted"),
                "sudo rejected the password",
                "root access: sudo with a password",
            ],
        );
        let typed = [MISTYPED_PASSPHRASE, PASSPHRASE, MISTYPED, MISTYPED_SUDO_PASSWORD, PASSWORD];
        let key = fs::read_to_string(server.file("locked")).unwrap();
        let key_lines = key.lines().filter(|line| line.len() > 20);
        for text in typed.into_iter().chain(key_lines).chain([SUDO_PASSWORD, "confidential"]) {
            assert!(!log.contains(text), "{text:?} is in:\n{log}");
        }
    }
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_mistyped_secrets() {
    start_logging();
    let spec = HostSpec { identity: Some(server_file("locked")), ..subprocess::spec("alice") };
    let typed = [
        MISTYPED_PASSPHRASE,
        PASSPHRASE,
        MISTYPED,
        PASSWORD,
        MISTYPED_SUDO_PASSWORD,
        SUDO_PASSWORD,
    ];
    let prompter = FakePrompter::with_replies(typed.map(secret));

    let mut ssh = connect(&spec, &prompter).unwrap();

    assert_eq!(prompter.prompts().len(), typed.len());
    assert_eq!(ssh.connection_info.root, RootAccess::SudoPassword);
    assert_eq!(run(&mut ssh, "echo confidential").unwrap().stdout, "confidential\n");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_one_time_code_is_not_in_the_log() {
    let server = Server::with_config("PubkeyAuthentication no");

    let log = log_of("subprocess_with_a_one_time_code", &server, "");

    assert_in_order(
        &log,
        &["keys: skipped", "keyboard-interactive: accepted", "root access: sudo"],
    );
    assert!(!log.contains(CODE) && !log.contains(PASSWORD), "{log}");
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_a_one_time_code() {
    start_logging();
    let prompter = FakePrompter::with_replies([PASSWORD, CODE].map(secret));
    connect(&subprocess::spec("erin"), &prompter).unwrap();
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn the_log_names_a_proxy_commands_program_but_not_its_arguments() {
    let server = Server::start();
    let config = "ProxyCommand sh -c 'echo unknown token hunter2 >&2'";

    let log = log_of("subprocess_with_a_failing_proxy", &server, config);

    assert_in_order(&log, &["route: the proxy command sh\n", "login failed: the ProxyCommand"]);
    assert!(!log.contains("hunter2"), "{log}");
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_a_failing_proxy() {
    start_logging();
    let error = connect(&subprocess::spec("root"), &FakePrompter::default()).err().unwrap();
    assert!(error.to_string().contains("hunter2"), "{error}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_server_cannot_put_a_line_or_an_escape_sequence_into_the_log() {
    let server = Server::start();

    let log = log_of("subprocess_with_a_hostile_greeting", &server, "");

    assert_in_order(&log, &["the server answered: hello INFO forged\n", "is not an SSH server"]);
    assert!(!log.contains(|c: char| c.is_control() && c != '\n'), "{log:?}");
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_a_hostile_greeting() {
    start_logging();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = Some(listener.local_addr().unwrap().port());
    thread::spawn(move || -> io::Result<u64> {
        let (mut client, _) = listener.accept()?;
        client.write_all(b"hello\x1b[2J\r INFO forged\r\n INFO second line\r\n")?;
        client.shutdown(Shutdown::Write)?;
        // Stay connected until the client has read the greeting.
        io::copy(&mut client, &mut io::sink())
    });

    let spec = HostSpec { port, ..subprocess::spec("root") };
    let error = connect(&spec, &FakePrompter::default()).err().unwrap();
    assert!(matches!(error, ConnectError::NotSsh { .. }), "{error}");
}
