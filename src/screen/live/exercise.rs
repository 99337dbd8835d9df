//! A fault injected for practice: the help that the user asks for, and the repair.

use jiff::Timestamp;

use crate::{
    cluster::MemberName,
    event::{By, Hint, RunEvent, TaskOutcome},
    history::exercises::{ExerciseRecord, repaired_by},
    record::exercise::{ExerciseAction, ExerciseId},
    screen::{Context, Effect, Job, RunCommand},
    training::faults::InjectedFault,
    units,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exercise {
    pub fault: InjectedFault,
    pub nodes: Vec<MemberName>,
    is_surprise: bool,
    /// The most help that the user asked for; [`Hint::Line`] is the answer.
    help: Option<Hint>,
    started_at: Timestamp,
    injection: Injection,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Injection {
    /// The fault's script is running, so members may go down and come back.
    Injecting,
    /// No poll has seen the fault yet.
    Injected,
    Visible,
}

impl Exercise {
    /// Continues an exercise from an earlier run. `None` if this version does not know the fault.
    #[must_use]
    pub fn resume(record: ExerciseRecord) -> Option<Self> {
        let ExerciseRecord { id, nodes, started_at, help, .. } = record;
        let (fault, is_surprise) = (InjectedFault::from_id(&id.fault)?, id.is_surprise);
        Some(Self { fault, nodes, is_surprise, help, started_at, injection: Injection::Visible })
    }

    #[must_use]
    pub fn id(&self) -> ExerciseId {
        ExerciseId { fault: self.fault.id().to_owned(), is_surprise: self.is_surprise }
    }

    pub(super) fn is_injecting(&self) -> bool {
        self.injection == Injection::Injecting
    }

    /// Whether the user knows which fault it is.
    #[must_use]
    pub fn is_revealed(&self) -> bool {
        !self.is_surprise || self.help >= Some(Hint::Line)
    }

    /// The help that `h` gives next: a hint, then the answer.
    #[must_use]
    pub fn next_help(&self) -> Option<Hint> {
        [Hint::Hint, Hint::Line].into_iter().find(|help| Some(*help) > self.help)
    }

    /// The key hint for `h`.
    #[must_use]
    pub fn next_help_label(&self) -> Option<&'static str> {
        self.next_help().map(|help| if help == Hint::Hint { "hint" } else { "answer" })
    }

    /// The latest help, with its label.
    #[must_use]
    pub fn help_text(&self) -> Option<String> {
        Some(match self.help? {
            Hint::Hint => format!("Hint: {}", self.fault.hint(self.nodes.first()?)),
            Hint::Line | Hint::Done => format!("Answer: {}", self.fault.answer()),
        })
    }
}

/// Breaks practice machines, sparing the leader if they can. Without `fault`, picks one as a surprise.
pub(crate) fn begin(cx: &mut Context, fault: Option<InjectedFault>) -> Vec<Effect> {
    if cx.live.exercise.as_ref().is_some_and(Exercise::is_injecting) {
        cx.notice = Some("The last fault is still being injected.".to_owned());
        return Vec::new();
    }
    let is_surprise = fault.is_none();
    let Some(fault) = fault.or_else(|| surprise(cx)) else { return Vec::new() };
    let leader = super::leader(cx).filter(|_| !fault.needs_backup());
    let names = cx.run.nodes.iter().rev().map(|node| node.plan.name.clone());
    let nodes = names.filter(|name| Some(name) != leader.as_ref()).take(fault.affected_members());
    let (nodes, started_at) = (nodes.collect(), cx.timestamp());
    let exercise = Exercise {
        fault,
        nodes,
        is_surprise,
        help: None,
        started_at,
        injection: Injection::Injecting,
    };
    (cx.live.exercise, cx.live.last_repair) = (Some(exercise.clone()), None);
    let bookmark = RunCommand::Bookmark(format!("Fault: {}", fault.title()));
    vec![Effect::Send(bookmark), Effect::Job(Job::InjectFault(exercise))]
}

fn surprise(cx: &Context) -> Option<InjectedFault> {
    // Machines without root cannot mount the disk to fill.
    let is_possible = |fault: &InjectedFault| !cx.is_rootless || *fault != InjectedFault::FullDisk;
    let faults: Vec<_> = InjectedFault::ALL.into_iter().filter(is_possible).collect();
    // The moment of a key press is random enough.
    faults.get(usize::try_from(cx.now.as_millis()).ok()? % faults.len()).copied()
}

pub(crate) fn on_injected(cx: &mut Context, result: Result<(), String>) {
    match (result, &mut cx.live.exercise) {
        (Err(error), _) => {
            (cx.live.exercise, cx.notice) = (None, Some(format!("Nothing was broken: {error}.")));
        }
        (Ok(()), Some(exercise)) => exercise.injection = Injection::Injected,
        (Ok(()), None) => {}
    }
}

/// Gives the next help, and records it for the report.
pub(crate) fn give_help(cx: &mut Context) -> Vec<Effect> {
    let Some(exercise) = &mut cx.live.exercise else { return Vec::new() };
    let Some((hint, node)) = exercise.next_help().zip(exercise.nodes.first().cloned()) else {
        return Vec::new();
    };
    exercise.help = Some(hint);
    let event = RunEvent::Hinted { node: node.clone(), task: exercise.id().task(), hint };
    let entry = exercise.id().entry(&node, ExerciseAction::Helped { hint }, event);
    vec![Effect::Send(RunCommand::Record(vec![entry]))]
}

/// Ends the exercise if a poll finds the cluster healthy again: no run has repaired it, so the user has.
pub(super) fn on_poll(cx: &mut Context, is_healthy: bool) -> Vec<Effect> {
    let Some(exercise) = &mut cx.live.exercise else { return Vec::new() };
    match (exercise.injection, is_healthy) {
        (Injection::Injected, false) => exercise.injection = Injection::Visible,
        (Injection::Visible, true) => {
            let id = exercise.id();
            let undone = exercise.nodes.iter().map(|node| {
                let (task, outcome) = (id.task(), TaskOutcome::Changed);
                let event = RunEvent::TaskUndone { node: node.clone(), task, outcome, took_ms: 0 };
                id.entry(node, ExerciseAction::RepairedByHand, event)
            });
            let record = Effect::Send(RunCommand::Record(undone.collect()));
            return [record].into_iter().chain(finish(cx, By::Person)).collect();
        }
        _ => {}
    }
    Vec::new()
}

/// Forgets an exercise from an earlier run if the machines have been replaced since.
pub(crate) fn on_surveyed(cx: &mut Context) {
    let mut surveys = cx.run.nodes.iter().map(|node| node.seen.as_ref());
    if surveys.all(|seen| seen.is_some_and(|seen| seen.there.is_empty())) {
        cx.live.exercise = None;
    }
}

/// Ends an exercise from an earlier run if this one has succeeded.
pub(crate) fn on_verdict(cx: &mut Context) -> Option<Effect> {
    if cx.succeeded() { finish(cx, repaired_by(&cx.run)) } else { None }
}

fn finish(cx: &mut Context, by: By) -> Option<Effect> {
    let exercise = cx.live.exercise.take()?;
    let ms = u64::try_from(cx.timestamp().duration_since(exercise.started_at).as_millis());
    let by = if by == By::Person { "by hand" } else { "by quorate" };
    let (took, title) = (units::elapsed(ms.unwrap_or_default()), exercise.fault.title());
    cx.live.last_repair = Some(format!("Repaired {by} after {took}. The fault: {title}."));
    Some(Effect::Send(RunCommand::Bookmark(format!("Repaired {by}"))))
}

/// The status line during an exercise.
#[must_use]
pub fn status_line(cx: &Context) -> Option<&'static str> {
    let exercise = cx.live.exercise.as_ref()?;
    Some(match (exercise.injection, exercise.is_revealed(), exercise.fault.is_repairable()) {
        (Injection::Injecting | Injection::Injected, ..) => {
            "Breaking it now. It takes a moment to show."
        }
        (_, false, _) => "Find out what is wrong: s opens a shell there. Press h for help.",
        _ if exercise.fault.needs_backup() => "Only a backup brings the data back. Choose Backups.",
        (_, _, true) => "Find out what is wrong: s opens a shell there. Repair does it for you.",
        (_, _, false) => "quorate cannot repair this for you. Fix it in a shell; press h for help.",
    })
}
