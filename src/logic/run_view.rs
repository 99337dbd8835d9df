//! The one view of a run and its cluster. The screen, plain output, exports and the report all read
//! it, so they cannot disagree. Pure.

pub mod activity;
mod aftermath;
pub mod by_hand;
pub mod changes;
pub mod cluster;
pub mod credits;
pub mod guidance;
pub mod history;
pub mod lab_work;
mod legacy;
mod member_tracker;
pub mod node_steps;
pub mod operation;
pub mod predictions;
#[cfg(test)]
mod tests;
pub mod verdict;

use std::{collections::BTreeMap, ops::Deref};

pub use self::member_tracker::FRESH_MS;
use self::{
    activity::Activities,
    aftermath::Aftermath,
    by_hand::WorkByHand,
    changes::Changes,
    cluster::{ClusterHealth, ClusterState},
    credits::Credits,
    guidance::Guidance,
    history::History,
    member_tracker::MemberTracker,
    predictions::Predictions,
};
use crate::{
    cluster::{EtcdVersion, MemberName},
    event::{
        Ended, Finding, Intent, Observation, RunEvent, RunStarted, RunState, Step, StepOutcome,
        TaskId, TaskPlan, drill::Drilled, state::TaskState,
    },
    logic::{
        findings::{Diagnosis, FindingId, Fix, Key, Progress, Tag, UNKNOWN_CLUSTER, resolve},
        machine_kind::MachineKind,
        record::{
            Detail, Record, exercise::ExerciseEvent, release_note::ReleaseNote,
            shell::ShellPurpose, syllabus::Syllabus, wizard::WizardAnswers,
        },
        script::task_name,
        status::{Health, Status},
        steps::OperationKind,
    },
};

/// Extends the public [`RunState`], to which it dereferences, with the records' [`Detail`]s.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct RunView {
    pub state: RunState,
    /// `None` if an older log does not reveal it.
    pub operation: Option<OperationKind>,
    pub changes: Changes,
    pub activities: Activities,
    pub history: History,
    /// The latest step that all nodes have finished, and when.
    last_tick: Option<(u64, Step)>,
    pub credits: Credits,
    pub predictions: Predictions,
    /// The name that the practice machines were built for.
    pub student: Option<String>,
    /// The course that the run follows; `None` outside a lab, and in older logs.
    pub course: Option<Box<Syllabus>>,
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
    /// The command that continues an unfinished run. `None` in older logs.
    pub continue_with: Option<String>,
    /// etcd was already running before this run, so its steps cannot be undone.
    pub was_running: bool,
    /// The slowest disk's average flush time in microseconds, and its node.
    pub slowest_disk: Option<(u64, MemberName)>,
    /// The latest poll, and when it arrived, in milliseconds since the run began.
    pub status: Option<(u64, Status)>,
    /// The latest poll that any member has answered. A log does not have it.
    pub last_answered: Option<(u64, Status)>,
    /// The members' data was compared for the verdict, and is the same. Older logs do not tell.
    pub has_proved_data_equal: bool,
    /// A poll has found the cluster unhealthy.
    pub was_unhealthy: bool,
    /// The events of exercises, each with its time in milliseconds since the run began.
    pub exercise_events: Vec<(u64, ExerciseEvent)>,
    /// The node and the rows of a shell that is being recorded.
    pub shell_screen: Option<(MemberName, Vec<String>)>,
    /// Set while a shell is being recorded, except in older logs.
    pub shell_purpose: Option<ShellPurpose>,
    pub shell_is_full_screen: bool,
    /// The wizard's page and answers; set only while they are the latest record.
    pub wizard: Option<WizardAnswers>,
    /// The version that each member ran at its latest survey, by name.
    pub versions: BTreeMap<String, EtcdVersion>,
    /// The cluster as the run before this one last saw it, if it existed.
    pub earlier: Option<ClusterState>,
    tracker: MemberTracker,
    aftermath: Aftermath,
    /// The source of each finding in `state`.
    diagnoses: Vec<(Finding, Diagnosis)>,
    mistakes: BTreeMap<MemberName, Vec<Diagnosis>>,
    /// The short form of each mistake's headline, by the full one.
    local_headlines: BTreeMap<String, String>,
    /// Only for a run that was logged without details.
    legacy: Option<legacy::Decoder>,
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

