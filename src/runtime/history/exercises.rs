//! Reads from run logs which exercises were begun, what help was used, and how they ended.

use jiff::Timestamp;

use super::runs::{self, Run};
use crate::{
    base::words::count,
    cluster::MemberName,
    logic::{
        record::{
            By, Hint,
            exercise::{ExerciseAction, ExerciseEvent, ExerciseId},
        },
        run_view::RunView,
        script::Step,
    },
};

/// One attempt at an exercise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExerciseRecord {
    pub id: ExerciseId,
    pub title: String,
    pub nodes: Vec<MemberName>,
    pub started_at: Timestamp,
    /// The help that was opened, in order, each with the index of its step. [`Hint::Line`] is the
    /// step's command, or without a step the answer to a fault.
    pub hints: Vec<(Option<usize>, Hint)>,
    /// How many steps of a tutorial have passed.
    pub steps_passed: usize,
    /// How often an exam was handed in without passing.
    pub failed_attempts: usize,
    /// `None` while the exercise is in progress.
    pub end: Option<(Ending, Timestamp)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    Done(By),
    GivenUp,
}

impl Ending {
    pub fn label(self) -> &'static str {
        match self {
            Self::Done(By::User) => "by hand",
            Self::Done(By::Quorate) => "by quorate",
            Self::GivenUp => "given up",
        }
    }
}

impl ExerciseRecord {
    pub fn new(
        id: ExerciseId,
        title: String,
        nodes: Vec<MemberName>,
        started_at: Timestamp,
    ) -> Self {
        Self {
            id,
            title,
            nodes,
            started_at,
            hints: Vec::new(),
            steps_passed: 0,
            failed_attempts: 0,
            end: None,
        }
    }

    pub fn is_done(&self) -> bool {
        matches!(self.end, Some((Ending::Done(_), _)))
    }

    /// `passed, attempt 6`, for an exam that has passed after it had failed.
    pub fn describe_attempts(&self) -> Option<String> {
        let attempt = self.failed_attempts + 1;
        (self.is_done() && attempt > 1).then(|| format!("passed, attempt {attempt}"))
    }

    /// The most help that was opened for a step, or with `None` for a fault as a whole.
    pub fn help_for(&self, step: Option<usize>) -> Option<Hint> {
        self.hints
            .iter()
            .filter(|(hinted_step, _)| *hinted_step == step)
            .map(|(_, hint)| *hint)
            .max()
    }

    /// The help in a few words, such as `2 hints, 1 command`; `None` if there was none.
    pub fn help_summary(&self) -> Option<String> {
        let whole = self.help_for(None);
        let whole = whole.map(|hint| if hint == Hint::Hint { "a hint" } else { "the answer" });
        let for_steps = [(Hint::Hint, "hint"), (Hint::Line, "command")].map(|(kind, noun)| {
            let opened = self.hints.iter().filter(|(step, hint)| step.is_some() && *hint == kind);
            Some(opened.count()).filter(|opened| *opened > 0).map(|opened| count(opened, noun))
        });
        let parts = [whole.map(str::to_owned)].into_iter().chain(for_steps).flatten();
        parts.reduce(|all, part| format!("{all}, {part}"))
    }

    /// Takes in something that happened after the setup.
    pub fn apply(&mut self, action: &ExerciseAction, time: Timestamp) {
        match *action {
            ExerciseAction::Helped { hint, step } => self.hints.push((step, hint)),
            ExerciseAction::StepPassed { step } => self.steps_passed = step.saturating_add(1),
            ExerciseAction::NotPassed => self.failed_attempts += 1,
            ExerciseAction::DoneByHand => self.end = Some((Ending::Done(By::User), time)),
            ExerciseAction::GivenUp => self.end = Some((Ending::GivenUp, time)),
            ExerciseAction::SettingUp { .. }
            | ExerciseAction::SetUp
            | ExerciseAction::SetupFailed => {}
        }
    }
}

/// Who repaired a fault, given the next run that succeeded.
pub fn repaired_by(run: &RunView) -> By {
    let steps = [Step::Members, Step::Certificates, Step::Install, Step::Configure, Step::Start];
    let changed = steps.into_iter().any(|step| run.changed(step).next().is_some());
    if changed && !run.guidance.is_all_by_hand() { By::Quorate } else { By::User }
}

/// Lists the exercises in `runs`, oldest first.
pub fn list(runs: &[Run]) -> Vec<ExerciseRecord> {
    let mut records = Vec::new();
    for run in runs {
        let fault = in_progress(&mut records).filter(|record| !record.id.is_tutorial);
        if run.succeeded()
            && !run.is_reset()
            && let Some(record) = fault
        {
            let time = run.time(run.state.judged_ms.unwrap_or_default());
            record.end = time.map(|time| (Ending::Done(repaired_by(&run.state)), time));
        }
        for (ms, event) in &run.state.exercise_events {
            apply(&mut records, event, run.time(*ms).unwrap_or_default());
        }
    }
    records
}

/// The exercises of the [lab](runs::lab) that the next run continues, oldest first.
pub fn so_far(newest_first: impl Iterator<Item = Run>) -> Vec<ExerciseRecord> {
    list(&runs::continued_lab(newest_first))
}

fn in_progress(records: &mut [ExerciseRecord]) -> Option<&mut ExerciseRecord> {
    records.last_mut().filter(|record| record.end.is_none())
}

/// The exercise that is set up at this point of a recorded run. Its start time is not known.
pub fn in_replay(run: &RunView) -> Option<ExerciseRecord> {
    let mut records = Vec::new();
    let mut is_set_up = false;
    for (_, event) in &run.exercise_events {
        let before = records.len();
        apply(&mut records, event, Timestamp::default());
        let is_same_exercise = records.len() == before;
        is_set_up = event.action == ExerciseAction::SetUp || (is_set_up && is_same_exercise);
    }
    records.pop().filter(|record| is_set_up && record.end.is_none())
}

fn apply(records: &mut Vec<ExerciseRecord>, event: &ExerciseEvent, time: Timestamp) {
    let ExerciseEvent { exercise, node, action } = event;
    match (action, in_progress(records).filter(|record| record.id == *exercise)) {
        (ExerciseAction::SettingUp { .. }, Some(record)) if !record.nodes.contains(node) => {
            record.nodes.push(node.clone());
        }
        (ExerciseAction::SettingUp { title }, _) => {
            records.push(ExerciseRecord::new(
                exercise.clone(),
                title.clone(),
                vec![node.clone()],
                time,
            ));
        }
        (ExerciseAction::SetupFailed, Some(record)) => {
            record.nodes.retain(|name| name != node);
            records.retain(|record| !record.nodes.is_empty());
        }
        (_, Some(record)) => record.apply(action, time),
        (_, None) => {}
    }
}
