//! Command lines that are typed by habit: guessed commands and flags, and pipes.

use std::{fs, io};

use assert_cmd::assert::OutputAssertExt;
use tempfile::TempDir;

use super::quorate;

/// A folder with the subfolder `prod`, whose members are `web1` to `web5`.
fn workplace() -> TempDir {
    let dir = TempDir::new().unwrap();
    add_cluster(&dir, "prod", "prod");
    dir
}

/// Its machines refuse every connection.
fn add_cluster(dir: &TempDir, folder: &str, name: &str) {
    let text = include_str!("../fixtures/cluster.toml")
        .replace("icc-etcd-", "web")
        .replace("icc-etcd", name)
        .replace("192.0.2.", "127.0.0.")
        .replace("# port = 22", "port = 9");
    fs::create_dir_all(dir.path().join(folder)).unwrap();
    fs::write(dir.path().join(folder).join("cluster.toml"), text).unwrap();
}

#[track_caller]
fn refusal(dir: &TempDir, line: &str) -> String {
    let refused = quorate(dir, line).assert().code(2);
    String::from_utf8_lossy(&refused.get_output().stderr).into_owned()
}

#[test]
fn a_guessed_line_gets_the_right_one() {
    let dir = workplace();
    for (typed, right) in [
        ("renew", "quorate certs renew"),
        ("renew prod", "quorate certs renew prod"),
        ("renew prdo", "quorate certs renew CLUSTER"),
        ("shell prod", "quorate shell NODE prod"),
        ("status prod --watch", ": quorate prod"),
        ("remove web1", "Make changes: quorate prod"),
        ("member add web9 prod", "Make changes: quorate prod"),
        ("reset web1", "Make changes: quorate prod"),
        ("list", ": quorate"),
        ("init", "wizard: quorate"),
        ("logs prod", "press l: quorate prod"),
        ("version", "quorate --version"),
        ("apply -f prod/cluster.toml", "quorate up prod/cluster.toml"),
        ("--color never health prod", "quorate status prod"),
        ("stauts prod --json", "quorate status prod --json"),
        ("cert renew prod", "quorate certs renew prod"),
        ("certs list prod", "quorate certs inspect prod"),
        ("certs check prod", "quorate certs inspect prod"),
        ("up --dry-run", "quorate plan --live"),
        ("up prod -y --dry-run", "quorate plan prod --live"),
        ("restart prod --dry-run --yes", "quorate restart prod"),
        ("up -f prod/cluster.toml", "quorate up prod/cluster.toml"),
        ("--cluster=prod shell web1", "quorate shell web1 prod"),
        ("up prod --auto-approve", "quorate up prod --yes"),
        ("status -o json prod", "quorate status prod --json"),
        ("status prod --no-color", "quorate status prod --color never"),
        ("backup list", "quorate backup --list"),
        ("backup list prod", "quorate backup prod --list"),
        ("backup prod list", "quorate backup prod --list"),
        ("snapshot restore a.db prod", "quorate restore a.db prod"),
        ("restart web1 -y", "one at a time: quorate restart prod"),
        ("restart prod web1", "one at a time: quorate restart prod"),
        ("status web1", "quorate status prod"),
        ("ssh web1", "quorate shell web1 prod"),
        ("shell prod web1", "quorate shell web1 prod"),
        ("replace prod/ web1", "quorate replace web1 prod/"),
        ("connect prod patroni", "quorate connect patroni prod"),
        ("prod status", "quorate status prod"),
        // There is no terminal for the screen.
        ("prod", "quorate status prod"),
    ] {
        let message = refusal(&dir, typed);
        assert!(message.lines().any(|line| line.ends_with(right)), "{typed}: {message}");
    }
    assert!(!dir.path().join("state").exists(), "nothing has run");
}

#[test]
fn no_hint_is_reset() {
    let dir = workplace();
    for typed in [
        "renew",
        "remove",
        "rest",
        "rese",
        "rset prod",
        "resets",
        "RESET",
        "resume",
        "revert",
        "delete prod",
        "destroy",
        "prod reset",
        "--packages reset",
        "reset",
    ] {
        let message = refusal(&dir, typed);
        let advice = message.split_once('\n').unwrap().1;
        assert!(!advice.contains("reset"), "{typed}: {message}");
    }
    for typed in ["reset --dry-run", "reset -f prod", "reset prod --force"] {
        let message = refusal(&dir, typed);
        let mut tips = message.lines().filter(|line| line.contains("tip:"));
        assert!(tips.all(|tip| !tip.contains("reset")), "{typed}: {message}");
    }
}

#[test]
fn without_a_cluster_a_command_lists_them_and_guesses_none() {
    let dir = TempDir::new().unwrap();
    assert!(refusal(&dir, "status").contains("run `quorate` to set one up"));

    add_cluster(&dir, "far/away", "prod");
    add_cluster(&dir, "a copy", "prod");
    let known = dir.path().join("state/clusters");
    fs::create_dir_all(&known).unwrap();
    for (name, file) in [("prod", "far/away/cluster.toml"), ("gone", "gone/cluster.toml")] {
        fs::write(known.join(name), dir.path().join(file).to_str().unwrap()).unwrap();
    }

    assert_eq!(
        refusal(&dir, "status -q"),
        "quorate: no ./cluster.toml; name one of your clusters:\n  \
         quorate status -q prod\n  quorate status -q './a copy'\n"
    );
    // Both have this member.
    assert!(refusal(&dir, "restart web1").ends_with("Your clusters: prod, ./a copy\n"));
}

#[test]
fn a_closed_pipe_is_quiet_and_keeps_the_exit_code() {
    let dir = workplace();
    quorate(&dir, "certs issue prod --into prod").assert().success();
    let closed = || io::pipe().unwrap().1;

    for (line, code) in [("plan prod", 0), ("up prod -y", 3), ("man", 0), ("demo", 0)] {
        quorate(&dir, line).stdout(closed()).assert().code(code).stderr("");
    }
    for (line, code) in [("certs renew prod", 0), ("status", 2), ("renew", 2)] {
        quorate(&dir, line).stdout(closed()).stderr(closed()).assert().code(code);
    }
}