impl Deref for RunView {
    type Target = RunState;

    fn deref(&self) -> &RunState {
        &self.state
    }
}

impl RunView {
    /// Whether the polls were logged without details.
    pub fn has_legacy_polls(&self) -> bool {
        self.legacy.as_ref().is_some_and(|legacy| legacy.has_polls)
    }

    /// The step of a setup that its last node has finished this very moment. A recording waits there.
    pub fn just_finished(&self) -> Option<Step> {
        let (ms, step) = self.last_tick?;
        (ms == self.ms && self.went && step.has_tasks() && self.changes.is_empty()).then_some(step)
    }

    pub fn apply(&mut self, record: &Record) {
        let ms = record.ms;
        let event = &record.event;
        if let RunEvent::RunStarted(started) = event {
            self.begin_run(started, record.detail.is_none());
        }

        let had_verdict = self.ended.is_some();
        self.wizard = None;
        self.state.apply(ms, event);
        let decoded = if record.detail.is_none()
            && let Some(legacy) = &mut self.legacy
        {
            legacy.decode(&self.state, &mut self.changes, event)
        } else {
            None
        };

        self.tracker.apply(ms, &self.state, event);
        if let RunEvent::Connected { node, user, .. } = event {
            self.logins.insert(node.clone(), user.clone());
        }
        self.apply_event(ms, event);
        if let Some(detail) = record.detail.as_deref().or(decoded.as_ref()) {
            self.apply_detail(ms, event, detail);
        }
        self.extend_history(ms, had_verdict);
    }

    /// Resets everything that describes only the previous run.
    fn begin_run(&mut self, started: &RunStarted, is_legacy: bool) {
        let earlier = self.last_seen_cluster();
        *self = Self {
            state: std::mem::take(&mut self.state),
            history: std::mem::take(&mut self.history),
            legacy: is_legacy.then(legacy::Decoder::default),
            earlier,
            ..Self::default()
        };
        self.history.begin_run(started);
    }

    fn extend_history(&mut self, ms: u64, had_verdict: bool) {
        // Halfway through preflight, a cluster with a stopped member looks like one that is starting.
        let is_preflight = !self.ready && !self.went && self.ended.is_none();
        if is_preflight && self.tracker.is_undecided() {
            return;
        }

        if self.tracker.take_dirty() {
            // A running cluster can seem to be forming, while its members are found one by one.
            let cluster = self.cluster(None);
            let is_setup = self.has_intent(Intent::Up) && !self.was_running;
            if is_setup || cluster.health != ClusterHealth::Forming {
                self.history.observe(ms, cluster);
            }
        }
        if !had_verdict && self.ended.is_some() && self.has_read_back() {
            self.history.add_test_write(ms);
        }
    }

    fn apply_event(&mut self, ms: u64, event: &RunEvent) {
        self.changes.apply(&self.state, event);
        if let RunEvent::StepEnded { step, .. } = event
            && self.nodes.iter().all(|node| node.is_past(*step))
        {
            self.last_tick = Some((ms, *step));
        }

        self.activities.apply(event);
        self.predictions.apply(event);
        self.guidance.apply(event);
        self.credits.apply(event, &self.guidance);
        if matches!(event, RunEvent::Judged { .. }) {
            self.aftermath = Aftermath::default();
            self.has_proved_data_equal = false;
        }

        match event {
            // Older logs show that a release is installed only by the task that unpacks it.
            RunEvent::Planned { step: Step::Install, tasks, .. } => {
                self.installs_release |= tasks.iter().any(|task| task.id.name == task_name::UNPACK);
            }
            RunEvent::StepStarted { node, step } if self.is_followed => self.reopen(node, *step),
            RunEvent::Ready => self.end_preflight(),
            RunEvent::Seen { what: Observation::Flush { node, average_us } } => {
                let flush = Some((*average_us, node.clone()));
                self.slowest_disk = self.slowest_disk.take().max(flush);
            }
            RunEvent::Looked(looked) if !looked.by_hand => self.shell_screen = None,
            RunEvent::Drill { what: Drilled::Began { .. } } => self.drill_began_ms = Some(ms),
            RunEvent::Watching { node, .. } => drop(self.mistakes.remove(node)),
            RunEvent::Judged { ended: Ended::Well } | RunEvent::RunEnded { ended: Ended::Well }
                if self.has_intent(Intent::Up) =>
            {
                resolve(&mut self.state.findings, Progress::Applied);
            }
            _ => {}
        }
    }

