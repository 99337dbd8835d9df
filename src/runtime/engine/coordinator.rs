//! The engine's main loop: handles worker reports and user commands, and dispatches jobs.

mod change_report;
mod commands;
pub(super) mod debug_log;
mod diagnosis;
mod drill;
mod output;
mod reconcile;
mod remedy;
mod start_over;
mod status;
mod stop;
mod unreached;

use std::{
    collections::{BTreeMap, BTreeSet},
    io, mem,
    sync::{
        Arc,
        mpsc::{self, Receiver, RecvTimeoutError, Sender, SyncSender},
    },
    thread::JoinHandle,
    time::{Duration, Instant},
};

use self::{
    debug_log::{Outcome, PlannerLog},
    output::OutputBatcher,
    stop::StopRequest,
};
use super::{
    config::RunConfig,
    connector::Connector,
    etcd::quorum_monitor,
    evaluate::{self, Overview},
    job::{Job, JobResult},
    message::Message,
    scheduler::{
        NextAction, by_hand,
        progress::{NodeProgress, Phase, RunProgress},
        schedule,
    },
    worker::Worker,
};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, FindingId, Findings, Tag},
        plan::{Change, ChangeKind, Reconciler},
        record::{Event, Intent, Record, RunOutcome, change::PlannedChange, guidance::Pause},
        run_view::RunView,
        script::Step,
        survey::Facts,
        verification::measured::proves_data_equal,
    },
    runtime::ssh::{Cancel, frame},
};

/// The receive timeout when no timer is pending.
const IDLE_TIMEOUT: Duration = Duration::from_hours(1);

/// How long to wait for members that are just starting, or electing a leader, before anything is planned.
const STARTUP_GRACE_PERIOD: Duration = Duration::from_secs(10);

/// Owns the state of a run, and emits all its events.
pub(super) struct Coordinator {
    config: RunConfig,
    run: RunProgress,
    /// The last survey of each node, even if it is out of date.
    surveyed: BTreeMap<MemberName, Facts>,
    state: RunView,
    started_at: Instant,
    events: Sender<Record>,
    workers: BTreeMap<MemberName, (Sender<Job>, JoinHandle<()>)>,
    outputs: OutputBatcher,
    /// Stops the quorum monitor, once it has been started.
    monitor: Option<Cancel>,
    /// When to check the user's work again.
    next_check: Option<Instant>,
    /// Waits here until the user asks for it, because it is long.
    setup_scripts: Option<Event>,
    /// The result, once everything is done.
    verdict: Option<RunOutcome>,
    /// The user has left the run.
    leaving: bool,
    /// The nodes have not been unlocked since the run or a drill last needed them.
    may_hold_locks: bool,
    stop: StopRequest,
    /// Nodes that are being changed. A run that stops waits only for these.
    changing: BTreeSet<MemberName>,
    /// Cancels uploads.
    stopping: Cancel,
    /// Only while `up` changes an existing cluster.
    reconciler: Option<Reconciler>,
    planner_log: PlannerLog,
    /// The changes in the review, and any that were added later, with their descriptions.
    reviewed: Vec<(Change, PlannedChange)>,
    /// The pause that was last reported.
    pause: Option<Pause>,
    /// The last survey of all nodes. `None` while a round is changing them.
    overview: Option<Overview>,
    /// When the first survey of all nodes was complete, or the first one after the last change.
    surveyed_at: Option<Instant>,
    /// Findings that `check` reports with its verdict, because they may explain a failure.
    deferred: Vec<Diagnosis>,
    /// Nodes that do not answer, until it is known whether the others do.
    unreached: Vec<Diagnosis>,
    status_query: Option<JoinHandle<Vec<Diagnosis>>>,
    drill: Option<drill::Drill>,
    /// Kept for starting the drill's clients.
    connector: Option<Arc<dyn Connector>>,
    inbox: Option<SyncSender<Message>>,
}

