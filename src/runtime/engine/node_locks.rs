//! Holds the locks of all nodes for a command that changes them without workers.

use std::{
    env,
    sync::{
        Arc, OnceLock,
        mpsc::{self, RecvTimeoutError, Sender},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use super::{Connector, Node, NodeError, RunConfig, diagnose::failures};
use crate::{
    base::units::{TimeStyle, utc_time},
    cluster::{Member, MemberName},
    logic::{
        findings::Diagnosis,
        script::Script,
        steps::node_lock::{Holder, LOCK_TIMEOUT, NodeLock, RETRY_INTERVAL, parse_holder},
    },
    runtime::ssh::ScriptOutput,
};

/// Well below the time after which an idle connection loses its lock.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(10);

/// The locks have connections of their own, because the others are busy or idle while data is copied.
pub struct NodeLocks {
    renewer: Option<(Sender<()>, JoinHandle<()>)>,
    lost: Arc<OnceLock<LostLock>>,
}

#[derive(Clone, Debug, thiserror::Error)]
#[error("the lock on {node} was lost: {reason}")]
pub struct LostLock {
    node: MemberName,
    reason: String,
}

impl NodeLocks {
    /// Locks the nodes in the file's order, so that one of two simultaneous runs gets them all.
    ///
    /// # Errors
    /// If another run has a node, or it cannot be locked.
    pub fn acquire(config: &RunConfig, connector: &dyn Connector) -> Result<Self, Box<Diagnosis>> {
        Self::with_interval(config, connector, RENEWAL_INTERVAL)
    }

    pub(crate) fn with_interval(
        config: &RunConfig,
        connector: &dyn Connector,
        interval: Duration,
    ) -> Result<Self, Box<Diagnosis>> {
        let lock = identity(config);
        let (acquire, release) = (lock.acquire(), lock.release());
        let members = config.cluster.members.iter();
        let mut nodes: Vec<_> =
            members.map(|member| take(member, connector, &acquire)).collect::<Result<_, _>>()?;
        let (owner, dropped) = mpsc::channel();
        let lost = Arc::new(OnceLock::new());
        let first_loss = Arc::clone(&lost);
        let renewer = thread::spawn(move || {
            while dropped.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                nodes.retain_mut(|node| {
                    let Err(reason) = renew(node, &acquire) else { return true };
                    first_loss.get_or_init(|| LostLock { node: node.name().clone(), reason });
                    false
                });
            }
            for node in &mut nodes {
                // The lock also ends with the connection.
                drop(node.output(&release));
            }
        });
        Ok(Self { renewer: Some((owner, renewer)), lost })
    }

    /// # Errors
    /// If a renewal has failed. Another run may have changed that node since.
    pub fn ensure_held(&self) -> Result<(), LostLock> {
        self.lost.get().cloned().map_or(Ok(()), Err)
    }
}

impl Drop for NodeLocks {
    fn drop(&mut self) {
        if let Some((owner, renewer)) = self.renewer.take() {
            drop(owner);
            drop(renewer.join());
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

/// Calls `retry` until the node is locked, given the first attempt's output. `retry` waits, and then
/// runs the lock's script again. Returns `Some` if locking failed.
pub(super) fn wait_for_lock<E>(
    node: &MemberName,
    mut output: ScriptOutput,
    timeout_for: impl Fn(&Holder) -> Duration,
    mut retry: impl FnMut(&Holder) -> Result<ScriptOutput, E>,
) -> Result<Option<Diagnosis>, E> {
    let started_at = Instant::now();
    while output.status != 0 {
        let Some(holder) = parse_holder(&output.stdout) else {
            return Ok(Some(failures::lock_failed(node, last_error(&output))));
        };
        if started_at.elapsed() >= timeout_for(&holder) {
            let since = utc_time(jiff::Timestamp::now() - holder.held_for, TimeStyle::Minute);
            return Ok(Some(failures::node_locked(node, &holder, &format!("{since} UTC"))));
        }
        output = retry(&holder)?;
    }
    Ok(None)
}

fn last_error(output: &ScriptOutput) -> &str {
    output.stderr.lines().last().unwrap_or("no output")
}

fn take(
    member: &Member,
    connector: &dyn Connector,
    acquire: &Script,
) -> Result<Node, Box<Diagnosis>> {
    let failed = |error: NodeError| failures::lock_failed(&error.node, &error.failure.to_string());
    let mut node = Node::connect(connector, member).map_err(failed)?;
    let first = node.output(acquire).map_err(failed)?;
    let retry = |_: &Holder| {
        thread::sleep(RETRY_INTERVAL);
        node.output(acquire)
    };
    match wait_for_lock(&member.name, first, |_| LOCK_TIMEOUT, retry).map_err(failed)? {
        Some(conflict) => Err(Box::new(conflict)),
        None => Ok(node),
    }
}

fn renew(node: &mut Node, acquire: &Script) -> Result<(), String> {
    let output = node.output(acquire).map_err(|error| error.failure.to_string())?;
    match parse_holder(&output.stdout) {
        _ if output.status == 0 => Ok(()),
        Some(Holder { owner, .. }) => Err(format!("{} on {} has it", owner.user, owner.host)),
        None => Err(last_error(&output).to_owned()),
    }
}