    fn end_preflight(&mut self) {
        let mut surveys = self.state.nodes.iter().filter_map(|node| node.seen.as_ref());
        // The etcd in an unfinished lab is the student's own, from an earlier visit.
        let continues_lab = self.course.is_some() && self.has_no_cluster();
        self.was_running =
            surveys.any(|seen| seen.is_running) && !continues_lab && !self.starts_over();

        if !self.changes.is_empty() {
            resolve(&mut self.state.findings, Progress::Planned);
        }
    }

    fn apply_detail(&mut self, ms: u64, event: &RunEvent, detail: &Detail) {
        match detail {
            Detail::Operation {
                kind,
                installs_release,
                is_for_kubeadm,
                student,
                course,
                argument,
            } => {
                self.argument.clone_from(argument);
                self.is_for_kubeadm = *is_for_kubeadm;
                self.course.clone_from(course);
                self.student.clone_from(student);
                self.operation = Some(*kind);
                self.installs_release = *installs_release;
            }
            Detail::Diagnosis(_)
            | Detail::Mistakes { .. }
            | Detail::ShellMistake { .. }
            | Detail::Leadership { .. }
            | Detail::Upload { .. } => self.apply_paired_detail(event, detail),
            Detail::Changes { remaining, voters } => {
                self.changes.update(ms, remaining, voters);
                self.tracker.set_voters(ms, &self.state, voters);
            }
            Detail::Checklist { commands, mode } => {
                self.guidance.set_commands(event, commands, *mode);
            }
            Detail::Tasks { commands, settings } => {
                self.activities.set_tasks(event, commands, *settings);
                self.end_watch(event);
            }
            Detail::Paused { pause } => {
                if self.guidance.paused_change().is_some_and(|change| change.part.is_none()) {
                    self.changes.restart_clock(ms);
                }
                self.guidance.set_pause(pause.as_ref());
            }
            Detail::ShellScreen { node, rows, purpose, is_full_screen, .. } => {
                self.shell_is_full_screen = *is_full_screen;
                self.shell_purpose.clone_from(purpose);
                self.shell_screen = Some((node.clone(), rows.clone()));
            }
            Detail::Wizard(answers) => self.wizard = Some(answers.clone()),
            Detail::Prediction(event) => self.predictions.record(event),
            Detail::CommandTyped { node, task } => {
                self.typed_commands.push((node.clone(), task.clone()));
            }
            Detail::ChecklistOpened { node, step, hides_commands } => {
                self.by_hand.open_checklist(node, *step, *hides_commands);
            }
            Detail::CommandsChosen { are_hidden } => {
                self.by_hand.hides_commands = Some(*are_hidden);
            }
            Detail::CommandRevealed { node, task } => self.by_hand.reveal(node, task),
            Detail::MistakeCaught(mistake) => self.by_hand.add_mistake(mistake),
            Detail::ReleaseNotes { notes } => self.release_notes.clone_from(notes),
            Detail::SetupScripts { tasks, commands } => {
                self.setup_scripts.clone_from(tasks);
                self.setup_commands.clone_from(commands);
            }
            Detail::Following => self.is_followed = true,
            Detail::OpenSteps { node, steps } => self.credits.set_open_steps(node, steps),
            Detail::ChapterView => {}
            Detail::NoCluster => self.tracker.set_unformed(),
            Detail::DataEqual => self.has_proved_data_equal = true,
            Detail::FinishingFirst => self.is_finishing_first = true,
            Detail::Unfinished { command } => self.continue_with = Some(command.clone()),
            Detail::StatusPolled(status) => self.set_status(ms, status.clone()),
            Detail::Exercise(event) => self.exercise_events.push((ms, event.clone())),
        }
    }

