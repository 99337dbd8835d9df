//! The scheduler's state: each node's progress through the run.
//!
//! Methods that update the state return the resulting events instead of emitting them.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
    time::Duration,
};

use super::{
    by_hand::{ManualWork, Polling},
    pause::ChangeLimit,
};
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::evidence::Evidence,
        findings::{Key, found, values},
        reconcile::{Approval, Assessment, address::old_address, assigned_tasks},
        record::{By, Event, StepOutcome, TaskOutcome, guidance::PausedChange},
        script::{Step, Task, task_name},
        steps::{
            Assignment, ExistingCluster, NodeContext, Role, SurveyedNode,
            configure::env_file::planned_settings,
            defaults::ClusterDefaults,
            firewall::FirewallPlan,
            install::{
                peer_copy::{MissingItem, PeerCopy},
                remedy::Remedy,
            },
            setup_tasks,
            verify::measurement::Measurements,
        },
    },
    runtime::engine::{
        config::RunConfig,
        job::{Job, JobResult, VerifyCheck},
    },
};

/// The progress of every node, and the run-wide state.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct RunProgress {
    pub nodes: BTreeMap<MemberName, NodeProgress>,
    pub phase: Phase,
    /// The last step that each node may run.
    pub run_until: BTreeMap<MemberName, Step>,
    pub polling: Polling,
    pub change_limit: ChangeLimit,
    /// The change that the run last paused before.
    pub paused_change: Option<PausedChange>,
    /// The run is waiting before `paused_change`.
    pub is_before_change: bool,
    /// The existing cluster, once all nodes were surveyed.
    pub existing: Option<Arc<ExistingCluster>>,
    pub firewalls: Arc<FirewallPlan>,
    /// `None` until all nodes were surveyed.
    pub defaults: Option<Arc<ClusterDefaults>>,
    /// How long workers pause before a survey, while the run waits for members.
    pub survey_delay: Duration,
    /// The nodes that were unreachable when the last survey began.
    pub unreachable_at_survey: Vec<MemberName>,
    /// All nodes are being surveyed again.
    pub observing: bool,
    /// Nodes that cannot be reached, and that the cluster can do without.
    pub absent: BTreeSet<MemberName>,
    /// What the reviewed plan allows on an existing cluster.
    pub approval: Approval,
    /// The operation leaves differences from the cluster file to `up`.
    pub defers_changes: bool,
    /// The folder is older than the cluster, but the operation applies nothing from it.
    pub ignores_older_file: bool,
    /// No new change may begin.
    pub stopping: bool,
    pub write_check: WriteCheck,
    pub locks: Locks,
    /// Set while surveys hash the members' data, so that the planner can compare it.
    pub hash_revision: Option<u64>,
    pub measurements: Measurements,
    /// `None` until a failure makes the run collect it.
    pub evidence: Option<BTreeMap<MemberName, Evidence>>,
}

/// Where the run as a whole is. In every phase, it can be stopping, or surveying the nodes again.
#[derive(Clone, Debug, Default)]
pub enum Phase {
    /// The nodes are being surveyed. A run that is refused ends here.
    #[default]
    Preflight,
    /// Each node goes through the run's steps: a setup, a check or a reset.
    Steps,
    /// An existing cluster waits for the user's approval, or for the planner's next decision.
    Deciding,
    /// Some nodes of an existing cluster are being changed.
    Round(Round),
    /// The changes are over. The steps only probe and verify the cluster.
    Verifying,
}