impl Coordinator {
    pub(super) fn new(config: RunConfig, events: Sender<Record>) -> Self {
        Self {
            run: RunProgress::new(&config),
            may_hold_locks: config.is_mutating(),
            config,
            surveyed: BTreeMap::new(),
            state: RunView::default(),
            started_at: Instant::now(),
            events,
            workers: BTreeMap::new(),
            outputs: OutputBatcher::default(),
            monitor: None,
            next_check: None,
            setup_scripts: None,
            verdict: None,
            leaving: false,
            stop: StopRequest::None,
            changing: BTreeSet::new(),
            stopping: Cancel::default(),
            reconciler: None,
            planner_log: PlannerLog::default(),
            reviewed: Vec::new(),
            pause: None,
            overview: None,
            surveyed_at: None,
            deferred: Vec::new(),
            unreached: Vec::new(),
            status_query: None,
            drill: None,
            connector: None,
            inbox: None,
        }
    }

    /// Runs until everything is done, or the user leaves.
    pub(super) fn run_to_end(
        mut self,
        connector: &Arc<dyn Connector>,
        cancel: &Cancel,
        inbox: &SyncSender<Message>,
        messages: &Receiver<Message>,
    ) {
        debug_log::log_request(&self.config);
        let frame = format!("{}TEXT{}", frame::PROLOGUE, frame::EPILOGUE);
        self.emit(Event::RunStarted(Box::new(self.config.start_event(&frame))));
        if self.start_workers(connector, cancel, inbox).is_err() {
            self.emit(Event::RunEnded {
                ended: RunOutcome::Incomplete,
                continue_with: None,
                has_proved_data_equal: false,
            });
            return;
        }
        self.connector = Some(Arc::clone(connector));
        self.inbox = Some(inbox.clone());

        let first = self.config.steps().first().copied().unwrap_or(Step::Preflight);
        for member in self.config.cluster.members.clone() {
            self.emit(Event::StepStarted { node: member.name, step: first });
        }

        while !(self.dispatch_jobs() && self.is_over()) {
            self.update_quorum_monitor(connector, inbox);
            match messages.recv_timeout(self.time_to_next_timer()) {
                Ok(message) => self.handle(message),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }

            let output = self.outputs.take_due(Instant::now());
            self.emit_all(output);
            self.check_again(Instant::now());
            self.honor_pending_stop();
            self.cancel_jobs_if_stopped(cancel);
        }

        self.shut_down();
    }

    fn time_to_next_timer(&self) -> Duration {
        let due = self.outputs.next_deadline().into_iter().chain(self.next_check).min();
        due.map_or(IDLE_TIMEOUT, |due| due.saturating_duration_since(Instant::now()))
    }

    fn cancel_jobs_if_stopped(&self, cancel: &Cancel) {
        if self.stop != StopRequest::Honored {
            return;
        }
        self.stopping.cancel();
        if self.changing.is_empty() {
            // Read-only jobs and connections need not finish.
            cancel.cancel();
        }
    }

    /// Emits the last event, and waits for the workers to end.
    fn shut_down(&mut self) {
        if let Some(monitor) = &self.monitor {
            monitor.cancel();
        }

        let ended = self.verdict.unwrap_or(RunOutcome::Incomplete);
        let (continue_with, has_proved_data_equal) = self.verdict_details(ended);
        self.emit(Event::RunEnded { ended, continue_with, has_proved_data_equal });

        for (jobs, thread) in mem::take(&mut self.workers).into_values() {
            drop(jobs);
            let _ = thread.join();
        }
    }

    /// Called when all workers are idle. Reports the verdict once, and returns whether the run is
    /// over.
    fn is_over(&mut self) -> bool {
        if self.verdict.is_none() {
            let ended = self.evaluate();
            let ended = self.add_status_findings(ended);
            self.verdict = Some(ended);
            if self.config.keep_open && !self.leaving {
                let (continue_with, has_proved_data_equal) = self.verdict_details(ended);
                self.emit(Event::Judged { ended, continue_with, has_proved_data_equal });
            }
        }
        if self.config.keep_open && !self.leaving {
            self.unlock_idle_nodes();
        }
        !self.config.keep_open || (self.leaving && self.drill.is_none())
    }

    /// The screen can stay open for hours, and must not keep other runs out meanwhile. An incomplete
    /// run keeps its locks, because a retry continues from its surveys.
    fn unlock_idle_nodes(&mut self) {
        if self.drill.is_some() {
            self.may_hold_locks = true;
        } else if self.verdict != Some(RunOutcome::Incomplete)
            && mem::take(&mut self.may_hold_locks)
        {
            for (jobs, _) in self.workers.values() {
                // A worker that has ended holds no lock.
                let _ = jobs.send(Job::Unlock);
            }
        }
    }

