//! The drill that splits the network. etcdctl confirms the page, and nothing of the split is left,
//! even if quorate is killed.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use quorate::{
    cluster::MemberName,
    logic::{
        record::drill::{
            DrillEvent,
            split::{Sides, SplitEvent},
        },
        training::drill::RENEWAL_INTERVAL,
    },
};
use rustix::process::Signal;
use serde_json::Value;

use super::drill::{STEP_TIMEOUT_FACTOR, assert_no_write_lost, drill_events, open_cluster};
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, wait_within},
        screen::{ESC, RIGHT},
    },
};

/// Everything that a split could leave behind, or take away from the user.
const NETWORK: &str = "ip -4 rule; ip -6 rule; ip -4 route show table all; systemctl list-units --all --plain 'quorate-split*'\n";
const TIMER_SET_AT: &str = "systemctl show -p ActiveEnterTimestampMonotonic quorate-split.timer\n";

/// Gives each node a rule and routes of the user's own that resemble the split's. Returns the state.
fn add_own_routes(lab: &Lab) -> BTreeMap<&'static str, String> {
    let spare = lab.other_address("icc-etcd-1");
    let members: Vec<_> = lab.nodes().iter().map(|node| lab.address(node)).collect();
    lab.run_on_all(&format!(
        "set -e; ip rule add pref 1 to {spare} blackhole; ip route add blackhole {spare}\n\
         for member in {}; do ip route add \"$member\" dev host0; done\n",
        members.join(" ")
    ));
    lab.run_on_all(NETWORK)
}

fn ask_for_split(lab: &Lab) -> Session {
    let mut session = open_cluster(lab, lab.state());
    session.answer("Enter drill", "\r");
    session.pick(RIGHT, "Split the network");
    session.answer("Enter split", "\r");
    session
}

/// Splits the network, and waits until the old leader's write has timed out.
fn split(lab: &Lab) -> (Session, Sides) {
    let mut session = ask_for_split(lab);
    for text in
        ["write timed out; it was", "and writes work on its side", "stepped down", "which is stale"]
    {
        session.wait_longer(text, STEP_TIMEOUT_FACTOR);
    }
    let sides = drill_events(lab.state()).into_iter().find_map(|(_, event)| match event {
        DrillEvent::Split(SplitEvent::Preparing(sides)) => Some(sides),
        _ => None,
    });
    (session, sides.expect("the sides"))
}

/// `None` if etcdctl fails.
fn etcdctl(lab: &Lab, node: &str, words: &str) -> Option<Value> {
    let script =
        format!(". /etc/profile.d/etcdctl.sh; etcdctl --command-timeout=2s -w json {words}\n");
    let output = lab.try_run_on(node, &script);
    output.status.success().then(|| serde_json::from_slice(&output.stdout).expect("JSON"))
}

/// The number of keys that the larger side's client has written, according to `node`.
fn count_keys(lab: &Lab, node: &str, prefix: &str, consistency: &str) -> Option<u64> {
    let words = format!("get {prefix}0 {prefix}: --limit 1 --consistency {consistency}");
    etcdctl(lab, node, &words)?["count"].as_u64()
}

/// The term and the commit index.
fn raft_status(lab: &Lab, node: &str) -> [u64; 2] {
    let status = &etcdctl(lab, node, "endpoint status").expect("a status")[0]["Status"];
    ["raftTerm", "raftIndex"].map(|field| status[field].as_u64().expect("a number"))
}

/// The rows of the two sides' panels: the larger side's, and then the smaller side's.
fn panels(screen: &str) -> [Vec<&str>; 2] {
    let rows = || screen.lines().filter_map(|row| row.split_once("││"));
    [rows().map(|(left, _)| left).collect(), rows().map(|(_, right)| right).collect()]
}

/// The numbers after `label` in the row that begins with it.
fn figures(panel: &[&str], label: &str) -> Vec<u64> {
    let row = panel.iter().find_map(|row| row.trim_start_matches(['│', ' ']).strip_prefix(label));
    row.unwrap_or_default().split([' ', ',']).filter_map(|word| word.parse().ok()).collect()
}

