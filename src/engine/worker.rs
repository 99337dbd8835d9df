//! One thread per node. It owns the connection, and does one job at a time. A bug in a job is a failure
//! of that node only.

mod node_lock;
mod peer_copy;
mod progress;
mod upload;

use std::{
    io,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc,
        mpsc::{Receiver, RecvTimeoutError, SyncSender},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use self::progress::ProgressFilter;
use super::{
    config::RunConfig,
    connector::{Connection, Connector},
    diagnose::failures,
    exec::lines,
    job::{Done, Job, Proof},
    message::Message,
    observe,
    observe::examine::{Examination, Probes},
    scheduler::manual_step,
    verify,
    verify::Prover,
};
use crate::{
    cluster::{EtcdVersion, Member, MemberName},
    event::{Intent, Observation, RunEvent, Step, TaskOutcome},
    findings,
    ssh::{Answer, Call, Cancel, Host, HostError, Stream},
    steps,
    steps::{NodeContext, Script, Task, reconcile, start, survey::inspect, task::works},
};

/// How often an idle connection is kept alive.
const KEEP_ALIVE: Duration = Duration::from_secs(5);
/// How often a connection may be lost in a row before its node is given up.
const LOSSES: u32 = 8;
/// Fewer flushes of a disk say nothing about its speed.
const ENOUGH: u64 = 100;

/// A node's worker.
pub struct Worker {
    config: RunConfig,
    member: Member,
    connector: Arc<dyn Connector>,
    cancel: Cancel,
    /// Cancels uploads when the run stops.
    stopping: Cancel,
    reports: SyncSender<Message>,
    host: Option<Box<dyn Host>>,
    prover: Option<Prover>,
    version: Option<EtcdVersion>,
    ever_connected: bool,
    /// Connections lost since the last job that ended.
    losses: u32,
    /// When the job began, apart from connecting.
    began: Instant,
    tried_release: bool,
    seen: manual_step::LastProbe,
    probes: Option<Probes>,
    lock: node_lock::State,
}

impl Worker {
    /// Starts the thread; it ends when `jobs` closes.
    ///
    /// # Errors
    /// If the system has no thread to give.
    pub fn spawn(
        config: RunConfig,
        member: Member,
        connector: Arc<dyn Connector>,
        cancel: Cancel,
        stopping: Cancel,
        jobs: Receiver<Job>,
        reports: SyncSender<Message>,
    ) -> io::Result<JoinHandle<()>> {
        let lock = node_lock::State::new(&config);
        let mut worker = Self {
            config,
            member,
            connector,
            cancel,
            stopping,
            reports,
            host: None,
            prover: None,
            version: None,
            ever_connected: false,
            losses: 0,
            began: Instant::now(),
            tried_release: false,
            seen: manual_step::LastProbe::default(),
            probes: None,
            lock,
        };
        thread::Builder::new().name(format!("node-{}", worker.member.name)).spawn(move || {
            while let Some(job) = worker.next(&jobs) {
                worker.began = Instant::now();
                let done = catch_unwind(AssertUnwindSafe(|| worker.doing(job)));
                let done = worker.count(done.unwrap_or_else(|panic| lost(bug(panic.as_ref()))));
                let node = worker.member.name.clone();
                // A closed channel means that the program is ending.
                let took_ms = ms(worker.began.elapsed());
                if worker.reports.send(Message::Done(node, done, took_ms)).is_err() {
                    return;
                }
            }
        })
    }

    /// The next job. Until there is one, the connection is kept alive: hardened servers close silent ones
    /// (`ClientAliveInterval`, `sshd_config(5)`).
    fn next(&mut self, jobs: &Receiver<Job>) -> Option<Job> {
        loop {
            match jobs.recv_timeout(KEEP_ALIVE) {
                Ok(job) => return Some(job),
                Err(RecvTimeoutError::Disconnected) => return None,
                // The next job notices a lost connection, and connects again.
                Err(RecvTimeoutError::Timeout) => self.keep_alive(),
            }
        }
    }

    /// Gives up a node whose connection is lost again and again.
    fn count(&mut self, done: Done) -> Done {
        if matches!(done, Done::Lost { .. } | Done::Refused) {
            self.host = None;
        }
        let Done::Lost { reason, .. } = done else {
            self.losses = 0;
            return done;
        };
        self.losses += 1;
        let again = self.losses < LOSSES;
        if !again {
            self.losses = 0;
        }
        Done::Lost { reason, again }
    }

    fn doing(&mut self, job: Job) -> Done {
        let failed = match job {
            Job::Survey { after, .. } => self.connect(after),
            Job::Lock => self.connect(Duration::ZERO),
            _ => None,
        };
        if let Some(failed) = failed {
            return failed;
        }
        if job.changes() || matches!(job, Job::CheckByHand(..)) {
            self.probes = None;
        }
        let done = match job {
            Job::Survey { unreachable, .. } => self.survey(&unreachable),
            Job::Lock => self.lock_node(),
            Job::Unlock => self.unlock_node(),
            Job::Probe(tasks) => self.probe(&tasks),
            Job::Apply(task) => self.apply(&task),
            Job::CheckByHand(step, tasks) => self.check_by_hand(step, &tasks),
            Job::Undo(task) => self.take_back(&task),
            Job::Ask { to, missing } => self.ask(to, missing),
            Job::Fetch { to, debs } => self.fetch(to, &debs),
            Job::Prove(proof) => self.prove(&proof),
        };
        done.unwrap_or_else(|error| match error {
            HostError::Cancelled => Done::Cancelled,
            HostError::Flooded => {
                let reason = HostError::Flooded.to_string();
                let finding = failures::no_survey(&self.member.name, &reason);
                self.tell(RunEvent::Found { finding });
                Done::Refused
            }
            other => lost(other.to_string()),
        })
    }

    fn tell(&self, event: RunEvent) {
        // As above.
        let _ = self.reports.send(Message::Event(event));
    }

    /// Connects to the node, if necessary. Returns the reason if that failed.
    fn connect(&mut self, after: Duration) -> Option<Done> {
        let connected = self.host.is_some();
        let wait = if connected { Duration::ZERO } else { wait_before(self.losses) };
        if self.cancel.sleep(wait.max(after)) {
            return Some(Done::Cancelled);
        }
        if connected {
            return None;
        }
        let node = self.member.name.clone();
        let began = Instant::now();
        self.tell(RunEvent::Connecting { node: node.clone() });
        match self.connector.connect(&self.member, &self.cancel) {
            Ok(Connection { host, user, root, .. }) => {
                self.host = Some(host);
                self.lock.held = false;
                self.ever_connected = true;
                let (host, took_ms) = (self.member.host(), ms(began.elapsed()));
                self.tell(RunEvent::Connected { node, user, root, host, took_ms });
                self.began = Instant::now();
                None
            }
            Err(_) if self.cancel.is_cancelled() => Some(Done::Cancelled),
            // A machine that was there a moment ago may be rebooting.
            Err(no) if no.again && self.ever_connected => Some(lost(no.reason)),
            Err(no) => {
                self.tell(RunEvent::Found { finding: no.finding });
                Some(Done::Refused)
            }
        }
    }

    fn survey(&mut self, unreachable: &[MemberName]) -> Result<Done, HostError> {
        let host = self.host.as_mut().ok_or_else(gone)?;
        let lock = self.lock.taken_with_survey();
        let (cluster, member) = (&self.config.cluster, &self.member);
        let etcd = self.config.vault.etcd();
        let (locked, facts) =
            observe::survey_after(lock.as_ref(), host.as_mut(), cluster, member, etcd)?;
        if let Some(locked) = &locked
            && let Some(kept_out) = self.waits_for_node(locked)?
        {
            return Ok(kept_out);
        }
        // What was seen while another run had the node is old.
        let facts = if locked.is_some_and(|locked| locked.status != 0) {
            let host = self.host.as_mut().ok_or_else(gone)?;
            let etcd = self.config.vault.etcd();
            observe::survey_after(None, host.as_mut(), &self.config.cluster, &self.member, etcd)?.1
        } else {
            facts
        };
        let mut facts = match facts {
            Ok(facts) => facts,
            Err(error) => return Ok(lost(format!("the survey {error}"))),
        };
        facts.request = Arc::clone(&self.config.request);
        if let Some((host, files)) =
            self.host.as_mut().zip(self.config.vault.material(&self.member.name))
        {
            let known = self.config.known();
            let examination = Examination {
                cluster: &self.config.cluster,
                member: &self.member,
                files,
                vault: Some(&self.config.vault),
                known: known.as_ref(),
                unreachable,
                intent: self.config.intent,
            };
            examination.run(host.as_mut(), &mut facts, &mut self.probes)?;
        }
        // Before the first change; later, the installation itself says it.
        if self.config.intent == Intent::Up && !self.tried_release {
            let host = self.host.as_mut().ok_or_else(gone)?;
            observe::try_release(host.as_mut(), &self.config.cluster, &self.member, &mut facts)?;
            self.tried_release = true;
        }
        self.version = facts.installed;
        // The tasks will be new, and have not been checked.
        self.seen = manual_step::LastProbe::default();
        if let Some(files) = self.config.vault.material(&self.member.name) {
            let (cluster, member) = (&self.config.cluster, &self.member);
            let node = NodeContext { cluster, member, files, facts: &facts };
            let what = Observation::Node(steps::preflight::seen(&node));
            self.tell(RunEvent::Seen { what });
        }
        if let Some((count, ms)) = facts.flushes.filter(|(count, _)| *count >= ENOUGH) {
            let (node, average_us) = (self.member.name.clone(), ms * 1000 / count);
            self.tell(RunEvent::Seen { what: Observation::Flush { node, average_us } });
        }
        Ok(Done::Surveyed(Box::new(facts)))
    }

    fn probe(&mut self, tasks: &[Task]) -> Result<Done, HostError> {
        // The survey may have just run the same probes.
        let recent = |task: &Task| self.probes.as_ref()?.recent_answer(&task.holds);
        let recent: Vec<_> = tasks.iter().map(recent).collect();
        let open = tasks.iter().zip(&recent).filter(|(_, answer)| answer.is_none());
        let scripts: Vec<_> = open.map(|(task, _)| &task.holds).collect();
        let fresh =
            if scripts.is_empty() { Vec::new() } else { self.run(&scripts, &mut |_, _, _| {})? };
        let mut fresh = fresh.into_iter();
        let answers = recent.into_iter().map_while(|answer| answer.or_else(|| fresh.next()));
        let mut hold = Vec::new();
        let node = &self.member.name;
        for (task, answer) in tasks.iter().zip(answers) {
            let holds = answer.status == 0 || !self.config.changes() && works(answer.status);
            let (task, says) = (task.id.clone(), lines(&answer));
            self.tell(RunEvent::Probed {
                node: node.clone(),
                task: task.clone(),
                holds,
                says: says.clone(),
            });
            let outcome = if holds {
                hold.push(task.clone());
                TaskOutcome::Unchanged
            } else if self.config.changes() {
                continue;
            } else {
                TaskOutcome::Differs { says }
            };
            let took_ms = ms(answer.took);
            self.tell(RunEvent::TaskEnded { node: node.clone(), task, outcome, took_ms });
        }
        Ok(Done::Probed(hold))
    }

    fn apply(&mut self, task: &Task) -> Result<Done, HostError> {
        if let Some(kept_out) = self.has_node()? {
            return Ok(kept_out);
        }
        let (node, id) = (self.member.name.clone(), task.id.clone());
        self.tell(RunEvent::TaskStarted { node: node.clone(), task: id.clone() });
        let reports = self.reports.clone();
        let began = Instant::now();
        let mut told = ProgressFilter::default();
        // The change and the probe after it travel together.
        let answers = self.upload(task).and_then(|()| {
            self.run(&[&task.change, &task.holds], &mut |index, _, line| {
                let report = match steps::install::progress(line) {
                    _ if index > 0 => return,
                    Some((percent, doing)) => {
                        if !told.is_news(percent, &doing) {
                            return;
                        }
                        let (node, task) = (node.clone(), id.clone());
                        Message::Event(RunEvent::Progress { node, task, percent, doing })
                    }
                    None => Message::Line(node.clone(), id.clone(), line.to_owned()),
                };
                let _ = reports.send(report);
            })
        });
        let answers = answers.and_then(|mut answers| {
            if let [change, holds] = answers.as_mut_slice()
                && change.status == 0
                && holds.status != 0
                && task.id.name == start::STARTED
            {
                let scripts = [&start::await_environment(), &task.holds];
                *holds = self.run(&scripts, &mut |_, _, _| {})?.pop().ok_or_else(gone)?;
            }
            Ok(answers)
        });
        let outcome = match answers.as_deref() {
            Ok([change, holds]) if change.status == 0 && holds.status == 0 => TaskOutcome::Changed,
            Ok([change, holds]) => self.failure(task, change, holds),
            Ok(_) => return Ok(lost("an answer is missing".to_owned())),
            Err(HostError::TimedOut { after }) => TaskOutcome::Failed {
                error: format!("not finished after {} s", after.as_secs()),
                tail: Vec::new(),
            },
            Err(HostError::NotUploaded(reason)) => {
                TaskOutcome::Failed { error: reason.clone(), tail: Vec::new() }
            }
            Err(HostError::Cancelled) => TaskOutcome::Stopped,
            Err(error) => return Err(error.clone()),
        };
        let took_ms = ms(began.elapsed());
        self.tell(RunEvent::TaskEnded { node, task: id, outcome: outcome.clone(), took_ms });
        Ok(Done::Applied(outcome))
    }

    /// Explains why a task failed, as far as the catalog knows.
    fn failure(&mut self, task: &Task, change: &Answer, holds: &Answer) -> TaskOutcome {
        let mut said = lines(change);
        let error = if change.status == 0 {
            said.extend(lines(holds));
            "the command succeeded, but the check still fails".to_owned()
        } else {
            format!("the command failed with status {}", change.status)
        };
        if let Some(finding) =
            reconcile::explain_failure(&self.config.cluster.name, &self.member.name, &said)
        {
            self.tell(RunEvent::Found { finding });
            return TaskOutcome::Failed { error, tail: Vec::new() };
        }
        if task.id.step == Step::Start {
            // A stack trace can push the decisive line out of the last ones.
            let journal = Script::new(format!(
                "{}{}[ -z \"$id\" ] || why_ended \"$id\"\n",
                inspect::FATAL,
                verify::JOURNAL,
            ));
            if let Ok(answers) = self.run(&[&journal], &mut |_, _, _| {}) {
                said.extend(answers.iter().flat_map(lines));
            }
        }
        let texts: Vec<_> = said.iter().map(String::as_str).collect();
        for finding in findings::journal(&self.member.name, &texts) {
            self.tell(RunEvent::Found { finding });
        }
        if task.id.step == Step::Install {
            self.look_anew();
        }
        let tail = said.split_off(said.len().saturating_sub(20));
        TaskOutcome::Failed { error, tail }
    }

    /// Checks what the user has done, and reports what has changed since the last check.
    fn check_by_hand(&mut self, step: Step, tasks: &[Task]) -> Result<Done, HostError> {
        let beside = steps::diagnose::common_mistakes::probe(step);
        let scripts: Vec<_> = tasks.iter().map(|task| &task.holds).chain(&beside).collect();
        let answers = self.run(&scripts, &mut |_, _, _| {})?;
        let node = self.member.name.clone();
        let (mut all, mut said) = (true, Vec::new());
        for (task, answer) in tasks.iter().zip(&answers) {
            let (holds, says) = (works(answer.status), lines(answer));
            all &= holds;
            if self.seen.task(&task.id, holds, &says) {
                let (node, task, says) = (node.clone(), task.id.clone(), says.clone());
                self.tell(RunEvent::Probed { node, task, holds, says });
            }
            said.extend(says);
        }
        let beside = answers.get(tasks.len()).map(lines).unwrap_or_default();
        let wrong = steps::diagnose::common_mistakes::find(
            &self.config.cluster,
            &self.member,
            &said,
            &beside,
        );
        let wrong = self.seen.findings(step, wrong);
        self.tell(RunEvent::Watched { node, step, wrong });
        Ok(Done::CheckedByHand(all))
    }

    fn take_back(&mut self, task: &Task) -> Result<Done, HostError> {
        let (node, id, began) = (self.member.name.clone(), task.id.clone(), Instant::now());
        let Some(undo) = &task.undo else { return Ok(Done::Undone(TaskOutcome::Unchanged)) };
        if let Some(kept_out) = self.has_node()? {
            return Ok(kept_out);
        }
        let reports = self.reports.clone();
        let answers = self.run(&[undo], &mut |_, _, line| {
            let _ = reports.send(Message::Line(node.clone(), id.clone(), line.to_owned()));
        })?;
        let answer = answers.first().ok_or_else(gone)?;
        let outcome = if answer.status == 0 {
            TaskOutcome::Changed
        } else {
            let error = format!("undoing it failed with status {}", answer.status);
            TaskOutcome::Failed { error, tail: lines(answer) }
        };
        let (told, took_ms) = (outcome.clone(), ms(began.elapsed()));
        self.tell(RunEvent::TaskUndone { node, task: id, outcome: told, took_ms });
        Ok(Done::Undone(outcome))
    }

    fn prove(&mut self, proof: &Proof) -> Result<Done, HostError> {
        if self.prover.is_none() {
            match Prover::new(&self.config, &self.member) {
                Ok(prover) => self.prover = Some(prover),
                Err(finding) => {
                    self.tell(RunEvent::Found { finding: *finding });
                    return Ok(Done::Failed);
                }
            }
        }
        let (Some(prover), Some(host)) = (&self.prover, &mut self.host) else {
            return Err(gone());
        };
        let version = self.version.unwrap_or(EtcdVersion::new(3, 5, 0));
        let connect = || Some(self.connector.connect(&self.member, &self.cancel).ok()?.host);
        let node = verify::Node { host, connect: &connect };
        prover.prove(proof, version, node, &self.cancel, &mut |event| {
            let _ = self.reports.send(Message::Event(event));
        })
    }

    fn run(
        &mut self,
        scripts: &[&Script],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<Answer>, HostError> {
        let texts: Vec<_> = scripts.iter().map(|s| self.config.vault.fill(s)).collect();
        let calls: Vec<_> = scripts
            .iter()
            .zip(&texts)
            .map(|(script, text)| Call { text: text.reveal(), root: true, limit: script.limit() })
            .collect();
        let answers = self.host.as_mut().ok_or_else(gone)?.run(&calls, sink);
        // A shell that gave no answer is given up, and the lock with it.
        self.lock.held &= answers.is_ok();
        answers
    }
}

/// After about a minute, the node is given up: a machine that reboots is back by then.
fn wait_before(losses: u32) -> Duration {
    match losses {
        0 | 1 => Duration::ZERO,
        n => Duration::from_secs(1 << (n - 2).min(5)),
    }
}

fn lost(reason: String) -> Done {
    Done::Lost { reason, again: true }
}

fn gone() -> HostError {
    HostError::Lost { reason: "not connected".to_owned() }
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn bug(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().copied();
    let text = text.or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    format!("internal error: {}; please report it", text.unwrap_or("no message"))
}
