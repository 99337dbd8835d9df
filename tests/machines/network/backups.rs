//! A backup whose connection goes silent, and work that waits for the database lock.

use std::{
    fs,
    process::Command,
    thread,
    time::{Duration, Instant},
};

use rustix::process::Signal;

use super::route::Route;
use crate::{
    shared::session::Session,
    support::{
        firewall::Firewall,
        lab::{Lab, wait_until, wait_within},
        scenario::{N1, Scenario},
    },
};

const LOCK: &str = "/run/quorate-database.lock";
const LEFTOVERS: &str = "ls -A /var/tmp | grep quorate-backup; pgrep -x cat; :\n";

/// Makes the snapshot larger than all buffers on its way.
fn fill(lab: &Lab) {
    lab.run_on(N1, "for n in $(seq 50); do seq 150000 | etcdctl put filler/$n; done\n");
}

/// Starts a backup, and suspends it at the first bytes of its download.
fn suspend_download(cluster: &Scenario<'_>) -> Session {
    fill(cluster.lab());
    let backup = Session::open(cluster.lab(), &["backup", cluster.save()], (200, 40));
    let has_data = |file: fs::DirEntry| {
        file.file_name().to_string_lossy().starts_with(".quorate-partial")
            && file.metadata().is_ok_and(|metadata| metadata.len() > 0)
    };

    let started_at = Instant::now();
    while !fs::read_dir(cluster.path("backups")).into_iter().flatten().flatten().any(has_data) {
        assert!(started_at.elapsed() < Duration::from_mins(2), "the download does not begin");
        thread::sleep(Duration::from_millis(2));
    }
    backup.signal(Signal::STOP);
    backup
}

/// The nodes never hear from this computer's open connections again, as after a new VPN session.
fn silence_open_connections(lab: &Lab) {
    for node in lab.nodes() {
        let filter = format!("dport = :22 and dst {}", lab.address(node));
        let sockets = Command::new("ss").args(["-Htn", "state", "established", &filter]).output();
        let sockets = String::from_utf8(sockets.expect("ss starts").stdout).expect("text");
        let local_addresses = sockets.lines().filter_map(|line| line.split_whitespace().nth(2));
        let ports: Vec<_> = local_addresses.filter_map(|local| local.rsplit(':').next()).collect();
        let rules = format!(
            "add table ip old; add chain ip old in {{ type filter hook input priority 1; }}; \
             add rule ip old in tcp sport {{ {} }} drop",
            ports.join(", ")
        );
        lab.in_network_of(node, &["nft", &rules]);
    }
}

pub(crate) fn an_interrupted_backup_starts_over_and_leaves_nothing_behind(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let mut backup = suspend_download(&cluster);
    silence_open_connections(lab);
    let is_free = format!("flock -n {LOCK} echo free || echo held\n");
    wait_until("the lock is free", || cluster.on(&cluster.nodes, &is_free) == ["free"; 3]);
    assert_ne!(cluster.on(&cluster.nodes, LEFTOVERS), [""; 3], "a download is under way");

    let outage = Route::direct(lab).cut(None);
    backup.signal(Signal::CONT);
    backup.wait_longer("; retrying", 4);
    drop(outage);
    backup.wait_longer("SHA-256 verified", 4);
    assert_eq!(backup.wait_for_exit().0, 0);
    let output = backup.raw_text();
    let count = |text| output.matches(text).count();
    assert_eq!([count("retrying"), count("Connected again")], [1, 1], "{output}");

    wait_within(Duration::from_mins(2), "the nodes have cleaned up", || {
        cluster.on(&cluster.nodes, LEFTOVERS) == [""; 3]
    });
}

pub(crate) fn a_backup_that_gives_up_names_the_command_to_repeat(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let mut backup = suspend_download(&cluster);
    let reset = ["tcp dport 22 reject with tcp reset"];
    let outage: Vec<_> =
        cluster.nodes.iter().map(|node| Firewall::new(lab, node, &reset)).collect();
    backup.signal(Signal::CONT);
    backup.wait_longer("Once you can log in", 8);
    assert_eq!(backup.wait_for_exit().0, 1);
    assert!(backup.raw_text().contains("quorate backup "), "{}", backup.raw_text());

    drop(outage);
    cluster.run(&["backup"]).assert_exit(0);
}

pub(crate) fn backup_and_defrag_say_that_they_wait_for_the_database_lock(lab: &Lab) {
    const WAITING: &str = "waiting for another backup or defragmentation";
    let cluster = Scenario::prepared(lab);
    fill(lab);
    lab.run_on(N1, "etcdctl del --prefix filler/\n");
    let hold = format!(
        "systemd-run -q --collect -u holder flock {LOCK} sleep 600\n\
         while flock -n {LOCK} true; do sleep 0.1; done\n"
    );

    let file = cluster.save();
    for command in [&["backup", file][..], &["defrag", file, "--compact", "--plain", "--yes"]] {
        cluster.on(&cluster.nodes, &hold);
        let mut session = Session::open(lab, command, (200, 40));
        session.wait_longer(WAITING, 4);
        cluster.on(&cluster.nodes, "systemctl stop holder\n");
        assert_eq!(session.wait_for_exit().0, 0, "{}", session.raw_text());
    }
    let output = cluster.run(&["backup"]).assert_exit(0).output();
    assert!(!output.contains(WAITING), "{output}");
}
