//! An exam in progress: handing it in, and its end.
//!
//! The log records the end only once the lab's cluster is back. So an exam that is interrupted at
//! any point is still in progress on the next visit, and can be ended again.

use super::{Attempt, ExerciseJob, Phase, end_with, record};
use crate::{
    logic::{
        record::{
            exercise::ExerciseAction,
            mistake::{Mistake, Work},
        },
        training::exercise::Progress,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{Context, JobError},
        lab::{Effect, LabJob, LabState},
    },
};

/// What the user can do about an exam.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExamChoice {
    Start,
    /// Open a shell on the exam's node with this index.
    Shell(usize),
    HandIn,
    GiveUp,
}

impl ExamChoice {
    pub fn title(self) -> &'static str {
        match self {
            Self::Start => "Start the exam",
            Self::Shell(_) => "Open a shell",
            Self::HandIn => "Hand it in",
            Self::GiveUp => "Give it up",
        }
    }
}

impl Attempt {
    /// Whether an exam has passed its checks, even if the lab's cluster is not back yet.
    pub fn has_passed(&self) -> bool {
        self.record.steps_passed >= self.exercise.steps.len()
    }
}

/// What quorate is doing on the exam's nodes; `None` while it is the student's turn.
pub fn activity(lab: &LabState) -> Option<&'static str> {
    let attempt = lab.exam()?;
    match attempt.phase {
        Phase::SettingUp => Some("Setting your lab's cluster aside. This takes up to a minute."),
        Phase::Grading => Some("Checking your cluster. This restarts each member once."),
        Phase::BringingBack if attempt.has_passed() => {
            Some("Passed. Bringing your lab's cluster back.")
        }
        Phase::BringingBack => Some("Bringing your lab's cluster back."),
        Phase::AwaitingSymptom { .. } | Phase::Running => None,
    }
}

/// Why the exam has not passed when it was last handed in.
pub fn rejection_reason(lab: &LabState) -> Option<String> {
    let attempt = lab.exam().filter(|attempt| attempt.phase == Phase::Running)?;
    let grade = attempt.grade.as_ref()?;
    let goal = &attempt.exercise.steps.get(grade.passed)?.goal;
    Some(match &grade.finding {
        Some((node, reason)) => format!("Not passed. On {node}: {reason}"),
        None => format!("Not passed. This check fails: {goal}."),
    })
}

/// Whether the check with this index passed when the exam was last handed in. The checks end at
/// the first failure, so the later ones are unknown.
pub fn has_met(lab: &LabState, index: usize) -> Option<bool> {
    let passed = lab.exam()?.grade.as_ref()?.passed;
    (index <= passed).then_some(index < passed)
}

fn start_job(lab: &mut LabState, phase: Phase, job: fn(Attempt) -> ExerciseJob) -> Vec<Effect> {
    let Some(attempt) = &mut lab.exercise else { return Vec::new() };
    attempt.phase = phase;
    vec![Effect::Job(LabJob::Exercise(Box::new(job(attempt.clone()))))]
}

pub(crate) fn hand_in(lab: &mut LabState) -> Vec<Effect> {
    start_job(lab, Phase::Grading, ExerciseJob::Grade)
}

/// Ends the exam. Unless it has passed, it is given up.
pub(crate) fn bring_lab_back(lab: &mut LabState) -> Vec<Effect> {
    start_job(lab, Phase::BringingBack, ExerciseJob::CleanUp)
}

pub(super) fn is_bringing_back(lab: &LabState) -> bool {
    lab.exam().is_some_and(|attempt| attempt.phase == Phase::BringingBack)
}

pub(super) fn on_graded(
    cx: &mut Context,
    lab: &mut LabState,
    result: Result<Progress, JobError>,
) -> Vec<Effect> {
    let Some(attempt) = &mut lab.exercise else { return Vec::new() };
    attempt.phase = Phase::Running;
    attempt.grade = result.as_ref().ok().cloned();

    let total = attempt.exercise.steps.len();
    match result {
        Ok(grade) if grade.passed < total => record(cx, lab, &ExerciseAction::NotPassed)
            .into_iter()
            .chain(record_mistake(cx, lab, &grade))
            .collect(),
        Ok(_) => {
            let passed =
                record(cx, lab, &ExerciseAction::StepPassed { step: total.saturating_sub(1) });
            passed.into_iter().chain(bring_lab_back(lab)).collect()
        }
        Err(error) => {
            cx.notice = Some(format!("Not checked: {error}."));
            Vec::new()
        }
    }
}

pub(super) fn on_brought_back(
    cx: &mut Context,
    lab: &mut LabState,
    result: Result<(), JobError>,
) -> Vec<Effect> {
    let Some(attempt) = &mut lab.exercise else { return Vec::new() };
    attempt.phase = Phase::Running;
    if let Err(error) = result {
        cx.notice = Some(format!("Your lab's cluster is not back: {error}."));
        return Vec::new();
    }
    let end =
        if attempt.has_passed() { ExerciseAction::DoneByHand } else { ExerciseAction::GivenUp };
    lab.awaits_check = true;
    end_with(cx, lab, &end)
}

/// Logs what a failing check has found, unless this run has it already.
fn record_mistake(cx: &Context, lab: &LabState, progress: &Progress) -> Option<Effect> {
    let (node, reason) = progress.finding.clone()?;
    let name = lab.exercise.as_ref()?.record.id.name.clone();
    let mistake = Mistake::new(node, Work::Exercise { name, step: Some(progress.passed) }, reason);
    let is_new = !cx.run.by_hand.mistakes.contains(&mistake);
    is_new.then(|| Effect::Send(RunCommand::Record(vec![mistake.into()])))
}
