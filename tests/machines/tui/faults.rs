//! Faults injected for practice. Each must be detected, explained and repairable.

use std::{
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    cluster::file,
    event::RunEvent,
    export::{
        frames::{RenderOptions, render_still},
        transcript,
    },
    pki::expired_certificate,
    record::Record,
    training::faults::InjectedFault,
};

use super::by_hand::{DOWN, F2, F3, STEP_TIMEOUT_FACTOR};
use crate::{
    machines::support::{
        lab::{Lab, wait_until},
        run::parse_log,
    },
    support::session::Session,
};

const LEFT: &str = "\x1b[D";
const RIGHT: &str = "\x1b[C";

pub(crate) fn every_fault_is_detected_and_can_be_repaired(lab: &Lab) {
    let text = fs::read_to_string(lab.file()).expect("the cluster file");
    let cluster = file::read(&text, lab.dir(), None).expect("a cluster").cluster;
    let nodes = ["icc-etcd-5", "icc-etcd-4"];
    let up = || lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    let status = || lab.quorate(&["status", &lab.file()]);
    // `backup::restore` has the loss of all data.
    for fault in InjectedFault::ALL.into_iter().filter(|fault| !fault.needs_backup()) {
        for node in &nodes[..fault.affected_members()] {
            let member = cluster.members.iter().find(|m| m.name.as_str() == *node).expect("it");
            let now = jiff::Timestamp::now().as_second();
            let expired = || expired_certificate(&cluster, member, now);
            let script = fault.script(&cluster, &member.name, expired).expect("a certificate");
            lab.run_on(node, &script.text);
        }
        wait_until("it shows", || status().code == 4);
        match fault {
            InjectedFault::TwoStopped => {
                status().assert_prints("icc-etcd-4 and icc-etcd-5 are down.");
            }
            InjectedFault::NoData | InjectedFault::AllDataLost => {
                status().assert_prints("icc-etcd-5 is down.");
            }
            InjectedFault::WrongSetting => {
                up().assert_exit(1).assert_prints("does not accept ETCD_HEARTBEAT_INTERVAL=fast");
                lab.run_on(nodes[0], "sed -i /HEARTBEAT/d /etc/default/etcd\n");
            }
            InjectedFault::Partition => {
                wait_until("it is alone", || {
                    status().output().contains("icc-etcd-5 cannot reach the others.")
                });
                up().assert_exit(1)
                    .assert_prints("icc-etcd-5 and the other members cannot reach each other")
                    .assert_prints("fix the problem above first");
                lab.run_on(nodes[0], "ip route flush type blackhole\n");
                wait_until("it is back", || status().code == 0);
            }
            InjectedFault::FullDisk => {
                status().assert_prints("icc-etcd-5 is down.");
                lab.quorate(&["check", &lab.file()]).assert_prints("no space left on device");
                // quorate cleans apt's cache, and nothing else.
                let films = "/var/lib/practice-disk/etcd/films";
                let packages = "/var/lib/practice-disk/archives";
                let first = format!("rm {packages}/linux-image-6.1.0-1_*; mkdir {films}");
                lab.run_on(nodes[0], &format!("{first}; mv {packages}/*.deb {films}\n"));
                up().assert_exit(3).assert_prints("MB in /var/lib/etcd/films");
                lab.run_on(nodes[0], &format!("mv {films}/* {packages}; rmdir {films}\n"));
                up().assert_exit(0).assert_prints("apt's package cache takes");
            }
            InjectedFault::ExpiredCertificate => {
                status().assert_prints("icc-etcd-5's certificate has expired.");
                let check = lab.quorate(&["check", &lab.file()]);
                check
                    .assert_prints("icc-etcd-5's certificate has expired.")
                    .assert_prints("To repair: quorate up");
                let runs = "systemctl show etcd -p MainPID\n";
                let before = lab.run_on(nodes[0], runs);
                up().assert_exit(0);
                assert_eq!(lab.run_on(nodes[0], runs), before, "etcd was not restarted");
            }
        }
        up().assert_exit(0).assert_prints("practice is healthy");
    }
}

