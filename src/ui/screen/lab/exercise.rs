//! The exercise in progress: how it begins, and how it ends.

pub mod exam;
pub mod help;

use std::sync::Arc;

use super::{Effect, LabJob, LabState, repair_shell};
use crate::{
    base::units,
    cluster::MemberName,
    logic::{
        record::{
            By, Event, Hint,
            exercise::{ExerciseAction, ExerciseId},
        },
        survey::observation::NodeSeen,
        training::{
            course::Course,
            exercise::{Exercise, Progress},
        },
    },
    runtime::{
        engine::RunCommand,
        history::exercises::{Ending, ExerciseRecord, repaired_by},
    },
    ui::screen::{
        frame::{Context, Destination, JobError, PageId},
        run::polls,
    },
};

/// How many polls may find the cluster healthy before a fault counts as having no effect. At one
/// poll every three seconds, that is half a minute.
const MAX_POLLS_WITHOUT_SYMPTOM: u8 = 10;

/// An exercise that has begun, and has not ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    pub exercise: &'static Exercise,
    pub record: ExerciseRecord,
    phase: Phase,
    /// The result of the last time that an exam was handed in.
    pub grade: Option<Progress>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The setup script is running, so members may go down and come back.
    SettingUp,
    /// No poll has seen the fault yet.
    AwaitingSymptom {
        polls: u8,
    },
    Running,
    /// An exam was handed in, and its checks are running.
    Grading,
    /// The lab's cluster is being restored after an exam. The exam ends only when that is done.
    BringingBack,
}

/// Runs an exercise's scripts on the practice machines.
#[derive(Debug)]
pub enum ExerciseJob {
    SetUp(Attempt),
    Check(Attempt, MemberName),
    Grade(Attempt),
    CleanUp(Attempt),
}

#[derive(Debug)]
pub enum ExerciseReport {
    SetUp(Result<(), JobError>),
    Checked {
        exercise: &'static Exercise,
        node: MemberName,
        /// `None` if the node cannot be reached.
        progress: Option<Progress>,
    },
    Graded(Result<Progress, JobError>),
    CleanedUp(Result<(), JobError>),
}

impl Attempt {
    /// Continues an exercise from an earlier run. `None` if the course does not have it.
    pub(crate) fn resume(course: &'static Course, record: ExerciseRecord) -> Option<Self> {
        Some(Self {
            exercise: course.exercise(&record.id.name)?,
            record,
            phase: Phase::Running,
            grade: None,
        })
    }

    pub fn is_setting_up(&self) -> bool {
        self.phase == Phase::SettingUp
    }

    /// Whether this is a fault whose answer the user has not asked for.
    pub fn hides_cause(&self) -> bool {
        self.exercise.is_fault() && self.record.help_for(None) < Some(Hint::Line)
    }

    /// What to do about this fault, until the user asks for help.
    pub(super) fn task(&self, cx: &Context) -> &'static str {
        match self.phase {
            Phase::SettingUp | Phase::AwaitingSymptom { .. } => {
                "Breaking it now. It takes a moment to show."
            }
            Phase::Running if polls::if_unhealthy(cx).is_none() => {
                "Asking the members how they are."
            }
            Phase::Running | Phase::Grading | Phase::BringingBack => {
                "Find out what is wrong: s opens a shell there. Press h for help."
            }
        }
    }
}

/// The exercises that work on these machines, though some only if they may be broken.
pub fn offered(cx: &Context, lab: &LabState) -> impl Iterator<Item = &'static Exercise> + use<> {
    let has_root = !cx.computer.is_rootless;
    let version = cx.version();
    // An exam removes etcd from its nodes, so the version can be unknown. That must not hide any
    // exercise.
    let is_unknown = lab.is_set_aside_for_exam() && version.is_none();
    let nodes = cx.run.nodes.len();
    cx.inputs.course.exercises.iter().filter(move |exercise| {
        let has_nodes = !exercise.is_exam() || exercise.node_count() <= nodes;
        has_nodes
            && exercise.works_with(has_root, if is_unknown { exercise.min_etcd } else { version })
    })
}

