//! SSH authentication.

use std::{
    io::{self, Read},
    net::{TcpListener, TcpStream},
    thread,
};

use quorate::runtime::ssh::{
    Call, Cancel, Host,
    connect::{AuthMethod, ConnectError, HostSpec, RootAccess},
    keys::KeyCache,
    prompt::{Prompt, Prompter, Reply},
    ssh_host::SshHost,
};
use rustix::process::{Pid, Signal, kill_process};

use super::{
    client::{FakePrompter, TIMEOUT, connect, run, secret, wait_until},
    server::{CODE, PASSWORD, Server, children, keygen},
    subprocess,
};
use crate::shared::port::ReservedPort;

/// sshd settings: keyboard-interactive first, keyboard-interactive only, and password only.
const PASSWORD_CONFIGS: [&str; 3] = [
    "",
    "PasswordAuthentication no\nKbdInteractiveAuthentication yes\n",
    "KbdInteractiveAuthentication no\n",
];

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn root_and_sudo_without_a_password_work_whatever_the_shell_is() {
    let server = Server::start();
    for (user, root) in
        [("root", RootAccess::Login), ("bob", RootAccess::Sudo), ("carol", RootAccess::Sudo)]
    {
        let mut ssh = connect(&server.spec(user), &FakePrompter::default()).unwrap();
        assert_eq!((ssh.connection_info.user.as_str(), ssh.connection_info.root), (user, root));
        let answer = run(&mut ssh, "id -un; echo to stderr >&2; exit 3").unwrap();
        let output = (answer.status, answer.stdout.as_str(), answer.stderr.as_str());
        assert_eq!(output, (3, "root\n", "to stderr\n"), "{user}");
        let call = Call { script: b"id -un", as_root: false, timeout: TIMEOUT };
        let answers = ssh.run(&[call], &mut |_, _, _| {}).unwrap();
        assert_eq!(answers[0].stdout.trim(), user);
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_password_is_asked_for_where_no_key_helps() {
    for config in PASSWORD_CONFIGS {
        let server = Server::with_config(&format!("{config}PubkeyAuthentication no"));
        let prompter = FakePrompter::with_replies([secret("wrong"), secret(PASSWORD)]);
        let ssh = connect(&server.spec("alice"), &prompter).unwrap();
        assert_eq!(ssh.connection_info.root, RootAccess::SudoPassword);
        let (user, host) = ("alice".to_owned(), "127.0.0.1".to_owned());
        let password = |again| Prompt::Password {
            user: user.clone(),
            host: host.clone(),
            is_jump_host: false,
            is_retry: again,
        };
        assert_eq!(prompter.prompts(), [password(false), password(true)], "{config}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_one_time_code_is_asked_in_the_servers_words() {
    // Most servers also offer password authentication, which cannot deliver the code.
    for config in ["", "PasswordAuthentication no\n"] {
        let server = Server::with_config(&format!("{config}PubkeyAuthentication no"));
        let prompter = FakePrompter::with_replies([PASSWORD, "000000", PASSWORD, CODE].map(secret));
        let ssh = connect(&server.spec("erin"), &prompter).unwrap();
        assert_eq!(
            (ssh.connection_info.auth_method.clone(), ssh.connection_info.root),
            (AuthMethod::KeyboardInteractive, RootAccess::Sudo)
        );
        let (user, host, hop) = ("erin".to_owned(), "127.0.0.1".to_owned(), false);
        let asked = [false, true].map(|again| {
            let (user, host) = (user.clone(), host.clone());
            let prompt = "One-time password (OATH) for `erin':".to_owned();
            let code = Prompt::Interactive {
                host: host.clone(),
                is_jump_host: hop,
                prompt,
                echo: false,
                is_retry: again,
            };
            [Prompt::Password { user, host, is_jump_host: hop, is_retry: again }, code]
        });
        assert_eq!(prompter.prompts(), asked.concat(), "{config}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_key_and_a_password_are_given_where_both_are_wanted() {
    let server = Server::with_config("AuthenticationMethods publickey,password");
    let prompter = FakePrompter::with_replies([secret(PASSWORD)]);
    let ssh = connect(&server.spec("alice"), &prompter).unwrap();
    assert_eq!(ssh.connection_info.root, RootAccess::SudoPassword);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn an_answer_that_came_too_late_is_used_on_a_new_connection() {
    for config in PASSWORD_CONFIGS {
        let server = Server::with_config(&format!("{config}PubkeyAuthentication no"));
        too_late(&server.spec("alice"), server.pid());
    }
    // Keys rejected earlier must not make the timeout look like MaxAuthTries.
    let server = Server::start();
    let keys = ["one", "two", "three"].map(|name| server.file(name));
    for key in &keys {
        keygen(key, "ed25519", "");
    }
    let files = keys.map(|key| format!("IdentityFile {}\n", key.display())).concat();
    let config = format!("Host *\nIdentityAgent none\n{files}");
    subprocess::with_config("login::subprocess_with_keys_that_are_refused", &server, &config);
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_keys_that_are_refused() {
    too_late(&subprocess::spec("alice"), subprocess::server_pid());
}

fn too_late(spec: &HostSpec, server: Pid) {
    let port = spec.port.unwrap();
    let slow =
        SlowPrompter { person: FakePrompter::with_replies([secret(PASSWORD)]), port, server };
    let ssh = SshHost::connect(spec, &KeyCache::default(), &slow, &Cancel::default()).unwrap();
    assert_eq!(ssh.connection_info.user, "alice");
    let asked = slow.person.prompts();
    assert!(matches!(asked.as_slice(), [Prompt::Password { .. }]));
}

/// Answers a login question only after the server has hung up.
struct SlowPrompter {
    person: FakePrompter,
    port: u16,
    server: Pid,
}

impl Prompter for SlowPrompter {
    fn ask(&self, ask: &Prompt) -> Option<Reply> {
        if matches!(ask, Prompt::Password { .. }) {
            // This signal ends `LoginGraceTime`. A short setting could also cut off the next login.
            for session in children(self.server) {
                kill_process(session, Signal::ALARM).unwrap();
            }
            wait_until("the server has hung up", || hung_up(self.port));
        }
        self.person.ask(ask)
    }
}

/// Whether the server has closed a connection to `port`: `CLOSE_WAIT`, 8 in proc(5).
fn hung_up(port: u16) -> bool {
    let text = std::fs::read_to_string("/proc/self/net/tcp").unwrap();
    let to = format!(":{port:04X}");
    let mut lines = text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    lines.any(|words| words[2].ends_with(&to) && words[3] == "08")
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_server_that_takes_no_more_attempts_is_told_so_and_no_answer_is_sent_twice() {
    for config in PASSWORD_CONFIGS {
        let server =
            Server::with_config(&format!("{config}PubkeyAuthentication no\nMaxAuthTries 2"));
        let prompter = FakePrompter::with_replies([secret("a"), secret("b"), secret("c")]);
        let error = connect(&server.spec("alice"), &prompter).err().unwrap().to_string();
        assert!(error.contains("MaxAuthTries"), "{config}: {error}");
        assert_eq!(prompter.prompts().len(), 2, "{config}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_refused_login_says_what_was_tried_and_what_is_wanted() {
    let server = Server::with_config("PasswordAuthentication no\nKbdInteractiveAuthentication no");
    std::fs::write(server.file("authorized"), "").unwrap();
    subprocess::with_config("login::subprocess_with_a_refused_key", &server, "");
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_a_refused_key() {
    let spec = subprocess::spec_with_key("bob");
    let error = connect(&spec, &FakePrompter::default()).err().unwrap().to_string();
    assert!(error.starts_with("127.0.0.1 rejected the login as bob: tried the key "), "{error}");
    assert!(error.ends_with("the server accepts publickey"), "{error}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_passphrase_is_asked_once_for_two_hosts() {
    let server = Server::start();
    let mut spec = server.spec("bob");
    spec.identity = Some(server.file("locked"));
    let prompter = FakePrompter::with_replies([secret("wrong"), secret("open sesame")]);
    let keys = KeyCache::default();
    thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| {
                let ssh = SshHost::connect(&spec, &keys, &prompter, &Cancel::default()).unwrap();
                assert_eq!(ssh.connection_info.user, "bob");
            });
        }
    });
    let passphrase = |again| Prompt::Passphrase { file: server.file("locked"), is_retry: again };
    assert_eq!(prompter.prompts(), [passphrase(false), passphrase(true)]);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_login_without_a_shell_is_reported() {
    let server = Server::start();
    let error = connect(&server.spec("dave"), &FakePrompter::default()).err().unwrap().to_string();
    assert!(error.contains("backups only"), "{error}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn connection_errors_are_distinguished() {
    let server = Server::start();
    let at = |port, host: &str| {
        let mut spec = server.spec("root");
        (spec.port, spec.host) = (Some(port), host.to_owned());
        connect(&spec, &FakePrompter::default()).err().unwrap()
    };
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let web = thread::spawn(move || {
        let (mut peer, _) = listener.accept().unwrap();
        io::Write::write_all(&mut peer, b"HTTP/1.1 400 Bad \x1b[31mRequest\r\n\r\n").unwrap();
        peer.shutdown(std::net::Shutdown::Write).unwrap();
        // Stay connected until the client has read the reply.
        drop(io::copy(&mut peer, &mut io::sink()));
    });
    match at(port, "127.0.0.1") {
        ConnectError::NotSsh { banner: output, .. } => {
            assert_eq!(output, "HTTP/1.1 400 Bad Request");
        }
        other => panic!("{other}"),
    }
    web.join().unwrap();
    let closed = ReservedPort::on_loopback();
    assert!(matches!(at(closed.address.port(), "127.0.0.1"), ConnectError::Refused { .. }));
    assert!(matches!(at(22, "no-such-host.invalid"), ConnectError::NameNotResolved { .. }));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_server_with_too_many_logins_is_tried_again() {
    let server = Server::with_config("MaxStartups 1");
    // This connection occupies the only slot until sshd has turned the login away once.
    let mut first = TcpStream::connect(server.address).unwrap();
    first.read_exact(&mut [0; 4]).unwrap();
    thread::scope(|scope| {
        scope.spawn(|| drop(connect(&server.spec("root"), &FakePrompter::default()).unwrap()));
        server.wait_for_log("drop connection");
        drop(first);
    });
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn the_certificate_beside_a_key_is_offered_without_an_agent() {
    let folder = tempfile::tempdir().unwrap();
    let [ca, key] = ["ca", "key"].map(|name| folder.path().join(name));
    keygen(&ca, "ed25519", "");
    keygen(&key, "ed25519", "");
    let server = Server::with_config(&format!("TrustedUserCAKeys {}.pub", ca.display()));
    let spec = HostSpec { identity: Some(key.clone()), ..server.spec("root") };
    assert!(connect(&spec, &FakePrompter::default()).is_err(), "the key alone is unknown");
    let mut sign = std::process::Command::new("ssh-keygen");
    sign.args(["-q", "-I", "test", "-n", "root", "-s"]).args([ca, key.with_extension("pub")]);
    assert!(sign.status().unwrap().success());
    let mut ssh = connect(&spec, &FakePrompter::default()).unwrap();
    assert_eq!(run(&mut ssh, "id -un").unwrap().stdout, "root\n");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_certificate_file_is_offered_only_with_its_own_key() {
    let folder = tempfile::tempdir().unwrap();
    let [ca, key, other] = ["ca", "key", "other"].map(|name| folder.path().join(name));
    for path in [&ca, &key, &other] {
        keygen(path, "ed25519", "");
    }
    let mut config = format!("Host *\nIdentityAgent none\nIdentityFile {}\n", key.display());
    // Only one attempt is allowed, and the other key's certificate comes first.
    for path in [other, key] {
        let mut sign = std::process::Command::new("ssh-keygen");
        sign.args(["-q", "-I", "test", "-n", "root", "-s"])
            .args([&ca, &path.with_extension("pub")]);
        assert!(sign.status().unwrap().success());
        let certificate = path.with_extension("signed");
        std::fs::rename(format!("{}-cert.pub", path.display()), &certificate).unwrap();
        config = format!("{config}CertificateFile {}\n", certificate.display());
    }
    let server =
        Server::with_config(&format!("TrustedUserCAKeys {}.pub\nMaxAuthTries 1", ca.display()));
    subprocess::with_config("login::subprocess_with_a_certificate_file", &server, &config);
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_a_certificate_file() {
    let mut ssh = connect(&subprocess::spec("root"), &FakePrompter::default()).unwrap();
    assert_eq!(run(&mut ssh, "id -un").unwrap().stdout, "root\n");
}
