use super::*;
use crate::{
    event::{By, TaskId, changes::ChangeProgress},
    logic::{
        findings::{Key, found, values},
        record::{
            Entry,
            change::{PlannedChange, Voter, VoterStatus},
        },
        run_view::changes::ChangeStatus,
    },
    runtime::history::run_log_reader::parse_event,
};

pub(super) fn records(log: &str) -> impl Iterator<Item = Record> {
    log.lines().map(|line| parse_event(line).unwrap())
}

/// A check of five members that has just begun.
fn check() -> RunView {
    let started =
        records(include_str!("../../../tests/fixtures/logs/v1-check.ndjson")).next().unwrap().event;
    let mut view = RunView::default();
    view.apply(&Record::new(
        0,
        Entry::new(
            started,
            Detail::Operation {
                kind: OperationKind::Apply,
                installs_release: false,
                is_for_kubeadm: false,
                student: None,
                course: None,
                argument: None,
            },
        ),
    ));
    view
}

#[test]
fn older_logs_show_the_changes_that_version_0_2_showed() {
    for log in [
        include_str!("../../../tests/fixtures/0.2-dev/repair.ndjson"),
        include_str!("../../../tests/fixtures/0.3-dev/cluster-page.ndjson"),
        include_str!("../../../tests/fixtures/0.3-dev/exercise.ndjson"),
        include_str!("../../../tests/fixtures/0.3-dev/restore.ndjson"),
    ] {
        let mut view = RunView::default();
        let mut old_progress = ChangeProgress::default();
        let mut compared = 0;
        for record in records(log) {
            view.apply(&record);
            old_progress.apply(record.ms, &record.event);

            let now =
                view.changes.rows().iter().map(|row| format!("{} {:?}", row.change, row.status));
            let old = old_progress
                .changes()
                .iter()
                .map(|row| format!("{} {:?}", row.description, row.status));
            assert_eq!(now.collect::<Vec<_>>(), old.collect::<Vec<_>>(), "at {}", record.ms);
            assert_eq!(
                view.changes.describe_count(),
                old_progress.describe_count(),
                "at {}",
                record.ms
            );
            assert_eq!(
                view.changes.is_verifying(),
                old_progress.is_verifying(),
                "at {}",
                record.ms
            );

            compared +=
                usize::from(old_progress.current().is_some() || old_progress.is_verifying());
        }
        assert!(compared > 0);
    }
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
        let detail = Detail::Changes { remaining: serials.iter().map(change).collect(), voters };
        view.apply(&Record::new(ms, Entry::new(RunEvent::Unknown, detail)));
    };

    report(&mut view, 0, &[0, 1, 2]);
    view.apply(&Record::new(1, RunEvent::Went));
    report(&mut view, 10, &[2, 0, 1]);
    report(&mut view, 15, &[2, 0, 1]);
    report(&mut view, 30, &[1]);

    let rows: Vec<_> =
        view.changes.rows().iter().map(|row| (row.change.serial, row.status)).collect();
    let done = ChangeStatus::Done { took_ms: Some(20) };
    let running = ChangeStatus::Running { since_ms: 30 };
    assert_eq!(rows, [(2, done), (0, ChangeStatus::NotNeeded), (1, running)]);

    let node = view.nodes[0].plan.name.clone();
    let task = TaskId::new(Step::Start, "started");
    view.apply(&Record::new(31, RunEvent::TaskStarted { node, task }));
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
            RunEvent::StepEnded { node, step, outcome, took_ms: 0, by: By::Quorate },
        ));
        for problem in &problems {
            view.apply(&Record::new(2, problem.clone()));
        }
        assert_eq!(view.repair(), expected, "{problems:?}");
    }
}

#[test]
fn a_new_log_is_not_decoded_as_an_old_one() {
    let mut view = check();
    view.apply(&Record::new(
        1,
        RunEvent::Found {
            finding: found(Key::RESTORE_LOSES_WRITES, None, values!(revision = 1)).finding(),
        },
    ));
    assert!(!view.is_restore());

    let mut old = RunView::default();
    records(include_str!("../../../tests/fixtures/0.3-dev/restore.ndjson"))
        .for_each(|record| old.apply(&record));
    assert!(old.is_restore());
}

#[test]
fn a_mistake_is_logged_with_its_headline_for_the_nodes_own_page() {
    let error = "E: Package 'etcd' has no installation candidate";
    let mistake = crate::logic::findings::scan_terminal(&"n1".parse().unwrap(), &[error]).remove(0);
    let mut record = Record::new(1, crate::logic::record::Entry::overheard(&mistake));
    let RunEvent::Overheard { finding } = &mut record.event else { panic!("{record:?}") };
    let older_log = RunView::default().local_headline(finding);
    assert_eq!(older_log, "apt has no package etcd.");

    finding.says = "On n1, the wording has changed.".to_owned();
    let finding = finding.clone();
    let mut view = RunView::default();
    view.apply(&record);
    assert_eq!(view.local_headline(&finding), older_log);
}
