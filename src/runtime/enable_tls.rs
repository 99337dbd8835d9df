//! Moves the data of a cluster without TLS to a cluster with TLS, or brings the old one back.
//!
//! The planner changes one member at a time, and keeps the cluster serving. Here all members stop,
//! and the newest data passes through this computer, so the order of the steps is fixed.

mod switching_node;

use std::{collections::BTreeMap, path::Path};

use self::switching_node::SwitchingNode;
use crate::{
    base::parallel::in_parallel,
    cluster::{MemberName, quorum},
    logic::{
        reconcile::tls_switch::NodeStep,
        steps::{NodeContext, SurveyedNode},
    },
    runtime::{
        backup::{self, Backup, BackupError, Nodes},
        engine::{
            NodeError, Vault,
            node_locks::{LostLock, NodeLocks},
        },
    },
};

/// The steps, in order. The outage lasts from [`Self::Stop`] to the end of [`Self::Start`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    Prepare,
    BackUp,
    Stop,
    Restore,
    Start,
}

#[derive(Debug, thiserror::Error)]
pub enum SwitchError {
    #[error(transparent)]
    Node(#[from] NodeError),
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Lock(#[from] LostLock),
}

/// Which cluster runs after a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survivor {
    Old,
    /// It has stored writes, which a rollback would lose.
    New,
}

pub struct TlsSwitch<'a> {
    access: &'a Nodes,
    nodes: Vec<SwitchingNode<'a>>,
    locks: &'a NodeLocks,
    /// An earlier run may have started the new cluster, too.
    may_have_started: bool,
}

impl<'a> TlsSwitch<'a> {
    #[must_use]
    pub fn new(
        access: &'a Nodes,
        vault: &'a Vault,
        surveys: &'a BTreeMap<MemberName, SurveyedNode>,
        locks: &'a NodeLocks,
    ) -> Self {
        let contexts = NodeContext::all(&access.cluster, vault.node_files(), surveys);
        let nodes = contexts
            .map(|context| SwitchingNode::new(context, vault, &*access.connector))
            .collect();
        let may_have_started = surveys.values().any(|node| node.facts.in_tls_switch);
        Self { access, nodes, locks, may_have_started }
    }

    /// Runs the stages before the outage, and returns the backup in `dir`.
    ///
    /// # Errors
    /// If a node cannot be prepared, or no backup can be saved. The old cluster still serves.
    pub fn prepare(&mut self, dir: &Path, report: &dyn Fn(Stage)) -> Result<Backup, SwitchError> {
        report(Stage::Prepare);
        self.locks.ensure_held()?;
        self.each(SwitchingNode::prepare).into_iter().collect::<Result<(), _>>()?;
        report(Stage::BackUp);
        Ok(backup::take(self.access, dir, &mut |_, _| {})?)
    }

    /// Stops the old cluster, and starts the new one with its last data. Returns that data's backup.
    ///
    /// # Errors
    /// If any member fails. Call [`Self::settle`] then.
    pub fn switch(&mut self, dir: &Path, report: &dyn Fn(Stage)) -> Result<Backup, SwitchError> {
        report(Stage::Stop);
        let revisions = self.advance(NodeStep::StopOld)?;
        report(Stage::Restore);
        // Whichever member acknowledged a write has applied it, and all writes before it.
        let nodes = self.nodes.iter_mut().zip(revisions);
        let newest = nodes.max_by_key(|(_, revision)| revision.parse::<u64>().ok());
        let (newest, _) = newest.ok_or(BackupError::NoData)?;
        let path = newest.run(NodeStep::SaveData)?;
        let last = backup::fetch(self.access, newest.member(), &path, dir, &mut |_, _| {})?;
        self.advance(NodeStep::Stage(&backup::open(&last.path)?))?;
        self.advance(NodeStep::Exchange)?;
        report(Stage::Start);
        self.may_have_started = true;
        self.advance(NodeStep::StartNew)?;
        Ok(last)
    }