fn prefix(lab: &Lab) -> String {
    let began = drill_events(lab.state()).into_iter().find_map(|(_, event)| match event {
        DrillEvent::Began { prefix, .. } => Some(prefix),
        _ => None,
    });
    began.expect("a drill")
}

/// Its figures stand still.
fn confirm_smaller_side(lab: &Lab, session: &mut Session, sides: &Sides, prefix: &str) -> u64 {
    let leader = sides.leader.as_str();
    assert_eq!(etcdctl(lab, leader, "put /smaller side"), None);
    assert_eq!(count_keys(lab, leader, prefix, "l"), None);
    let stale = count_keys(lab, leader, prefix, "s").expect("a local read");

    session.wait_until("two timeouts", STEP_TIMEOUT_FACTOR, |screen| {
        panels(screen)[1].iter().filter(|row| row.contains("✗ times out")).count() == 2
    });
    let screen = session.text();
    let [_, panel] = panels(&screen);
    assert_eq!(figures(&panel, "local read"), [stale], "{screen}");
    for node in sides.minority.iter().map(MemberName::as_str) {
        assert_eq!(figures(&panel, node), raft_status(lab, node), "{screen}");
    }
    stale
}

/// Its figures grow, so each has to be between what etcdctl reports before and after it.
fn confirm_larger_side(lab: &Lab, session: &mut Session, sides: &Sides, prefix: &str) -> u64 {
    let client = sides.majority[0].as_str();
    assert!(etcdctl(lab, client, "put /larger side").is_some());

    let names = || sides.majority.iter().map(MemberName::as_str);
    let ask = || -> Vec<u64> {
        let counts =
            ["l", "l", "s"].map(|kind| count_keys(lab, client, prefix, kind).expect("a read"));
        names().flat_map(|node| raft_status(lab, node)).chain(counts).collect()
    };
    let read = |screen: &str| -> Vec<u64> {
        let labels = names().chain(["write", "read", "local read"]);
        labels.flat_map(|label| figures(&panels(screen)[0], label)).collect()
    };
    let is_at_most = |low: &[u64], high: &[u64]| {
        low.len() == high.len() && low.iter().zip(high).all(|(low, high)| low <= high)
    };

    let before = ask();
    session.wait_until("etcdctl's figures", STEP_TIMEOUT_FACTOR, |screen| {
        is_at_most(&before, &read(screen))
    });
    let (shown, after) = (read(&session.text()), ask());
    assert!(is_at_most(&shown, &after), "{shown:?} {after:?}");
    *shown.last().expect("a count")
}

pub(crate) fn only_the_larger_side_writes_and_etcdctl_confirms_the_page(lab: &Lab) {
    let network = add_own_routes(lab);
    let (mut session, sides) = split(lab);
    let prefix = prefix(lab);
    let stale = confirm_smaller_side(lab, &mut session, &sides, &prefix);
    assert!(confirm_larger_side(lab, &mut session, &sides, &prefix) > stale);

    session.answer("Enter heal", "\r");
    session.wait_longer("The write that timed out is gone", STEP_TIMEOUT_FACTOR);
    assert_eq!(lab.run_on_all(NETWORK), network);
    let old_leader = sides.leader.as_str();
    let old_write = format!("get {prefix}minority/00000000");
    assert_eq!(etcdctl(lab, old_leader, &old_write).expect("a read").get("kvs"), None);
    assert!(etcdctl(lab, old_leader, "get /larger").expect("a read").get("kvs").is_some());

    // The clients have stopped writing.
    let count = count_keys(lab, old_leader, &prefix, "l").expect("a read");
    let status = raft_status(lab, old_leader);
    session.wait_until("the same figures on both sides", STEP_TIMEOUT_FACTOR, |screen| {
        let [larger, smaller] = panels(screen);
        let both = [larger.clone(), smaller.clone()].concat();
        let has_count =
            |panel| ["read", "local read"].map(|label| figures(panel, label)) == [[count]; 2];
        has_count(&larger)
            && has_count(&smaller)
            && lab.nodes().iter().all(|node| figures(&both, node) == status)
    });

    session.press(ESC);
    session.answer("▸ Back to the cluster", "\r");
    session.answer("Your cluster is up.", "q");
    assert_eq!(session.wait_for_exit().0, 0);
    // The smaller side has acknowledged one write, after the healing.
    assert_eq!(assert_no_write_lost(&drill_events(lab.state())), count + 1);
    let left = etcdctl(lab, old_leader, "get --prefix quorate/drill/").expect("a read");
    assert_eq!(left.get("kvs"), None);
    lab.quorate(&["report"]).assert_prints("write is gone");
}

