//! The per-node part of a run's state.

use std::collections::VecDeque;

use crate::{
    cluster::MemberId,
    event::{
        Finding, Hint, MemberPlan, Remedy, Step, StepOutcome, TaskId, TaskOutcome, TaskPlan,
        observation::{MemberSeen, NodeSeen, PathSeen},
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
    pub unlike: Vec<String>,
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
    pub member: Option<MemberSeen>,
    /// The results of connecting to the other members.
    pub paths: Vec<PathSeen>,
    /// Whether the peer port responds, and whether the member has seen a leader.
    pub quorum: Option<(bool, bool)>,
    /// The 99th percentile of WAL fsync latency in microseconds, and the number of samples.
    pub fsync: Option<(u64, u64)>,
}

/// The polling state of a step that the user is doing by hand.
#[derive(Clone, Debug, PartialEq)]
pub struct WatchState {
    pub step: Step,
    /// A script that runs alongside the tasks' probes.
    pub look: Option<String>,
    /// The time of the last poll, since the run began.
    pub looked_ms: Option<u64>,
    /// The current problems.
    pub wrong: Vec<Finding>,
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
    pub holds: bool,
    /// The differences that the probe printed.
    pub says: Vec<String>,
    /// The outcome and the duration in milliseconds.
    pub outcome: Option<(TaskOutcome, u64)>,
}

impl NodeState {
    /// Forgets `step` and all later steps.
    pub(super) fn undo_step(&mut self, step: Step) {
        self.ended.retain(|(ended, ..)| *ended < step);
        self.by_hand.retain(|manual| *manual < step);
        self.tasks.retain(|task| task.plan.id.step < step);
        self.step = self.ended.last().map(|(ended, ..)| *ended);
        (self.watch, self.undoing) = (None, None);
        self.overheard.clear();
    }

    /// The scrollback limit; the run log has more lines.
    pub const LOG_LINES: usize = 500;
    const MAX_SHELL_FINDINGS: usize = 8;

    pub(super) fn new(plan: MemberPlan) -> Self {
        Self {
            unlike: Vec::new(),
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
            quorum: None,
            fsync: None,
        }
    }

    /// Whether the cluster exists, and this node is not in it.
    #[must_use]
    pub fn is_outside(&self) -> bool {
        self.plan.id == MemberId::NONE
    }

    /// The latest outcome of `step`, if it has ended on this node.
    #[must_use]
    pub fn outcome(&self, step: Step) -> Option<StepOutcome> {
        self.ended.iter().rev().find(|(s, ..)| *s == step).map(|(_, outcome, _)| *outcome)
    }

    /// Whether the node has completed `step`.
    #[must_use]
    pub fn is_past(&self, step: Step) -> bool {
        matches!(self.outcome(step), Some(StepOutcome::Done | StepOutcome::Unchanged))
    }

    /// Whether any step failed on this node.
    #[must_use]
    pub fn failed(&self) -> bool {
        self.ended.iter().any(|(_, outcome, _)| *outcome == StepOutcome::Failed)
    }

    /// Whether any observation shows that the member is up.
    #[must_use]
    pub fn up(&self) -> bool {
        self.member.is_some()
            || self.quorum.is_some_and(|(answers, _)| answers)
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
