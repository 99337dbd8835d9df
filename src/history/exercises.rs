//! Reads from run logs which faults were injected for practice, and who repaired them.
//!
//! A fault is logged as a task of the drill step. A repair by hand undoes that task; a repair by
//! quorate is a later run that succeeds.

use jiff::Timestamp;

use super::runs::Run;
use crate::{
    cluster::MemberName,
    event::{By, Hint, RunEvent, RunState, Step, TaskId, TaskOutcome},
};

/// Identifies an exercise in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExerciseId {
    pub fault: String,
    /// quorate chose the fault.
    pub is_surprise: bool,
}

impl ExerciseId {
    #[must_use]
    pub fn task(&self) -> TaskId {
        let kind = if self.is_surprise { "surprise" } else { "fault" };
        TaskId::new(Step::Drill, &format!("{kind}-{}", self.fault))
    }

    /// The inverse of [`Self::task`]; `None` for any other task.
    #[must_use]
    pub fn of(task: &TaskId) -> Option<Self> {
        let (kind, fault) = task.name.split_once('-').filter(|_| task.step == Step::Drill)?;
        let is_surprise = kind == "surprise";
        (is_surprise || kind == "fault").then(|| Self { fault: fault.to_owned(), is_surprise })
    }
}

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
        for stamped in &run.events {
            apply(&mut records, &stamped.event, || run.time(stamped.ms).unwrap_or_default());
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

fn apply(records: &mut Vec<ExerciseRecord>, event: &RunEvent, time: impl Fn() -> Timestamp) {
    match event {
        RunEvent::Planned { node, tasks, .. } => {
            let Some(task) = tasks.first() else { return };
            let Some(id) = ExerciseId::of(&task.id) else { return };
            match unrepaired(records).filter(|r| r.id == id && !r.nodes.contains(node)) {
                Some(record) => record.nodes.push(node.clone()),
                None => records.push(ExerciseRecord {
                    id,
                    title: task.title.clone(),
                    nodes: vec![node.clone()],
                    started_at: time(),
                    help: None,
                    repair: None,
                }),
            }
        }
        RunEvent::TaskEnded { node, task, outcome: TaskOutcome::Failed { .. }, .. } => {
            if let Some(record) = unrepaired(records).filter(|record| record.id.task() == *task) {
                record.nodes.retain(|known| known != node);
            }
            records.retain(|record| !record.nodes.is_empty());
        }
        RunEvent::Hinted { task, hint, .. } => {
            if let Some(record) = unrepaired(records).filter(|record| record.id.task() == *task) {
                record.help = record.help.max(Some(*hint));
            }
        }
        RunEvent::TaskUndone { task, .. } => {
            if let Some(record) = unrepaired(records).filter(|record| record.id.task() == *task) {
                record.repair = Some((By::Person, time()));
            }
        }
        _ => {}
    }
}
