//! The one view of a run and its cluster. The screen, plain output, exports and the report all read
//! it, so they cannot disagree. Pure.

pub mod activity;
mod aftermath;
pub mod by_hand;
pub mod changes;
pub mod cluster;
pub mod credits;
pub mod drill;
mod fold;
pub mod guidance;
pub mod history;
pub mod lab_work;
mod member_tracker;
pub mod node;
pub mod node_steps;
pub mod operation;
pub mod predictions;
pub mod table;
#[cfg(test)]
mod tests;
pub mod verdict;
mod voting;

use std::collections::{BTreeMap, VecDeque};

pub use self::member_tracker::FRESH_MS;
use self::{
    activity::Activities,
    aftermath::Aftermath,
    by_hand::WorkByHand,
    changes::Changes,
    cluster::{ClusterHealth, ClusterState},
    credits::Credits,
    drill::DrillState,
    guidance::Guidance,
    history::History,
    member_tracker::MemberTracker,
    node::{NodeState, TaskState},
    predictions::Predictions,
};
use crate::{
    cluster::{EtcdVersion, MemberId, MemberName, quorum},
    logic::{
        findings::{Diagnosis, Finding, FindingId, Fix, Tag, UNKNOWN_CLUSTER},
        machine_kind::MachineKind,
        record::{
            FileChange, Intent, PageView, RunOutcome, RunStarted, StepOutcome, TaskOutcome,
            exercise::ExerciseEvent, release_note::ReleaseNote, shell::ShellPurpose,
            syllabus::Syllabus, wizard::WizardAnswers,
        },
        script::{Step, TaskId, TaskPlan},
        status::{Health, Status},
        steps::OperationKind,
    },
};

/// The state of a run, accumulated from its records by [`Self::apply`].
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct RunView {
    /// The run's header; `None` before the first event.
    pub started: Option<RunStarted>,
    /// The nodes, in the order of the cluster file.
    pub nodes: Vec<NodeState>,
    /// In the order of discovery.
    pub findings: Vec<Finding>,
    /// The plan's ID, as `up --plan` takes it.
    pub plan: Option<String>,
    /// The plan as text, for saving to a file.
    pub plan_text: String,
    /// The planned change to each file.
    pub files: Vec<FileChange>,
    pub phase: RunPhase,
    /// The user asked to stop.
    pub is_stopping: bool,
    /// The earliest certificate expiry, in seconds since 1970.
    pub certificates_end: Option<i64>,
    /// The member through which the test value was written.
    pub written_by: Option<MemberName>,
    /// The member through which the test value was read back, and whether it matched.
    pub read_by: Option<(MemberName, bool)>,
    /// The view that the presenter opened last.
    pub view: Option<PageView>,
    /// The most recent drill.
    pub drill: Option<DrillState>,
    /// The run's verdict.
    pub ended: Option<RunOutcome>,
    /// When the verdict was reached, or confirmed by a drill, in milliseconds since the start.
    pub judged_ms: Option<u64>,
    /// No more events will follow.
    pub is_over: bool,
    /// The time of the last event, in milliseconds since the start.
    pub ms: u64,
    pub operation: OperationKind,
    pub changes: Changes,
    pub activities: Activities,
    pub history: History,
    /// The latest step that all nodes have finished, and when.
    last_tick: Option<(u64, Step)>,
    pub credits: Credits,
    pub predictions: Predictions,
    /// The name that the practice machines were built for.
    pub student: Option<String>,
    /// The course that the run follows; `None` outside a lab.
    pub course: Option<Syllabus>,
    /// The commands that quorate has typed into the user's shell: where, and for which task.
    pub typed_commands: Vec<(MemberName, Option<TaskId>)>,
    /// The user that quorate has logged in as. Unlike the link, it outlasts an outage.
    pub logins: BTreeMap<MemberName, String>,
    /// When the latest drill began.
    pub drill_began_ms: Option<u64>,
    pub guidance: Guidance,
    pub by_hand: WorkByHand,
    /// The run checks the user's work on all nodes.
    pub is_followed: bool,
    /// etcd comes from an upstream release, not from the distribution's package.
    pub installs_release: bool,
    pub release_notes: Vec<ReleaseNote>,
    /// Empty until the user asks for them in the review.
    pub setup_scripts: Vec<(MemberName, TaskPlan)>,
    /// What a user would type instead of those scripts.
    pub setup_commands: BTreeMap<MemberName, Vec<String>>,
    /// The cluster file says that Kubernetes uses the cluster.
    pub is_for_kubeadm: bool,
    /// The user has asked to stop, at a point where the run has to continue for a while.
    pub is_finishing_first: bool,
    /// Names the cluster in a command, if its name does not. See [`Self::cluster_argument`].
    pub argument: Option<String>,
    /// The command that continues an unfinished run.
    pub continue_with: Option<String>,
    /// etcd was already running before this run, so its steps cannot be undone.
    pub was_running: bool,
    /// The slowest disk's average flush time in microseconds, and its node.
    pub slowest_disk: Option<(u64, MemberName)>,
    /// The latest poll, and when it arrived, in milliseconds since the run began.
    pub status: Option<(u64, Status)>,
    /// The latest poll that any member has answered. A log does not have it.
    pub last_answered: Option<(u64, Status)>,
    /// The members' data was compared for the verdict, and is the same.
    pub has_proved_data_equal: bool,
    /// The screen has offered a repair since the latest poll that the log has.
    pub is_repair_offered: bool,
    /// A poll has found the cluster unhealthy.
    pub was_unhealthy: bool,
    /// The events of exercises, each with its time in milliseconds since the run began.
    pub exercise_events: Vec<(u64, ExerciseEvent)>,
    /// The node and the rows of a shell that is being recorded.
    pub shell_screen: Option<(MemberName, Vec<String>)>,
    /// Set while a shell is being recorded.
    pub shell_purpose: Option<ShellPurpose>,
    pub shell_is_full_screen: bool,
    /// The wizard's page and answers; set only while they are the latest record.
    pub wizard: Option<WizardAnswers>,
    /// The version that each member ran at its latest survey, by name.
    pub versions: BTreeMap<String, EtcdVersion>,
    /// The cluster as the run before this one last saw it, if it existed.
    pub earlier: Option<ClusterState>,
    /// The revision that a restore returns to.
    snapshot_revision: Option<String>,
    tracker: MemberTracker,
    aftermath: Aftermath,
}

