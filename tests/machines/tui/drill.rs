//! Drills on practice machines. The write gap is measured, no write is lost, and all members
//! restart even if quorate is killed.

use std::{path::Path, time::Duration};

use quorate::logic::{
    record::{Event, Record, drill::DrillEvent},
    run_view::{RunView, cluster::ClusterHealth},
    training::drill::{RENEWAL_INTERVAL, RESTART_AFTER_SECS},
};
use rustix::process::Signal;
use tempfile::TempDir;

use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, NODES, program, wait_within},
        run::{parse_log, read_run_log},
        screen::{ESC, LEFT, RIGHT},
    },
};

/// The timeout factor for an election, a start or a timer on a busy computer.
pub(super) const STEP_TIMEOUT_FACTOR: u32 = 12;
const ACTIVE: &str = "systemctl is-active etcd || :\n";
const TIMER: &str = "systemctl is-active quorate-drill.timer || :\n";
const TIMER_SET_AT: &str = "systemctl show -p ActiveEnterTimestampMonotonic quorate-drill.timer\n";

/// Asserts that the drill has lost no write, and quits from the healthy cluster's page.
fn leave_without_loss(session: &mut Session) {
    session.wait_longer("None was lost", STEP_TIMEOUT_FACTOR);
    session.answer("Esc back", ESC);
    session.answer("Your cluster is up.", "q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0, "{screen}");
}

/// Opens the result page of a running cluster, with its logs in `state`.
pub(super) fn open_cluster(lab: &Lab, state: &Path) -> Session {
    let program = &program();
    let words = ["up", &lab.file()];
    let state = state.display().to_string();
    let mut session =
        Session::start_with_env(program, &words, (80, 24), &[("QUORATE_STATE", &state)]);
    session.wait_longer("Enter verify", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    session
}

/// Opens the drill, and stops the first member.
fn first_stop(session: &mut Session) {
    session.answer("Enter drill", "\r");
    session.answer("Enter stop it", "\r");
    session.wait_longer("1 stopped by you", STEP_TIMEOUT_FACTOR);
    session.wait_longer("without a leader:", STEP_TIMEOUT_FACTOR);
}

/// Returns the drill events of the only run log in `state`.
pub(super) fn drill_events(state: &Path) -> Vec<(u64, DrillEvent)> {
    let drilled =
        parse_log(&read_run_log(state)).into_iter().filter_map(|stamped| match stamped.event {
            Event::Drill { what } => Some((stamped.ms, what)),
            _ => None,
        });
    drilled.collect()
}

/// Asserts that no acknowledged write was lost, and returns their number.
#[track_caller]
pub(super) fn assert_no_write_lost(happened: &[(u64, DrillEvent)]) -> u64 {
    let checked = happened.iter().find_map(|(_, what)| match what {
        DrillEvent::Checked { written, lost, cleaned, .. } => Some((*written, *lost, *cleaned)),
        _ => None,
    });
    let (written, lost, cleaned) = checked.expect("the writes are read back");
    assert_eq!((lost, cleaned), (0, true));
    written
}

fn assert_all_members_up(lab: &Lab) {
    for node in NODES {
        assert_eq!(lab.run_on(node, ACTIVE), "active", "{node}");
        assert_eq!(lab.run_on(node, TIMER), "inactive", "{node}");
    }
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_prints("practice is up");
}

pub(crate) fn the_leader_dies_the_gap_is_measured_and_no_write_is_lost(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = open_cluster(lab, state.path());
    first_stop(&mut session);
    let stopped = |node: &&&str| lab.run_on(node, ACTIVE) != "active";
    let gone: Vec<_> = NODES.iter().filter(stopped).collect();
    let [gone] = gone.as_slice() else { panic!("one is stopped: {gone:?}") };
    assert_eq!(lab.run_on(gone, TIMER), "active");
    session.choose(LEFT, "Enter restart");
    session.press("\r");
    session.wait_longer("back, caught up", STEP_TIMEOUT_FACTOR);
    session.choose(RIGHT, "Enter end the drill");
    session.press("\r");
    leave_without_loss(&mut session);

    let happened = drill_events(state.path());
    let stop = happened.iter().find_map(|(ms, what)| match what {
        DrillEvent::Stopping { led: true, .. } => Some(*ms),
        _ => None,
    });
    let stop = stop.expect("the leader was stopped");
    let gap = happened.iter().filter_map(|(ms, what)| match what {
        DrillEvent::Gap { ms: took, waited } if *ms > stop => Some((*took, *waited)),
        _ => None,
    });
    let (took, waited) = gap.max().expect("a gap");
    // The election timeout is 1 to 2 s. Load can only lengthen the gap.
    assert!(took >= 500, "{took} ms");
    assert!(waited >= took / 100 / 2, "{waited} waited in {took} ms");
    let written = assert_no_write_lost(&happened);
    let counts = |what: &DrillEvent| match what {
        DrillEvent::Pulse(pulse) => pulse.written,
        _ => 0,
    };
    assert!(written >= happened.iter().map(|(_, what)| counts(what)).sum::<u64>());
    assert_all_members_up(lab);
    let keys = "etcdctl get --prefix quorate/drill/ --keys-only --limit 1\n";
    let keys =
        lab.run_on("icc-etcd-1", &format!(". /etc/profile.d/etcdctl.sh; ETCDCTL_API=3 {keys}"));
    assert_eq!(keys, "", "the keys are taken away");
}

pub(crate) fn in_thirty_drills_an_election_is_never_called_a_lost_quorum(lab: &Lab) {
    let mut session = open_cluster(lab, lab.state());
    let watch = |session: &mut Session, text: &str| {
        session.wait_until(text, STEP_TIMEOUT_FACTOR, |screen| {
            assert!(!screen.contains("NO QUORUM") && !screen.contains("no majority"), "{screen}");
            screen.contains(text)
        });
    };
    for _ in 0..30 {
        for (text, key) in [
            ("Enter drill", "\r"),
            ("Enter stop it", "\r"),
            ("without a leader:", "\x1b"),
            ("▸ Back to the cluster", "\r"),
        ] {
            watch(&mut session, text);
            session.press(key);
        }
    }
    session.close();

    // A replay can show the state after any record.
    let mut view = RunView::default();
    let mut stops = 0;
    for line in read_run_log(lab.state()).lines() {
        let record: Record = serde_json::from_str(line).expect("a record");
        stops +=
            usize::from(matches!(record.event, Event::Drill { what: DrillEvent::Stopping { .. } }));
        view.apply(&record);
        assert_ne!(view.cluster(Some(record.ms)).health, ClusterHealth::NoQuorum, "{line}");
    }
    assert_eq!(stops, 30);
    let report = lab.quorate(&["report"]).assert_exit(0).stdout.clone();
    assert!(report.contains("was no leader") && !report.contains("was no quorum"), "{report}");
}

pub(crate) fn killed_in_a_drill_the_timer_brings_the_member_back(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = open_cluster(lab, state.path());
    // A drill can follow a check, too.
    session.press("r");
    session.wait_longer("All five members are up.", STEP_TIMEOUT_FACTOR);
    first_stop(&mut session);
    let gone =
        NODES.iter().find(|node| lab.run_on(node, ACTIVE) != "active").expect("one is stopped");
    let set_at = || lab.run_on(gone, TIMER_SET_AT);
    let first = set_at();
    wait_within(2 * RENEWAL_INTERVAL, "its timer is renewed", || set_at() != first);
    session.signal(Signal::KILL);
    // etcd only begins to start when the timer fires.
    let limit = Duration::from_secs(RESTART_AFTER_SECS + 30);
    wait_within(limit, "its timer starts it", || lab.run_on(gone, ACTIVE) == "active");
    assert_all_members_up(lab);
}

/// On practice machines, typing the member's name allows losing the quorum. Writes then fail until
/// the members are back, but serializable reads still work.
pub(crate) fn a_third_stop_needs_confirmation_and_then_writes_fail(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = open_cluster(lab, state.path());
    session.choose(RIGHT, "Enter break it");
    session.press("\r");
    session.answer("▸ Stop members one by one", "\r");
    session.answer("Enter stop it", "\r");
    for (gone, nth) in [(1, "second"), (2, "third")] {
        session.wait_longer(&format!("{gone} stopped by you"), STEP_TIMEOUT_FACTOR);
        session.wait_longer(&format!("Stop a {nth} member"), STEP_TIMEOUT_FACTOR);
        session.wait_longer("without a leader:", STEP_TIMEOUT_FACTOR);
        session.choose(RIGHT, "Enter stop another");
        session.press("\r");
    }
    session.wait_for("Stop another member and lose the quorum?");
    let screen = session.text();
    let name = NODES.iter().find(|node| screen.contains(&format!("To confirm, type {node}")));
    let name = name.unwrap_or_else(|| panic!("a name on\n{screen}"));
    session.press("icc-etcd\r");
    session.wait_for(&format!("That is not {name}."));
    assert_eq!(lab.run_on(name, ACTIVE), "active");
    session.press(&format!("{}\r", name.trim_start_matches("icc-etcd")));
    session.wait_longer("3 stopped by you", STEP_TIMEOUT_FACTOR);
    session.wait_until("ten local reads, and no write", STEP_TIMEOUT_FACTOR, |shows| {
        let output = shows.split_once("Local reads still work: ").map(|(_, output)| output);
        output.and_then(|s| s.split(' ').next()?.parse::<u32>().ok()).is_some_and(|n| n >= 10)
    });
    session.wait_longer("no majority", STEP_TIMEOUT_FACTOR);
    session.choose(LEFT, "Enter restart");
    session.press("\r");
    // All members are back, with or without a prompt.
    session.wait_longer("Enter end the drill", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    leave_without_loss(&mut session);

    let happened = drill_events(state.path());
    let told = |ask: fn(&DrillEvent) -> bool| {
        happened.iter().filter(move |(_, what)| ask(what)).map(|(ms, _)| *ms)
    };
    let third = told(|what| matches!(what, DrillEvent::Stopped { .. })).max().expect("stopped");
    let back =
        |what: &DrillEvent| matches!(what, DrillEvent::Starting { .. } | DrillEvent::Back { .. });
    let back = told(back).find(|ms| *ms > third).expect("brought back");
    let pulses = happened.iter().filter_map(|(ms, what)| match what {
        // Requests in flight when the third member stopped may still be reported.
        DrillEvent::Pulse(pulse) if *ms > third + 500 && *ms < back => Some(pulse),
        _ => None,
    });
    let without = pulses.take_while(|pulse| (pulse.written, pulse.read) == (0, 0));
    let (tenths, plain) = without.fold((0, 0), |(n, plain), pulse| {
        assert_eq!(pulse.wrong, 0, "no quorum, no answer");
        (n + 1, plain + pulse.plain)
    });
    assert!(tenths >= 5 && plain >= 5, "{plain} plain reads, {tenths} tenths of a second");
    assert_no_write_lost(&happened);
    assert_all_members_up(lab);
}
