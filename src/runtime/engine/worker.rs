//! One thread per node, which owns the connection and runs one job at a time. A panic in a job
//! fails only that node.

mod by_hand;
mod former_member;
mod interruptions;
mod node_lock;
mod output;
mod patience;
mod peer_copy;
mod progress;
mod rest;
mod survey;
mod task;
mod transfer;
mod verification;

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

use super::{
    backoff::Backoff,
    config::RunConfig,
    connector::{Connection, Connector},
    diagnose::failures,
    job::{Job, JobResult},
    message::Message,
    observe::examine::ProbeCache,
    verify::Verifier,
};
use crate::{
    cluster::{EtcdVersion, Member},
    logic::{
        record::Event,
        script::Script,
        steps::install::tarball::RelayedArchive,
        survey::{Answer, readiness::Readiness},
        training::drill,
    },
    runtime::ssh::{Call, Cancel, Host, HostError, ScriptOutput, Stream},
};

const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(5);

pub struct Worker {
    config: RunConfig,
    member: Member,
    connector: Arc<dyn Connector>,
    cancel: Cancel,
    /// Cancels downloads and uploads when the run stops.
    stopping: Cancel,
    reports: SyncSender<Message>,
    host: Option<Box<dyn Host>>,
    verifier: Option<Verifier>,
    version: Option<EtcdVersion>,
    /// The etcd process, if another unit than quorate's has started it.
    foreign_pid: Option<u32>,
    firewall_changed_at: Option<Instant>,
    ever_connected: bool,
    /// Counts the connections lost since the last job that ended.
    backoff: Backoff,
    interruptions: interruptions::Interruptions,
    /// When the current job started, excluding the time spent connecting.
    job_started_at: Instant,
    /// The last result, unless it had an obstacle, which may be gone by the next survey.
    readiness: Option<Answer<Readiness>>,
    tried_release: bool,
    relayed_archive: Option<RelayedArchive>,
    last_probe: by_hand::LastProbe,
    probes: Option<ProbeCache>,
    lock: node_lock::LockState,
}

impl Worker {
    /// Starts the thread; it ends when `jobs` closes.
    ///
    /// # Errors
    /// If a thread cannot be spawned.
    pub fn spawn(
        config: RunConfig,
        member: Member,
        connector: Arc<dyn Connector>,
        cancel: Cancel,
        stopping: Cancel,
        jobs: Receiver<Job>,
        reports: SyncSender<Message>,
    ) -> io::Result<JoinHandle<()>> {
        let lock = node_lock::LockState::new(&config);
        let mut worker = Self {
            config,
            member,
            connector,
            cancel,
            stopping,
            reports,
            host: None,
            verifier: None,
            version: None,
            foreign_pid: None,
            firewall_changed_at: None,
            ever_connected: false,
            backoff: Backoff::default(),
            interruptions: interruptions::Interruptions::default(),
            job_started_at: Instant::now(),
            readiness: None,
            tried_release: false,
            relayed_archive: None,
            last_probe: by_hand::LastProbe::default(),
            probes: None,
            lock,
        };

        let name = format!("node-{}", worker.member.name);
        thread::Builder::new().name(name).spawn(move || worker.run_jobs(&jobs))
    }

    fn run_jobs(&mut self, jobs: &Receiver<Job>) {
        while let Some(job) = self.next_job(jobs) {
            self.job_started_at = Instant::now();
            let work = interruptions::describe(&job);
            let result = catch_unwind(AssertUnwindSafe(|| self.run_job(job)))
                .unwrap_or_else(|panic| connection_lost(panic_message(panic.as_ref())));
            let result = self.track_disconnects(result);
            let result = self.interruptions.limit(work, result);

            let node = self.member.name.clone();
            let took_ms = millis(self.job_started_at.elapsed());
            // A closed channel means that the program is ending.
            if self.reports.send(Message::JobFinished(node, result, took_ms)).is_err() {
                return;
            }
        }
    }

    /// Waits for the next job, and keeps the node's lock meanwhile.
    fn next_job(&mut self, jobs: &Receiver<Job>) -> Option<Job> {
        loop {
            match jobs.recv_timeout(KEEP_ALIVE_INTERVAL) {
                Ok(job) => return Some(job),
                Err(RecvTimeoutError::Disconnected) => return None,
                // The next job notices a lost connection, and connects again.
                Err(RecvTimeoutError::Timeout) => self.keep_alive(),
            }
        }
    }

    /// Counts consecutive lost connections, and stops retrying at the limit.
    fn track_disconnects(&mut self, result: JobResult) -> JobResult {
        if matches!(result, JobResult::Disconnected { .. } | JobResult::Refused) {
            self.host = None;
        }
        let JobResult::Disconnected { reason, .. } = result else {
            self.backoff = Backoff::default();
            return result;
        };
        JobResult::Disconnected { reason, will_retry: self.backoff.record_loss() }
    }