/// How far a run has come. A verdict ends the run in any phase, and leaves the phase as it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RunPhase {
    #[default]
    Preflight,
    /// The plan is complete, and the user can confirm it.
    Review,
    /// The user has confirmed the plan, so the nodes may have changed.
    Confirmed,
}

/// How much `up` would do about the problems that a check has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repair {
    Nothing,
    /// Nothing until the user agrees to replace files or data, which its plan asks for.
    NeedsConsent,
    /// Some problems need the user.
    Partial,
    Complete,
}

impl RunView {
    pub fn node(&self, name: &MemberName) -> Option<&NodeState> {
        self.nodes.iter().find(|n| &n.plan.name == name)
    }

    /// Looks up a member's name by its planned ID.
    pub fn name_of(&self, id: MemberId) -> Option<&MemberName> {
        self.nodes.iter().find(|n| n.plan.id == id).map(|n| &n.plan.name)
    }

    /// The number of members that must be up.
    pub fn quorum(&self) -> usize {
        quorum(self.nodes.len())
    }

    /// The nodes that `step` changed, whether quorate or the user ran it.
    pub fn changed(&self, step: Step) -> impl Iterator<Item = &NodeState> {
        let changed = move |t: &TaskState| {
            t.plan.id.step == step && matches!(t.outcome, Some((TaskOutcome::Changed, _)))
        };
        self.nodes.iter().filter(move |n| n.by_hand.contains(&step) || n.tasks.iter().any(changed))
    }

    /// The leader, if all queried members report the same one.
    pub fn leader(&self) -> Option<MemberId> {
        let mut leaders = self.nodes.iter().filter_map(|n| n.member.as_ref()).map(|m| m.leader);
        let first = leaders.next()??;
        leaders.all(|l| l == Some(first)).then_some(first)
    }

    /// Whether the user has confirmed the plan.
    pub fn is_confirmed(&self) -> bool {
        self.phase == RunPhase::Confirmed
    }

