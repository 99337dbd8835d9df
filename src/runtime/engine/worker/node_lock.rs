//! Locks a node before it is changed. If another run has locked it, this one waits a while, and then
//! fails.

use std::{
    env,
    time::{Duration, Instant},
};

use rustix::{
    io::Errno,
    process::{Pid, getpid, test_kill_process},
};

use super::{Worker, not_connected};
use crate::{
    base::units::{TimeStyle, utc_time},
    logic::{
        record::Event,
        script::Script,
        steps::node_lock::{Holder, LOCK_TIMEOUT, NodeLock, RETRY_INTERVAL, parse_holder},
    },
    runtime::{
        engine::{config::RunConfig, diagnose::failures, job::JobResult},
        ssh::{Call, HostError, ScriptOutput},
    },
};

/// Two runs that start together may each lock some nodes. The earlier one waits longer, and wins.
const EARLIER_RUN_TIMEOUT: Duration = Duration::from_secs(30);
/// An interrupted run may have left apt running, which can take this long.
const INTERRUPTED_RUN_TIMEOUT: Duration = Duration::from_mins(10);
/// A node that has missed the end of a run, in an outage, gives up its lock within this time.
const ENDED_RUN_TIMEOUT: Duration = Duration::from_secs(90);
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct LockState {
    lock: NodeLock,
    /// The run may change the node, so it needs the lock.
    pub(super) required: bool,
    /// This connection has the lock.
    pub(super) held: bool,
}

impl LockState {
    pub(super) fn new(config: &RunConfig) -> Self {
        let required = config.is_mutating() && config.approved;
        Self { lock: identity(config), required, held: false }
    }

    /// The script that locks the node, if it should run with the survey.
    pub(super) fn script_for_survey(&self) -> Option<Script> {
        (self.required && !self.held).then(|| self.lock.acquire())
    }
}

/// How a run identifies itself on the nodes that it locks.
fn identity(config: &RunConfig) -> NodeLock {
    let user = ["SUDO_USER", "USER", "LOGNAME"].iter().find_map(|name| env::var(name).ok());
    let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let run = format!("{:0>16}-{}-{host}", config.nonce, std::process::id());
    NodeLock { run, user: user.unwrap_or_default(), host, cluster: config.cluster.name.clone() }
}

/// Whether another run on this computer is over. A process, such as an open screen, has one run at a time.
fn has_ended(run: &NodeLock) -> bool {
    let pid = run.run.split('-').nth(1).and_then(|pid| Pid::from_raw(pid.parse().ok()?));
    pid.is_some_and(|pid| pid == getpid() || test_kill_process(pid) == Err(Errno::SRCH))
}

fn timeout_for(lock: &NodeLock, holder: &Holder) -> Duration {
    match holder {
        Holder { disconnected: true, .. } => INTERRUPTED_RUN_TIMEOUT,
        Holder { owner, .. } if owner.host == lock.host && has_ended(owner) => ENDED_RUN_TIMEOUT,
        Holder { owner, .. } if lock.run < owner.run => EARLIER_RUN_TIMEOUT,
        Holder { .. } => LOCK_TIMEOUT,
    }
}

fn waiting_activity(holder: &Holder) -> String {
    let NodeLock { user, host, .. } = &holder.owner;
    let programs: String =
        holder.program.iter().map(|name| format!("; its {name} is still running")).collect();
    format!("waiting for the run that {user} began on {host}{programs}")
}

impl Worker {
    /// Keeps the lock from expiring.
    pub(super) fn keep_alive(&mut self) {
        let Some(host) = self.host.as_mut().filter(|_| self.lock.held) else { return };
        let no_op = Call { script: b"", as_root: true, timeout: KEEP_ALIVE_TIMEOUT };
        if host.run(&[no_op], &mut |_, _, _| {}).is_err() {
            // The next job notices, and connects again.
            self.host = None;
        }
    }

    pub(super) fn lock_node(&mut self) -> Result<JobResult, HostError> {
        self.lock.required = true;
        Ok(self.ensure_locked()?.unwrap_or(JobResult::Locked))
    }

    pub(super) fn unlock_node(&mut self) -> JobResult {
        if self.lock.held && self.run(&[&self.lock.lock.release()], &mut |_, _, _| {}).is_err() {
            // The lock ends with the connection.
            self.host = None;
        }
        self.lock.held = false;
        JobResult::Unlocked
    }

    /// Locks the node unless this connection holds the lock. Returns `Some` if locking failed.
    pub(super) fn ensure_locked(&mut self) -> Result<Option<JobResult>, HostError> {
        if self.lock.held || !self.lock.required {
            return Ok(None);
        }
        let answers = self.run(&[&self.lock.lock.acquire()], &mut |_, _, _| {})?;
        self.wait_for_lock(answers.first().ok_or_else(not_connected)?)
    }

    /// Retries the lock until the timeout, given the first attempt's output. Returns `Some` if
    /// locking failed.
    pub(super) fn wait_for_lock(
        &mut self,
        first: &ScriptOutput,
    ) -> Result<Option<JobResult>, HostError> {
        let node = self.member.name.clone();
        let lock = self.lock.lock.clone();
        let started_at = Instant::now();

        let mut output = first.clone();
        let mut announced = None;
        while output.status != 0 {
            let conflict = |finding| Ok(Some(JobResult::LockConflict(Box::new(finding))));
            let Some(holder) = parse_holder(&output.stdout) else {
                let error = output.stderr.lines().last().unwrap_or("no output");
                return conflict(failures::lock_failed(&node, error));
            };
            if started_at.elapsed() >= timeout_for(&lock, &holder) {
                let since = utc_time(jiff::Timestamp::now() - holder.held_for, TimeStyle::Minute);
                return conflict(failures::node_locked(&node, &holder, &format!("{since} UTC")));
            }

            let activity = waiting_activity(&holder);
            if announced.replace(activity.clone()).as_ref() != Some(&activity) {
                self.emit(Event::Waiting { node: node.clone(), activity });
            }

            if self.cancel.sleep(RETRY_INTERVAL) {
                return Err(HostError::Cancelled);
            }
            let mut outputs = self.run(&[&lock.acquire()], &mut |_, _, _| {})?;
            output = outputs.pop().ok_or_else(not_connected)?;
        }

        self.lock.held = true;
        Ok(None)
    }
}
