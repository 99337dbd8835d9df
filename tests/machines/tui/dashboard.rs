//! The Cluster page on running machines: its cost, etcd's journal, and when it offers a repair.

use std::{
    fs,
    time::{Duration, Instant},
};

use super::by_hand::STEP_TIMEOUT_FACTOR;
use crate::{
    shared::session::Session,
    support::lab::{Lab, program},
};

const OBSERVED: Duration = Duration::from_secs(21);

/// The CPU time of all threads. The kernel counts hundredths of a second (proc(5), `stat`).
fn cpu_time(session: &Session) -> Duration {
    let stat = fs::read_to_string(format!("/proc/{}/stat", session.pid.as_raw_nonzero()))
        .expect("a process");
    let ticks = stat.rsplit(')').next().expect("fields").split_whitespace().skip(11).take(2);
    Duration::from_millis(10 * ticks.map(|n| n.parse::<u64>().expect("a number")).sum::<u64>())
}

pub(crate) fn the_dashboard_is_cheap_follows_the_journal_and_offers_only_real_repairs(lab: &Lab) {
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    let environment = [("QUORATE_STATE", lab.state())];
    let mut session = Session::start_with_env(&program(), &[], (120, 40), &environment);
    session.wait_longer("Enter open", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("following", STEP_TIMEOUT_FACTOR);

    let (before, started_at) = (cpu_time(&session), Instant::now());
    while let Some(left) = OBSERVED.checked_sub(started_at.elapsed()) {
        session.read(left);
    }
    let used = cpu_time(&session).saturating_sub(before);
    assert!(used < OBSERVED / 50, "{used:?} of {OBSERVED:?} is over 2% of a core");
    assert!(!session.text().contains("/s "), "polls write nothing\n{}", session.text());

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
    session.wait_longer("quorate has no repair for this", STEP_TIMEOUT_FACTOR);
    assert!(!session.text().contains("Repair"), "{}", session.text());
    lab.run_on("icc-etcd-5", "ip route flush type blackhole\n");
    session.wait_longer(" HEALTHY ", STEP_TIMEOUT_FACTOR);
}
