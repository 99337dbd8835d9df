use super::*;
use crate::logic::{
    findings::{found, values},
    record::{Event, Observation, Record},
    run_view::tests::records,
};

const CHECK: &str = include_str!("../../../../tests/fixtures/screens/agrees.ndjson");
const SETUP: &str = include_str!("../../../../tests/fixtures/screens/healthy.ndjson");
const FAILED_SETUP: &str = include_str!("../../../../tests/fixtures/screens/no-packages.ndjson");

/// The view after the records that `keep` selects.
fn fold(log: &str, keep: impl Fn(&Record) -> bool) -> RunView {
    let mut view = RunView::default();
    records(log).filter(keep).for_each(|record| view.apply(&record));
    view
}

fn is_read_back(record: &Record) -> bool {
    matches!(record.event, Event::Seen { what: Observation::Read { .. } })
}

fn is_first_answer(record: &Record) -> bool {
    matches!(&record.event, Event::Seen { what: Observation::Member(answer) }
        if answer.node.as_str().ends_with('1'))
}

#[test]
fn only_a_value_that_was_read_back_proves_that_writes_work() {
    let up = |proof| Some(RunVerdict::Up { proof, all_agree: true, concern: None });
    assert_eq!(fold(SETUP, |_| true).verdict(), up(Proof::Write));
    assert_eq!(fold(SETUP, |record| !is_read_back(record)).verdict(), up(Proof::Answers));
    assert_eq!(fold(CHECK, |_| true).verdict(), up(Proof::Answers));
}

#[test]
fn a_member_that_has_not_answered_does_not_agree() {
    let verdict = fold(CHECK, |record| !is_first_answer(record)).verdict();
    let concern = Some(Concern::Unconfirmed);
    assert_eq!(verdict, Some(RunVerdict::Up { proof: Proof::Answers, all_agree: false, concern }));
}

#[test]
fn a_change_that_fails_is_unfinished_and_a_check_names_the_clusters_state() {
    let setup = fold(FAILED_SETUP, |_| true);
    assert_eq!(setup.verdict(), Some(RunVerdict::Unfinished));
    assert_eq!(RunVerdict::new(&setup, RunOutcome::Stopped), RunVerdict::Stopped);

    let failed = |failure| RunVerdict::Failed { failure, has_quorum: true };
    let check = fold(CHECK, |_| true);
    assert_eq!(RunVerdict::new(&check, RunOutcome::Incomplete), failed(Failure::Blocker));

    let mut check = fold(CHECK, |record| !is_first_answer(record));
    let started = check.started.clone().unwrap();
    let what = Observation::Existing { cluster: started.cluster_id, members: started.members };
    check.apply(&Record::new(check.ms, Event::Seen { what }));
    assert_eq!(RunVerdict::new(&check, RunOutcome::Incomplete), failed(Failure::Degraded));
}

#[test]
fn a_silent_node_is_part_of_the_verdict_only_if_there_is_no_cluster() {
    let is_survey =
        |record: &Record| matches!(record.event, Event::Seen { what: Observation::Node(_) });
    let is_start = |record: &Record| matches!(record.event, Event::RunStarted(_));
    let is_part = |mut view: RunView| {
        records(SETUP).filter(is_survey).take(5).for_each(|fresh| view.apply(&fresh));
        assert!(view.nodes.iter().all(NodeState::is_fresh));
        let silent = found(Key::NO_ANSWER_UNEXPLAINED, Some(&view.nodes[0].plan.name), values!());
        view.is_part_of_verdict(&silent.finding())
    };

    assert!(is_part(fold(CHECK, is_start)));
    assert!(!is_part(fold(SETUP, is_start)), "a setup has failed");
    assert!(!is_part(fold(CHECK, |record| !is_first_answer(record))), "the others answer");
}
