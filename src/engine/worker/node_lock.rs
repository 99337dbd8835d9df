//! Locks a node before it is changed. If another run has locked it, this one waits a while, and then
//! fails.

use std::{
    env,
    time::{Duration, Instant},
};

use super::{Worker, gone};
use crate::{
    engine::{config::RunConfig, diagnose::failures, job::Done},
    event::RunEvent,
    ssh::{Answer, Call, HostError},
    steps::{
        Script,
        node_lock::{Holder, NodeLock, holder},
    },
};

/// How long to wait for another run's lock. A killed run loses its lock within this time.
const PATIENCE: Duration = Duration::from_secs(3);
/// Two runs that start together may each lock some nodes. The earlier one waits longer, and wins.
const FIRST: Duration = Duration::from_secs(30);
/// An interrupted run may have left apt running, which can take this long.
const ENDS: Duration = Duration::from_mins(10);
const EVERY: Duration = Duration::from_millis(300);
const IDLE: Duration = Duration::from_secs(10);

pub(super) struct State {
    own: NodeLock,
    /// The run may change the node, so it needs the lock.
    wanted: bool,
    /// This connection has the lock.
    pub(super) held: bool,
}

impl State {
    pub(super) fn new(config: &RunConfig) -> Self {
        let user = ["SUDO_USER", "USER", "LOGNAME"].iter().find_map(|name| env::var(name).ok());
        let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
        let run = format!("{:0>16}-{}-{host}", config.nonce, std::process::id());
        let (user, cluster) = (user.unwrap_or_default(), config.cluster.name.clone());
        let own = NodeLock { run, user, host, cluster };
        Self { own, wanted: config.changes() && config.go, held: false }
    }

    /// The script that locks the node, if it should run with the survey.
    pub(super) fn taken_with_survey(&self) -> Option<Script> {
        (self.wanted && !self.held).then(|| self.own.take())
    }

    fn patience(&self, holder: &Holder) -> Duration {
        match holder {
            Holder { ends: true, .. } => ENDS,
            Holder { by, .. } if self.own.run < by.run => FIRST,
            Holder { .. } => PATIENCE,
        }
    }
}

impl Worker {
    /// Keeps the connection and the lock alive.
    pub(super) fn keep_alive(&mut self) {
        let Some(host) = &mut self.host else { return };
        if !self.lock.held {
            let _ = host.keep_alive();
            return;
        }
        let no_op = Call { text: b"", root: true, limit: IDLE };
        if host.run(&[no_op], &mut |_, _, _| {}).is_err() {
            // The next job notices, and connects again.
            self.host = None;
        }
    }

    pub(super) fn lock_node(&mut self) -> Result<Done, HostError> {
        self.lock.wanted = true;
        Ok(self.has_node()?.unwrap_or(Done::Locked))
    }

    pub(super) fn unlock_node(&mut self) -> Result<Done, HostError> {
        // The lock ends with the connection.
        if self.host.is_some() {
            self.run(&[&self.lock.own.release()], &mut |_, _, _| {})?;
        }
        self.lock.held = false;
        Ok(Done::Unlocked)
    }

    /// Locks the node unless this connection holds the lock. Returns `Some` if locking failed.
    pub(super) fn has_node(&mut self) -> Result<Option<Done>, HostError> {
        if self.lock.held || !self.lock.wanted {
            return Ok(None);
        }
        let answers = self.run(&[&self.lock.own.take()], &mut |_, _, _| {})?;
        self.waits_for_node(answers.first().ok_or_else(gone)?)
    }

    /// Retries the lock until the timeout, given the first attempt's output. Returns `Some` if
    /// locking failed.
    pub(super) fn waits_for_node(&mut self, first: &Answer) -> Result<Option<Done>, HostError> {
        let started_at = Instant::now();
        let mut output = first.clone();
        let mut announced = false;
        while output.status != 0 {
            let Some(holder) = holder(&output.stdout) else {
                let reason = output.stderr.lines().last().unwrap_or("it says nothing").to_owned();
                let finding = failures::no_lock(&self.member.name, &reason);
                return Ok(Some(Done::KeptOut(Box::new(finding))));
            };
            if started_at.elapsed() >= self.lock.patience(&holder) {
                let since = jiff::Timestamp::now() - holder.since;
                let since = since.strftime("%H:%M UTC").to_string();
                let finding = failures::at_work(&self.member.name, &holder, &since);
                return Ok(Some(Done::KeptOut(Box::new(finding))));
            }
            if !std::mem::replace(&mut announced, true) {
                let NodeLock { user, host, .. } = &holder.by;
                let activity = format!("waiting for the run that {user} began on {host}");
                self.tell(RunEvent::Waiting { node: self.member.name.clone(), doing: activity });
            }
            if self.cancel.sleep(EVERY) {
                return Err(HostError::Cancelled);
            }
            let take = self.lock.own.take();
            output = self.run(&[&take], &mut |_, _, _| {})?.pop().ok_or_else(gone)?;
        }
        self.lock.held = true;
        Ok(None)
    }
}
