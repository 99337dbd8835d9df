//! The engine's main loop: handles worker reports and user commands, and dispatches jobs.

mod commands;
mod drill;
mod output;
mod reconcile;
mod remedy;

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::{
        Arc,
        mpsc::{self, Receiver, RecvTimeoutError, Sender, SyncSender},
    },
    thread::JoinHandle,
    time::{Duration, Instant},
};

use self::output::Outputs;
use super::{
    config::RunConfig,
    connector::Connector,
    etcd::quorum_monitor,
    job::{Done, Job},
    message::Message,
    scheduler::{NextAction, manual_step, progress, progress::RunProgress, schedule},
    worker::Worker,
};
use crate::{
    cluster::MemberName,
    event::{Ended, Intent, RunEvent, RunState, Severity, Stamped, Step},
    plan::{Kind, Reconciler},
    ssh::{Cancel, frame},
    steps::Facts,
};

/// The receive timeout when no timer is pending.
const IDLE: Duration = Duration::from_hours(1);

/// How long to wait for members that are just starting, or electing a leader, before anything is planned.
const STARTING: Duration = Duration::from_secs(10);

/// Owns the state of a run, and emits all its events.
pub(super) struct Coordinator {
    config: RunConfig,
    run: RunProgress,
    /// The last survey of each node, even if it is out of date.
    surveyed: BTreeMap<MemberName, Facts>,
    state: RunState,
    began: Instant,
    events: Sender<Stamped>,
    workers: BTreeMap<MemberName, (Sender<Job>, JoinHandle<()>)>,
    outputs: Outputs,
    /// Stops the quorum monitor, once it has been started.
    monitor: Option<Cancel>,
    /// When to check the user's work again.
    next_check: Option<Instant>,
    /// The result, once everything is done.
    verdict: Option<Ended>,
    /// The user has left the run.
    leaving: bool,
    /// Nodes that are being changed. A run that stops waits only for these.
    changing: BTreeSet<MemberName>,
    /// Cancels uploads.
    stopping: Cancel,
    /// Only while `up` changes an existing cluster.
    reconciler: Option<Reconciler>,
    /// The last survey of all nodes. `None` while a round is changing them.
    overview: Option<super::evaluate::Overview>,
    /// When the first survey of all nodes was complete, or the first one after the last change.
    surveyed_at: Option<Instant>,
    drill: Option<drill::Drill>,
    /// Kept for starting the drill's clients.
    connect: Option<Arc<dyn Connector>>,
    inbox: Option<SyncSender<Message>>,
}