pub(crate) fn the_same_holds_with_pre_votes(lab: &Lab) {
    only_the_larger_side_writes_and_etcdctl_confirms_the_page(lab);
}

pub(crate) fn the_same_holds_with_three_members(lab: &Lab) {
    only_the_larger_side_writes_and_etcdctl_confirms_the_page(lab);
}

pub(crate) fn the_same_holds_with_seven_members(lab: &Lab) {
    only_the_larger_side_writes_and_etcdctl_confirms_the_page(lab);
}

fn is_whole(lab: &Lab) -> bool {
    lab.nodes().iter().all(|node| etcdctl(lab, node, "put /whole again").is_some())
}

pub(crate) fn killed_in_a_split_the_timers_heal_the_network_and_leave_nothing(lab: &Lab) {
    let network = add_own_routes(lab);
    let (session, sides) = split(lab);
    // Just after a renewal, the timers have longest to run.
    let set_at = || lab.run_on(sides.leader.as_str(), TIMER_SET_AT);
    let first = set_at();
    wait_within(2 * RENEWAL_INTERVAL, "a renewal", || set_at() != first);

    session.signal(Signal::KILL);
    let killed_at = Instant::now();
    assert!(!is_whole(lab));
    let limit = Duration::from_secs(90).saturating_sub(killed_at.elapsed());
    wait_within(limit, "a whole cluster", || lab.run_on_all(NETWORK) == network && is_whole(lab));
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_prints("practice is up");
}

pub(crate) fn a_closed_window_heals_the_network_without_the_timers(lab: &Lab) {
    let network = lab.run_on_all(NETWORK);
    let (mut session, _) = split(lab);
    session.close();
    wait_within(Duration::from_mins(1), "the drill's end", || {
        drill_events(lab.state()).iter().any(|(_, event)| *event == DrillEvent::Ended)
    });
    assert_eq!(lab.run_on_all(NETWORK), network);
    assert_no_write_lost(&drill_events(lab.state()));
}

pub(crate) fn a_reboot_ends_the_split_on_all_nodes(lab: &Lab) {
    let network = lab.run_on_all(NETWORK);
    let (mut session, sides) = split(lab);
    lab.power_off(sides.leader.as_str());
    lab.up();
    assert_eq!(lab.run_on(sides.leader.as_str(), NETWORK), network[sides.leader.as_str()]);

    session.wait_longer("either side has acknowledged are there", STEP_TIMEOUT_FACTOR);
    assert_eq!(lab.run_on_all(NETWORK), network);
    session.press(ESC);
    session.wait_longer("▸ Back to the cluster", STEP_TIMEOUT_FACTOR);
    assert_no_write_lost(&drill_events(lab.state()));
}

pub(crate) fn a_node_that_cannot_be_cut_off_calls_the_split_off(lab: &Lab) {
    let network = lab.run_on_all(NETWORK);
    lab.run_on(
        "icc-etcd-2",
        "cat >/usr/local/sbin/ip <<'END'\n#!/bin/sh\n\
         case $* in *-batch*) echo 'Operation not permitted' >&2; exit 2 ;; esac\nexec /bin/ip \"$@\"\nEND\n\
         chmod +x /usr/local/sbin/ip\n",
    );
    let mut session = ask_for_split(lab);
    session.wait_longer(
        "icc-etcd-2 could not be cut off: Operation not permitted.",
        STEP_TIMEOUT_FACTOR,
    );
    session.wait_longer("▸ Back to the cluster", STEP_TIMEOUT_FACTOR);
    assert_eq!(lab.run_on_all(NETWORK), network);
    assert_no_write_lost(&drill_events(lab.state()));
}
