//! One thread per node, which owns the connection and runs one job at a time. A panic in a job
//! fails only that node.

mod former_member;
mod interruptions;
mod node_lock;
mod output;
mod patience;
mod peer_copy;
mod progress;
mod transfer;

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

use self::{output::TaskOutput, progress::ProgressFilter};
use super::{
    config::RunConfig,
    connector::{Connection, Connector},
    diagnose::failures,
    exec::output_lines,
    job::{Job, JobResult, VerifyCheck},
    message::Message,
    observe::{
        self,
        examine::{Examination, ProbeCache},
    },
    scheduler::manual_step,
    verify::{self, Verifier},
};
use crate::{
    cluster::{EtcdVersion, Member, MemberName, releases},
    event::{Intent, Observation, RunEvent, Step, TaskOutcome},
    logic::{
        diagnose::{
            self,
            evidence::{self, Evidence},
        },
        findings::{self, Diagnosis, Key, values},
        record::{
            Detail, Entry,
            mistake::{Mistake, Work},
        },
        script::{Script, Task, task::probe_passed, task_name},
        steps::{
            self, NodeContext, SurveyedNode, install::tarball::RelayedArchive, start,
            verify::measurement::Measurement,
        },
        survey::{Facts, ParseFactsError, readiness::Readiness},
        training::feedback::Feedback,
    },
    runtime::ssh::{Call, Cancel, Host, HostError, ScriptOutput, Stream},
};