    fn start_workers(
        &mut self,
        connector: &Arc<dyn Connector>,
        cancel: &Cancel,
        inbox: &SyncSender<Message>,
    ) -> io::Result<()> {
        for member in &self.config.cluster.members {
            let (jobs, job_receiver) = mpsc::channel();
            let thread = Worker::spawn(
                self.config.clone(),
                member.clone(),
                Arc::clone(connector),
                cancel.clone(),
                self.stopping.clone(),
                job_receiver,
                inbox.clone(),
            )?;
            self.workers.insert(member.name.clone(), (jobs, thread));
        }
        Ok(())
    }

    /// Schedules another check of the manual steps, if the timer has expired.
    fn check_again(&mut self, now: Instant) {
        if self.next_check.is_some_and(|due| due <= now) {
            self.next_check = self.run.check_again().then(|| now + by_hand::POLL_INTERVAL);
        }
    }

    /// Runs the quorum monitor while members start. During a change, the surveys count them.
    fn update_quorum_monitor(
        &mut self,
        connector: &Arc<dyn Connector>,
        inbox: &SyncSender<Message>,
    ) {
        let is_starting = |progress: &NodeProgress| {
            progress.is_starting_etcd() || progress.is_in_manual_step(Step::Start)
        };
        let needs_monitor = !self.run.is_changing() && self.run.nodes.values().any(is_starting);

        match &self.monitor {
            None if needs_monitor => {
                let stop = Cancel::default();
                self.monitor = Some(stop.clone());
                let starter = if self.run.leaves_a_start_to_user() {
                    quorum_monitor::Starter::User
                } else {
                    quorum_monitor::Starter::Quorate
                };
                // The monitor only feeds the display, so the run can continue without it.
                let _ = quorum_monitor::start(
                    self.config.clone(),
                    Arc::clone(connector),
                    starter,
                    stop,
                    inbox.clone(),
                );
            }
            Some(monitor) if self.run.all_past(Step::Start) => monitor.cancel(),
            _ => {}
        }
    }

    /// Dispatches all runnable jobs. Returns `true` if no work remains.
    fn dispatch_jobs(&mut self) -> bool {
        self.report_unreached();
        loop {
            self.honor_pending_stop();
            self.evaluate_surveys();

            let actions = schedule(&self.config, &self.run);
            if !actions.is_empty() {
                let jobs = self.apply_actions(actions);
                self.send_jobs(jobs);
            } else if !self.next_round() {
                break;
            }
        }

        self.report_pause();
        !self.is_any_node_busy() && !self.waits_for_user() && !self.collect_evidence()
    }

    /// Applies the actions that need no worker, and returns the others' jobs.
    fn apply_actions(&mut self, actions: Vec<(MemberName, NextAction)>) -> Vec<(MemberName, Job)> {
        let mut jobs = Vec::new();
        for (node, action) in actions {
            let events = match action {
                NextAction::PlanStep => self.run.plan_step(&self.config, &node),
                NextAction::EndStep(outcome) => self.run.end_step(&node, outcome),
                NextAction::GoTo(step) => {
                    if let Some(progress) = self.run.nodes.get_mut(&node) {
                        progress.go_to(step);
                    }
                    Vec::new()
                }
                NextAction::ByHand(action) => {
                    self.run.apply_manual_action(&self.config, &self.state, &node, action)
                }
                NextAction::Job(job) => {
                    jobs.push((node, job));
                    Vec::new()
                }
            };
            self.emit_all(events);
        }
        jobs
    }

    fn send_jobs(&mut self, jobs: Vec<(MemberName, Job)>) {
        self.run.mark_busy(&jobs);
        for (node, job) in jobs {
            if job.is_mutating() {
                // Choosing to work by hand approves the tasks with which quorate assists.
                if self.run.nodes.get(&node).is_some_and(NodeProgress::is_manual) {
                    self.emit_approval();
                }
                self.changing.insert(node.clone());
            }

            if let Some((worker, _)) = self.workers.get(&node) {
                // A worker ends early only because of a bug; its node then never reports.
                let _ = worker.send(job);
            }
        }
    }