    /// The step of a setup that its last node has finished this very moment. A recording waits there.
    pub fn just_finished(&self) -> Option<Step> {
        let (ms, step) = self.last_tick?;
        (ms == self.ms && self.is_confirmed() && step.has_tasks() && self.changes.is_empty())
            .then_some(step)
    }

    /// Frees the bulk of a finished run, which only the screen shows.
    pub fn condense(&mut self) {
        (self.plan_text, self.files, self.setup_scripts, self.setup_commands) = Default::default();
        (self.activities, self.history, self.earlier) = Default::default();
        self.guidance.drop_checklists();
        for node in &mut self.nodes {
            node.log = VecDeque::new();
            // The probes of Start tell whether a member has started.
            node.tasks.retain(|task| {
                let is_unchanged = matches!(task.outcome, Some((TaskOutcome::Unchanged, _)));
                !is_unchanged || task.plan.id.step == Step::Start
            });
            node.tasks.iter_mut().for_each(|task| task.plan.drop_scripts());
            node.tasks.shrink_to_fit();
        }
    }

    /// Counts output of the node with this index, for a reader that skips the text.
    pub fn count_output(&mut self, node: usize, line_count: usize) {
        if let Some(node) = self.nodes.get(node) {
            self.activities.count_output(&node.plan.name, line_count);
        }
    }

    /// Applies a status poll. The log has a record only for a poll that differs from the previous
    /// one, so this is also called directly.
    pub fn set_status(&mut self, ms: u64, status: Status) {
        self.was_unhealthy |= matches!(status.health(), Health::Degraded | Health::NoWrites);
        self.tracker.set_status(ms, &status);
        self.aftermath.add_poll(&status);
        self.status = Some((ms, status));
        self.history.observe(ms, self.cluster(None));
    }

    /// Applies a status poll that arrives during a run. Unlike [`Self::set_status`], it updates
    /// only the cluster's state, not `status`, `was_unhealthy` or the history.
    pub fn apply_poll_during_run(&mut self, ms: u64, status: &Status) {
        self.tracker.set_status(ms, status);
    }

    /// Applies a status poll that arrives while a plan waits for the user.
    pub fn refresh_survey(&mut self, ms: u64, status: &Status) {
        self.tracker.refresh(ms, status);
    }

    /// Whether the machine is being added, and has no vote yet. The cluster's health does not depend
    /// on it.
    pub fn is_joining(&self, member: &cluster::Member) -> bool {
        let mut new = self.started.iter().flat_map(|started| &started.new_members);
        !member.is_voter && new.any(|name| name.as_str() == member.name)
    }

    /// The cluster's state at `now_ms`. Pass `None` for a recording: a log has only the changes, so
    /// its last observations do not expire.
    pub fn cluster(&self, now_ms: Option<u64>) -> ClusterState {
        self.tracker.state_at(self, now_ms)
    }

    /// Whether the cluster is known not to have formed yet.
    pub fn has_no_cluster(&self) -> bool {
        self.tracker.is_unformed()
    }

    /// What the next run can show until it has surveyed the nodes; `None` if there is no cluster.
    pub fn last_seen_cluster(&self) -> Option<ClusterState> {
        if self.started.is_none() {
            return self.earlier.clone();
        }
        let cluster = self.cluster(None);
        let exists = !matches!(
            cluster.health,
            ClusterHealth::Unknown | ClusterHealth::NotStarted | ClusterHealth::Forming
        );
        (exists && !self.has_intent(Intent::Reset)).then_some(cluster)
    }

    /// A log does not tell disposable machines from practice machines.
    pub fn machines(&self) -> MachineKind {
        match &self.started {
            Some(started) if started.practice => MachineKind::Practice,
            _ if self.course.is_some() => MachineKind::Lab,
            _ => MachineKind::Live,
        }
    }

    pub fn has_intent(&self, intent: Intent) -> bool {
        self.started.as_ref().is_some_and(|started| started.intent == intent)
    }

    /// Whether the run has removed the cluster.
    pub fn has_reset_cluster(&self) -> bool {
        self.has_intent(Intent::Reset) && self.succeeded()
    }

    /// Whether the run restores a snapshot, which `up` cannot continue.
    pub fn is_restore(&self) -> bool {
        self.operation == OperationKind::Restore
    }

