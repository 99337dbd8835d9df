//! The Welcome page of the real program, with the folders and the state that it reads.

use std::{
    fs,
    net::{Ipv4Addr, TcpListener},
    path::{Path, PathBuf},
    process,
};

use rustix::process::Signal;
use tempfile::TempDir;

use crate::shared::session::{
    Session,
    isolation::{self, program},
};

fn start(dir: &TempDir) -> Session {
    let state = dir.path().join("state");
    let environment = [("cd", dir.path()), ("HOME", dir.path()), ("QUORATE_STATE", &state)];
    Session::start_with_env(&program(), &[], (100, 36), &environment)
}

fn add_cluster(dir: &TempDir, folder: &str, name: &str) {
    let text = include_str!("../fixtures/cluster.toml").replace("192.0.2.", "127.0.0.");
    let folder = dir.path().join(folder);
    fs::create_dir_all(&folder).expect("a folder");
    fs::write(folder.join("cluster.toml"), text.replace("\"icc-etcd\"", &format!("{name:?}")))
        .expect("a file");
}

/// Records a cluster as a run does, and returns the record's path.
fn remember(dir: &TempDir, name: &str, file: &Path) -> PathBuf {
    let records = dir.path().join("state/clusters");
    fs::create_dir_all(&records).expect("a folder");
    fs::write(records.join(name), file.to_str().expect("a path")).expect("a file");
    records.join(name)
}

#[test]
fn the_clusters_in_this_folder_and_its_subfolders_are_listed() {
    let dir = TempDir::new().expect("a directory");
    for (folder, name) in [
        (".", "pg-etcd"),
        ("a", "staging"),
        ("a/b", "too-deep"),
        ("broken", "not a name"),
        ("\x1b[31m", "hostile"),
    ] {
        add_cluster(&dir, folder, name);
    }

    let mut session = start(&dir);
    for text in ["▸ pg-etcd", "staging", "broken", "its cluster file cannot be read", "quit"] {
        session.wait_for(text);
    }
    let screen = session.text();
    assert!(!screen.contains("too-deep") && !screen.contains("hostile"), "{screen}");
}

#[test]
fn a_new_folder_gets_no_connection_and_no_file_even_with_a_known_name() {
    // etcd's port is fixed, so each test process takes a loopback address of its own.
    let [_, high, middle, low] = process::id().to_be_bytes();
    let address = Ipv4Addr::new(127, high | 0x80, middle, low);
    let [etcd, ssh] = [2379, 0].map(|port| {
        let listener = TcpListener::bind((address, port)).expect("a port");
        listener.set_nonblocking(true).expect("a mode");
        listener
    });

    let dir = TempDir::new().expect("a directory");
    add_cluster(&dir, "clone", "prod");
    let file = dir.path().join("clone/cluster.toml");
    let text = fs::read_to_string(&file).expect("the file");
    let (head, _) = text.split_once("[[members]]").expect("members");
    let port = ssh.local_addr().expect("an address").port();
    let member = format!("[[members]]\nname = 'db1'\naddress = '{address}'\nssh_port = {port}\n");
    fs::write(&file, format!("{head}{member}")).expect("a file");

    let mut issue = isolation::command(program(), dir.path().join("state"));
    issue.args(["certs", "issue"]).current_dir(dir.path().join("clone"));
    assert!(issue.output().expect("quorate starts").status.success());
    let lock = "version = 1\ncluster = '389eb77955b18410'\nmembers = []\n";
    fs::write(file.with_extension("lock"), lock).expect("a file");
    let ignore = file.with_file_name(".gitignore");
    fs::remove_file(&ignore).expect("a file");

    for (known_file, is_known) in [(&dir.path().join("other/cluster.toml"), false), (&file, true)] {
        remember(&dir, "prod", known_file);
        let mut session = start(&dir);
        session.wait_for("▸ prod");
        // This computer is checked only after every cluster has been asked.
        session.choose("k", "Enter practice");
        session.wait_until_gone("checking this computer");
        assert_eq!(etcd.accept().is_ok() || ssh.accept().is_ok(), is_known);
        assert_eq!(ignore.exists(), is_known);
    }
}

#[test]
fn a_deleted_folder_is_not_selected_and_can_be_forgotten() {
    let dir = TempDir::new().expect("a directory");
    let record = remember(&dir, "old-etcd", &dir.path().join("old/cluster.toml"));

    let mut session = start(&dir);
    session.wait_for("its cluster file is missing");
    session.wait_for("▸ Practice");
    session.choose("j", "Enter forget");
    session.press("\r");
    session.wait_for("old-etcd is no longer listed");
    assert!(!record.exists() && !session.text().contains("Your clusters"), "{}", session.text());
}

#[test]
fn sigterm_in_the_recorded_run_exits() {
    let dir = TempDir::new().expect("a directory");
    let mut session = start(&dir);
    session.wait_for("Watch a recorded run");
    session.choose("j", "Enter watch");
    session.press("\r");
    session.wait_for("REPLAY");
    session.signal(Signal::TERM);
    assert_eq!(session.wait_for_exit().0, 130);
    session.assert_terminal_restored();
}
