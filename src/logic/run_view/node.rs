//! The per-node part of a run's state.

use std::collections::VecDeque;

use crate::{
    cluster::{MemberId, MemberPlan},
    logic::{
        findings::Finding,
        record::{By, Hint, StepOutcome, TaskOutcome},
        script::{Step, TaskId, TaskPlan},
        steps::install::remedy::Remedy,
        survey::{
            MemberAnswer,
            observation::{NodeSeen, PathSeen},
        },
    },
};

/// The state of a node, accumulated from a run's events.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeState {
    pub plan: MemberPlan,
    pub link: Link,
    /// The current or most recently finished step.
    pub step: Option<Step>,
    /// Finished steps, with their outcomes and durations in milliseconds.
    pub ended: Vec<(Step, StepOutcome, u64)>,
    /// The steps that the user did by hand.
    pub by_hand: Vec<Step>,
    /// The step that the user is doing by hand.
    pub watch: Option<WatchState>,
    /// Known errors from the user's shell, newest last. Cleared when a probe starts to pass.
    pub overheard: Vec<Finding>,
    /// The level of help that the user got for each task.
    pub hints: Vec<(TaskId, Hint)>,
    /// The step that the node is rolling back.
    pub undoing: Option<Step>,
    /// The tasks of all steps started so far, in order.
    pub tasks: Vec<TaskState>,
    /// After a failure, the differences from the other nodes.
    pub differences: Vec<String>,
    /// After a failure, the checks that found no problem.
    pub ruled_out: Vec<String>,
    /// The fixes that other nodes can supply.
    pub remedies: Vec<Remedy>,
    /// The percentage and current activity of a long-running task.
    pub progress: Option<(u8, String)>,
    /// The most recent output lines.
    pub log: VecDeque<String>,
    /// The survey result.
    pub seen: Option<NodeSeen>,
    /// The status that the node's member reported.
    pub member: Option<MemberAnswer>,
    /// The results of connecting to the other members.
    pub paths: Vec<PathSeen>,
    /// The member has answered the latest survey, or on its peer port while it starts.
    pub has_answered: bool,
    /// The 99th percentile of WAL fsync latency in microseconds, and the number of samples.
    pub fsync: Option<(u64, u64)>,
}

/// The polling state of a step that the user is doing by hand.
#[derive(Clone, Debug, PartialEq)]
pub struct WatchState {
    pub step: Step,
    /// A script that runs alongside the tasks' probes.
    pub script: Option<String>,
    /// The time of the last poll, since the run began.
    pub polled_ms: Option<u64>,
    /// The current problems.
    pub mistakes: Vec<Finding>,
}

/// The state of a node's SSH connection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Link {
    /// No connection has been attempted yet.
    #[default]
    Idle,
    Connecting,
    /// Logged in as `user`; the login took `took_ms`.
    Up {
        user: String,
        took_ms: u64,
    },
    /// Disconnected, with the reason.
    Lost(String),
}

/// A task and its progress.
#[derive(Clone, Debug, PartialEq)]
pub struct TaskState {
    pub plan: TaskPlan,
    /// Whether the change script is running.
    pub running: bool,
    /// Whether the latest probe passed.
    pub has_passed: bool,
    /// The differences that the probe printed.
    pub differences: Vec<String>,
    /// The outcome and the duration in milliseconds.
    pub outcome: Option<(TaskOutcome, u64)>,
}

impl TaskState {
    pub(super) fn end(&mut self, outcome: &TaskOutcome, took_ms: u64) {
        self.running = false;
        self.has_passed = matches!(outcome, TaskOutcome::Unchanged | TaskOutcome::Changed);
        if self.outcome.as_ref().is_none_or(|(earlier, _)| outcome.replaces(earlier)) {
            self.outcome = Some((outcome.clone(), took_ms));
        }
    }
}

impl NodeState {
    pub(super) fn start_step(&mut self, step: Step) {
        // A step is entered again when quorate finishes what the user started by hand.
        if self.step == Some(step) {
            self.watch = None;
        }
        self.step = Some(step);
    }

    /// A finished step that starts again was broken by the user, and later ones are checked again.
    pub(super) fn reopen(&mut self, step: Step) {
        self.ended.retain(|(ended, ..)| *ended < step);
        self.tasks.retain(|task| task.plan.id.step <= step);
    }

    /// A step is replanned after a new survey; finished tasks keep their outcome.
    pub(super) fn plan_step(&mut self, step: Step, plans: &[TaskPlan]) {
        let (before, other_steps): (Vec<_>, Vec<_>) =
            self.tasks.drain(..).partition(|task| task.plan.id.step == step);
        let (replanned, dropped): (Vec<_>, Vec<_>) =
            before.into_iter().partition(|task| plans.iter().any(|plan| plan.id == task.plan.id));

        self.tasks = other_steps;
        self.tasks.extend(dropped.into_iter().filter(|task| task.outcome.is_some()));
        for plan in plans {
            let earlier = replanned.iter().find(|task| task.plan.id == plan.id);
            self.tasks.push(TaskState {
                plan: plan.clone(),
                running: false,
                has_passed: false,
                differences: Vec::new(),
                outcome: earlier.and_then(|task| task.outcome.clone()),
            });
        }
    }

