//! Types every kind of secret on the real screen. None may appear in a log, export or report.

use std::{
    fmt::Write as _,
    fs,
    path::{Path, PathBuf},
};

use super::{
    server::{PASSWORD, Server},
    wizard::{home, start_in},
};
use crate::shared::session::{
    Session,
    isolation::{self, program},
    visible_text,
};

pub(crate) const PASSPHRASE: &str = "open sesame";
/// A wrong secret, which the tests type first.
pub(crate) const MISTYPED: &str = "swordfish 77";

/// Writes a cluster file and certificates for three members that all use `server`.
fn cluster(server: &Server) -> PathBuf {
    let mut text = format!(
        "version = 1\nname = \"typed\"\ntoken = \"typed-0\"\n[ssh]\nuser = \"alice\"\n\
         identity = \"{}\"\nknown_hosts = \"{}\"\n[tls]\nca = \"ca.pem\"\n\
         cert = \"kubernetes.pem\"\nkey = \"kubernetes-key.pem\"\n",
        server.file("locked").display(),
        server.file("known_hosts").display()
    );
    for nth in 1..=3 {
        let _ = write!(
            text,
            "[[members]]\nname = \"n{nth}\"\naddress = \"192.0.2.{nth}\"\nssh_host = \"127.0.0.1\"\n\
             ssh_port = {}\n",
            server.address.port()
        );
    }
    let file = server.file("cluster.toml");
    fs::write(&file, text).unwrap();
    let into = server.folder.path();
    let issued = isolation::command(program(), server.file("state"))
        .args(["certs", "issue"])
        .arg(&file)
        .arg("--into")
        .arg(into)
        .output()
        .unwrap();
    assert!(issued.status.success(), "{}", String::from_utf8_lossy(&issued.stderr));
    file
}

/// Returns the strings that must not leak: the typed secrets, and each line of the private keys.
fn secrets(server: &Server) -> Vec<String> {
    let mut all: Vec<_> = [PASSPHRASE, PASSWORD, MISTYPED].map(str::to_owned).into();
    for key in ["kubernetes-key.pem", "locked"] {
        let text = fs::read_to_string(server.file(key)).unwrap();
        let lines = text.lines().filter(|line| !line.starts_with("-----") && line.len() > 20);
        all.extend(lines.map(str::to_owned));
    }
    assert!(all.len() > 6, "{all:?}");
    all
}

fn log(state: &Path) -> PathBuf {
    let runs = fs::read_dir(state.join("runs/typed")).unwrap();
    let mut logs = runs.map(|entry| entry.unwrap().path());
    logs.find(|path| path.extension().is_some_and(|e| e == "ndjson")).unwrap()
}

/// Renders every frame of a cast. Text drawn cell by cell cannot be found in the file itself.
fn screens(cast: &str) -> Vec<String> {
    let mut screen = avt::Terminal::new(80, 24).unwrap();
    let mut all = Vec::new();
    for line in cast.lines().skip(1) {
        let event: serde_json::Value = serde_json::from_str(line).unwrap();
        if event[1] == "o" {
            screen.feed(event[2].as_str().unwrap());
            all.push(visible_text(&screen));
        }
    }
    all
}

/// Returns the name and the text of every export and report of the run, and of each frame of its cast.
fn exports(log: &Path, folder: &Path) -> Vec<(String, String)> {
    let mut exports = Vec::new();
    for name in ["a.cast", "a.html", "a.svg", "moving.svg", "a.md"] {
        let out = folder.join(name);
        let mut export = isolation::command(program(), folder);
        export.arg("export").arg(log).arg(&out);
        if name.starts_with("moving") {
            export.arg("--animate");
        }
        let output = export.output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        exports.push((name.to_owned(), fs::read_to_string(&out).unwrap()));
    }

    let report = isolation::command(program(), folder)
        .args(["report", "--commands"])
        .arg(log)
        .output()
        .unwrap();
    assert!(report.status.success());
    exports.push(("report".to_owned(), String::from_utf8(report.stdout).unwrap()));

    let frames = screens(&fs::read_to_string(folder.join("a.cast")).unwrap());
    assert!(frames.len() > 2, "{}", frames.len());
    exports.extend(frames.into_iter().map(|screen| ("a screen of the cast".to_owned(), screen)));
    exports
}

/// Answers the prompt `title`, and asserts that the secret is masked.
fn type_secret(session: &mut Session, title: &str, secret: &str) {
    session.wait_for(title);
    session.press(secret);
    session.wait_for("•••");
    assert!(!session.text().contains(secret), "{}", session.text());
    session.press("\r");
    session.wait_until_gone("•••");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn promise_6_no_typed_secret_is_logged_or_exported() {
    let server = Server::with_config("AuthenticationMethods publickey,password");
    let home = home(std::slice::from_ref(&server), "");
    let state = home.path().join("state");
    let file = cluster(&server);
    let secrets = secrets(&server);

    let mut screen = start_in(home.path(), &["up", file.to_str().unwrap()]);
    type_secret(&mut screen, "Passphrase", MISTYPED);
    type_secret(&mut screen, "Passphrase", PASSPHRASE);
    type_secret(&mut screen, "Password", PASSWORD);
    // This computer has none of the members' addresses, so the run is refused.
    screen.wait_for("Only read-only commands ran");
    screen.press("q");
    screen.wait_for_exit();

    let log = log(&state);
    let text = fs::read_to_string(&log).unwrap();
    assert!(text.contains("\"is\":\"connected\""), "the secrets let it in: {text}");

    let mut artifacts = vec![("log".to_owned(), text)];
    artifacts.push(("terminal".to_owned(), screen.raw_text()));
    artifacts.extend(exports(&log, &state));
    for (what, text) in artifacts {
        assert!(!text.is_empty(), "{what}");
        let found: Vec<_> = secrets.iter().filter(|secret| text.contains(*secret)).collect();
        assert!(found.is_empty(), "{what} has {found:?}");
    }
}