/// The state of the final check, in which one member writes a value and another reads it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WriteCheck {
    #[default]
    Pending,
    Write,
    Read,
    /// The value was read, or this check is not needed.
    Finished,
}

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct NodeProgress {
    /// The node is unreachable, and reconnecting has stopped.
    pub given_up: bool,
    /// The run has stopped and canceled a job. Any further one would be canceled too.
    pub canceled: bool,
    /// The node's worker is running a job.
    pub busy: bool,
    /// The last survey, unless something may have changed since then.
    pub surveyed: Option<SurveyedNode>,
    pub step: Step,
    pub tasks: StepTasks,
    /// `None` as long as quorate does all the work on this node.
    pub by_hand: Option<ManualWork>,
    /// The earliest step being undone, and the queue of tasks to undo.
    pub undo: Option<(Step, VecDeque<Task>)>,
    pub peer_copies: PeerCopies,
    /// The member itself has been verified.
    pub verified: bool,
    pub ended: BTreeMap<Step, StepOutcome>,
    /// Time that the worker has spent on the current step.
    pub busy_ms: u64,
}

/// A node's progress within its current step.
#[derive(Clone, Debug, Default)]
pub struct StepTasks {
    /// The start of the step was reported.
    pub announced: bool,
    pub stage: TaskStage,
    /// The remaining tasks, in execution order.
    pub todo: VecDeque<Task>,
    /// A task has changed something.
    pub changed: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TaskStage {
    /// The tasks have yet to be built from the latest facts.
    #[default]
    Unplanned,
    Planned,
    Probed,
}

/// Files and packages that a failed node can copy from its peers.
#[derive(Clone, Debug, Default)]
pub struct PeerCopies {
    pub searches: Vec<DonorSearch>,
    pub accepted: Vec<PeerCopy>,
    /// An accepted copy whose packages are still being downloaded from the donor.
    pub pending: Option<PeerCopy>,
}

/// Steps that a subset of the nodes runs together, while the others wait.
#[derive(Clone, Debug)]
pub struct Round {
    pub nodes: BTreeMap<MemberName, Assignment>,
    pub steps: Vec<Step>,
}

/// The nodes that this run has locked.
#[derive(Clone, Debug, Default)]
pub struct Locks {
    pub(super) held: BTreeSet<MemberName>,
    /// All nodes were locked at some time, so something may have been changed.
    pub(super) ever_held_all: bool,
    /// A node that another run has locked.
    pub(super) conflict: Option<MemberName>,
}

/// The state of the search for one missing item.
#[derive(Clone, Debug)]
pub struct DonorSearch {
    pub missing: MissingItem,
    /// The node's OS release and architecture, which a donor's packages must match.
    pub(super) platform: (String, String),
    /// Peers that have already been checked.
    pub(super) checked_peers: BTreeSet<MemberName>,
    /// The copy on offer, once a donor is found.
    pub(super) offered: Option<(PeerCopy, Remedy)>,
}

impl NodeProgress {
    fn new(step: Step) -> Self {
        Self {
            given_up: false,
            canceled: false,
            busy: false,
            surveyed: None,
            step,
            tasks: StepTasks::default(),
            by_hand: None,
            undo: None,
            peer_copies: PeerCopies::default(),
            verified: false,
            ended: BTreeMap::new(),
            busy_ms: 0,
        }
    }

    pub(super) fn takes_jobs(&self) -> bool {
        !(self.busy || self.given_up || self.canceled)
    }

    pub fn failed(&self) -> bool {
        self.given_up || self.ended.values().any(|o| *o == StepOutcome::Failed)
    }
}

impl RunProgress {
    /// Starts every node at the run's first step.
    pub fn new(config: &RunConfig) -> Self {
        let first = config.steps().first().copied().unwrap_or(Step::Preflight);
        let names = config.cluster.members.iter().map(|m| m.name.clone());
        let mut run = Self {
            nodes: names.map(|name| (name, NodeProgress::new(first))).collect(),
            ..Self::default()
        };
        if config.approved || !config.is_mutating() {
            run.let_all_run(config);
        }
        run
    }

    /// Allows all nodes to run all steps.
    pub fn let_all_run(&mut self, config: &RunConfig) {
        let last = config.steps().last().copied().unwrap_or(Step::Verify);
        self.run_until = self.nodes.keys().map(|name| (name.clone(), last)).collect();
        self.change_limit = ChangeLimit::All;
        self.is_before_change = false;
    }