/// Why no exercise can begin now.
pub fn obstacle(cx: &Context, lab: &LabState) -> Option<&'static str> {
    match &lab.exercise {
        Some(attempt) if attempt.exercise.is_fault() => Some("Repair the current fault first."),
        Some(attempt) if attempt.exercise.is_exam() => {
            Some("Hand the exam in first, or give it up.")
        }
        None if lab.awaits_check => Some("Your lab's cluster is back. Press Esc to check it."),
        Some(_) => Some("An exercise is in progress. Finish it, or give it up under Exercises."),
        None => polls::if_unhealthy(cx).map(|_| "An exercise needs a healthy cluster."),
    }
}

/// Sets an exercise up on random members. Without `exercise`, picks a fault as a surprise.
pub(crate) fn begin(
    cx: &mut Context,
    lab: &mut LabState,
    exercise: Option<&'static Exercise>,
) -> Vec<Effect> {
    if let Some(obstacle) = obstacle(cx, lab) {
        cx.notice = Some(obstacle.to_owned());
        return Vec::new();
    }

    // The moment of a key press is random enough.
    let mut seed = usize::try_from(cx.now.as_millis()).unwrap_or_default();
    let is_surprise = exercise.is_none();
    let mut faults = offered(cx, lab).filter(|exercise| exercise.is_fault()).collect();
    let Some(exercise) = exercise.or_else(|| take_random(&mut faults, &mut seed)) else {
        return Vec::new();
    };
    let nodes = pick_nodes(cx, exercise, seed);

    let is_tutorial = !exercise.is_fault();
    let id = ExerciseId { name: exercise.name.to_owned(), is_surprise, is_tutorial };
    let record = ExerciseRecord::new(id, exercise.title.clone(), nodes, cx.timestamp());
    let attempt = Attempt { exercise, record, phase: Phase::SettingUp, grade: None };
    lab.exercise = Some(attempt.clone());
    lab.last_result = None;

    let kind = if is_tutorial { "Exercise" } else { "Fault" };
    let bookmark = RunCommand::Bookmark(format!("{kind}: {}", exercise.title));
    vec![
        Effect::Send(bookmark),
        Effect::Job(LabJob::Exercise(Box::new(ExerciseJob::SetUp(attempt)))),
    ]
}

/// Picks random nodes for `exercise`, and sorts them by name. An exam always gets the first nodes.
fn pick_nodes(cx: &Context, exercise: &Exercise, mut seed: usize) -> Vec<MemberName> {
    let mut candidates: Vec<_> = cx.run.nodes.iter().map(|node| node.plan.name.clone()).collect();
    if exercise.is_exam() {
        candidates.truncate(exercise.node_count());
    }

    let drawn = std::iter::from_fn(|| take_random(&mut candidates, &mut seed));
    let mut nodes: Vec<_> = drawn.take(exercise.node_count()).collect();
    nodes.sort();
    nodes
}

/// Removes the item that `seed` selects, and leaves the rest of the seed for the next call.
fn take_random<T>(items: &mut Vec<T>, seed: &mut usize) -> Option<T> {
    let index = seed.checked_rem(items.len())?;
    *seed /= items.len();
    Some(items.remove(index))
}

pub(crate) fn on_report(
    cx: &mut Context,
    lab: &mut LabState,
    report: ExerciseReport,
) -> Vec<Effect> {
    match report {
        ExerciseReport::SetUp(Ok(())) => return on_set_up(cx, lab),
        ExerciseReport::SetUp(Err(error)) => fail(cx, lab, error.as_str()),
        ExerciseReport::Checked { exercise, node, progress } => {
            return on_checked(cx, lab, exercise, &node, progress.as_ref());
        }
        ExerciseReport::Graded(result) => return exam::on_graded(cx, lab, result),
        ExerciseReport::CleanedUp(result) if exam::is_bringing_back(lab) => {
            return exam::on_brought_back(cx, lab, result);
        }
        ExerciseReport::CleanedUp(Ok(())) => {}
        ExerciseReport::CleanedUp(Err(error)) => {
            cx.notice = Some(format!("Not cleaned up: {error}."));
        }
    }
    Vec::new()
}

