//! Folds a run's records into its [`RunView`].
//!
//! Events that do not fit the state, as in a truncated or foreign log, are ignored.

use std::mem;

use super::{
    RunPhase, RunView,
    aftermath::Aftermath,
    cluster::ClusterHealth,
    drill::DrillState,
    node::{Link, NodeState, TaskState, WatchState},
};
use crate::{
    cluster::{MemberId, MemberName},
    logic::{
        findings::{Finding, FindingId, Progress, placeholder, resolve},
        record::{
            Event, Intent, Observation, Record, RunOutcome, RunStarted, TaskOutcome,
            change::VoterStatus, drill::DrillEvent, prediction::PredictionEvent,
            shell::ShellScreen,
        },
        script::{Step, TaskId, task_name},
        steps::OperationKind,
    },
};

impl RunView {
    pub fn apply(&mut self, &Record { ms, ref event }: &Record) {
        if let Event::RunStarted(started) = event {
            self.begin_run(started);
        }
        let had_verdict = self.ended.is_some();
        self.ms = self.ms.max(ms);
        self.wizard = None;

        self.apply_to_run(ms, event);
        self.apply_to_node(ms, event);
        self.apply_to_lab(ms, event);

        // The tracker reads the rest of the view.
        let mut tracker = mem::take(&mut self.tracker);
        tracker.apply(ms, self, event);
        self.tracker = tracker;

        self.changes.apply(ms, &self.nodes, event);
        self.activities.apply(event);
        self.predictions.apply(ms, event);
        self.guidance.apply(event);
        self.credits.apply(event, &self.guidance);
        self.extend_history(ms, had_verdict);
    }

    /// A log can continue with another run, such as the repair after a fault.
    fn begin_run(&mut self, started: &RunStarted) {
        *self = Self {
            earlier: self.last_seen_cluster(),
            history: mem::take(&mut self.history),
            ms: self.ms,
            nodes: started.members.iter().cloned().map(NodeState::new).collect(),
            operation: started.operation,
            installs_release: started.installs_release,
            is_for_kubeadm: started.is_for_kubeadm,
            student: started.student.clone(),
            course: started.course.clone(),
            argument: started.argument.clone(),
            started: Some(started.clone()),
            ..Self::default()
        };
        self.history.begin_run(started);
    }

    fn apply_to_run(&mut self, ms: u64, event: &Event) {
        match event {
            Event::Numbered { plan, text, files } => {
                self.plan = Some(plan.clone());
                self.plan_text.clone_from(text);
                self.files.clone_from(files);
            }
            Event::ReleaseNotes { notes } => self.release_notes.clone_from(notes),
            Event::SetupScripts { tasks, commands } => {
                self.setup_scripts.clone_from(tasks);
                self.setup_commands.clone_from(commands);
            }
            // A file without a version also gets a release, if the cluster already runs one.
            Event::Planned { step: Step::Install, tasks, .. } => {
                self.installs_release |= tasks.iter().any(|task| task.id.name == task_name::UNPACK);
            }
            Event::Ready => self.end_preflight(),
            Event::Confirmed => self.phase = RunPhase::Confirmed,
            Event::Paused { .. }
                if self.guidance.paused_change().is_some_and(|change| change.part.is_none()) =>
            {
                self.changes.restart_clock(ms);
            }
            Event::StopAsked { finishes_first, .. } => {
                self.is_stopping = true;
                self.is_finishing_first |= finishes_first;
            }
            Event::Found { finding } => self.add_finding(finding),
            Event::Seen { what } => self.apply_observation(what),
            Event::Retried { node, .. } => self.apply_retry(node),
            Event::Judged { ended, continue_with, has_proved_data_equal } => {
                self.aftermath = Aftermath::default();
                self.has_proved_data_equal = *has_proved_data_equal;
                self.set_verdict(ms, *ended, continue_with.as_ref());
            }
            Event::RunEnded { ended, continue_with, has_proved_data_equal } => {
                self.has_proved_data_equal |= has_proved_data_equal;
                self.set_verdict(ms, *ended, continue_with.as_ref());
                self.is_over = true;
            }
            Event::StatusPolled(status) => {
                self.is_repair_offered = false;
                self.set_status(ms, status.clone());
            }
            Event::RepairOffered => self.is_repair_offered = true,
            Event::Wizard(answers) => self.wizard = Some(answers.clone()),
            _ => {}
        }
    }

    fn end_preflight(&mut self) {
        // A run that has ended an earlier attempt has a second preflight.
        self.phase = self.phase.max(RunPhase::Review);

        let mut surveys = self.nodes.iter().filter_map(|node| node.seen.as_ref());
        // The etcd in an unfinished lab is the student's own, from an earlier visit.
        let continues_lab = self.course.is_some() && self.has_no_cluster();
        self.was_running =
            surveys.any(|seen| seen.is_running) && !continues_lab && !self.starts_over();

        if !self.changes.is_empty() {
            resolve(&mut self.findings, Progress::Planned);
        }
    }

