//! The Cluster page on running machines: its cost, etcd's journal, and when it offers a repair.

use std::{
    env, fs,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use super::by_hand::STEP_TIMEOUT_FACTOR;
use crate::{
    shared::session::Session,
    speed,
    support::{
        lab::{Lab, program},
        screen::{LEFT, RIGHT},
    },
};

const OBSERVED: Duration = Duration::from_secs(21);

/// The CPU time of all threads. The kernel counts hundredths of a second (proc(5), `stat`).
fn cpu_time(session: &Session) -> Duration {
    let stat = fs::read_to_string(format!("/proc/{}/stat", session.pid.as_raw_nonzero()))
        .expect("a process");
    let ticks = stat.rsplit(')').next().expect("fields").split_whitespace().skip(11).take(2);
    Duration::from_millis(10 * ticks.map(|n| n.parse::<u64>().expect("a number")).sum::<u64>())
}

/// A release build. A development build with OpenSSL 3.0 needs far longer for each poll's handshakes.
fn optimized_program() -> PathBuf {
    env::var_os("QUORATE_OPTIMIZED").map_or_else(program, PathBuf::from)
}

fn open_dashboard(lab: &Lab, program: &Path) -> Session {
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    let environment = [("QUORATE_STATE", lab.state())];
    let mut session = Session::start_with_env(program, &[], (120, 40), &environment);
    session.wait_longer("Enter open", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("l shows etcd's own log", STEP_TIMEOUT_FACTOR);
    session
}

/// Lets several polls pass.
fn observe(session: &mut Session) {
    let started_at = Instant::now();
    while let Some(left) = OBSERVED.checked_sub(started_at.elapsed()) {
        session.read(left);
    }
}

pub(crate) fn a_release_builds_dashboard_is_cheap(lab: &Lab) {
    let mut session = open_dashboard(lab, &optimized_program());
    let before = cpu_time(&session);
    observe(&mut session);
    let used = cpu_time(&session).saturating_sub(before);
    speed::record_time(&format!("CPU time in {OBSERVED:?}"), used, OBSERVED / 50);
}

pub(crate) fn the_dashboard_follows_the_journal_and_offers_only_real_repairs(lab: &Lab) {
    let mut session = open_dashboard(lab, &program());
    session.wait_for("✓ their data is equal");
    session.pick(RIGHT, "Vital signs");
    observe(&mut session);
    assert!(session.text().contains("peak 0/s "), "polls write nothing\n{}", session.text());
    session.press("\r");
    session.wait_for("╭ What happened");
    session.choose(LEFT, "▸ Drill");

    session.press("l");
    lab.run_on("icc-etcd-1", "printf 'a new \\033[2Jentry\\n' | systemd-cat -t etcd\necho another one | systemd-cat -t etcd\n");
    session.wait_for("another one");
    assert!(session.text().contains("icc-etcd-1 · etcd's journal"), "{}", session.text());
    session.press("l");

    lab.run_on("icc-etcd-5", "systemctl stop etcd\n");
    session.wait_longer("▸ Repair", STEP_TIMEOUT_FACTOR);
    lab.run_on("icc-etcd-5", "systemctl start etcd\n");
    session.wait_longer(" HEALTHY ", STEP_TIMEOUT_FACTOR);
    for node in ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3", "icc-etcd-4"] {
        lab.run_on("icc-etcd-5", &format!("ip route add blackhole {}\n", lab.address(node)));
    }
    let is_diagnosed = |screen: &str| {
        let has_no_finding =
            screen.contains("Checking whether") || screen.contains("found no cause");
        screen.contains("╭ Problem") && screen.contains("Shell") && !has_no_finding
    };
    session.wait_until("the finding of a check", STEP_TIMEOUT_FACTOR, is_diagnosed);
    assert!(!session.text().contains("Repair"), "{}", session.text());
    lab.run_on("icc-etcd-5", "ip route flush type blackhole\n");
    session.wait_longer(" HEALTHY ", STEP_TIMEOUT_FACTOR);
}