fn on_checked(
    cx: &Context,
    lab: &mut LabState,
    exercise: &Exercise,
    node: &MemberName,
    progress: Option<&Progress>,
) -> Vec<Effect> {
    let is_for_open_shell = repair_shell::on_probed(lab, exercise, node, progress);
    let Some(progress) = progress else { return Vec::new() };
    if !is_for_open_shell || lab.tutorial().is_none() {
        return Vec::new();
    }

    on_steps_passed(cx, lab, progress.passed)
}

fn fail(cx: &mut Context, lab: &mut LabState, reason: &str) {
    // The members were stopped, and are starting again.
    lab.awaits_check = lab.exam().is_some();
    lab.exercise = None;
    cx.notice = Some(format!("Not started: {reason}."));
}

fn on_set_up(cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
    let Some(attempt) = &mut lab.exercise else { return Vec::new() };
    if attempt.exercise.is_fault() {
        attempt.phase = Phase::AwaitingSymptom { polls: 0 };
        return Vec::new();
    }
    attempt.phase = Phase::Running;
    if cx.page == PageId::Exercises { resume(cx, lab) } else { Vec::new() }
}

/// Opens the page for the exercise: the Cluster page for a fault, or else a shell on its first
/// node.
pub(crate) fn resume(cx: &mut Context, lab: &LabState) -> Vec<Effect> {
    let Some(attempt) = &lab.exercise else { return Vec::new() };
    if attempt.exercise.is_fault() {
        return vec![Effect::Open(Destination::Page(PageId::Cluster))];
    }
    if attempt.is_setting_up() {
        return Vec::new();
    }
    let index = cx.run.nodes.iter().position(|node| attempt.record.nodes.contains(&node.plan.name));
    let Some(index) = index else { return Vec::new() };
    cx.node = index;
    vec![Effect::Open(Destination::Shell)]
}

/// Whether the selected node has a tutorial or an exam to work on.
pub(crate) fn has_tutorial_on_selected(cx: &Context, lab: &LabState) -> bool {
    let Some(attempt) = lab.tutorial().or(lab.exam()) else { return false };
    let Some(node) = cx.selected() else { return false };
    !attempt.is_setting_up() && attempt.record.nodes.contains(&node.plan.name)
}

/// Applies `action` to the exercise, and logs it.
fn record(cx: &Context, lab: &mut LabState, action: &ExerciseAction) -> Option<Effect> {
    let time = cx.timestamp();
    let record = &mut lab.exercise.as_mut()?.record;
    record.apply(action, time);

    // The end of an exercise and a failed setup are logged for each of its nodes, as the setup is.
    // Other actions are logged only for the first node.
    let is_over = record.end.is_some() || *action == ExerciseAction::SetupFailed;
    let nodes = record.nodes.iter().take(if is_over { usize::MAX } else { 1 });
    let mut events = Vec::new();
    for node in nodes {
        if let ExerciseAction::Helped { hint, .. } = *action {
            events.push(Event::Hinted { node: node.clone(), task: record.id.task(), hint });
        }
        events.push(record.id.event(node, action.clone()));
    }
    Some(Effect::Send(RunCommand::Record(events)))
}

fn on_steps_passed(cx: &Context, lab: &mut LabState, passed: usize) -> Vec<Effect> {
    let Some(attempt) = lab.tutorial() else { return Vec::new() };
    let steps = attempt.record.steps_passed..passed;
    let is_done = passed == attempt.exercise.steps.len();
    let mut effects: Vec<_> =
        steps.filter_map(|step| record(cx, lab, &ExerciseAction::StepPassed { step })).collect();
    if is_done {
        effects.extend(end_with(cx, lab, &ExerciseAction::DoneByHand));
    }
    effects
}