    /// Whether all participating nodes have finished `step` without failing.
    pub fn all_ended(&self, step: Step) -> bool {
        self.participants().all(|node| node.ended.contains_key(&step) && !node.failed())
    }

    /// Whether each participating node has finished `step` or failed.
    pub fn all_past(&self, step: Step) -> bool {
        self.participants().all(|node| node.ended.contains_key(&step) || node.failed())
    }

    pub fn unreachable(&self) -> Vec<MemberName> {
        self.nodes
            .iter()
            .filter(|(_, progress)| progress.given_up)
            .map(|(name, _)| name.clone())
            .collect()
    }

    fn participants(&self) -> impl Iterator<Item = &NodeProgress> {
        self.nodes.iter().filter(|(name, _)| self.takes_part(name)).map(|(_, progress)| progress)
    }

    /// The surveys of the nodes that were reached.
    pub fn surveys(&self) -> BTreeMap<MemberName, SurveyedNode> {
        let nodes = self.nodes.iter();
        nodes
            .filter_map(|(name, progress)| Some((name.clone(), progress.surveyed.clone()?)))
            .collect()
    }

    /// Gives each node the inputs that follow from the surveys of all nodes.
    pub fn share_assessment(&mut self, assessment: &Assessment) {
        let Assessment { existing, firewalls, defaults, .. } = assessment;
        for (name, progress) in &mut self.nodes {
            let Some(surveyed) = &mut progress.surveyed else { continue };
            surveyed.inputs.existing.clone_from(existing);
            surveyed.inputs.firewalls = Arc::clone(firewalls);
            defaults.apply(name, surveyed);
        }
        self.defaults = Some(Arc::clone(defaults));
        self.existing.clone_from(existing);
        self.firewalls = Arc::clone(firewalls);
    }

    /// Surveys all nodes again if an election seems to be in progress: enough members run for a
    /// quorum, but none responds. Returns whether a survey was scheduled.
    pub fn survey_electing_members(&mut self, config: &RunConfig) -> bool {
        // Members outside the file are asked last, so they alone may have seen the election end.
        let serves = |node: &SurveyedNode| node.facts.has_quorum();
        let none_serves = !self.nodes.values().filter_map(|p| p.surveyed.as_ref()).any(serves);
        let lacks_quorum = self
            .existing
            .as_ref()
            .is_some_and(|existing| existing.members.is_none() || none_serves);

        let is_running = |node: &SurveyedNode| node.facts.is_unit_started();
        let nodes = self.nodes.iter().filter(|(_, p)| p.surveyed.as_ref().is_some_and(is_running));
        let voters = nodes.filter(|(name, _)| !self.has_moved(config, name)).count();

        let is_electing = lacks_quorum && voters >= config.cluster.quorum();
        if is_electing {
            self.observe();
        }
        is_electing
    }

    /// Whether a member's address in the cluster differs from the one in the cluster file.
    pub fn has_moved(&self, config: &RunConfig, node: &MemberName) -> bool {
        let Some(member) = config.cluster.member(node) else { return false };
        let surveyed = self.nodes.get(node).and_then(|progress| progress.surveyed.as_ref());
        surveyed.is_some_and(|surveyed| old_address(member, &surveyed.facts).is_some())
    }

    /// Schedules another survey of members that are still starting or looking for the leader.
    /// Returns `false` if there are none.
    pub fn survey_starting_members(&mut self, config: &RunConfig) -> bool {
        let Some(existing) = self.existing.clone().filter(|existing| existing.members.is_some())
        else {
            return false;
        };
        let names = self.nodes.keys();
        let moved: BTreeSet<_> =
            names.filter(|name| self.has_moved(config, name)).cloned().collect();

        // A member whose address has changed cannot respond until it is restarted.
        for (name, progress) in self.nodes.iter_mut().filter(|(name, _)| !moved.contains(*name)) {
            let is_starting = |SurveyedNode { facts, .. }: &mut SurveyedNode| {
                let is_silent = facts.is_unit_started()
                    && facts.running().is_none()
                    && facts.queries.inspection.failures.is_empty();
                // A takeover is refused beside such a member, which may only be missing its leader.
                is_silent || (facts.is_foreign() && facts.answers_without_quorum())
            };
            if existing.role(name).entry().is_some()
                && progress.surveyed.take_if(is_starting).is_some()
            {
                self.observing = true;
            }
        }
        self.observing
    }