    /// Names the cluster in an advised command, quoted for a shell.
    pub fn cluster_argument(&self) -> &str {
        let name = self.started.as_ref().map(|started| started.cluster.as_str());
        self.argument.as_deref().or(name).unwrap_or(UNKNOWN_CLUSTER)
    }

    /// Whether a file on this computer keeps the run from asking the members.
    pub fn has_local_fault(&self) -> bool {
        member_tracker::has_local_fault(self)
    }

    /// One for each current finding.
    pub fn diagnoses(&self) -> Vec<Diagnosis> {
        self.findings.iter().map(|finding| finding.diagnosis.clone()).collect()
    }

    /// The current mistakes in the step that the user does by hand on `node`.
    pub fn mistakes(&self, node: &MemberName) -> impl Iterator<Item = &Diagnosis> + use<'_> {
        let watch = self.node(node).and_then(|node| node.watch.as_ref());
        watch.into_iter().flat_map(|watch| &watch.mistakes).map(|mistake| &mistake.diagnosis)
    }

    /// Whether `task` is among the latest tasks of `step` on `node`, and not from an earlier round.
    pub fn is_planned(&self, node: &MemberName, step: Step, task: &TaskState) -> bool {
        let checklist = self.guidance.checklist(node, step);
        task.plan.id.step == step
            && checklist.is_some_and(|checklist| checklist.names.contains(&task.plan.id.name))
    }

    /// What quorate can do about the problems that stop the run, each once.
    pub fn fixes(&self) -> Vec<Fix> {
        let mut fixes = Vec::new();
        for fix in self.causes().iter().flat_map(Diagnosis::fixes) {
            if !fixes.contains(fix) {
                fixes.push(fix.clone());
            }
        }
        fixes
    }

    /// Whether `up` would help. After a run of `up` itself, another would end the same.
    pub fn repair(&self) -> Repair {
        if !self.has_intent(Intent::Check) {
            return Repair::Nothing;
        }

        let cleans_apt_cache =
            self.findings.iter().any(|finding| finding.id == FindingId::AptCacheFull);
        let is_repairable = |cause: &Diagnosis| {
            cause.fixes().contains(&Fix::Up)
                || (cause.id() == FindingId::DataDiskFull && cleans_apt_cache)
        };
        let causes = self.causes();
        if causes.iter().any(is_repairable) {
            return if causes.iter().all(is_repairable) {
                Repair::Complete
            } else {
                Repair::Partial
            };
        }

        let diagnoses = self.diagnoses();
        let mut outcomes = self.nodes.iter().flat_map(|node| &node.ended);
        let differs = outcomes.any(|(_, outcome, _)| *outcome == StepOutcome::Differs);
        if diagnoses.iter().flat_map(Diagnosis::fixes).any(Fix::is_consent) {
            Repair::NeedsConsent
        } else if differs && !diagnoses.iter().any(Diagnosis::is_blocker) {
            Repair::Complete
        } else {
            Repair::Nothing
        }
    }

    /// The problems that stop the run, without those that only follow from them.
    fn causes(&self) -> Vec<Diagnosis> {
        let is_cause = |found: &Diagnosis| found.is_blocker() && !found.has_tag(Tag::Consequence);
        self.diagnoses().into_iter().filter(is_cause).collect()
    }

    /// The state of an existing cluster after a run that did not finish.
    pub fn final_state(&self) -> Option<&Finding> {
        self.findings.iter().rfind(|finding| finding.id == FindingId::Unfinished)
    }

    /// Whether quorate, or the user in a step by hand, may have changed a node.
    pub fn may_have_changed_nodes(&self) -> bool {
        self.is_confirmed()
            || self.by_hand.checklists().next().is_some()
            || self.nodes.iter().any(|node| !node.by_hand.is_empty())
    }

    /// The steps that have changed something, each with the number of nodes that completed it.
    pub fn changed_steps(&self) -> Vec<(Step, usize)> {
        let steps = self.started.iter().flat_map(|started| &started.steps);
        let changed = steps.filter(|step| self.changed(**step).next().is_some());
        let completed = |step| self.changed(step).filter(|node| node.is_past(step)).count();
        changed.map(|step| (*step, completed(*step))).collect()
    }
}
