//! A plan and its result say only what is true for their operation.

use std::sync::Arc;

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        findings::{FindingId, Fix, Key, found, values},
        record::{
            Event, Observation, Record, RunOutcome,
            change::{Difference, PlannedChange, Subject},
        },
        steps::{Consents, Operation, OperationKind, Request},
    },
    ui::screen::{Effect, Exit, Model, Msg, OpenedFrom, RunCommand, RunMode, update},
};

use crate::{
    AGREES, FOREIGN_DATA, NO_PACKAGES, ROLLED_BACK, draw, enter, key, model_at, ui_text, words,
};

const RESTORE: &str = include_str!("../../fixtures/screens/restore.ndjson");

pub(crate) fn emit(model: &mut Model, entry: impl Into<Event>) {
    let record = Record::new(model.run.ms, entry);
    update(model, Msg::Run(Box::new(record)));
}

/// Lists changes that have only a title, and perhaps details after a colon.
pub(crate) fn list_changes(sentences: &[String]) -> Event {
    let change = |(serial, sentence): (usize, &String)| {
        let (title, details) = sentence.split_once(": ").unwrap_or((sentence, ""));
        let difference = Difference::new(Subject::Other, Some(details.to_owned()), None);
        let differences = Vec::from_iter((!details.is_empty()).then_some(difference));
        let removes = sentence.strip_prefix("Remove ").map(str::to_owned);
        PlannedChange { serial, title: title.to_owned(), differences, removes, removed_id: None }
    };
    let remaining = sentences.iter().enumerate().map(change).collect();
    let sentences = sentences.to_vec();
    Event::Seen { what: Observation::Changes { sentences, remaining, finished: Vec::new() } }
}

/// The review of an existing cluster that matches its file.
fn empty_plan() -> Model {
    let mut model = model_at(NO_PACKAGES, 0);
    let voters = model.run.nodes.iter().map(|node| node.plan.name.clone());
    let voters = voters.map(|name| serde_json::json!({ "name": name, "status": "serving" }));
    let voters = serde_json::from_value(voters.collect()).expect("voters");
    emit(&mut model, Event::Seen { what: Observation::Voters { voters } });
    emit(&mut model, list_changes(&[]));
    emit(&mut model, Event::Ready);
    model.capabilities.rerun = true;
    model
}