const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(5);
/// A node fails after this many consecutive lost connections.
const MAX_DISCONNECTS: u32 = 8;
/// An average over fewer disk flushes is not meaningful.
const MIN_FLUSH_SAMPLES: u64 = 100;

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
    /// Connections lost since the last job that ended.
    disconnects: u32,
    interruptions: interruptions::Interruptions,
    /// When the current job started, excluding the time spent connecting.
    job_started_at: Instant,
    /// The last result, unless it had an obstacle, which may be gone by the next survey.
    readiness: Option<Readiness>,
    tried_release: bool,
    relayed_archive: Option<RelayedArchive>,
    last_probe: manual_step::LastProbe,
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
            disconnects: 0,
            interruptions: interruptions::Interruptions::default(),
            job_started_at: Instant::now(),
            readiness: None,
            tried_release: false,
            relayed_archive: None,
            last_probe: manual_step::LastProbe::default(),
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

    /// Waits for the next job, sending keepalives meanwhile: hardened servers close idle
    /// connections (`ClientAliveInterval`, `sshd_config(5)`).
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
            self.disconnects = 0;
            return result;
        };

        self.disconnects += 1;
        let will_retry = self.disconnects < MAX_DISCONNECTS;
        if !will_retry {
            self.disconnects = 0;
        }
        JobResult::Disconnected { reason, will_retry }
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

        if job.is_mutating() || matches!(job, Job::CheckManualStep(..)) {
            self.probes = None;
        }
        let result = match job {
            Job::Survey { unreachable, hash_revision, .. } => {
                self.survey(&unreachable, hash_revision)
            }
            Job::Lock => self.lock_node(),
            Job::Unlock => Ok(self.unlock_node()),
            Job::Probe(tasks) => self.probe(&tasks),
            Job::Apply(task) => self.apply(&task),
            Job::CheckManualStep(step, tasks) => self.check_manual_step(step, &tasks),
            Job::Undo(task) => self.undo(&task),
            Job::FindCopy { to, missing } => self.find_copy(to, missing),
            Job::Fetch { to, debs } => self.fetch(to, &debs),
            Job::Verify(check) => self.verify(&check),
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

    fn emit(&self, entry: impl Into<Entry>) {
        // The channel closes only during shutdown.
        let _ = self.reports.send(Message::Event(entry.into()));
    }

    /// Connects to the node, if necessary. Returns the reason if that failed.
    fn connect(&mut self, delay: Duration) -> Option<JobResult> {
        let connected = self.host.is_some();
        let wait = if connected { Duration::ZERO } else { reconnect_delay(self.disconnects) };
        if self.cancel.sleep(wait.max(delay)) {
            return Some(JobResult::Cancelled);
        }
        if connected {
            return None;
        }

        let started_at = Instant::now();
        self.emit(RunEvent::Connecting { node: self.member.name.clone() });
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
        self.host = Some(if self.config.practice {
            patience::adapt(host, login_started_at.elapsed())
        } else {
            host
        });
        self.lock.held = false;
        self.ever_connected = true;

        self.emit(RunEvent::Connected {
            node: self.member.name.clone(),
            user,
            root: root.to_string(),
            host: self.member.host(),
            took_ms: millis(login_started_at.elapsed()),
        });
        self.job_started_at = Instant::now();
    }

    fn survey(
        &mut self,
        unreachable: &[MemberName],
        hash_revision: Option<u64>,
    ) -> Result<JobResult, HostError> {
        let lock = self.lock.script_for_survey();
        let (locked, mut surveyed) = self.survey_after(lock.as_ref())?;
        if let Some(locked) = &locked {
            if let Some(conflict) = self.wait_for_lock(locked)? {
                return Ok(conflict);
            }
            // A survey taken while another run held the lock is stale.
            if locked.status != 0 {
                (_, surveyed) = self.survey_after(None)?;
            }
        }

        let client_address = self.config.vault.spec().client_addresses.get(&self.member.name);
        let mut surveyed = match surveyed {
            Ok(surveyed) => surveyed.with_client_address(client_address.copied()),
            Err(error) => return Ok(connection_lost(format!("the survey {error}"))),
        };
        surveyed.inputs.request = Arc::clone(&self.config.request);

        self.examine(&mut surveyed, unreachable, hash_revision)?;
        if matches!(self.config.intent, Intent::Up | Intent::Check) {
            surveyed.facts.obstacles.readiness = self.probe_readiness(&surveyed.facts)?;
        }
        self.check_release_download(&mut surveyed)?;

        self.version = surveyed.facts.installed;
        let process = surveyed.facts.process.as_ref().filter(|process| process.is_foreign());
        self.foreign_pid = process.map(|process| process.pid);
        // The tasks will be new, and have not been checked.
        self.last_probe = manual_step::LastProbe::default();

        self.report_survey(&surveyed);
        Ok(JobResult::Surveyed(Box::new(surveyed)))
    }

    /// See [`observe::survey_after`].
    fn survey_after(
        &mut self,
        first: Option<&Script>,
    ) -> Result<(Option<ScriptOutput>, Result<SurveyedNode, ParseFactsError>), HostError> {
        let host = self.host.as_mut().ok_or_else(not_connected)?;
        let etcd = self.config.vault.etcd();
        observe::survey_after(first, host.as_mut(), &self.config.cluster, &self.member, etcd)
    }

    fn examine(
        &mut self,
        surveyed: &mut SurveyedNode,
        unreachable: &[MemberName],
        hash_revision: Option<u64>,
    ) -> Result<(), HostError> {
        let Some(host) = &mut self.host else { return Ok(()) };
        let Some(files) = self.config.vault.files_for(&self.member.name) else { return Ok(()) };
        let known = self.config.known_cluster();
        let examination = Examination {
            cluster: &self.config.cluster,
            member: &self.member,
            files,
            vault: Some(&self.config.vault),
            known: known.as_ref(),
            unreachable,
            intent: self.config.intent,
        };

        examination.run(host.as_mut(), surveyed, &mut self.probes)?;
        if let Some(revision) = hash_revision {
            examination.hash_data(host.as_mut(), &mut surveyed.facts, revision);
        }
        Ok(())
    }

    /// Tests the download only before the first change. Later, the install step reports failures.
    fn check_release_download(&mut self, surveyed: &mut SurveyedNode) -> Result<(), HostError> {
        if self.config.intent == Intent::Up && !self.tried_release {
            let host = self.host.as_mut().ok_or_else(not_connected)?;
            observe::check_release_download(
                host.as_mut(),
                &self.config.cluster,
                &self.member,
                surveyed,
                &self.stopping,
            )?;
            self.tried_release = true;
            self.relayed_archive = surveyed.inputs.relayed_archive.take();
        }

        surveyed.inputs.relayed_archive.clone_from(&self.relayed_archive);
        Ok(())
    }

    fn report_survey(&self, surveyed: &SurveyedNode) {
        if let Some(files) = self.config.vault.files_for(&self.member.name) {
            let node = NodeContext::new(&self.config.cluster, &self.member, files, surveyed);
            let what = Observation::Node(steps::preflight::summarize(&node));
            let detail = surveyed.facts.running.as_ref().map(|etcd| Detail::Leadership {
                id: etcd.id,
                leader: etcd.leader,
                version: etcd.version,
            });
            self.emit(Entry { event: RunEvent::Seen { what }, detail: detail.map(Box::new) });
        }

        if let Some((count, ms)) = surveyed.facts.flushes
            && count >= MIN_FLUSH_SAMPLES
        {
            let node = self.member.name.clone();
            let average_us = ms * 1000 / count;
            self.emit(RunEvent::Seen { what: Observation::Flush { node, average_us } });
        }
    }

    fn probe_readiness(&mut self, facts: &Facts) -> Result<Readiness, HostError> {
        if let Some(readiness) = &self.readiness {
            return Ok(readiness.clone());
        }

        let host = self.host.as_mut().ok_or_else(not_connected)?;
        let known = self.config.known_cluster();
        let cluster = &self.config.cluster;
        let readiness =
            observe::probe_readiness(host.as_mut(), cluster, &self.member, facts, known.as_ref())?;
        if !readiness.has_obstacle() {
            self.readiness = Some(readiness.clone());
        }
        Ok(readiness)
    }

    fn probe(&mut self, tasks: &[Task]) -> Result<JobResult, HostError> {
        let tasks: Vec<_> = tasks.iter().filter(|task| task.former_member.is_none()).collect();
        let answers = self.run_probes(&tasks)?;

        let mut completed = Vec::new();
        let node = &self.member.name;
        let is_mutating = self.config.is_mutating();
        for (task, answer) in tasks.iter().zip(answers) {
            let passed = answer.status == 0 || (!is_mutating && probe_passed(answer.status));
            let task = task.id.clone();
            let probe_output = output_lines(&answer);
            self.emit(RunEvent::Probed {
                node: node.clone(),
                task: task.clone(),
                holds: passed,
                says: probe_output.clone(),
            });

            let outcome = if passed {
                completed.push(task.clone());
                TaskOutcome::Unchanged
            } else if is_mutating {
                continue;
            } else {
                TaskOutcome::Differs { says: probe_output }
            };
            let took_ms = millis(answer.duration);
            self.emit(RunEvent::TaskEnded { node: node.clone(), task, outcome, took_ms });
        }
        Ok(JobResult::Probed(completed))
    }

    /// Returns the output of each task's probe. Those that the survey has just run do not run again.
    fn run_probes(&mut self, tasks: &[&Task]) -> Result<Vec<ScriptOutput>, HostError> {
        let cached: Vec<_> =
            tasks.iter().map(|task| self.probes.as_ref()?.recent_output(task)).collect();

        let uncached = tasks.iter().zip(&cached).filter(|(_, answer)| answer.is_none());
        let scripts: Vec<_> = uncached.map(|(task, _)| &task.probe).collect();
        let fresh =
            if scripts.is_empty() { Vec::new() } else { self.run(&scripts, &mut |_, _, _| {})? };

        let mut fresh = fresh.into_iter();
        Ok(cached.into_iter().map_while(|answer| answer.or_else(|| fresh.next())).collect())
    }

    fn apply(&mut self, task: &Task) -> Result<JobResult, HostError> {
        if let Some(former) = &task.former_member {
            return Ok(self.apply_on_former_member(task, former));
        }
        // A drill can follow a check, which has locked nothing.
        self.lock.required |= task.id.step == Step::Drill;
        if let Some(conflict) = self.ensure_locked()? {
            return Ok(conflict);
        }

        let node = self.member.name.clone();
        let id = task.id.clone();
        self.emit(RunEvent::TaskStarted { node: node.clone(), task: id.clone() });
        let started_at = Instant::now();
        let answers = self.run_task(task).and_then(|answers| self.reprobe_start(task, answers));

        let outcome = match answers.as_deref() {
            Ok([change, probe]) if change.status == 0 && probe.status == 0 => {
                self.fetch_snapshot(task)
            }
            Ok([change, probe]) => self.explain_failure(task, change, probe, started_at.elapsed()),
            Ok(_) => return Ok(connection_lost("an answer is missing".to_owned())),
            Err(error @ HostError::TimedOut { .. }) => {
                tracing::info!(%node, task = %id, "task: timed out");
                // A failed start is explained once all nodes can be compared.
                if id.step != Step::Start {
                    let values = values!(task = task.title);
                    self.emit(findings::found(Key::CONNECTION_LOST_TIMEOUT, Some(&node), values));
                }
                TaskOutcome::Failed { error: error.to_string(), tail: Vec::new() }
            }
            Err(HostError::UploadFailed(reason)) => {
                tracing::info!(%node, task = %id, "task: upload failed");
                TaskOutcome::Failed { error: reason.clone(), tail: Vec::new() }
            }
            Err(HostError::Cancelled) => TaskOutcome::Stopped,
            Err(error) => return Err(error.clone()),
        };

        if id.name == task_name::FIREWALL {
            self.firewall_changed_at = Some(Instant::now());
        }
        let took_ms = millis(started_at.elapsed());
        self.emit(RunEvent::TaskEnded { node, task: id, outcome: outcome.clone(), took_ms });
        Ok(JobResult::Applied(outcome))
    }

    /// Runs a task's change and its probe in one round trip, and reports the change's output.
    fn run_task(&mut self, task: &Task) -> Result<Vec<ScriptOutput>, HostError> {
        self.upload(task)?;

        let node = self.member.name.clone();
        let reports = self.reports.clone();
        let mut filter = ProgressFilter::default();
        let mut output = TaskOutput::new(node.clone(), task.id.clone(), reports.clone());
        let answers = self.run(&[&task.change, &task.probe], &mut |index, _, line| {
            let is_probe = index > 0;
            match steps::install::parse_progress(line) {
                _ if is_probe => {}
                Some((percent, doing)) if filter.should_emit(percent, &doing) => {
                    let node = node.clone();
                    let event = RunEvent::Progress { node, task: task.id.clone(), percent, doing };
                    let _ = reports.send(Message::Event(event.into()));
                }
                Some(_) => {}
                None => output.push(line),
            }
        });
        output.finish();
        answers
    }

    /// If etcd was started but its probe has failed, waits for the process and probes it again.
    fn reprobe_start(
        &mut self,
        task: &Task,
        mut answers: Vec<ScriptOutput>,
    ) -> Result<Vec<ScriptOutput>, HostError> {
        if let [change, probe] = answers.as_mut_slice()
            && change.status == 0
            && probe.status != 0
            && task.id.name == task_name::STARTED
        {
            let scripts = [&start::await_environment(), &task.probe];
            *probe = self.run(&scripts, &mut |_, _, _| {})?.pop().ok_or_else(not_connected)?;
        }
        Ok(answers)
    }

    /// Builds a failed task's outcome, and emits findings for any known errors in its output.
    fn explain_failure(
        &mut self,
        task: &Task,
        change: &ScriptOutput,
        probe: &ScriptOutput,
        took: Duration,
    ) -> TaskOutcome {
        tracing::info!(
            node = %self.member.name,
            task = %task.id,
            exit_code = change.status,
            probe_exit_code = probe.status,
            "task: failed"
        );

        let mut output = output_lines(change);
        steps::install::apt::drop_outlasted_locks(&task.change, took, &mut output);
        let error = if change.status == 0 {
            output.extend(output_lines(probe));
            "the command succeeded, but the check still fails".to_owned()
        } else {
            format!("the command failed with status {}", change.status)
        };

        if let Some(finding) = diagnose::task_output::announced_failure(&self.member.name, &output)
        {
            self.emit(finding);
            return TaskOutcome::Failed { error, tail: Vec::new() };
        }

        if task.id.step == Step::Start {
            let journal = diagnose::failed_start_log();
            if let Ok(answers) = self.run(&[&journal], &mut |_, _, _| {}) {
                // Only the last lines are shown. If the command has succeeded, the probe has the reason.
                let at = if change.status == 0 { 0 } else { output.len() };
                output.splice(at..at, answers.iter().flat_map(output_lines));
            }
        } else {
            // A failed start is explained later, once all nodes can be compared.
            let texts: Vec<_> = output.iter().map(String::as_str).collect();
            for finding in findings::journal(&self.member.name, &texts) {
                self.emit(finding);
            }
        }
        if task.id.step == Step::Install {
            self.resurvey();
        }

        // The diagnosis of a start reads its whole log.
        let kept = if task.id.step == Step::Start { 100 } else { 20 };
        let tail = output.split_off(output.len().saturating_sub(kept));
        TaskOutcome::Failed { error, tail }
    }

    /// Checks what the user has done, and reports what has changed since the last check.
    fn check_manual_step(&mut self, step: Step, tasks: &[Task]) -> Result<JobResult, HostError> {
        let mistake_probe = diagnose::common_mistakes::probe(step);
        let scripts: Vec<_> = tasks.iter().map(|task| &task.probe).chain(&mistake_probe).collect();
        let answers = self.run(&scripts, &mut |_, _, _| {})?;

        let mut first_open = None;
        let mut output = Vec::new();
        for (task, answer) in tasks.iter().zip(&answers) {
            let passed = answer.status == 0;
            if !passed && first_open.is_none() {
                first_open = Some(task.id.clone());
            }
            let probe_output = output_lines(answer);
            self.report_manual_task(step, task, passed, &probe_output);
            output.extend(probe_output);
        }

        let mistake_output = answers.get(tasks.len()).map(output_lines).unwrap_or_default();
        self.report_common_mistakes(step, &output, &mistake_output);
        Ok(JobResult::ManualStepChecked(first_open))
    }

    /// Reports a probe's result, if it has changed since the last check.
    fn report_manual_task(&mut self, step: Step, task: &Task, passed: bool, output: &[String]) {
        let earlier_mistakes = Feedback(self.last_probe.output(&task.id)).mistakes();
        if !self.last_probe.update_task(&task.id, passed, output) {
            return;
        }

        let node = &self.member.name;
        self.emit(RunEvent::Probed {
            node: node.clone(),
            task: task.id.clone(),
            holds: passed,
            says: output.to_vec(),
        });

        // One edit is one mistake, however many lines it gets wrong.
        let mut reasons = Feedback(output).mistakes().into_iter();
        if let Some(reason) = reasons.find(|reason| !earlier_mistakes.contains(reason)) {
            let work = Work::Step { step, task: Some(task.id.name.clone()) };
            self.emit(Mistake { node: node.clone(), work, reason });
        }
    }

    /// Ends a check of a manual step. The event lists the mistakes only if they have changed.
    fn report_common_mistakes(
        &mut self,
        step: Step,
        probe_output: &[String],
        mistake_output: &[String],
    ) {
        let cluster = &self.config.cluster;
        let mistakes =
            diagnose::common_mistakes::find(cluster, &self.member, probe_output, mistake_output);
        let mistakes = mistakes.into_iter().map(|found| found.for_cluster(&self.config.argument));
        let mistakes = self.last_probe.update_findings(step, mistakes.collect());

        let node = self.member.name.clone();
        // In the other steps, the probes themselves tell a mistake from a task that is still open.
        if step == Step::Start {
            for found in mistakes.iter().flatten().filter(|found| found.is_blocker()) {
                let work = Work::Step { step, task: None };
                self.emit(Mistake { node: node.clone(), work, reason: found.local_headline() });
            }
        }

        let wrong = mistakes.as_ref().map(|all| all.iter().map(Diagnosis::finding).collect());
        let detail = mistakes.map(|diagnoses| {
            let local_headlines = diagnoses.iter().map(Diagnosis::local_headline).collect();
            Box::new(Detail::Mistakes { diagnoses, local_headlines })
        });
        self.emit(Entry { event: RunEvent::Watched { node, step, wrong }, detail });
    }

    fn undo(&mut self, task: &Task) -> Result<JobResult, HostError> {
        let node = self.member.name.clone();
        let id = task.id.clone();
        let started_at = Instant::now();
        let Some(undo) = &task.undo else { return Ok(JobResult::Undone(TaskOutcome::Unchanged)) };
        if let Some(conflict) = self.ensure_locked()? {
            return Ok(conflict);
        }

        let mut output = TaskOutput::new(node.clone(), id.clone(), self.reports.clone());
        let answers = self.run(&[undo], &mut |_, _, line| output.push(line));
        output.finish();

        let answers = answers?;
        let answer = answers.first().ok_or_else(not_connected)?;
        let outcome = if answer.status == 0 {
            TaskOutcome::Changed
        } else {
            tracing::info!(%node, task = %id, exit_code = answer.status, "task: undo failed");
            let error = format!("undoing it failed with status {}", answer.status);
            TaskOutcome::Failed { error, tail: output_lines(answer) }
        };
        let reported = outcome.clone();
        let took_ms = millis(started_at.elapsed());
        self.emit(RunEvent::TaskUndone { node, task: id, outcome: reported, took_ms });
        Ok(JobResult::Undone(outcome))
    }

    fn verify(&mut self, check: &VerifyCheck) -> Result<JobResult, HostError> {
        if self.verifier.is_none() {
            match Verifier::new(&self.config, &self.member) {
                Ok(verifier) => self.verifier = Some(verifier),
                Err(finding) => {
                    self.emit(*finding);
                    return Ok(JobResult::Failed);
                }
            }
        }

        let surveyed_pid = self.probes.as_ref().and_then(ProbeCache::active_pid);
        let active_pid = self.foreign_pid.or(surveyed_pid);
        let (Some(verifier), Some(host)) = (&self.verifier, &mut self.host) else {
            return Err(not_connected());
        };
        let version = self.version.unwrap_or(releases::ASSUMED);
        let connect = || Some(self.connector.connect(&self.member, &self.cancel).ok()?.host);
        let firewall_changed_at = self.firewall_changed_at;
        let node =
            verify::NodeConnection { host, reconnect: &connect, active_pid, firewall_changed_at };

        let mut measurement = Measurement::default();
        let result = verifier.run_check(
            check,
            version,
            node,
            &self.cancel,
            &mut measurement,
            &mut |event| {
                let _ = self.reports.send(Message::Event(event));
            },
        )?;

        if matches!(check, VerifyCheck::Member(_)) || measurement.failure.is_some() {
            let _ = self.reports.send(Message::Measured(self.member.name.clone(), measurement));
        }
        Ok(result)
    }

    /// The verdict does not depend on evidence, so a node that does not answer is just left out.
    fn collect_evidence(&mut self, errors: &[String]) -> JobResult {
        let script = evidence::script(&self.config.cluster, &self.member, errors);
        let output = self.run(&[&script], &mut |_, _, _| {}).ok().and_then(|mut all| all.pop());
        let parse = |output: &str| Evidence::parse(&self.config.cluster, &self.member, output);
        JobResult::Evidence(output.map(|output| parse(&output.stdout).into()))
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

/// Exponential backoff. The delays add up to about a minute, enough for a reboot.
fn reconnect_delay(losses: u32) -> Duration {
    match losses {
        0 | 1 => Duration::ZERO,
        n => Duration::from_secs(1 << (n - 2).min(5)),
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