    /// Whether a cluster exists, and `node` is not one of its members.
    pub fn is_outside(&self, node: &MemberName) -> bool {
        // Without a quorum the membership is unknown, so an interrupted setup continues.
        let known = self.existing.as_ref().filter(|existing| existing.members.is_some());
        let role = known.map(|existing| existing.role(node));
        matches!(role, Some(Role::NonMember | Role::Removed(_)))
    }

    /// Updates the progress after a job.
    pub fn apply_report(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        result: JobResult,
        took_ms: u64,
    ) -> Vec<Event> {
        self.record_lock(config, node, &result);
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };
        progress.busy = false;
        if !progress.is_only_polled(&self.polling) {
            progress.busy_ms += took_ms;
        }

        match result {
            JobResult::Refused => {
                progress.given_up = true;
                progress.end_step(node, StepOutcome::Failed)
            }
            JobResult::Disconnected { reason, will_retry } => {
                if self.write_check == WriteCheck::Write {
                    self.write_check = WriteCheck::Pending;
                }
                progress.record_disconnect(node, reason, will_retry)
            }
            JobResult::Surveyed(mut surveyed) => {
                surveyed.inputs.may_move_aside = config.request.consents.move_aside.contains(node);
                surveyed.inputs.peer_copies.clone_from(&progress.peer_copies.accepted);
                surveyed.inputs.existing.clone_from(&self.existing);
                surveyed.inputs.firewalls = Arc::clone(&self.firewalls);
                if let Some(defaults) = &self.defaults {
                    defaults.apply(node, &mut surveyed);
                }
                progress.surveyed = Some(*surveyed);
                progress.tasks.stage = TaskStage::Unplanned;
                Vec::new()
            }
            JobResult::Probed(completed) => {
                progress.tasks.stage = TaskStage::Probed;
                progress.tasks.todo.retain(|task| !completed.contains(&task.id));
                self.refuse_unreviewed_tasks(node)
            }
            JobResult::Locked | JobResult::Unlocked | JobResult::DrillTimerRenewed { .. } => {
                Vec::new()
            }
            JobResult::LockConflict(finding) => self.record_lock_conflict(node, *finding),
            JobResult::ManualStepChecked(open) => {
                progress.record_check(node, open.as_ref(), &self.polling)
            }
            JobResult::OpenSteps(steps) => self.record_open_steps(node, steps),
            JobResult::Undone(outcome) => self.record_undo(config, node, &outcome),
            JobResult::CopyOffer { to, missing, copy } => {
                self.offer_copy(&to, &missing, copy.map(|copy| *copy))
            }
            JobResult::Fetched { to, error } => self.record_fetch(&to, error),
            JobResult::Applied(outcome) => progress.record_task_outcome(node, &outcome),
            JobResult::Verified => {
                progress.verified = true;
                Vec::new()
            }
            JobResult::Evidence(evidence) => {
                let entry = evidence.map(|evidence| (node.clone(), *evidence));
                if let Some(collected) = &mut self.evidence {
                    collected.extend(entry);
                }
                Vec::new()
            }
            JobResult::Written => {
                self.write_check = WriteCheck::Read;
                Vec::new()
            }
            JobResult::ReadBack => {
                self.write_check = WriteCheck::Finished;
                Vec::new()
            }
            JobResult::Failed => {
                // The other nodes must not wait for a test write that has failed.
                if progress.step == Step::Verify && self.write_check != WriteCheck::Pending {
                    self.write_check = WriteCheck::Finished;
                }
                progress.end_step(node, StepOutcome::Failed)
            }
            JobResult::Cancelled => {
                progress.canceled = true;
                if progress.is_manual() {
                    // Only a check was interrupted. The step stays the user's.
                    return Vec::new();
                }
                progress.end_step(node, StepOutcome::Stopped)
            }
        }
    }

