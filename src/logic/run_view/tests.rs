use super::*;
use crate::logic::{
    findings::{Key, found, values},
    record::{
        By, Event, Observation, Record,
        change::{PlannedChange, Voter, VoterStatus},
    },
    run_view::changes::ChangeStatus,
    script::Transition,
};

pub(super) fn records(log: &str) -> impl Iterator<Item = Record> {
    log.lines().map(|line| serde_json::from_str(line).unwrap())
}

/// A check of five members that has just begun.
fn check() -> RunView {
    let log = include_str!("../../../tests/fixtures/screens/agrees.ndjson");
    let mut view = RunView::default();
    view.apply(&records(log).next().unwrap());
    view
}

#[test]
fn changes_with_the_same_title_are_told_apart() {
    let mut view = check();
    let report = |view: &mut RunView, ms, serials: &[usize]| {
        let change = |serial: &usize| PlannedChange {
            serial: *serial,
            title: "Restart".to_owned(),
            differences: Vec::new(),
            removes: None,
            removed_id: None,
        };
        let name = view.nodes[0].plan.name.clone();
        let voters = vec![Voter { name, status: VoterStatus::Serving }];
        let remaining = serials.iter().map(change).collect();
        let changes =
            Observation::Changes { sentences: Vec::new(), remaining, finished: Vec::new() };
        for what in [Observation::Voters { voters }, changes] {
            view.apply(&Record::new(ms, Event::Seen { what }));
        }
    };

    report(&mut view, 0, &[0, 1, 2]);
    view.apply(&Record::new(1, Event::Confirmed));
    report(&mut view, 10, &[2, 0, 1]);
    report(&mut view, 15, &[2, 0, 1]);
    report(&mut view, 30, &[1]);

    let rows: Vec<_> =
        view.changes.rows().iter().map(|row| (row.change.serial, row.status)).collect();
    let done = ChangeStatus::Done { took_ms: Some(20) };
    let running = ChangeStatus::Running { since_ms: 30 };
    assert_eq!(rows, [(2, done), (0, ChangeStatus::NotNeeded), (1, running)]);

    let node = view.nodes[0].plan.name.clone();
    let transition = Transition::Starting;
    view.apply(&Record::new(31, Event::MemberTransition { node, transition }));
    assert_eq!(view.changes.voters()[0].status, VoterStatus::Restarting);
}

#[test]
fn up_is_offered_only_for_problems_that_it_fixes() {
    let node = check().nodes[0].plan.name.clone();
    let down = found(Key::NO_ANSWER_FAILED, Some(&node), values!(reason = "timed out", ago = ""));
    let repairable = down.clone().with_remedy_of(Key::NO_ANSWER_REPAIRABLE);
    let consequence = found(Key::NO_READ, Some(&node), values!());
    let takeover = found(Key::TAKEOVER, None, values!(nodes = node));

    for (problems, expected) in [
        (vec![], Repair::Complete),
        (vec![takeover], Repair::NeedsConsent),
        (vec![down.clone()], Repair::Nothing),
        (vec![consequence.clone()], Repair::Nothing),
        (vec![repairable.clone(), consequence], Repair::Complete),
        (vec![repairable, down], Repair::Partial),
    ] {
        let mut view = check();
        let node = node.clone();
        let step = Step::Start;
        let outcome = StepOutcome::Differs;
        view.apply(&Record::new(
            1,
            Event::StepEnded { node, step, outcome, took_ms: 0, by: By::Quorate },
        ));
        for problem in &problems {
            view.apply(&Record::new(2, problem.clone()));
        }
        assert_eq!(view.repair(), expected, "{problems:?}");
    }
}

#[test]
fn a_mistake_is_logged_with_its_headline_for_the_nodes_own_page() {
    let error = "E: Package 'etcd' has no installation candidate";
    let mistake = crate::logic::findings::scan_terminal(&"n1".parse().unwrap(), &[error]).remove(0);
    let logged = serde_json::to_string(&mistake.finding()).unwrap();
    let finding: Finding = serde_json::from_str(&logged).unwrap();
    assert!(finding.headline.contains(" on n1"), "{logged}");
    assert_eq!(finding.local_headline(), "apt has no package etcd.");
}

#[test]
fn a_finding_that_reads_like_an_earlier_one_is_listed_once_with_its_latest_diagnosis() {
    let mut view = check();
    let first = found(Key::OLDER_FILE, None, values!());
    let mut again = first.finding();
    again.diagnosis = first.clone().with_fix(Fix::Up);
    view.apply(&Record::new(1, first.clone()));
    view.apply(&Record::new(2, Event::Found { finding: Box::new(again.clone()) }));
    assert_eq!(view.findings, [again]);

    view.apply(&Record::new(3, first.with_evidence(vec!["another line".to_owned()])));
    assert_eq!(view.findings.len(), 2);
}
