//! Feeds untrusted text into each input, and checks the bytes that reach the terminal.

use std::{
    fs,
    path::Path,
    process::{Command, Output},
};

use quorate::pki::{Authority, Subject};
use tempfile::TempDir;

use crate::shared::session::isolation::{self, program};

/// Sequences that set the clipboard and the window title, and reverse the text direction.
const CONTROL_SEQUENCES: &str = "x\u{1b}]52;c;aGk=\u{7}\u{1b}]0;owned\u{7}\u{9b}2J\u{202e}y";
/// The control sequences above, escaped for JSON and TOML.
const ESCAPED: &str = r"x\u001b]52;c;aGk=\u0007\u001b]0;owned\u0007\u009b2J\u202ey";

fn quorate(state: &Path, arguments: &[&str]) -> Output {
    isolation::command(program(), state).args(arguments).output().expect("quorate starts")
}

#[track_caller]
fn assert_sanitized(what: &str, bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let harm = |c: char| c.is_control() && !matches!(c, '\n' | '\t') || c == '\u{202e}';
    assert!(!text.contains(harm), "{what}: {text:?}");
    assert!(!text.contains("aGk="), "{what} still has what was to be hidden: {text:?}");
}

#[track_caller]
fn assert_output_sanitized(what: &str, run: &Output) {
    assert_sanitized(what, &run.stdout);
    assert_sanitized(what, &run.stderr);
}

/// Creates a cluster whose certificates have control sequences in their names.
fn cluster(folder: &Path) {
    fs::write(folder.join("cluster.toml"), include_str!("../fixtures/cluster.toml"))
        .expect("a cluster file");
    let now = jiff::Timestamp::now().as_second();
    let authority = Authority::new(CONTROL_SEQUENCES, now, 30).expect("a CA");
    let dns = vec![format!("{CONTROL_SEQUENCES}.example")];
    let subject = Subject { common_name: CONTROL_SEQUENCES.to_owned(), dns, ..Subject::default() };
    let pair = authority.issue(&subject, now, 30).expect("a certificate");
    fs::write(folder.join("ca.pem"), authority.cert_pem().expect("PEM")).expect("a file");
    fs::write(folder.join("kubernetes.pem"), pair.cert_pem).expect("a file");
    fs::write(folder.join("kubernetes-key.pem"), pair.key_pem.reveal()).expect("a file");
}

#[test]
fn somebody_elses_run_log_cannot_reach_the_terminal() {
    assert_log_is_sanitized(include_str!("../fixtures/screens/healthy.ndjson"));
    assert_log_is_sanitized(include_str!("../fixtures/logs/v1-healthy.ndjson"));
}

