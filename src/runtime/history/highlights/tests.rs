use serde_json::{Value, json};

use crate::{
    logic::record::Record,
    runtime::history::run_log_reader::{chapters, parse_log},
};

const HEALTHY: &str = include_str!("../../../../tests/fixtures/screens/healthy.ndjson");
const DRILL: &str = include_str!("../../../../tests/fixtures/screens/drill.ndjson");

/// Each chapter from the first one with the key `from`, as `key: caption`.
fn captions(records: &[Record], from: &str) -> Vec<String> {
    let chapters = chapters(records).into_iter().skip_while(|chapter| chapter.key != from);
    chapters.map(|chapter| format!("{}: {}", chapter.key, chapter.caption.unwrap())).collect()
}

/// A run on five nodes with these events, one each second.
fn run(events: impl IntoIterator<Item = Value>) -> Vec<Record> {
    let start = parse_log(HEALTHY.lines().next().unwrap());
    let record = |(second, event): (u64, Value)| {
        serde_json::from_value(json!({"ms": second * 1000, "event": event})).unwrap()
    };
    start.into_iter().chain((1..).zip(events).map(record)).collect()
}

fn drill(events: &[Value]) -> Vec<Record> {
    let began =
        json!({"kind": "began", "writer": "n1", "reader": "n2", "prefix": "p", "back_s": 60});
    run([&began].into_iter().chain(events).map(|what| json!({"is": "drill", "what": what})))
}

fn leads(node: &str, term: u64) -> Value {
    json!({"kind": "leads", "node": node, "term": term, "followers": []})
}

fn of(kind: &str, node: &str) -> Value {
    json!({"kind": kind, "node": node, "led": false, "by_timer": false, "index": 1})
}

fn checked(lost: u64) -> Value {
    json!({"kind": "checked", "by": "n1", "written": 70, "lost": lost, "cleaned": true})
}

#[test]
fn each_stop_election_return_and_result_of_a_real_drill_names_its_member() {
    assert_eq!(
        captions(&parse_log(DRILL), "drill"),
        [
            "drill: A client keeps writing, while icc-etcd-4 leads in term 2.",
            "drill-stop: icc-etcd-4, the leader, is stopped. Four of five are left.",
            "drill-election: icc-etcd-5 is elected leader in term 3. Writes paused for 1.4 s.",
            "drill-stop: icc-etcd-5, the leader, is stopped. Three of five are left.",
            "drill-election: icc-etcd-2 is elected leader in term 4. Writes paused for 1.4 s.",
            "drill-stop: icc-etcd-2, the leader, is stopped. Two of five are left.",
            "drill-no-quorum: No quorum: only icc-etcd-1 and icc-etcd-3 are up, and they have no leader.",
            "drill-return: A timer on icc-etcd-4 has restarted its etcd.",
            "drill-election: icc-etcd-1 is elected leader in term 37. Writes paused for 41.7 s.",
            "drill-return: A timer on icc-etcd-5 has restarted its etcd.",
            "drill-return: A timer on icc-etcd-2 has restarted its etcd.",
            "drill-result: Read back through icc-etcd-2: 1478 acknowledged writes, none lost.",
        ]
    );
}

#[test]
fn a_caption_claims_nothing_that_the_log_lacks() {
    let events = [
        leads("n1", 2),
        of("stopping", "n2"),
        of("stopped", "n2"),
        leads("n1", 2),
        of("stopping", "n3"),
        leads("n4", 3),
        // This pause began after the election.
        json!({"kind": "gap", "ms": 400, "waited": 3}),
        of("starting", "n2"),
        of("starting", "n3"),
        of("caught_up", "n2"),
    ];
    assert_eq!(
        captions(&drill(&events), "drill-stop"),
        [
            "drill-stop: n2 is stopped. Four of five are left.",
            "drill-stop: n3 is being stopped.",
            "drill-election: n4 is elected leader in term 3.",
            "drill-restart: n2 and n3 are being restarted.",
        ]
    );

    let events = [&events[..], &[of("caught_up", "n3"), checked(2)]].concat();
    assert_eq!(
        captions(&drill(&events), "drill-restart"),
        [
            "drill-restart: n2 and n3 are restarted, and catch up.",
            "drill-result: Read back through n1: 70 acknowledged writes, 2 lost.",
        ]
    );
}

#[test]
fn each_stage_of_a_split_has_its_caption() {
    let stage = |stage: &str| json!({"kind": "split", "stage": stage, "to_leader": true, "by_node": false, "reply": "timed_out"});
    let split = |has_old_write: bool, lost| {
        let events = [
            json!({
                "kind": "split", "stage": "preparing",
                "leader": "n1", "majority": ["n3", "n4", "n5"], "minority": ["n1", "n2"]
            }),
            leads("n1", 2),
            stage("cutting"),
            stage("write_sent"),
            leads("n3", 3),
            stage("write_ended"),
            stage("healing"),
            stage("healed"),
            leads("n4", 26),
            json!({
                "kind": "split", "stage": "examined",
                "has_old_write": has_old_write, "written": 60, "lost": 0
            }),
            checked(lost),
        ];
        captions(&drill(&events), "split")
    };

    assert_eq!(
        split(false, 0),
        [
            "split: n1 leads. The network is about to split.",
            "split-cut: n1 and n2 are cut off from the other three.",
            "split-election: The larger side is a quorum, and elects n3 in term 3.",
            "split-write: The write that n1 was sent after the cut times out.",
            "split-healing: The split ends: n1 and n2 are no longer cut off.",
            "split-election: n4 is elected leader in term 26.",
            "split-result: The write to n1 is gone. 60 acknowledged writes, none lost.",
        ]
    );
    assert_eq!(
        split(true, 1)[6..],
        [
            "split-result: The write to n1 was applied. 60 acknowledged writes, none lost.",
            "split-result: Read back through n1: 70 acknowledged writes, 1 lost.",
        ]
    );
}

#[test]
fn a_majority_that_answers_is_a_quorum_only_once_it_has_a_leader() {
    let start = |last_decides: bool| {
        let polls = [("n1", false), ("n2", false), ("n3", false), ("n4", last_decides)];
        let seen = polls.map(|(node, decided)| {
            let what = json!({"kind": "quorum", "node": node, "answers": true, "decided": decided});
            json!({"is": "seen", "what": what})
        });
        captions(&run(seen), "start-quorum")
    };
    assert_eq!(
        start(true),
        ["start-quorum: Three of five make a quorum: once n3 is up, they elect a leader."]
    );
    assert_eq!(start(false), Vec::<String>::new());
}

#[test]
fn a_change_has_its_own_captions_and_a_setup_has_those_of_its_steps() {
    let log = include_str!("../../../../tests/fixtures/0.9/operator/restart.ndjson");
    assert_eq!(
        captions(&parse_log(log), "configure")[..4],
        [
            "configure: Change 1 of 3: Restart icc-etcd-2.",
            "start: Change 1 of 3: Restart icc-etcd-2.",
            "change: Change 2 of 3: Restart icc-etcd-3.",
            "change: Change 3 of 3: Restart icc-etcd-1.",
        ]
    );

    let by_hand = include_str!("../../../../tests/fixtures/screens/by-hand.ndjson");
    assert_eq!(
        [HEALTHY, by_hand].map(|log| captions(&parse_log(log), "install").remove(0)),
        [
            "install: Every machine gets the same etcd.",
            "install: By hand. Every machine gets the same etcd."
        ]
    );
}
