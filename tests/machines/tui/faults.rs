//! Faults injected for practice. Each must be detected, explained and repairable.

use std::{
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    cluster::Cluster,
    logic::{
        record::{Event, Record},
        training::{
            course::Course,
            exercise::{Exercise, Repair},
        },
    },
    pki::expired_certificate,
    ui::export::{
        frames::{RenderOptions, render_still},
        transcript,
    },
};

use super::{
    by_hand::STEP_TIMEOUT_FACTOR,
    exercises::{open_cluster, repair_by_hand, repair_by_quorate},
};
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, wait_until},
        run::parse_log,
        screen::{DOWN, RIGHT},
        verdict::assert_agreement,
    },
};

fn faults() -> impl Iterator<Item = &'static Exercise> {
    Course::built_in().exercises.iter().filter(|exercise| exercise.is_fault())
}

pub(crate) fn every_fault_is_detected_and_can_be_repaired(lab: &Lab) {
    let text = fs::read_to_string(lab.file()).expect("the cluster file");
    let cluster = Cluster::parse(&text, lab.dir(), None).expect("a cluster");
    let nodes = ["icc-etcd-5", "icc-etcd-4"];
    let up = || lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    let status = || lab.quorate(&["status", &lab.file()]);
    // `backup::restore` has the loss of all data.
    for fault in faults().filter(|fault| fault.repair() != Some(Repair::Restore)) {
        for node in &nodes[..fault.node_count()] {
            let member = cluster.members.iter().find(|m| m.name.as_str() == *node).expect("it");
            let now = jiff::Timestamp::now().as_second();
            let expired = || expired_certificate(&cluster, member, now);
            let script = fault.setup_script(&cluster, member, expired).expect("a certificate");
            lab.run_on(node, &script.text);
        }
        wait_until("it shows", || status().code == 4);
        assert_agreement(lab, &lab.file());
        match fault.name {
            "two-stopped" => {
                status().assert_prints("icc-etcd-4 and icc-etcd-5 are down.");
            }
            "no-data" => {
                status().assert_prints("icc-etcd-5 is down.");
            }
            "wrong-setting" => {
                up().assert_exit(1).assert_prints("does not accept ETCD_HEARTBEAT_INTERVAL=fast");
                lab.run_on(nodes[0], "sed -i /HEARTBEAT/d /etc/default/etcd\n");
            }
            "partition" => {
                wait_until("it is alone", || {
                    status().output().contains("icc-etcd-5 cannot reach the others.")
                });
                up().assert_exit(1)
                    .assert_prints("icc-etcd-5 and the other members cannot reach each other")
                    .assert_prints("fix the problem above first");
                lab.run_on(nodes[0], "ip route flush type blackhole\n");
                wait_until("it is back", || status().code == 0);
            }
            "full-disk" => {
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
            "expired-certificate" => {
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
            _ => {
                let commands = fault.steps.iter().filter_map(|step| step.command.as_ref());
                let commands: String = commands.map(|command| format!("{command}\n")).collect();
                for node in &nodes[..fault.node_count()] {
                    lab.run_on(node, &commands);
                }
            }
        }
        up().assert_exit(0).assert_prints("practice is healthy");
    }
}

pub(super) fn break_with(session: &mut Session, fault: &Exercise) {
    session.choose(RIGHT, "Enter break it");
    session.press("\r");
    session.wait_for("Surprise me");
    session.choose(DOWN, &format!("▸ {}", fault.title));
    session.press("\r");
    session.wait_longer("Find out what is wrong", STEP_TIMEOUT_FACTOR);
}

/// Continues a lab whose setup is logged in `state`: every fault under *Break something* is
/// repaired by what the screen offers, and the report lists the work.
pub(super) fn every_fault_is_repaired_and_reported(lab: &Lab, state: &Path) {
    let mut session = open_cluster(state);
    session.wait_longer("▸ Drill", STEP_TIMEOUT_FACTOR);
    for fault in faults() {
        break_with(&mut session, fault);
        if fault.repair() != Some(Repair::Up) {
            session.press("hh");
            session.wait_for("Answer: ");
        }
        if fault.repair().is_some() {
            repair_by_quorate(&mut session, fault);
        } else {
            repair_by_hand(&mut session, fault);
        }
        session.wait_longer(&format!("The fault: {}.", fault.title), STEP_TIMEOUT_FACTOR);
        assert!(session.text().contains(" HEALTHY  checked"), "{}", session.text());
    }
    session.choose(RIGHT, "Enter report");
    session.press("\r");
    session.wait_for("Report saved: ");
    assert_report_lists_the_work(lab, state);
    assert_replay_shows_fault_and_repair(state);

    let logs = || files(&state.join("runs/practice"), "ndjson").len();
    let earlier_logs = logs();
    session.choose(RIGHT, "Enter start over");
    session.press("\r");
    session.answer("To confirm, type practice", "practice\r");
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    assert_eq!(lab.run_on("icc-etcd-1", "command -v etcd || :\n"), "");
    assert_eq!(logs(), earlier_logs + 1, "the new lab has its own log");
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
    assert_eq!(row("| icc-etcd-1 | by ").matches("by you").count(), 5, "{report}");
    for fault in faults() {
        let expected = match fault.repair() {
            Some(Repair::Up) => "| none | by quorate, after",
            Some(Repair::Restore) => "| the answer | by quorate, after",
            None => "| by hand, after",
        };
        assert!(row(&fault.title).contains(expected), "{}: {report}", fault.name);
    }
    assert!(report.contains("| Members |") && report.contains("| restored |"), "{report}");
    assert!(report.lines().count() <= 150, "under three pages: {report}");
    lab.quorate(&["report", "--verify", &file.display().to_string()]).assert_exit(0);
}

/// The log of the second session has the first fault, the page that showed it, and the repair.
fn assert_replay_shows_fault_and_repair(state: &Path) {
    let log = fs::read_to_string(&files(&state.join("runs/practice"), "ndjson")[1]).expect("a log");
    let events = parse_log(&log);
    let is_start = |stamped: &&Record| matches!(stamped.event, Event::RunStarted(_));
    let repair = events.iter().filter(is_start).nth(1).expect("the repair is in the same log");
    let frame = render_still(&events, repair.ms - 1, &RenderOptions::default());
    let frame: String = frame.content.iter().map(ratatui::buffer::Cell::symbol).collect();
    assert!(frame.contains("DEGRADED") && frame.contains(" Repair "), "{frame}");
    assert!(transcript::markdown(&events, &[]).contains("member remove"));
}