    fn add_finding(&mut self, finding: &Finding) {
        if finding.id == FindingId::RestoreLosesWrites {
            // Every restore has this finding, even one whose first event names no operation.
            self.operation = OperationKind::Restore;
            // A successful restore resolves the finding, and still names the revision.
            self.snapshot_revision =
                finding.diagnosis.value(placeholder::revision).map(str::to_owned);
        }
        match self.findings.iter_mut().find(|earlier| earlier.reads_like(finding)) {
            Some(earlier) => earlier.clone_from(finding),
            None => self.findings.push(finding.clone()),
        }
    }

    /// An unchanged verdict keeps its original time.
    fn set_verdict(&mut self, ms: u64, ended: RunOutcome, continue_with: Option<&String>) {
        if self.ended.replace(ended) != Some(ended) {
            self.judged_ms = Some(ms);
        }
        if let Some(command) = continue_with {
            self.continue_with = Some(command.clone());
        }
        if ended == RunOutcome::Succeeded && self.has_intent(Intent::Up) {
            resolve(&mut self.findings, Progress::Applied);
        }
    }

    /// Clears the failures that stopped this node or the whole run.
    fn apply_retry(&mut self, node: &MemberName) {
        self.ended = None;
        self.judged_ms = None;
        resolve(&mut self.findings, Progress::Retried(node));
        self.update_node(node, NodeState::clear_failures);
    }

    fn apply_observation(&mut self, observation: &Observation) {
        match observation {
            Observation::Node(seen) => {
                if let Some(version) = seen.leadership.and_then(|member| member.version) {
                    self.versions.insert(seen.node.to_string(), version);
                }
                self.update_node(&seen.node, |n| n.seen = Some(seen.clone()));
            }
            Observation::Member(seen) => {
                self.update_node(&seen.node, |n| n.member = Some(seen.clone()));
            }
            Observation::Path(path) => self.update_node(&path.from, |n| {
                n.paths.retain(|p| p.to != path.to);
                n.paths.push(path.clone());
            }),
            Observation::Written { by, .. } => self.written_by = Some(by.clone()),
            Observation::Read { by, same, .. } => self.read_by = Some((by.clone(), *same)),
            Observation::Quorum { node, answers, .. } => {
                self.update_node(node, |n| n.has_answered = *answers);
            }
            Observation::Voters { voters } => {
                for voter in voters {
                    let has_answered = voter.status != VoterStatus::Down;
                    self.update_node(&voter.name, |n| n.has_answered = has_answered);
                }
            }
            Observation::Existing { cluster, members } => {
                if let Some(started) = &mut self.started {
                    started.cluster_id = *cluster;
                }
                for node in &mut self.nodes {
                    let member = members.iter().find(|member| member.name == node.plan.name);
                    node.plan.id = member.map_or(MemberId::NONE, |member| member.id);
                }
            }
            Observation::Changes { .. } | Observation::Elected { .. } => {}
            Observation::CertificatesEnd { at_unix } => self.certificates_end = Some(*at_unix),
            Observation::Fsync { node, p99_us, of } => {
                self.update_node(node, |n| n.fsync = Some((*p99_us, *of)));
            }
            Observation::Flush { node, average_us } => {
                let flush = Some((*average_us, node.clone()));
                self.slowest_disk = self.slowest_disk.take().max(flush);
            }
        }
    }

    fn apply_to_node(&mut self, ms: u64, event: &Event) {
        match event {
            Event::Connecting { node } => self.update_node(node, |n| n.link = Link::Connecting),
            Event::Connected { node, user, took_ms, .. } => {
                self.logins.insert(node.clone(), user.clone());
                let link = Link::Up { user: user.clone(), took_ms: *took_ms };
                self.update_node(node, |n| n.link = link);
            }
            Event::Lost { node, reason, .. } => {
                self.update_node(node, |n| n.link = Link::Lost(reason.clone()));
            }
            Event::Waiting { node, activity } => {
                self.update_node(node, |n| n.progress = Some((0, activity.clone())));
            }
            Event::StepStarted { node, step } => {
                self.update_node(node, |n| n.start_step(*step));
                if self.is_followed {
                    self.update_node(node, |n| n.reopen(*step));
                }
            }
            Event::Planned { node, step, tasks, mode, .. } => self.update_node(node, |n| {
                n.plan_step(*step, tasks);
                // `StepStarted` ends a watch only if the step had started before, and a quick
                // handover to quorate can come earlier than that.
                n.watch.take_if(|watch| watch.step == *step && mode.is_none());
            }),
            Event::Probed { node, task, passed, differences } => {
                self.update_node(node, |n| n.record_probe(task, *passed, differences));
            }
            Event::TaskStarted { node, task } => self.update_task(node, task, |t| t.running = true),
            Event::Output { node, lines, left_out, .. } => {
                self.update_node(node, |n| n.append_output(lines, *left_out));
            }
            Event::Progress { node, percent, activity, .. } => {
                self.update_node(node, |n| n.progress = Some((*percent, activity.clone())));
            }
            Event::TaskEnded { node, task, outcome, took_ms } => {
                self.update_node(node, |n| n.progress = None);
                self.update_task(node, task, |t| t.end(outcome, *took_ms));
            }
            Event::StepEnded { node, step, outcome, took_ms, by } => {
                self.update_node(node, |n| n.end_step(*step, *outcome, *took_ms, *by));
                if self.nodes.iter().all(|node| node.is_past(*step)) {
                    self.last_tick = Some((ms, *step));
                }
            }
            Event::Compared { node, differences: unlike, ruled_out } => {
                self.update_node(node, |n| {
                    n.differences.clone_from(unlike);
                    n.ruled_out.clone_from(ruled_out);
                });
            }
            Event::Offered { node, remedy } => self.update_node(node, |n| {
                if !n.remedies.contains(remedy) {
                    n.remedies.push(remedy.clone());
                }
            }),
            Event::UndoStarted { node, step } => {
                self.update_node(node, |n| n.undoing = Some(*step));
            }
            Event::TaskUndone { node, outcome: TaskOutcome::Failed { error, tail }, .. } => {
                self.update_node(node, |n| {
                    n.undoing = None;
                    n.append_output(&[tail.as_slice(), std::slice::from_ref(error)].concat(), 0);
                });
            }
            Event::TaskUndone { node, task, .. } => self.update_task(node, task, |t| {
                t.has_passed = false;
                t.outcome = None;
            }),
            Event::StepUndone { node, step } => self.update_node(node, |n| n.undo_step(*step)),
            _ => {}
        }
    }