/// Opens the known cluster from Welcome, with logs and reports in `state`.
fn open_cluster(state: &Path) -> Session {
    let program = Path::new(env!("CARGO_BIN_EXE_quorate"));
    let state = state.display().to_string();
    let environment = [("QUORATE_STATE", state.as_str()), ("cd", state.as_str())];
    let mut session = Session::start_with_env(program, &[], (80, 24), &environment);
    session.wait_longer("Enter open", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session
}

fn break_with(session: &mut Session, fault: InjectedFault) {
    session.choose(RIGHT, "Enter break it");
    session.press("\r");
    session.wait_for("Surprise me");
    session.choose(DOWN, &format!("▸ {}", fault.title()));
    session.press("\r");
    let health = if fault.needs_backup() { "NO QUORUM" } else { "DEGRADED" };
    session.wait_longer(&format!(" {health}  checked"), STEP_TIMEOUT_FACTOR);
}

fn restore_backup(session: &mut Session) {
    session.wait_longer("Only a backup brings the data back", STEP_TIMEOUT_FACTOR);
    session.wait_for("▸ Backups");
    session.press("\r");
    session.wait_longer("on this computer.", STEP_TIMEOUT_FACTOR);
    session.wait_for("[Restore]");
    assert!(session.text().contains(" NO QUORUM "), "{}", session.text());
    session.press(&format!("{LEFT}\r"));
    session.wait_longer("The backup restores", STEP_TIMEOUT_FACTOR);
    session.press(&format!("{RIGHT}\r"));
    session.wait_longer("all members at once", STEP_TIMEOUT_FACTOR);
    session.choose(RIGHT, "Enter run all");
    session.press("\r");
    session.wait_for("To confirm, type practice");
    session.press("practice\r");
    session.wait_longer("Repaired by quorate after", STEP_TIMEOUT_FACTOR);
}

fn repair_by_quorate(session: &mut Session) {
    session.wait_for("▸ Repair");
    session.press("\r");
    session.wait_longer("Enter run all", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("Repaired by quorate after", STEP_TIMEOUT_FACTOR);
}

/// Opens the shell, and runs what F3 types for each of the fault's checks.
fn repair_by_hand(session: &mut Session, fault: InjectedFault) {
    session.press("s");
    session.wait_longer(":~#", STEP_TIMEOUT_FACTOR);
    for check in fault.checks() {
        session.wait_longer(&format!("✗ {}", check.goal), STEP_TIMEOUT_FACTOR);
        assert!(session.text().contains(" DEGRADED  checked"), "{}", session.text());
        session.press(&format!("{F3}\r"));
        session.wait_longer(&format!("✓ {}", check.goal), STEP_TIMEOUT_FACTOR);
    }
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    session.press(F2);
    session.wait_for("Enter back");
    session.press("\r");
    session.wait_until_gone("All done.");
}

/// Continues a lab whose setup is logged in `state`: every fault is repaired by what the screen
/// offers, and the report lists the work.
pub(super) fn every_fault_is_repaired_and_reported(lab: &Lab, state: &Path) {
    let mut session = open_cluster(state);
    session.wait_longer("▸ Drill", STEP_TIMEOUT_FACTOR);
    for fault in InjectedFault::ALL {
        break_with(&mut session, fault);
        match fault {
            InjectedFault::NoData | InjectedFault::FullDisk => repair_by_quorate(&mut session),
            InjectedFault::TwoStopped => {
                repair_by_hand(&mut session, fault);
                repair_by_hand(&mut session, fault);
            }
            InjectedFault::Partition => {
                session.press("h");
                session.wait_for("`ip route` shows");
                session.press("h");
                session.wait_for("Answer: Blackhole routes");
                repair_by_hand(&mut session, fault);
            }
            InjectedFault::WrongSetting => {
                // The exercise outlasts the session.
                session.press("q");
                session.wait_for_exit();
                session = open_cluster(state);
                session.wait_longer("cannot repair this for you", STEP_TIMEOUT_FACTOR);
                repair_by_hand(&mut session, fault);
                session.wait_for("Repaired by hand after");
                session.press("r");
                session.wait_longer("Break something", STEP_TIMEOUT_FACTOR);
                continue;
            }
            InjectedFault::ExpiredCertificate => repair_by_hand(&mut session, fault),
            InjectedFault::AllDataLost => restore_backup(&mut session),
        }
        session.wait_longer(&format!("The fault: {}.", fault.title()), STEP_TIMEOUT_FACTOR);
        assert!(session.text().contains(" HEALTHY  checked"), "{}", session.text());
    }
    session.choose(RIGHT, "Enter report");
    session.press("\r");
    session.wait_for("Report saved: ");
    assert_report_lists_the_work(lab, state);
    assert_replay_shows_fault_and_repair(state);

    session.choose(RIGHT, "Enter start over");
    session.press("\r");
    session.wait_for("To confirm, type practice");
    session.press("practice\r");
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    assert_eq!(lab.run_on("icc-etcd-1", "command -v etcd || :\n"), "");
}

/// Lists the files in `dir` that have this extension, oldest first.
fn files(dir: &Path, extension: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).expect("a folder").flatten().map(|entry| entry.path());
    let mut paths: Vec<_> =
        paths.filter(|p| p.extension().is_some_and(|e| e == extension)).collect();
    paths.sort();
    paths
}

fn assert_report_lists_the_work(lab: &Lab, state: &Path) {
    let file = files(state, "md").pop().expect("a report");
    let report = fs::read_to_string(&file).expect("a report");
    let row = |text: &str| report.lines().find(|line| line.contains(text)).unwrap_or_default();
    assert_eq!(row("| icc-etcd-1 | by ").matches("by hand").count(), 5, "{report}");
    for fault in InjectedFault::ALL {
        let expected = match fault {
            InjectedFault::NoData | InjectedFault::FullDisk | InjectedFault::AllDataLost => {
                "| none | by quorate, after"
            }
            InjectedFault::Partition => "| the answer | by hand, after",
            _ => "| none | by hand, after",
        };
        assert!(row(fault.title()).contains(expected), "{fault:?}: {report}");
    }
    assert!(report.contains("| Members |") && report.contains("| rejoined |"), "{report}");
    assert!(report.lines().count() <= 130, "two pages: {report}");
    lab.quorate(&["report", "--verify", &file.display().to_string()]).assert_exit(0);
}

/// The log of the second session has the lost data, the page that showed it, and the repair.
fn assert_replay_shows_fault_and_repair(state: &Path) {
    let log = fs::read_to_string(&files(&state.join("runs/practice"), "ndjson")[1]).expect("a log");
    let events = parse_log(&log);
    let is_start = |stamped: &&Record| matches!(stamped.event, RunEvent::RunStarted(_));
    let repair = events.iter().filter(is_start).nth(1).expect("the repair is in the same log");
    let frame = render_still(&events, repair.ms - 1, &RenderOptions::default());
    let frame: String = frame.content.iter().map(ratatui::buffer::Cell::symbol).collect();
    assert!(frame.contains("DEGRADED") && frame.contains("▸ Repair"), "{frame}");
    assert!(transcript::markdown(&events, &[]).contains("member remove"));
}
