//! The wizard's Access step, with unknown servers that require every kind of secret.

use std::{
    env,
    fmt::Write as _,
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;

use super::{
    secrets::{MISTYPED, PASSPHRASE},
    server::{CODE, PASSWORD, Server},
};
use crate::shared::session::{Session, isolation::program};

pub(super) const LOGIN_PAGE: &str = "How do you log in?";
pub(super) const LOGGED_IN: &str = "✓ Access ─ ▸ Certificates";

/// Creates a home directory with an encrypted key, an ssh alias per server, and `extra_config`.
pub(super) fn home(servers: &[Server], extra_config: &str) -> TempDir {
    let home = tempfile::tempdir().unwrap();
    let path = |name: &str| home.path().join(name);
    fs::create_dir_all(path(".ssh")).unwrap();
    fs::create_dir_all(path("bin")).unwrap();
    fs::copy(servers[0].file("locked"), path(".ssh/id_icc")).unwrap();
    let public = fs::read_to_string(servers[0].file("locked.pub")).unwrap();
    let mut config = format!(
        "Host *\n{extra_config}\nIdentityFile {0}/.ssh/id_icc\nIdentityAgent none\n\
         UserKnownHostsFile {0}/.ssh/known_hosts\n",
        home.path().display()
    );
    for (nth, server) in (1..).zip(servers) {
        fs::write(server.file("authorized"), &public).unwrap();
        let (ip, port) = (server.address.ip(), server.address.port());
        let _ = write!(config, "Host etcd-{nth}\nHostName {ip}\nPort {port}\n");
    }
    fs::write(path(".ssh/config"), config).unwrap();
    // ssh finds its configuration through the password database, and ignores HOME.
    let script = "#!/bin/sh\nexec /usr/bin/ssh -F \"$HOME/.ssh/config\" \"$@\"\n";
    fs::write(path("bin/ssh"), script).unwrap();
    fs::set_permissions(path("bin/ssh"), fs::Permissions::from_mode(0o755)).unwrap();
    home
}

/// Returns the host key fingerprints, as the servers' consoles would print them.
fn fingerprints(servers: &[Server]) -> String {
    let fingerprint = |server: &Server| {
        let file = server.file("host_key.pub");
        let keygen = Command::new("ssh-keygen").arg("-lf").arg(file).output();
        String::from_utf8(keygen.unwrap().stdout).unwrap()
    };
    servers.iter().map(fingerprint).collect()
}

/// Types `secret` into the field `label`, which must show one dot per character.
pub(super) fn enter_secret(session: &mut Session, label: &str, secret: &str) {
    let prompt = format!("▸ {label}");
    session.wait_for(&prompt);
    session.press(secret);
    let dots = "•".repeat(secret.chars().count());
    let filled = |line: &str| line.contains(&prompt) && line.contains(&dots);
    session.wait_until("masked input", 1, |screen| screen.lines().any(filled));
    session.press("\r");
}

/// Continues from Certificates to the review, with the cluster name `etcd`.
fn continue_to_review(session: &mut Session) {
    session.wait_for(LOGGED_IN);
    session.press("\r");
    session.wait_for("What is the cluster for?");
    // The proposed name comes from the servers' host name, which is this computer's.
    session.press("\t\t\retcd\r");
    // For a release, Preflight would contact etcd's release page.
    session.press("\r\r\rpackage\r");
    session.wait_for("▸ Release from");
    session.press("\x1b");
    session.wait_for("saved in ./etcd ");
    session.press("\r");
    session.wait_for("Only read-only commands ran");
}

/// Returns to the wizard, checks that the answers are kept, and quits.
fn go_back_and_quit(session: &mut Session) {
    session.press("\x1b");
    session.wait_for("saved in ./etcd");
    session.press("q");
    session.wait_for_exit();
}

fn mistype_then_enter(session: &mut Session, label: &str, error: &str, right: &str) {
    enter_secret(session, label, MISTYPED);
    session.wait_for(error);
    enter_secret(session, label, right);
    session.wait_until_gone(error);
}

/// Lists the files in `folder` recursively.
fn files(folder: &Path) -> Vec<PathBuf> {
    let mut all = Vec::new();
    for entry in fs::read_dir(folder).unwrap().flatten() {
        let path = entry.path();
        if path.is_dir() { all.extend(files(&path)) } else { all.push(path) }
    }
    all
}

fn run_logs(state: &Path) -> String {
    let all = files(state).into_iter();
    let runs = all.filter(|file| file.extension().is_some_and(|e| e == "ndjson"));
    runs.map(|file| fs::read_to_string(file).unwrap()).collect()
}

/// Starts quorate in a folder from [`home`], with its state in the subfolder `state`.
pub(super) fn start_in(home: &Path, args: &[&str]) -> Session {
    let state = home.join("state");
    let path = format!("{}/bin:{}", home.display(), env::var("PATH").unwrap());
    let environment =
        [("HOME", home), ("cd", home), ("PATH", Path::new(&path)), ("QUORATE_STATE", &state)];
    Session::start_with_env(&program(), args, (80, 24), &environment)
}

/// Starts the wizard in `home`, and enters these machines.
fn open_host_keys(home: &Path, machines: &str) -> Session {
    let mut session = start_in(home, &[]);
    session.wait_for("Enter practice");
    session.press("\x1b[B\r");
    session.wait_for("Which machines will run etcd?");
    session.press(&format!("{machines}\r\r"));
    session.wait_for("new to this computer. Accept");
    session
}

fn assert_wizard_leaks_nothing(config: &str) {
    let ips = ["127.0.9.1", "127.0.9.2", "127.0.9.3"];
    let servers = ips.map(|ip| Server::start_at(ip, config));
    let home = home(&servers, "User alice");
    let state = home.path().join("state");
    let mut session = open_host_keys(home.path(), "etcd-1 etcd-2 etcd-3");
    session.press(&format!("\x1b[200~{}\x1b[201~", fingerprints(&servers).replace('\n', "\r")));

    session.wait_for("for ~/.ssh/id_icc");
    session.wait_for("▸ User         alice");
    session.press("\r\r");
    mistype_then_enter(&mut session, "Passphrase", "That passphrase is wrong.", PASSPHRASE);
    mistype_then_enter(&mut session, "Password", "refused this user or password.", PASSWORD);
    session.wait_for(LOGGED_IN);
    session.press("\x1b");
    session.wait_for("etcd-3   ✓ alice, with ~/.ssh/id_icc; sudo with a password");
    session.press("\r");
    let known = fs::read_to_string(home.path().join(".ssh/known_hosts")).unwrap();
    assert_eq!(known.lines().count(), 3, "{known}");

    // The run reuses the secrets without prompting.
    continue_to_review(&mut session);
    go_back_and_quit(&mut session);

    let kept = files(&state);
    let log = run_logs(&state);
    assert_eq!(log.matches("\"is\":\"connected\"").count(), 3, "{log}");
    assert!(kept.len() > 1, "the log and the draft: {kept:?}");

    let cluster_file = home.path().join("etcd/cluster.toml");
    let texts = kept.iter().chain([&cluster_file]).map(|file| {
        let bytes = fs::read(file).unwrap();
        (file.display().to_string(), String::from_utf8_lossy(&bytes).into_owned())
    });
    let frames = session.frames();
    assert!(frames.len() > 20, "{}", frames.len());
    let frames = frames.into_iter().map(|frame| ("a screen".to_owned(), frame));
    let terminal = ("the terminal".to_owned(), session.raw_text());
    for (what, text) in texts.chain(frames).chain([terminal]) {
        for secret in [PASSPHRASE, PASSWORD, MISTYPED] {
            assert!(!text.contains(secret), "{what} has {secret:?}:\n{text}");
        }
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn promise_6_secrets_typed_on_the_access_page_are_not_stored() {
    assert_wizard_leaks_nothing("AuthenticationMethods publickey,password");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn promise_6_keyboard_interactive_replies_are_not_stored() {
    assert_wizard_leaks_nothing(
        "KbdInteractiveAuthentication yes\nAuthenticationMethods publickey,keyboard-interactive",
    );
}

/// No user is configured. The typed name applies to the wizard, the cluster file and the run.
#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_refused_name_is_answered_on_the_page_and_goes_into_the_cluster_file() {
    let server = Server::start_at("127.0.9.4", "AuthenticationMethods publickey\nAllowUsers bob");
    let servers = [server];
    let home = home(&servers, "");
    let mut session = open_host_keys(home.path(), "etcd-1");
    session.press("yes\r");
    session.wait_for("Type another user");
    session.press("bob\r\r");
    enter_secret(&mut session, "Passphrase", PASSPHRASE);
    continue_to_review(&mut session);
    let file = fs::read_to_string(home.path().join("etcd/cluster.toml")).unwrap();
    assert!(file.contains("[ssh]\nuser = \"bob\""), "{file}");
    go_back_and_quit(&mut session);
    // The run logged in as the cluster file's user.
    let log = run_logs(&home.path().join("state"));
    assert!(log.contains("\"is\":\"connected\"") && log.contains("bob"), "{log}");
}

/// Like [`home`], without a key.
fn keyless_home(servers: &[Server], extra_config: &str) -> TempDir {
    let home = home(servers, extra_config);
    fs::remove_file(home.path().join(".ssh/id_icc")).unwrap();
    home
}

/// The first login is for this computer's user, and its prompt is left unanswered.
#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_wrong_password_at_full_speed_costs_one_attempt_on_one_machine() {
    for (interactive, next_field) in [("yes", "\r"), ("no", "\t")] {
        let config = format!("KbdInteractiveAuthentication {interactive}");
        let servers =
            ["127.0.9.5", "127.0.9.6", "127.0.9.7"].map(|ip| Server::start_at(ip, &config));
        let home = keyless_home(&servers, "");
        let mut session = open_host_keys(home.path(), "etcd-1 etcd-2 etcd-3");
        session.press("yes\r");
        session.wait_for(LOGIN_PAGE);

        session.press(&format!("alice{next_field}qwer-ra1\r\r"));
        session.wait_for("refused this user or password.");
        session.press(&format!("\r{PASSWORD}\r"));
        continue_to_review(&mut session);
        go_back_and_quit(&mut session);

        let is_failure = |line: &String| {
            line.starts_with("Failed password") || line.contains("PAM: Authentication failure")
        };
        let log: Vec<_> = servers.iter().flat_map(Server::log).collect();
        assert_eq!(log.iter().filter(|line| is_failure(line)).count(), 1, "{log:#?}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_one_time_code_follows_the_password() {
    let servers = [Server::start_at("127.0.9.8", "KbdInteractiveAuthentication yes")];
    let home = keyless_home(&servers, "");
    let mut session = open_host_keys(home.path(), "etcd-1");
    session.press(&format!("yes\rerin\r{PASSWORD}\r"));
    enter_secret(&mut session, "Answer", CODE);
    session.wait_for(LOGGED_IN);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_jump_host_has_its_own_host_key_and_password() {
    let servers = ["127.0.9.9", "127.0.9.10"].map(|ip| Server::start_at(ip, ""));
    let home = keyless_home(&servers, "User alice\nHost etcd-1\nProxyJump etcd-2\nHost *");
    let mut session = open_host_keys(home.path(), "etcd-1");
    session.press("yes\r");
    session.wait_for(LOGIN_PAGE);
    session.press(&format!("\r{PASSWORD}\r"));
    enter_secret(&mut session, "Jump host password", PASSWORD);

    session.wait_for("Accept its host key?");
    session.press("yes\r");
    session.wait_for(LOGGED_IN);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_key_file_goes_into_the_cluster_file_and_the_run_uses_it() {
    let servers = [Server::start_at("127.0.9.11", "AuthenticationMethods publickey")];
    let home = keyless_home(&servers, "User bob");
    fs::copy(servers[0].file("locked"), home.path().join("cloud.pem")).unwrap();
    let mut session = open_host_keys(home.path(), "etcd-1");
    session.press("yes\r");
    session.wait_for("or use a key file.");
    session.press("\t\t\t\rcloud.pem\r\r");
    enter_secret(&mut session, "Passphrase", PASSPHRASE);

    continue_to_review(&mut session);
    go_back_and_quit(&mut session);
    let file = fs::read_to_string(home.path().join("etcd/cluster.toml")).unwrap();
    assert!(file.contains("/cloud.pem\""), "{file}");
    assert!(run_logs(&home.path().join("state")).contains("\"is\":\"connected\""));
}