    fn is_any_node_busy(&self) -> bool {
        self.run.nodes.values().any(|progress| progress.busy)
    }

    /// Whether the run waits for the user to confirm the plan or allow more steps.
    fn waits_for_user(&self) -> bool {
        if self.run.stopping || !self.run.preflight_passed() || !self.config.is_mutating() {
            return false;
        }
        if self.run.awaits_manual_step() {
            return true;
        }

        let last = self.config.steps().last();
        let needs_approval = self
            .run
            .nodes
            .keys()
            .any(|node| self.run.run_until.get(node) != last.as_ref().copied());
        let mut present =
            self.run.nodes.iter().filter(|(name, _)| !self.run.absent.contains(*name));
        needs_approval && !present.any(|(_, node)| node.failed())
    }

    /// Whether the grace period for starting members is still running.
    fn in_grace_period(&mut self) -> bool {
        // Before etcd 3.5, members at outdated addresses keep forcing elections. Wait longer, to
        // catch a moment with a leader.
        let moved = self.run.nodes.keys().any(|node| self.run.has_moved(&self.config, node));
        let limit = if moved { 4 * STARTUP_GRACE_PERIOD } else { STARTUP_GRACE_PERIOD };
        self.surveyed_at.get_or_insert_with(Instant::now).elapsed() < limit
    }

    /// Once all nodes were surveyed: reports problems, and decides whether the run can continue.
    fn evaluate_surveys(&mut self) {
        if self.run.preflight_passed()
            || self.overview.is_some()
            || self.is_any_node_busy()
            || !self.run.all_past(Step::Preflight)
        {
            return;
        }
        let Some(overview) = self.assess_or_survey_again() else { return };
        self.log_decision(&overview, Outcome::Planned(overview.plan.clone()));

        let has_blocker = self.report_preflight(&overview);
        if self.config.intent == Intent::Check && overview.should_serve() {
            self.start_status_query();
        }
        let is_up = self.config.intent == Intent::Up;
        let is_refused = has_blocker
            || (is_up && overview.plan.refusal().is_some())
            || self.has_untrusted_node();

        let reconciles = is_up && !overview.plan.has(ChangeKind::SetUp);
        if reconciles && is_refused {
            self.run.absent.clear();
        } else if reconciles {
            // The planner has already accounted for unreachable nodes.
            self.run.absent = self.run.unreachable().into_iter().collect();
        }

        if !self.config.is_mutating() {
            self.run.phase = Phase::Steps;
        } else if self.run.all_ended(Step::Preflight) && !is_refused {
            self.begin_review(&overview, reconciles);
        } else {
            // The run is refused before the first change.
            self.run.stopping = true;
        }
        self.overview = Some(overview);
    }

    /// Reports what Preflight has found. Returns whether a finding stops the run.
    fn report_preflight(&mut self, overview: &Overview) -> bool {
        if overview.has_no_cluster() {
            self.emit(Event::NoCluster);
        }

        let (expiry, findings) = evaluate::before_run(&self.config, overview);
        if let Some(observation) = expiry {
            self.emit(Event::Seen { what: observation });
        }

        // While another run is changing the nodes, the surveys may be stale, and its lock is the finding.
        let mut has_blocker = false;
        if !self.run.has_lock_conflict() {
            let changed_plan = evaluate::differs_from_review(&self.config, overview);
            for finding in findings.into_iter().chain(changed_plan) {
                has_blocker |= finding.is_blocker();
                self.report_or_defer(finding);
            }
        }
        if self.config.intent == Intent::Check
            && let Some(note) = evaluate::authentication_note(&self.config, overview)
        {
            self.emit(note);
        }
        has_blocker
    }

    fn report_or_defer(&mut self, finding: Diagnosis) {
        if self.config.intent == Intent::Check && finding.has_tag(Tag::PossibleCause) {
            self.deferred.push(finding);
            return;
        }

        let blocked_node = if finding.is_blocker() { finding.node.clone() } else { None };
        self.emit(finding);
        if let Some(node) = blocked_node {
            self.report_differences(node, Vec::new());
        }
    }

    /// A machine that the user does not trust must not get into firewalls and certificates.
    fn has_untrusted_node(&self) -> bool {
        self.state.findings.iter().any(|finding| {
            finding.id == FindingId::HostKeyUnknown || finding.id == FindingId::NotDisposable
        })
    }