fn assert_log_is_sanitized(text: &str) {
    let dir = TempDir::new().expect("a folder");
    let log = dir.path().join("run.ndjson");
    let (first, rest) = text.split_once('\n').expect("lines");
    let finding = format!(
        r#"{{"ms":1,"event":{{"is":"found","finding":{{"id":"{ESCAPED}","severity":"stop","node":null,"says":"{ESCAPED}","cause":"{ESCAPED}","evidence":["{ESCAPED}"],"remedy":"{ESCAPED}","diagnosis":{{"key":"{ESCAPED}","node":null,"severity":"stop"}}}}}}}}"#
    );
    let marked = format!(r#"{{"ms":2,"event":{{"is":"marked","text":"{ESCAPED}"}}}}"#);
    fs::write(&log, format!("{first}\n{finding}\n{marked}\n{rest}")).expect("a log");
    let narration =
        format!("[[chapter]]\nat = \"end\"\ntitle = \"{ESCAPED}\"\nsays = \"{ESCAPED}\"\n");
    fs::write(log.with_extension("toml"), narration).expect("a narration");
    let name = log.display().to_string();
    for arguments in [
        &["replay", &name, "--plain", "-v"][..],
        &["replay", &name, "--json"],
        &["report", &name, "--commands"],
    ] {
        let run = quorate(dir.path(), arguments);
        assert!(String::from_utf8_lossy(&run.stdout).contains("x2Jy"), "{arguments:?}: {run:?}");
        assert_output_sanitized(&arguments.join(" "), &run);
    }
    // A parse error quotes the file's content.
    fs::write(log.with_extension("toml"), format!("{CONTROL_SEQUENCES} = 1\n"))
        .expect("a narration");
    assert_output_sanitized("a narration", &quorate(dir.path(), &["replay", &name, "--plain"]));
}

#[test]
fn names_in_certificates_and_of_files_cannot_reach_the_terminal() {
    let dir = TempDir::new().expect("a folder");
    cluster(dir.path());
    let folder = dir.path().display().to_string();
    let inspected = quorate(dir.path(), &["certs", "inspect", &folder]);
    assert!(String::from_utf8_lossy(&inspected.stdout).contains("x2Jy"), "{inspected:?}");
    assert_output_sanitized("certs inspect", &inspected);
    fs::copy(dir.path().join("ca.pem"), dir.path().join(format!("{CONTROL_SEQUENCES}.pem")))
        .expect("a copy");
    let sorted = quorate(dir.path(), &["certs", "sort", &folder, &folder]);
    assert!(String::from_utf8_lossy(&sorted.stdout).contains("rename it"), "{sorted:?}");
    assert_output_sanitized("certs sort", &sorted);
}

#[test]
fn what_is_noted_of_a_cluster_cannot_reach_the_terminal() {
    let dir = TempDir::new().expect("a folder");
    let odd = dir.path().join(CONTROL_SEQUENCES);
    fs::create_dir_all(&odd).expect("a folder");
    fs::create_dir_all(dir.path().join("clusters")).expect("a folder");
    let file = odd.join("cluster.toml");
    fs::write(&file, "version = 7\n").expect("a file");
    fs::write(dir.path().join("clusters/mine"), file.to_str().expect("a path")).expect("a note");
    assert_output_sanitized("a known cluster", &quorate(dir.path(), &["plan", "mine"]));
}

/// The same limits as for a folder of certificates: quorate neither waits nor fills its memory.
#[test]
fn endless_certificate_files_are_refused() {
    let dir = TempDir::new().expect("a folder");
    cluster(dir.path());
    let folder = dir.path().display().to_string();
    let ca = dir.path().join("ca.pem");
    let made = |maker: &str, arguments: &[&str]| {
        fs::remove_file(&ca).expect("gone");
        let run = Command::new(maker).args(arguments).arg(&ca).status();
        assert!(run.is_ok_and(|status| status.success()));
    };
    for (maker, arguments, says) in [
        ("mkfifo", &[][..], "pipe"),
        ("ln", &["-s", "/dev/zero"], "device"),
        ("truncate", &["-s", "3G"], "too large"),
    ] {
        made(maker, arguments);
        for command in [&["plan", &folder][..], &["certs", "inspect", &folder]] {
            let mut limited = isolation::command("timeout", &dir);
            limited.arg("120").arg(program()).args(command);
            let run = limited.output().expect("timeout starts");
            assert_eq!(run.status.code(), Some(2), "{command:?} {maker}: {run:?}");
            assert!(String::from_utf8_lossy(&run.stderr).contains(says), "{run:?}");
        }
    }
}

/// `certs issue` creates the files that `[tls]` names, and keeps the keys out of git.
#[test]
fn issued_certificates_have_the_names_of_the_cluster_file() {
    let dir = TempDir::new().expect("a folder");
    let text = include_str!("../fixtures/cluster.toml");
    let text: String = text
        .lines()
        .map(|line| match line.split_once(" = ") {
            Some(("ca", _)) => "ca = \"pki/ca.crt\"\n".to_owned(),
            Some(("cert", _)) => "cert = \"pki/etcd.crt\"\n".to_owned(),
            Some(("key", _)) => "key = \"pki/etcd.key\"\n".to_owned(),
            _ => format!("{line}\n"),
        })
        .collect();
    fs::write(dir.path().join("cluster.toml"), text).expect("a cluster file");
    fs::write(dir.path().join(".gitignore"), "target\n").expect("a file");
    let folder = dir.path().display().to_string();
    let issued = quorate(dir.path(), &["certs", "issue", &folder, "--into", &folder]);
    assert!(issued.status.success(), "{issued:?}");
    assert!(String::from_utf8_lossy(&issued.stderr).contains("ca-key.pem"), "{issued:?}");
    let inspected = quorate(dir.path(), &["certs", "inspect", &folder]);
    assert_eq!(inspected.status.code(), Some(0), "{inspected:?}");

    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        // The user's own configuration may ignore more files.
        git.env_clear().env("PATH", std::env::var_os("PATH").expect("a PATH"));
        git.env("GIT_CONFIG_NOSYSTEM", "1");
        git.args(["-c", "safe.directory=*", "-C", &folder]).args(arguments);
        String::from_utf8(git.output().expect("git starts").stdout).expect("text")
    };
    git(&["init", "-q"]);
    let seen = git(&["ls-files", "--others", "--exclude-standard"]);
    assert_eq!(seen, ".gitignore\ncluster.toml\npki/ca.crt\npki/etcd.crt\n");
}