impl Coordinator {
    pub(super) fn new(config: RunConfig, events: Sender<Stamped>) -> Self {
        Self {
            run: RunProgress::new(&config),
            config,
            surveyed: BTreeMap::new(),
            state: RunState::default(),
            began: Instant::now(),
            events,
            workers: BTreeMap::new(),
            outputs: Outputs::default(),
            monitor: None,
            next_check: None,
            verdict: None,
            leaving: false,
            changing: BTreeSet::new(),
            stopping: Cancel::default(),
            reconciler: None,
            overview: None,
            surveyed_at: None,
            drill: None,
            connect: None,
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
        self.tell(RunEvent::RunStarted(self.config.started(&format!(
            "{}TEXT{}",
            frame::BEFORE,
            frame::AFTER
        ))));
        if self.start_workers(connector, cancel, inbox).is_err() {
            self.tell(RunEvent::RunEnded { ended: Ended::Incomplete });
            return;
        }
        (self.connect, self.inbox) = (Some(Arc::clone(connector)), Some(inbox.clone()));
        let first = self.config.steps().first().copied().unwrap_or(Step::Preflight);
        for member in self.config.cluster.members.clone() {
            self.tell(RunEvent::StepStarted { node: member.name, step: first });
        }
        while !(self.hand_out_jobs() && self.is_over()) {
            self.measure_quorum(connector, inbox);
            let due = self.outputs.due().into_iter().chain(self.next_check).min();
            let wait = due.map_or(IDLE, |due| due.saturating_duration_since(Instant::now()));
            match messages.recv_timeout(wait) {
                Ok(message) => self.handle(message),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            let due = self.outputs.take_due(Instant::now());
            self.tell_all(due);
            self.check_again(Instant::now());
            let should_stop = self.state.stopping || (self.leaving && self.verdict.is_none());
            if should_stop {
                self.stopping.cancel();
            }
            if should_stop && self.changing.is_empty() {
                // Read-only jobs and connections need not finish.
                cancel.cancel();
            }
        }
        if let Some(monitor) = &self.monitor {
            monitor.cancel();
        }
        let ended = self.verdict.unwrap_or(Ended::Incomplete);
        self.tell(RunEvent::RunEnded { ended });
        for (jobs, thread) in std::mem::take(&mut self.workers).into_values() {
            drop(jobs);
            let _ = thread.join();
        }
    }

    /// Called when all workers are idle. Reports the verdict once, and returns whether the run is
    /// over.
    fn is_over(&mut self) -> bool {
        if self.verdict.is_none() {
            let ended = self.evaluate();
            self.verdict = Some(ended);
            if self.config.stays && !self.leaving {
                self.tell(RunEvent::Judged { ended });
            }
        }
        !self.config.stays || (self.leaving && self.drill.is_none())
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
            self.next_check = self.run.check_again().then(|| now + manual_step::EVERY);
        }
    }

    /// Runs the quorum monitor while members start.
    fn measure_quorum(&mut self, connector: &Arc<dyn Connector>, inbox: &SyncSender<Message>) {
        let starting = |progress: &progress::NodeProgress| {
            progress.starts_etcd() || progress.is_doing_by_hand(Step::Start)
        };
        let starting = self.run.nodes.values().any(starting);
        match &self.monitor {
            None if starting => {
                let stop = Cancel::default();
                self.monitor = Some(stop.clone());
                // The monitor only feeds the display, so the run can continue without it.
                let _ = quorum_monitor::start(
                    self.config.clone(),
                    Arc::clone(connector),
                    stop,
                    inbox.clone(),
                );
            }
            Some(monitor) if self.run.all_past(Step::Start) => monitor.cancel(),
            _ => {}
        }
    }

    /// Dispatches all runnable jobs. Returns `true` if no work remains.
    fn hand_out_jobs(&mut self) -> bool {
        loop {
            self.evaluate_surveys();
            let next = schedule(&self.config, &self.run);
            if next.is_empty() {
                if self.next_round() {
                    continue;
                }
                break;
            }
            let mut jobs = Vec::new();
            for (node, next) in next {
                let events = match next {
                    NextAction::PlanStep => self.run.plan_step(&self.config, &node),
                    NextAction::EndStep(outcome) => self.run.end(&node, outcome),
                    NextAction::GoTo(step) => {
                        if let Some(progress) = self.run.nodes.get_mut(&node) {
                            progress.go_to(step);
                        }
                        Vec::new()
                    }
                    NextAction::BeginByHand(step) => {
                        self.run.begin_by_hand(&self.config, &node, step)
                    }
                    NextAction::Job(job) => {
                        jobs.push((node, job));
                        Vec::new()
                    }
                };
                self.tell_all(events);
            }
            self.run.mark_busy(&jobs);
            for (node, job) in jobs {
                if job.changes() {
                    self.changing.insert(node.clone());
                }
                if let Some((worker, _)) = self.workers.get(&node) {
                    // A worker ends early only because of a bug; its node then never reports.
                    let _ = worker.send(job);
                }
            }
        }
        let busy = self.run.nodes.values().any(|progress| progress.busy);
        !busy && !self.waits_for_user()
    }

    /// Whether the run waits for the user to confirm the plan or allow more steps.
    fn waits_for_user(&self) -> bool {
        if self.run.stopping || !self.run.cleared || !self.config.changes() {
            return false;
        }
        if self.run.nodes.values().any(progress::NodeProgress::has_open_manual_step) {
            return true;
        }
        let last = self.config.steps().last();
        let needs_approval =
            self.run.nodes.keys().any(|n| self.run.run_until.get(n) != last.as_ref().copied());
        needs_approval && !self.run.nodes.values().any(progress::NodeProgress::failed)
    }

    /// Whether the grace period for starting members is still running.
    fn is_patient(&mut self) -> bool {
        // Before etcd 3.5, members at outdated addresses keep forcing elections. Wait longer, to
        // catch a moment with a leader.
        let moved = self.run.nodes.keys().any(|node| self.run.has_moved(&self.config, node));
        let limit = if moved { 4 * STARTING } else { STARTING };
        self.surveyed_at.get_or_insert_with(Instant::now).elapsed() < limit
    }

    /// Once all nodes were surveyed: reports problems, and decides whether the run can continue.
    fn evaluate_surveys(&mut self) {
        let busy = self.run.nodes.values().any(|progress| progress.busy);
        if self.run.cleared
            || self.overview.is_some()
            || busy
            || !self.run.all_past(Step::Preflight)
        {
            return;
        }
        let Some(overview) = self.assess() else { return };
        let (expiry, mut findings) = super::evaluate::before(&self.config, &overview);
        findings.extend(super::evaluate::differs_from_review(&self.config, &overview));
        if self.run.is_kept_out() {
            // Another run is changing the nodes, so the findings may be stale.
            findings.clear();
        }
        if let Some(observation) = expiry {
            self.tell(RunEvent::Seen { what: observation });
        }
        let mut stop = findings.iter().any(|f| f.severity == Severity::Stop);
        for finding in findings {
            let node = finding.node.clone().filter(|_| finding.severity == Severity::Stop);
            self.tell(RunEvent::Found { finding });
            if let Some(node) = node {
                self.compare(node, None);
            }
        }
        if self.config.intent == Intent::Up {
            stop |= overview.plan.refusal().is_some();
            self.run.reconciles = !overview.plan.has(Kind::SetUp);
        }
        if self.run.reconciles {
            // The planner has already accounted for unreachable nodes.
            self.run.absent = self.run.unreachable().into_iter().filter(|_| !stop).collect();
        }
        let all_passed = self.run.all_ended(Step::Preflight);
        self.run.cleared = !self.config.changes() || (all_passed && !stop);
        if self.run.cleared && self.config.changes() {
            if self.run.reconciles {
                self.review_changes(&overview);
            }
            if self.config.intent == Intent::Up {
                self.tell(super::evaluate::numbered(&self.config, &overview));
            }
            self.tell(RunEvent::Ready);
            if self.config.go {
                self.tell(RunEvent::Went);
            }
        } else if !self.run.cleared {
            // The run is refused before the first change.
            self.run.stopping = true;
        }
        self.overview = Some(overview);
    }

    fn handle(&mut self, message: Message) {
        if let Message::Done(node, ..) = &message {
            self.changing.remove(node);
        }
        match message {
            Message::Event(event) => {
                if let RunEvent::TaskEnded { node, .. } | RunEvent::TaskUndone { node, .. } = &event
                {
                    let output = self.outputs.end(node);
                    self.tell_all(output);
                }
                self.tell(event.clone());
                if let RunEvent::Drill { what: drill_event } = &event {
                    self.drill_saw(drill_event);
                }
            }
            Message::Line(node, task, line) => {
                self.outputs.line(&node, &task, line, Instant::now());
            }
            Message::Done(node, result, _) if self.drill_done(&node, &result) => {}
            Message::Resurveyed(node, facts, resolves) => {
                self.surveyed.insert(node.clone(), *facts);
                self.compare(node, resolves);
            }
            Message::Done(node, result, took_ms) => {
                if let Done::Surveyed(facts) = &result {
                    self.surveyed.insert(node.clone(), (**facts).clone());
                }
                let events = self.run.apply_report(&self.config, &node, result, took_ms);
                self.tell_all(events);
            }
            Message::Order(command) => self.handle_order(command),
        }
    }

    fn evaluate(&mut self) -> Ended {
        let (findings, ended) = super::evaluate::after(&self.config, &self.run, &self.state);
        let summary = self.summary().filter(|_| ended == Ended::Incomplete);
        for finding in findings.into_iter().chain(summary) {
            self.tell(RunEvent::Found { finding });
        }
        ended
    }

    fn tell_all(&mut self, events: impl IntoIterator<Item = RunEvent>) {
        for event in events {
            self.tell(event);
        }
    }

    fn tell(&mut self, event: RunEvent) {
        let ms = u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.update_lock(&event);
        self.state.apply(ms, &event);
        // Without a listener, the run still comes to a safe end.
        let _ = self.events.send(Stamped { ms, event });
    }
}