    fn run_job(&mut self, job: Job) -> JobResult {
        let failed = match job {
            Job::Survey { delay, .. } => self.connect(delay),
            Job::Lock => self.connect(Duration::ZERO),
            _ => None,
        };
        if let Some(failed) = failed {
            return failed;
        }

        if job.is_mutating() || matches!(job, Job::CheckManualStep { .. }) {
            self.probes = None;
        }
        if job.is_mutating() {
            self.last_probe.wake();
        }
        let result = match job {
            Job::Survey { unreachable, hash_revision, .. } => {
                self.survey(&unreachable, hash_revision)
            }
            Job::Lock => self.lock_node(),
            Job::Unlock => Ok(self.unlock_node()),
            Job::Probe(tasks) => self.probe(&tasks),
            Job::Apply(task) => self.apply(&task),
            Job::CheckManualStep { step, tasks, fingerprint } => {
                self.check_manual_step(step, &tasks, fingerprint.as_deref())
            }
            Job::FindOpenSteps { tasks, only_if_changed } => {
                self.find_open_steps(&tasks, only_if_changed)
            }
            Job::Undo(task) => self.undo(&task),
            Job::FindCopy { to, missing } => self.find_copy(to, missing),
            Job::Fetch { to, debs } => self.fetch(to, &debs),
            Job::Verify(check) => self.verify(&check),
            Job::RenewDrillTimer(unit) => {
                // The next job notices a lost connection.
                let answers = self.run(&[&drill::renew_timer(unit)], &mut |_, _, _| {});
                let is_set = matches!(answers.as_deref(), Ok([answer]) if answer.status == 0);
                Ok(JobResult::DrillTimerRenewed { is_set })
            }
            Job::CollectEvidence { errors } => Ok(self.collect_evidence(&errors)),
        };
        result.unwrap_or_else(|error| self.report_host_error(error))
    }

    fn report_host_error(&self, error: HostError) -> JobResult {
        match error {
            HostError::Cancelled => JobResult::Cancelled,
            HostError::Flooded => {
                let reason = HostError::Flooded.to_string();
                let finding = failures::survey_failed(&self.member.name, &reason);
                self.emit(finding);
                JobResult::Refused
            }
            HostError::EtcdLogin(error) => {
                self.emit(failures::etcd_login(&self.member.name, error));
                JobResult::Refused
            }
            other => connection_lost(other.to_string()),
        }
    }

    fn emit(&self, event: impl Into<Event>) {
        // The channel closes only during shutdown.
        let _ = self.reports.send(Message::Event(event.into()));
    }

    /// Connects to the node, if necessary. Returns the reason if that failed.
    fn connect(&mut self, delay: Duration) -> Option<JobResult> {
        let connected = self.host.is_some();
        let wait = if connected { Duration::ZERO } else { self.backoff.delay() };
        if self.cancel.sleep(wait.max(delay)) {
            return Some(JobResult::Cancelled);
        }
        if connected {
            return None;
        }

        let started_at = Instant::now();
        self.emit(Event::Connecting { node: self.member.name.clone() });
        match self.connector.connect(&self.member, &self.cancel) {
            Ok(connection) => {
                self.use_connection(connection, started_at);
                None
            }
            Err(_) if self.cancel.is_cancelled() => Some(JobResult::Cancelled),
            // A machine that was reachable earlier may be rebooting.
            Err(failure) if failure.retryable && self.ever_connected => {
                Some(connection_lost(failure.reason))
            }
            Err(failure) => {
                self.emit(failure.finding);
                Some(JobResult::Refused)
            }
        }
    }

    fn use_connection(&mut self, connection: Connection, login_started_at: Instant) {
        let Connection { host, user, root, .. } = connection;
        self.host = Some(if self.config.policy.extends_timeouts {
            patience::adapt(host, login_started_at.elapsed())
        } else {
            host
        });
        self.lock.held = false;
        self.ever_connected = true;

        self.emit(Event::Connected {
            node: self.member.name.clone(),
            user,
            root: root.to_string(),
            host: self.member.host(),
            took_ms: millis(login_started_at.elapsed()),
        });
        self.job_started_at = Instant::now();
    }

    fn run(
        &mut self,
        scripts: &[&Script],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let texts: Vec<_> = scripts.iter().map(|s| self.config.vault.fill_placeholder(s)).collect();
        let calls: Vec<_> = scripts
            .iter()
            .zip(&texts)
            .map(|(script, text)| Call {
                script: text.reveal(),
                as_root: true,
                timeout: script.timeout(),
            })
            .collect();

        let answers = self.host.as_mut().ok_or_else(not_connected)?.run(&calls, sink);
        // After an error the shell is discarded, which releases the lock.
        self.lock.held &= answers.is_ok();
        answers
    }
}

fn connection_lost(reason: String) -> JobResult {
    JobResult::Disconnected { reason, will_retry: true }
}

fn not_connected() -> HostError {
    HostError::Lost { reason: "not connected".to_owned() }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn panic_message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().copied();
    let text = text.or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    format!("internal error: {}; please report it", text.unwrap_or("no message"))
}