    /// Fails the step before its first task, if the node has changed since the review.
    fn refuse_unreviewed_tasks(&mut self, node: &MemberName) -> Vec<Event> {
        if self.round().is_none() {
            return Vec::new();
        }
        let Some(progress) = self.nodes.get(node) else { return Vec::new() };

        let tasks = progress.tasks.todo.iter();
        let unreviewed = tasks.filter(|task| !self.approval.covers(node, &task.id));
        let evidence: Vec<_> =
            unreviewed.map(|task| format!("needed now on {node}: {}", task.title)).collect();
        if evidence.is_empty() {
            return Vec::new();
        }

        let finding = found(Key::NOT_REVIEWED, None, values!());
        let finding = Event::from(finding.with_evidence(evidence));
        [finding].into_iter().chain(self.end_step(node, StepOutcome::Failed)).collect()
    }

    /// Builds tasks from a node's facts, and its part in the current round.
    pub(super) fn build_tasks(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        build: impl FnOnce(&NodeContext<'_>) -> Vec<Task>,
    ) -> Option<Vec<Task>> {
        let assignment = self.round().and_then(|round| round.nodes.get(node).cloned());
        let member = config.cluster.member(node)?;
        let files = config.vault.files_for(node)?;
        let surveyed = self.nodes.get_mut(node)?.surveyed.as_mut()?;
        surveyed.inputs.assignment = assignment;
        Some(build(&NodeContext::new(&config.cluster, member, files, surveyed)))
    }

    /// Builds the tasks of a node's current step.
    pub fn plan_step(&mut self, config: &RunConfig, node: &MemberName) -> Vec<Event> {
        let Some(step) = self.nodes.get(node).map(|progress| progress.step) else {
            return Vec::new();
        };

        let mut settings = None;
        let tasks = self.build_tasks(config, node, |context| {
            if step == Step::Configure {
                let planned = planned_settings(
                    context.cluster,
                    context.member,
                    context.facts,
                    context.inputs,
                );
                settings = Some(planned.len());
            }
            match &context.inputs.assignment {
                None => setup_tasks(step, context),
                Some(assignment) => assigned_tasks(step, assignment, context),
            }
        });
        let Some(tasks) = tasks else { return Vec::new() };
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };

        let command = |task: &Task| {
            let shown = task.caption.as_ref().or(task.command.as_ref())?;
            Some((task.id.name.clone(), shown.clone()))
        };
        let commands = tasks.iter().filter_map(command).collect();

        let first = !progress.tasks.announced;
        let plans = tasks.iter().map(Task::plan).collect();
        progress.tasks.todo = tasks.into();
        progress.tasks.announced = true;
        progress.tasks.stage = TaskStage::Planned;

        let node = node.clone();
        let planned = Event::Planned {
            node: node.clone(),
            step,
            tasks: plans,
            commands,
            mode: None,
            settings,
        };
        if first { vec![Event::StepStarted { node, step }, planned] } else { vec![planned] }
    }

    pub fn end_step(&mut self, node: &MemberName, outcome: StepOutcome) -> Vec<Event> {
        self.nodes.get_mut(node).map_or_default(|progress| progress.end_step(node, outcome))
    }

    /// Retries a failed node. All members are then verified again, because verification covers the
    /// whole cluster. Returns `false` if the node cannot be retried.
    pub fn retry(&mut self, node: &MemberName) -> bool {
        // A busy node can be retried too, because a running check is harmless.
        let absent = self.absent.contains(node);
        let can_retry =
            |progress: &&mut NodeProgress| progress.failed() && progress.undo.is_none() && !absent;
        let Some(progress) = self.nodes.get_mut(node).filter(can_retry) else { return false };
        progress.forget_failure();

        for progress in self.nodes.values_mut() {
            if progress.ended.remove(&Step::Verify).is_some() || progress.step == Step::Verify {
                progress.verified = false;
                progress.tasks.stage = TaskStage::Unplanned;
            }
        }
        self.write_check = WriteCheck::Pending;
        self.measurements.clear();
        self.evidence = None;
        true
    }