    /// Applies a detail that needs data from its event. With any other event, it is ignored.
    fn apply_paired_detail(&mut self, event: &RunEvent, detail: &Detail) {
        match (detail, event) {
            (Detail::Upload { sent, bytes }, RunEvent::Progress { node, .. }) => {
                self.activities.set_upload(node, Some((*sent, *bytes)));
            }
            (Detail::Diagnosis(diagnosis), RunEvent::Found { finding }) => {
                if diagnosis.is(Key::ALARM_NOSPACE) {
                    // etcd's own alarm shows a database at its quota only after the next write.
                    self.tracker.set_refuses_writes(true);
                }
                match self.diagnoses.iter_mut().find(|(logged, _)| logged == finding) {
                    Some((_, earlier)) => earlier.clone_from(diagnosis),
                    None => self.diagnoses.push((finding.clone(), diagnosis.clone())),
                }
            }
            (
                Detail::Mistakes { diagnoses, local_headlines },
                RunEvent::Watched { node, wrong, .. },
            ) => {
                self.mistakes.insert(node.clone(), diagnoses.clone());
                let headlines = wrong.iter().flatten().map(|finding| finding.says.clone());
                self.local_headlines.extend(headlines.zip(local_headlines.iter().cloned()));
            }
            (Detail::ShellMistake { local_headline }, RunEvent::Overheard { finding }) => {
                self.local_headlines.insert(finding.says.clone(), local_headline.clone());
            }
            (
                Detail::Leadership { id, leader, version, has_alarm },
                RunEvent::Seen { what: Observation::Node(seen) },
            ) => {
                self.tracker.set_leader(&seen.node, *id, *leader);
                if let Some(has_alarm) = has_alarm {
                    self.tracker.set_refuses_writes(*has_alarm);
                }
                if let Some(version) = version {
                    self.versions.insert(seen.node.to_string(), *version);
                }
            }
            _ => {}
        }
    }

    /// Counts output of the node with this index, for a reader that skips the text.
    pub fn count_output(&mut self, node: usize, line_count: usize) {
        if let Some(node) = self.state.nodes.get(node) {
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

    /// The cluster's state at `now_ms`. Pass `None` for a recording: a log has only the changes, so
    /// its last observations do not expire.
    pub fn cluster(&self, now_ms: Option<u64>) -> ClusterState {
        self.tracker.state_at(&self.state, now_ms)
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
        self.operation == Some(OperationKind::Restore)
    }

    /// The typed source of a finding. Decisions read this; the finding is only shown.
    pub fn diagnosis(&self, finding: &Finding) -> Diagnosis {
        match self.diagnoses.iter().find(|(logged, _)| logged == finding) {
            Some((_, diagnosis)) => diagnosis.clone(),
            None => legacy::diagnosis(&self.state, finding),
        }
    }

    /// Names the cluster in an advised command, quoted for a shell.
    pub fn cluster_argument(&self) -> &str {
        let name = self.started.as_ref().map(|started| started.cluster.as_str());
        self.argument.as_deref().or(name).unwrap_or(UNKNOWN_CLUSTER)
    }

    /// Whether a file on this computer keeps the run from asking the members.
    pub fn has_local_fault(&self) -> bool {
        member_tracker::has_local_fault(&self.state)
    }

    /// One for each current finding.
    pub fn diagnoses(&self) -> Vec<Diagnosis> {
        self.findings.iter().map(|finding| self.diagnosis(finding)).collect()
    }

    /// The current mistakes in the step that the user does by hand on `node`.
    pub fn mistakes(&self, node: &MemberName) -> &[Diagnosis] {
        let is_watched = self.node(node).is_some_and(|node| node.watch.is_some());
        match self.mistakes.get(node) {
            Some(mistakes) if is_watched => mistakes,
            _ => &[],
        }
    }

    /// A mistake's headline, for a page that already names its node.
    pub fn local_headline(&self, mistake: &Finding) -> String {
        let logged = self.local_headlines.get(&mistake.says);
        logged.cloned().unwrap_or_else(|| legacy::local_headline(mistake))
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
        self.went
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