    pub(super) fn record_probe(&mut self, id: &TaskId, passed: bool, differences: &[String]) {
        let Some(task) = self.task(id) else { return };
        let is_newly_done = passed && !task.has_passed;
        task.has_passed = passed;
        differences.clone_into(&mut task.differences);

        if is_newly_done {
            self.overheard.clear();
        }
    }

    pub(super) fn end_step(&mut self, step: Step, outcome: StepOutcome, took_ms: u64, by: By) {
        self.watch = None;
        self.progress = None;

        self.by_hand.retain(|manual| *manual != step);
        if by == By::User {
            self.by_hand.push(step);
        }

        self.ended.retain(|(ended, ..)| *ended != step);
        self.ended.push((step, outcome, took_ms));
    }

    pub(super) fn clear_failures(&mut self) {
        self.ended.retain(|(_, outcome, _)| *outcome != StepOutcome::Failed);
        self.differences.clear();
        self.ruled_out.clear();
        self.remedies.clear();
        for task in &mut self.tasks {
            task.outcome.take_if(|(outcome, _)| matches!(outcome, TaskOutcome::Failed { .. }));
        }
    }

    /// Forgets `step` and all later steps.
    pub(super) fn undo_step(&mut self, step: Step) {
        self.ended.retain(|(ended, ..)| *ended < step);
        self.by_hand.retain(|manual| *manual < step);
        self.tasks.retain(|task| task.plan.id.step < step);
        self.step = self.ended.last().map(|(ended, ..)| *ended);
        self.watch = None;
        self.undoing = None;
        self.overheard.clear();
    }

    /// The scrollback limit; the run log has more lines.
    pub const LOG_LINES: usize = 500;
    const MAX_SHELL_FINDINGS: usize = 8;

    pub(super) fn new(plan: MemberPlan) -> Self {
        Self {
            differences: Vec::new(),
            ruled_out: Vec::new(),
            remedies: Vec::new(),
            plan,
            link: Link::Idle,
            step: None,
            ended: Vec::new(),
            by_hand: Vec::new(),
            watch: None,
            overheard: Vec::new(),
            hints: Vec::new(),
            undoing: None,
            tasks: Vec::new(),
            progress: None,
            log: VecDeque::new(),
            seen: None,
            member: None,
            paths: Vec::new(),
            has_answered: false,
            fsync: None,
        }
    }

    /// Whether the cluster exists, and this node is not in it.
    pub fn is_outside(&self) -> bool {
        self.plan.id == MemberId::NONE
    }

    /// Whether the survey has found no part of a setup on the node.
    #[must_use]
    pub fn is_fresh(&self) -> bool {
        self.seen.as_ref().is_some_and(NodeSeen::is_fresh)
    }

    /// The latest outcome of `step`, if it has ended on this node.
    pub fn outcome(&self, step: Step) -> Option<StepOutcome> {
        self.ended.iter().rev().find(|(s, ..)| *s == step).map(|(_, outcome, _)| *outcome)
    }

    /// Whether the node has completed `step`.
    pub fn is_past(&self, step: Step) -> bool {
        matches!(self.outcome(step), Some(StepOutcome::Done | StepOutcome::Unchanged))
    }

    /// Whether any step failed on this node.
    pub fn failed(&self) -> bool {
        self.ended.iter().any(|(_, outcome, _)| *outcome == StepOutcome::Failed)
    }

    /// Whether any observation shows that the member is up.
    pub fn up(&self) -> bool {
        self.member.is_some()
            || self.has_answered
            || matches!(self.outcome(Step::Start), Some(StepOutcome::Done | StepOutcome::Unchanged))
    }

    pub(super) fn task(&mut self, id: &TaskId) -> Option<&mut TaskState> {
        self.tasks.iter_mut().rev().find(|t| &t.plan.id == id)
    }

    /// Records a finding from the user's shell, dropping its duplicate and the oldest entries over
    /// the limit.
    pub(super) fn add_shell_finding(&mut self, finding: &Finding) {
        self.overheard.retain(|old| old.id != finding.id);
        self.overheard.push(finding.clone());
        let excess = self.overheard.len().saturating_sub(Self::MAX_SHELL_FINDINGS);
        self.overheard.drain(..excess);
    }

    pub(super) fn append_output(&mut self, lines: &[String], left_out: u64) {
        let gap = (left_out > 0).then(|| format!("… {left_out} lines left out …"));
        for line in gap.iter().chain(lines) {
            if self.log.len() == Self::LOG_LINES {
                self.log.pop_front();
            }
            self.log.push_back(line.clone());
        }
    }
}