    pub fn mark_busy(&mut self, jobs: &[(MemberName, Job)]) {
        let nodes: BTreeSet<_> = jobs.iter().map(|(node, _)| node).collect();
        for (name, progress) in &mut self.nodes {
            progress.busy |= nodes.contains(name);
        }
        for (node, job) in jobs {
            self.mark_donor_checked(node, job);
        }
        if jobs.iter().any(|(_, job)| matches!(job, Job::Verify(VerifyCheck::Write(_)))) {
            self.write_check = WriteCheck::Write;
        }
    }
}

impl NodeProgress {
    fn record_disconnect(
        &mut self,
        node: &MemberName,
        reason: String,
        will_retry: bool,
    ) -> Vec<Event> {
        // The user's shell survives a long outage, so its checklist has to as well.
        let will_retry = will_retry || self.is_manual();
        self.surveyed = None;
        self.given_up = !will_retry;

        let lost = Event::Lost { node: node.clone(), reason, will_retry };
        let mut events = vec![lost];
        if !will_retry {
            events.extend(self.end_step(node, StepOutcome::Failed));
        }
        events
    }

    fn record_task_outcome(&mut self, node: &MemberName, outcome: &TaskOutcome) -> Vec<Event> {
        match outcome {
            TaskOutcome::Failed { .. } => return self.end_step(node, StepOutcome::Failed),
            TaskOutcome::Stopped => return self.end_step(node, StepOutcome::Stopped),
            TaskOutcome::Changed => self.tasks.changed = true,
            TaskOutcome::Unchanged | TaskOutcome::Differs { .. } => {}
        }
        if self.is_manual() {
            self.finish_automatic_task();
        } else if let Some(task) = self.tasks.todo.pop_front() {
            if task.resurvey {
                self.surveyed = None;
            }
            self.take_credit(&task.id);
        }
        Vec::new()
    }

    pub(crate) fn end_step(&mut self, node: &MemberName, outcome: StepOutcome) -> Vec<Event> {
        let (outcome, by) = self.credit(outcome);
        self.end_step_by(node, outcome, by)
    }

    pub(super) fn end_step_by(
        &mut self,
        node: &MemberName,
        outcome: StepOutcome,
        by: By,
    ) -> Vec<Event> {
        if self.ended.insert(self.step, outcome).is_some() {
            return Vec::new();
        }
        let took_ms = self.busy_ms;
        let step = self.step;
        self.busy_ms = 0;
        self.tasks.todo.clear();

        let ended = Event::StepEnded { node: node.clone(), step, outcome, took_ms, by };
        std::iter::once(ended).chain(self.keep_watching(node)).collect()
    }

    /// Whether etcd was started and is not ready yet. Its peer port answers already.
    pub fn is_starting_etcd(&self) -> bool {
        self.step == Step::Start
            && self.busy
            && self.tasks.stage == TaskStage::Probed
            && self.tasks.todo.front().is_some_and(|task| {
                matches!(task.id.name.as_str(), task_name::ENABLED | task_name::READY)
            })
    }

    /// Lets a failed node repeat its step.
    fn forget_failure(&mut self) {
        self.ended.retain(|_, outcome| *outcome != StepOutcome::Failed);
        self.surveyed = None;
        // Copied files stay on the node. Packages are used only if the user accepts them again.
        self.peer_copies.searches.clear();
        self.peer_copies.pending = None;
        self.peer_copies.accepted.retain(|copy| matches!(copy, PeerCopy::File { .. }));
        self.given_up = false;
    }

    pub fn go_to(&mut self, step: Step) {
        self.step = step;
        self.tasks = StepTasks::default();
        self.leave_manual_step();
    }
}
