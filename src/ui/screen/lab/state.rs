//! What the student has done in this lab, and what they are doing now.

use std::{path::PathBuf, sync::Arc};

use super::{exercise::Attempt, other_ca, predictions, repair_shell::RepairShell};
use crate::{
    logic::{
        run_view::lab_work::LabWork,
        training::{course::Course, exercise::Exercise},
    },
    runtime::history::{
        exercises::{self, ExerciseRecord},
        runs::Run,
    },
    ui::screen::frame::Context,
};

#[derive(Debug, Default)]
pub struct LabState {
    /// The exercise in progress.
    pub exercise: Option<Attempt>,
    /// The earlier exercises of this lab, oldest first.
    pub history: Vec<ExerciseRecord>,
    /// What else the student has done in the earlier runs of this lab.
    pub earlier: Arc<LabWork>,
    /// The drill opens once this run has found the cluster healthy.
    pub opens_drill: bool,
    /// The user has confirmed that a drill may break the lab's own machines.
    pub(super) has_disposable_machines: bool,
    /// The report that was saved last.
    pub(super) report: Option<PathBuf>,
    /// The lab's cluster was restarted after an exam. Its state is unknown until a new run checks
    /// it.
    pub(super) awaits_check: bool,
    /// A sentence about how the last exercise ended.
    pub(super) last_result: Option<String>,
    /// Set while a shell is open to repair a member, or to do an exercise.
    pub(crate) shell: Option<RepairShell>,
    pub(super) predicting: predictions::State,
    pub(super) other_ca: other_ca::State,
}

impl LabState {
    /// Starts with the exercises of earlier runs. The last one may be in progress.
    pub fn resume(course: &'static Course, mut history: Vec<ExerciseRecord>) -> Self {
        let unfinished = history.pop_if(|record| record.end.is_none());
        let exercise = unfinished.and_then(|record| Attempt::resume(course, record));
        Self { exercise, history, ..Self::default() }
    }

    /// Starts with everything that the student has done in these runs.
    pub fn after(course: &'static Course, lab: &[Run]) -> Self {
        let earlier = LabWork::of(lab.iter().map(|run| &run.state));
        Self { earlier: Arc::new(earlier), ..Self::resume(course, exercises::list(lab)) }
    }

    /// The exercise in progress, if it is an exam.
    pub fn exam(&self) -> Option<&Attempt> {
        self.exercise.as_ref().filter(|attempt| attempt.exercise.is_exam())
    }

    /// Whether the lab's cluster is stopped for an exam, or has not been checked since. This run's
    /// view of the cluster is then out of date.
    pub fn is_set_aside_for_exam(&self) -> bool {
        self.exam().is_some() || self.awaits_check
    }

    /// The exercise in progress, if it is a fault.
    pub fn fault(&self) -> Option<&Attempt> {
        self.exercise.as_ref().filter(|attempt| attempt.exercise.is_fault())
    }

    /// The exercise in progress, if it is a tutorial.
    pub fn tutorial(&self) -> Option<&Attempt> {
        self.exercise.as_ref().filter(|attempt| attempt.exercise.is_tutorial())
    }

    /// The exercise that a recorded run has at this moment.
    pub(crate) fn recorded(cx: &Context) -> Self {
        let course = cx.inputs.course;
        let exercise = exercises::in_replay(&cx.run).filter(|record| {
            cx.run.status.is_some()
                || cx.run.shell_purpose.is_some()
                || course.exercise(&record.id.name).is_some_and(Exercise::is_exam)
        });
        Self::resume(course, Vec::from_iter(exercise))
    }
}