fn review_of(log: &str) -> Model {
    let lines = log.lines().take_while(|line| !line.contains(r#""is":"went""#));
    model_at(&lines.collect::<Vec<_>>().join("\n"), u64::MAX)
}

fn large_text(model: &Model) -> String {
    words(&draw(model, 120, 40).backend().to_string())
}

#[test]
fn an_empty_plan_does_not_hide_a_full_database_from_someone_who_opens_the_cluster() {
    for (alarms, opens_cluster_page) in [(vec![], false), (vec!["NOSPACE".to_owned()], true)] {
        let mut model = empty_plan();
        (model.mode, model.capabilities.back) = (RunMode::Live, Some(OpenedFrom::Welcome));
        for record in AGREES.lines().filter_map(|line| serde_json::from_str::<Record>(line).ok()) {
            if let Event::Seen { what: Observation::Member(mut seen) } = record.event {
                for alarm in &alarms {
                    seen.add_error(alarm.clone());
                }
                emit(&mut model, Event::Seen { what: Observation::Member(seen) });
            }
        }
        let effects = update(&mut model, Msg::Run(Box::new(Record::new(0, Event::Ready))));
        assert_eq!(
            effects.iter().any(|effect| matches!(effect, Effect::Exit(Exit::Check))),
            opens_cluster_page
        );
    }
}

#[test]
fn an_empty_plan_has_nothing_to_do_and_never_suggests_a_reset() {
    let mut model = empty_plan();
    let review = large_text(&model);
    assert!(review.contains("Nothing to do") && !review.contains("reset"), "{review}");
    assert!(enter(&mut model).iter().any(|effect| matches!(effect, Effect::Send(RunCommand::Go))));
    emit(&mut model, Event::Confirmed);
    emit(
        &mut model,
        Event::Judged {
            ended: RunOutcome::Stopped,
            continue_with: None,
            has_proved_data_equal: false,
        },
    );
    let stopped = large_text(&model);
    assert!(stopped.contains("You stopped") && !stopped.contains("Undo"), "{stopped}");
}

#[test]
fn a_plan_is_headed_by_its_operation() {
    for (kind, heading) in [
        (OperationKind::Restart, "The members restart, one at a time"),
        (OperationKind::Replace, "The member is replaced"),
        (OperationKind::Recover, "recovered from its newest data"),
        (OperationKind::Defragment, "defragmented, one at a time"),
    ] {
        let mut model = review_of(ROLLED_BACK);
        model.run.operation = kind;
        let review = large_text(&model);
        assert!(review.contains(heading) && !review.contains("reset"), "{review}");
    }
}

#[test]
fn the_plan_of_a_restore_shows_its_snapshot_and_no_old_id() {
    let model = review_of(RESTORE);
    let (review, started) = (large_text(&model), model.run.started.as_ref().expect("a run"));
    assert!(review.contains("snapshot: revision") && !review.contains("unchanged"), "{review}");
    let members = model.run.nodes.iter().map(|node| node.plan.id.to_string());
    for id in members.chain([started.cluster_id.to_string()]) {
        assert!(!review.contains(&id), "{review}");
    }
}

#[test]
fn a_finished_restore_names_its_revision_and_warns_no_longer() {
    let mut model = Model::default();
    for record in crate::records(RESTORE) {
        match &record.event {
            Event::Found { finding } if finding.id == FindingId::RestoreLosesWrites => {
                emit(&mut model, found(Key::RESTORE_LOSES_WRITES, None, values!(revision = 5817)));
            }
            _ => drop(update(&mut model, Msg::Run(Box::new(record)))),
        }
    }
    let result = large_text(&model);
    assert!(result.contains("Restored revision 5817.") && !result.contains("is lost"), "{result}");
}

#[test]
fn the_plan_and_the_result_of_a_restore_say_what_changes_for_clients() {
    let assert_shown = |model: &Model| {
        let screen = large_text(model);
        for part in ["Authentication: on → off", "Users lost: patroni", "must restart after"] {
            assert!(screen.contains(part), "{part}: {screen}");
        }
    };

    let mut model = review_of(RESTORE);
    emit(&mut model, found(Key::AUTHENTICATION_CHANGES, None, values!(before = "on")));
    emit(&mut model, found(Key::USERS_CHANGE, None, values!(users = "lost: patroni")));
    emit(&mut model, found(Key::LOG_IN_AGAIN, None, values!(clients = "Every client")));
    assert_shown(&model);

    for line in RESTORE.lines().skip_while(|line| !line.contains(r#""is":"went""#)) {
        update(&mut model, Msg::Run(Box::new(serde_json::from_str(line).expect("a record"))));
    }
    assert!(large_text(&model).contains("Your cluster is up"));
    assert_shown(&model);
}

#[test]
fn a_stopped_operation_is_continued_by_its_own_command() {
    for (kind, operation, command) in [
        (OperationKind::Restart, Operation::Restart { before_ms: 0 }, "restart icc-etcd"),
        (OperationKind::Recover, Operation::Recover, "recover icc-etcd"),
        (
            OperationKind::Replace,
            Operation::Replace("icc-etcd-2".parse().expect("a name")),
            "replace icc-etcd-2 icc-etcd",
        ),
    ] {
        let mut model = empty_plan();
        model.run.operation = kind;
        model.inputs_mut().request = Arc::new(operation.into());
        emit(
            &mut model,
            Event::Judged {
                ended: RunOutcome::Stopped,
                continue_with: None,
                has_proved_data_equal: false,
            },
        );
        let page = words(&ui_text(&model));
        assert!(page.contains(&format!("quorate {command}")), "{page}");
        assert!(!page.contains("quorate up"), "{page}");
    }
}

#[test]
fn going_on_without_a_machine_is_offered_but_never_first() {
    let mut model = model_at(FOREIGN_DATA, 0);
    model.capabilities.rerun = true;
    let gone = vec!["icc-etcd-3".to_owned()];
    let values = values!(missing = 1, count = 1, all = 1, quorum = 1);
    let refusal = found(Key::MEMBERS_UNREAD, None, values);
    emit(&mut model, refusal.with_fix(Fix::RecoverWithout { gone: gone.clone() }));
    emit(
        &mut model,
        Event::Judged {
            ended: RunOutcome::Refused,
            continue_with: None,
            has_proved_data_equal: false,
        },
    );
    assert!(ui_text(&model).contains("  Continue without icc-etcd-3"), "{}", ui_text(&model));
    key(&mut model, KeyCode::Down);
    assert!(matches!(enter(&mut model)[..], [Effect::Exit(Exit::Requested)]));
    let consents = Consents { gone, ..Consents::default() };
    assert_eq!(*model.inputs.request, Request { operation: Operation::Recover, consents });
}
