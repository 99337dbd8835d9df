//! Reads from run logs which faults were injected for practice, and who repaired them.

use jiff::Timestamp;

use super::runs::Run;
use crate::{
    cluster::MemberName,
    event::{By, Hint, RunState, Step},
    record::exercise::{ExerciseAction, ExerciseEvent, ExerciseId},
    view::RunView,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExerciseRecord {
    pub id: ExerciseId,
    pub title: String,
    pub nodes: Vec<MemberName>,
    pub started_at: Timestamp,
    /// The most help that the user asked for; [`Hint::Line`] is the answer.
    pub help: Option<Hint>,
    /// Who repaired the fault, and when.
    pub repair: Option<(By, Timestamp)>,
}

/// Who repaired a fault, given the next run that succeeded.
#[must_use]
pub fn repaired_by(run: &RunState) -> By {
    let steps = [Step::Members, Step::Certificates, Step::Install, Step::Configure, Step::Start];
    let changed = steps.into_iter().any(|step| run.changed(step).next().is_some());
    if changed { By::Quorate } else { By::Person }
}

/// Lists the exercises in `runs`, oldest first.
#[must_use]
pub fn list(runs: &[Run]) -> Vec<ExerciseRecord> {
    let mut records = Vec::new();
    for run in runs {
        if let Some(record) =
            unrepaired(&mut records).filter(|_| run.succeeded() && !run.is_reset())
        {
            let time = run.time(run.state.judged_ms.unwrap_or_default());
            record.repair = time.map(|time| (repaired_by(&run.state), time));
        }
        for (ms, event) in &run.state.exercise_events {
            apply(&mut records, event, || run.time(*ms).unwrap_or_default());
        }
    }
    records
}

/// The exercise that an earlier run left unrepaired.
pub fn in_progress(newest_first: impl Iterator<Item = Run>) -> Option<ExerciseRecord> {
    // An exercise begins only after a run has succeeded, and the next success ends it.
    let mut runs = Vec::new();
    for run in newest_first {
        let is_oldest = run.succeeded() || run.began_on_fresh_nodes();
        runs.insert(0, run);
        if is_oldest {
            break;
        }
    }
    list(&runs).pop().filter(|record| record.repair.is_none())
}

fn unrepaired(records: &mut [ExerciseRecord]) -> Option<&mut ExerciseRecord> {
    records.last_mut().filter(|record| record.repair.is_none())
}

/// The fault that is in effect at this point of a recorded run. Its start time is not known.
#[must_use]
pub fn in_replay(run: &RunView) -> Option<ExerciseRecord> {
    let mut records = Vec::new();
    let mut is_injected = false;
    for (_, event) in &run.exercise_events {
        let before = records.len();
        apply(&mut records, event, Timestamp::default);
        is_injected =
            is_injected && records.len() == before || event.action == ExerciseAction::Injected;
    }
    records.pop().filter(|record| is_injected && record.repair.is_none())
}

fn apply(records: &mut Vec<ExerciseRecord>, event: &ExerciseEvent, time: impl Fn() -> Timestamp) {
    let ExerciseEvent { exercise, node, action } = event;
    match (action, unrepaired(records).filter(|record| record.id == *exercise)) {
        (ExerciseAction::Injecting { .. }, Some(record)) if !record.nodes.contains(node) => {
            record.nodes.push(node.clone());
        }
        (ExerciseAction::Injecting { title }, _) => records.push(ExerciseRecord {
            id: exercise.clone(),
            title: title.clone(),
            nodes: vec![node.clone()],
            started_at: time(),
            help: None,
            repair: None,
        }),
        (ExerciseAction::InjectionFailed, Some(record)) => {
            record.nodes.retain(|known| known != node);
            records.retain(|record| !record.nodes.is_empty());
        }
        (ExerciseAction::Helped { hint }, Some(record)) => {
            record.help = record.help.max(Some(*hint));
        }
        (ExerciseAction::RepairedByHand, Some(record)) => {
            record.repair = Some((By::Person, time()));
        }
        (ExerciseAction::Injected, _) | (_, None) => {}
    }
}