    fn apply_to_lab(&mut self, ms: u64, event: &Event) {
        match event {
            Event::Following => self.is_followed = true,
            Event::Watching { node, step, script } => self.update_node(node, |n| {
                let script = script.clone();
                n.watch =
                    Some(WatchState { step: *step, script, polled_ms: None, mistakes: Vec::new() });
            }),
            Event::Watched { node, step, mistakes } => self.update_node(node, |n| {
                if let Some(watch) = n.watch.as_mut().filter(|watch| watch.step == *step) {
                    watch.polled_ms = Some(ms);
                    if let Some(mistakes) = mistakes {
                        watch.mistakes.clone_from(mistakes);
                    }
                }
            }),
            Event::ShellMistake { finding } => {
                if let Some(node) = &finding.node {
                    self.update_node(node, |n| n.add_shell_finding(finding));
                }
            }
            Event::Hinted { node, task, hint } => {
                self.update_node(node, |n| n.hints.push((task.clone(), *hint)));
            }
            Event::Viewed(looked) => {
                self.shell_screen.take_if(|_| !looked.by_hand);
                self.view = Some(looked.clone());
            }
            Event::ShellScreen(ShellScreen { node, rows, purpose, is_full_screen, .. }) => {
                self.shell_is_full_screen = *is_full_screen;
                self.shell_purpose.clone_from(purpose);
                self.shell_screen = Some((node.clone(), rows.clone()));
            }
            Event::CommandTyped { node, task } => {
                self.typed_commands.push((node.clone(), task.clone()));
            }
            Event::ChecklistOpened { node, step, hides_commands } => {
                self.by_hand.open_checklist(node, *step, *hides_commands);
            }
            Event::CommandsChosen { are_hidden } => self.by_hand.hides_commands = Some(*are_hidden),
            Event::CommandRevealed { node, task } => self.by_hand.reveal(node, task),
            Event::MistakeCaught(mistake) => self.by_hand.add_mistake(mistake),
            Event::Exercise(event) => self.exercise_events.push((ms, event.clone())),
            Event::Drill { what } => self.apply_drill_event(ms, what),
            // The page of the split has replaced the last drill's result.
            Event::Prediction(PredictionEvent::Asked(question)) if question.is_about_split() => {
                self.drill.take_if(|drill| drill.ended);
            }
            _ => {}
        }
    }

    fn apply_drill_event(&mut self, ms: u64, event: &DrillEvent) {
        match event {
            DrillEvent::Began { .. } => {
                self.drill = Some(DrillState::default());
                self.drill_began_ms = Some(ms);
            }
            DrillEvent::Member { node, up: true, leader, term } => self.update_node(node, |n| {
                if let Some(member) = &mut n.member {
                    member.leader = *leader;
                    member.term = Some(*term);
                }
            }),
            DrillEvent::Ended if self.judged_ms.is_some() => self.judged_ms = Some(ms),
            _ => {}
        }
        if let Some(drill) = self.drill.as_mut().filter(|drill| !drill.ended) {
            drill.apply(ms, event);
        }
    }

    fn extend_history(&mut self, ms: u64, had_verdict: bool) {
        // Halfway through preflight, a cluster with a stopped member looks like one that is starting.
        let is_preflight = self.phase == RunPhase::Preflight && self.ended.is_none();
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

    fn update_node(&mut self, node: &MemberName, change: impl FnOnce(&mut NodeState)) {
        if let Some(state) = self.nodes.iter_mut().find(|n| &n.plan.name == node) {
            change(state);
        }
    }

    fn update_task(&mut self, node: &MemberName, id: &TaskId, change: impl FnOnce(&mut TaskState)) {
        self.update_node(node, |n| {
            if let Some(task) = n.task(id) {
                change(task);
            }
        });
    }
}