/// Ends a fault if a poll finds the cluster healthy again: no run has repaired it, so the user has.
pub(crate) fn on_poll(cx: &mut Context, lab: &mut LabState, is_healthy: bool) -> Vec<Effect> {
    let fault = lab.exercise.as_mut().filter(|attempt| attempt.exercise.is_fault());
    let Some(attempt) = fault else { return Vec::new() };
    match (attempt.phase, is_healthy) {
        (Phase::AwaitingSymptom { .. }, false) => attempt.phase = Phase::Running,
        (Phase::AwaitingSymptom { polls: MAX_POLLS_WITHOUT_SYMPTOM }, true) => {
            let failed = record(cx, lab, &ExerciseAction::SetupFailed);
            fail(cx, lab, "the fault had no effect");
            return Vec::from_iter(failed);
        }
        (Phase::AwaitingSymptom { polls }, true) => {
            attempt.phase = Phase::AwaitingSymptom { polls: polls + 1 };
        }
        (Phase::Running, true) => return end_with(cx, lab, &ExerciseAction::DoneByHand),
        _ => {}
    }
    Vec::new()
}

/// Forgets the exercises of earlier runs if the machines have been replaced since.
pub(crate) fn on_surveyed(cx: &Context, lab: &mut LabState) {
    let mut surveys = cx.run.nodes.iter().map(|node| node.seen.as_ref());
    if surveys.all(|seen| seen.is_some_and(NodeSeen::is_fresh)) {
        let earlier = std::mem::take(&mut lab.earlier);
        lab.exercise = None;
        lab.history.clear();
        // If the student quit before the first step, the machines are bare, but the lab is not new.
        if earlier.finished.is_empty() {
            Arc::make_mut(&mut lab.earlier).first_answers.clone_from(&earlier.first_answers);
        }
    }
}

/// Ends a fault from an earlier run if this one has succeeded.
pub(crate) fn on_verdict(cx: &Context, lab: &mut LabState) -> Vec<Effect> {
    let end = cx.succeeded().then(|| (Ending::Done(repaired_by(&cx.run)), cx.timestamp()));
    if let Some(attempt) = lab.exercise.as_mut().filter(|attempt| attempt.exercise.is_fault()) {
        attempt.record.end = end;
    }
    finish(lab)
}

pub(crate) fn give_up(cx: &Context, lab: &mut LabState) -> Vec<Effect> {
    end_with(cx, lab, &ExerciseAction::GivenUp)
}

fn end_with(cx: &Context, lab: &mut LabState, action: &ExerciseAction) -> Vec<Effect> {
    record(cx, lab, action).into_iter().chain(finish(lab)).collect()
}

/// Moves an exercise that has ended into the history, and cleans up after it.
fn finish(lab: &mut LabState) -> Vec<Effect> {
    let ended = lab.exercise.take_if(|attempt| attempt.record.end.is_some());
    let Some(attempt) = ended else { return Vec::new() };
    let Some((ending, ended_at)) = attempt.record.end else { return Vec::new() };

    let ms = u64::try_from(ended_at.duration_since(attempt.record.started_at).as_millis());
    let took = units::elapsed(ms.unwrap_or_default());
    let title = &attempt.exercise.title;
    let (result, subject) = match ending {
        Ending::GivenUp => ("Given up".to_owned(), "exercise"),
        Ending::Done(_) if attempt.exercise.is_exam() => ("Passed".to_owned(), "exam"),
        Ending::Done(By::User) if attempt.record.id.is_tutorial => ("Done".to_owned(), "exercise"),
        Ending::Done(_) => (format!("Repaired {}", ending.label()), "fault"),
    };
    lab.last_result = Some(format!("{result} after {took}. The {subject}: {title}."));
    lab.history.push(attempt.record.clone());

    let mut effects = vec![Effect::Send(RunCommand::Bookmark(result))];
    // An exam is cleaned up before it ends.
    if !attempt.exercise.is_exam() {
        effects.push(Effect::Job(LabJob::Exercise(Box::new(ExerciseJob::CleanUp(attempt)))));
    }
    effects
}