    /// After a failure, brings the old cluster back, unless the new one may have stored a write.
    /// [`Self::finish`] then starts that one again.
    ///
    /// # Errors
    /// If a node cannot be reached. Running the command again continues from there.
    pub fn settle(&mut self) -> Result<Survivor, NodeError> {
        if self.may_have_started {
            let answers = self.run_all(NodeStep::HaltNew)?;
            let count = |word: &str| answers.iter().filter(|answer| *answer == word).count();
            if count("yes") > 0 || count("no") < quorum(answers.len()) {
                return Ok(Survivor::New);
            }
        }
        self.run_all(NodeStep::RollBack).map(|_| Survivor::Old)
    }

    /// Makes the new cluster final. The old unit and data stay, under dated names.
    ///
    /// # Errors
    /// If a node cannot be reached.
    pub fn finish(&mut self) -> Result<(), NodeError> {
        self.run_all(NodeStep::KeepNew).map(drop)
    }

    /// Runs a step only while all nodes are locked. [`Self::settle`] and [`Self::finish`] run even
    /// without a lock, because members would otherwise stay down.
    fn advance(&mut self, step: NodeStep<'_>) -> Result<Vec<String>, SwitchError> {
        self.locks.ensure_held()?;
        Ok(self.run_all(step)?)
    }

    /// Returns each node's output. A failure on one node does not stop the others.
    fn run_all(&mut self, step: NodeStep<'_>) -> Result<Vec<String>, NodeError> {
        self.each(|node| node.run(step)).into_iter().collect()
    }

    fn each<T: Send>(
        &mut self,
        work: impl Fn(&mut SwitchingNode<'a>) -> Result<T, NodeError> + Sync,
    ) -> Vec<Result<T, NodeError>> {
        let results = in_parallel(&mut self.nodes, work).into_iter().zip(&self.nodes);
        let panicked =
            |node: &SwitchingNode<'_>| NodeError::other(&node.member().name, &"internal error");
        results.map(|(result, node)| result.unwrap_or_else(|_| Err(panicked(node)))).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::{
        sync::{
            Arc,
            atomic::{AtomicBool, Ordering},
        },
        thread,
        time::{Duration, Instant},
    };

    use super::*;
    use crate::runtime::{
        engine::tests::fake_host::{Behavior, FakeConnector, config},
        ssh::HostError,
    };

    #[test]
    fn a_failed_renewal_stops_the_move_to_tls() {
        let dir = tempfile::tempdir().unwrap();
        let config = config(dir.path());
        for is_connected in [true, false] {
            let is_broken = Arc::new(AtomicBool::new(false));
            let fails = Arc::clone(&is_broken);
            let behavior: Behavior = Arc::new(move |node, _| {
                let lost = HostError::Lost { reason: "cut".to_owned() };
                let answer = if is_connected { Ok(1) } else { Err(lost) };
                (node.as_str() == "icc-etcd-2" && fails.load(Ordering::SeqCst)).then_some(answer)
            });
            let connector = Arc::new(FakeConnector(behavior, Arc::default()));
            let interval = Duration::from_millis(1);
            let locks = NodeLocks::with_interval(&config, &*connector, interval).unwrap();
            locks.ensure_held().unwrap();

            is_broken.store(true, Ordering::SeqCst);
            let deadline = Instant::now() + Duration::from_secs(30);
            while locks.ensure_held().is_ok() && Instant::now() < deadline {
                thread::sleep(interval);
            }
            let cluster = Arc::clone(&config.cluster);
            let access = Nodes { cluster, etcd: Arc::default(), locked: None, connector };
            let surveys = [].into();
            let mut switch = TlsSwitch::new(&access, &config.vault, &surveys, &locks);
            let error = switch.switch(dir.path(), &|_| {}).err().unwrap().to_string();
            assert!(error.starts_with("the lock on icc-etcd-2 was lost: "), "{error}");
        }
    }
}