    /// Leaves Preflight, and shows the plan for the user's approval.
    fn begin_review(&mut self, overview: &Overview, reconciles: bool) {
        if reconciles {
            self.review_changes(overview);
        } else if overview.assessment.attempt.is_some() {
            self.decide_before_setup(&overview.plan);
        } else {
            self.run.phase = Phase::Steps;
        }

        if self.config.intent == Intent::Up {
            self.emit_all(evaluate::numbered_plan(&self.config, overview));
            if !reconciles && !self.config.approved {
                self.setup_scripts = Some(evaluate::setup_scripts(&self.config, overview));
            }
        }
        self.emit(Event::Ready);
        if self.config.approved {
            self.emit(Event::Confirmed);
        }
    }

    fn handle(&mut self, message: Message) {
        if let Message::JobFinished(node, ..) = &message {
            self.changing.remove(node);
        }

        match message {
            Message::Event(event) if self.is_explained(&event) => {}
            Message::Event(event) => self.forward_or_hold(event),
            Message::Line(node, task, line) => {
                self.outputs.push_line(node, task, line, Instant::now());
            }
            Message::JobFinished(node, result, _) if self.handle_drill_result(&node, &result) => {}
            Message::Resurveyed(node, facts, resolves) => {
                self.surveyed.insert(node.clone(), *facts);
                self.compare(node, resolves);
            }
            Message::Measured(node, measurement) => {
                self.run.measurements.entry(node).or_default().replace(measurement);
            }
            Message::JobFinished(node, result, took_ms) => {
                if let JobResult::Surveyed(surveyed) = &result {
                    self.surveyed.insert(node.clone(), surveyed.facts.clone());
                }
                let events = self.run.apply_report(&self.config, &node, result, took_ms);
                self.emit_all(events);
            }
            Message::Command(command) => self.handle_command(command),
        }
    }

    /// Emits an event from another thread, after the buffered output that precedes it.
    fn forward_event(&mut self, event: Event) {
        if let Event::Output { node, .. }
        | Event::TaskEnded { node, .. }
        | Event::TaskUndone { node, .. } = &event
        {
            let output = self.outputs.flush(node);
            self.emit_all(output);
        }

        if let Event::Drill { what } = event {
            self.emit(Event::Drill { what: what.clone() });
            self.handle_drill_event(&what);
        } else {
            self.emit(event);
        }
    }

    fn evaluate(&mut self) -> RunOutcome {
        let is_stopped = self.state.is_stopping && self.stop == StopRequest::Honored;
        let (findings, ended) =
            evaluate::after_run(&self.config, &self.run, &self.state, is_stopped);
        let summary = if ended == RunOutcome::Incomplete { self.summary() } else { None };
        let findings = self.explain(findings);
        self.report(findings);
        self.emit_all(summary);
        ended
    }

    /// The command that continues an unfinished run, or else whether the data is proved equal.
    fn verdict_details(&self, ended: RunOutcome) -> (Option<String>, bool) {
        if self.config.is_mutating() && ended != RunOutcome::Succeeded {
            (Some(self.advice().command()), false)
        } else {
            (None, proves_data_equal(&self.state, &self.run.measurements))
        }
    }

    fn log_decision(&mut self, overview: &Overview, outcome: Outcome) {
        self.planner_log.record(&self.config, &overview.assessment, outcome);
    }

    fn report(&mut self, findings: Findings) {
        self.emit_all(findings);
    }

    fn emit_all(&mut self, events: impl IntoIterator<Item = impl Into<Event>>) {
        for event in events {
            self.emit(event);
        }
    }

    fn emit(&mut self, event: impl Into<Event>) {
        let mut event = event.into();
        if let Event::Found { finding } = event {
            event = self.advice().adapt(self.with_replace_advice(finding.diagnosis)).into();
        }

        // A warning about the lock has to come before the run's last event.
        self.update_lock(&event);

        let ms = u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX);
        let record = Record::new(ms, event);
        self.state.apply(&record);
        let record = record.without_url_logins();
        debug_log::log_event(&record.event);
        // Without a listener, the run still comes to a safe end.
        let _ = self.events.send(record);
    }
}
