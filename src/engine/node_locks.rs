//! Holds the locks of all nodes for a command that changes them without workers.

use std::{
    env,
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use super::{Connector, RunConfig, diagnose::failures};
use crate::{
    cluster::{Member, MemberName},
    findings::Diagnosis,
    script::Script,
    ssh::{Call, Cancel, Host, HostError, ScriptOutput},
    steps::node_lock::{Holder, LOCK_TIMEOUT, NodeLock, RETRY_INTERVAL, parse_holder},
};

/// Well below the time after which an idle connection loses its lock.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(10);

/// The locks have connections of their own, because the others are busy or idle while data is copied.
pub struct NodeLocks(Option<(Sender<()>, JoinHandle<()>)>);

impl NodeLocks {
    /// Locks the nodes in the file's order, so that one of two simultaneous runs gets them all.
    ///
    /// # Errors
    /// If another run has a node, or it cannot be locked.
    pub fn acquire(config: &RunConfig, connector: &dyn Connector) -> Result<Self, Box<Diagnosis>> {
        let lock = identity(config);
        let (acquire, release) = (lock.acquire(), lock.release());
        let hosts = config.cluster.members.iter().map(|member| take(member, connector, &acquire));
        let mut hosts = hosts.collect::<Result<Vec<_>, _>>()?;
        let (owner, dropped) = mpsc::channel();
        let holder = thread::spawn(move || {
            // A node that is lost fails the command through its other connection.
            let mut run_on_all = |script: &Script| {
                hosts.retain_mut(|host| run(host.as_mut(), script).is_ok());
            };
            while dropped.recv_timeout(RENEWAL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                run_on_all(&acquire);
            }
            run_on_all(&release);
        });
        Ok(Self(Some((owner, holder))))
    }
}

impl Drop for NodeLocks {
    fn drop(&mut self) {
        if let Some((owner, holder)) = self.0.take() {
            drop(owner);
            drop(holder.join());
        }
    }
}

/// How a run identifies itself on the nodes that it locks.
pub(super) fn identity(config: &RunConfig) -> NodeLock {
    let user = ["SUDO_USER", "USER", "LOGNAME"].iter().find_map(|name| env::var(name).ok());
    let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let run = format!("{:0>16}-{}-{host}", config.nonce, std::process::id());
    NodeLock { run, user: user.unwrap_or_default(), host, cluster: config.cluster.name.clone() }
}

pub(super) fn conflict(node: &MemberName, holder: &Holder) -> Diagnosis {
    let since = jiff::Timestamp::now() - holder.held_for;
    failures::node_locked(node, holder, &since.strftime("%H:%M UTC").to_string())
}

fn take(
    member: &Member,
    connector: &dyn Connector,
    acquire: &Script,
) -> Result<Box<dyn Host>, Box<Diagnosis>> {
    let failed = |reason: &str| Box::new(failures::lock_failed(&member.name, reason));
    let connection = connector.connect(member, &Cancel::default());
    let mut host = connection.map_err(|failure| failed(&failure.reason))?.host;
    let deadline = Instant::now() + LOCK_TIMEOUT;
    loop {
        let output = run(host.as_mut(), acquire).map_err(|error| failed(&error.to_string()))?;
        let output = output.ok_or_else(|| failed("the script gave no result"))?;
        if output.status == 0 {
            return Ok(host);
        }
        let holder = parse_holder(&output.stdout).ok_or_else(|| failed(output.stderr.trim()))?;
        if Instant::now() >= deadline {
            return Err(Box::new(conflict(&member.name, &holder)));
        }
        thread::sleep(RETRY_INTERVAL);
    }
}

fn run(host: &mut dyn Host, script: &Script) -> Result<Option<ScriptOutput>, HostError> {
    let call = Call { script: script.text.as_bytes(), as_root: true, timeout: script.timeout() };
    Ok(host.run(&[call], &mut |_, _, _| {})?.pop())
}
