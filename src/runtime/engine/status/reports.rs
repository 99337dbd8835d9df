//! Reads the nodes' reports in the background, while the members are polled.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        mpsc::{Receiver, channel},
    },
    thread,
    time::{Duration, Instant},
};

use super::without_root;
use crate::{
    cluster::{Cluster, Member, MemberName},
    logic::{
        script::Script,
        status::{Reach, Status},
        status_checks::node_report::NodeReport,
    },
    runtime::engine::{
        connector::Connector,
        node::{Failure, NodeError},
    },
};

/// The longest wait for the nodes' reports after a poll.
const REPORT_WAIT: Duration = Duration::from_secs(5);

/// The reports that are still on their way.
pub struct PendingReports(BTreeMap<MemberName, Receiver<Option<NodeReport>>>);

impl PendingReports {
    /// `connector` must not prompt.
    pub fn start(cluster: &Cluster, script: &Script, connector: &Arc<dyn Connector>) -> Self {
        let mut pending = BTreeMap::new();
        for member in cluster.members.clone() {
            let (sender, receiver) = channel();
            pending.insert(member.name.clone(), receiver);

            let connector = Arc::clone(connector);
            let script = script.clone();
            // A thread that cannot start is like a node that does not answer.
            let _ = thread::Builder::new().name("report".to_owned()).spawn(move || {
                let output = read(connector.as_ref(), &member, &script);
                let _ = sender.send(output.map(|output| NodeReport::parse(&member.name, &output)));
            });
        }
        Self(pending)
    }

    /// Does not wait for the nodes that `status` has found unreachable.
    pub fn finish(self, status: &Status) -> BTreeMap<MemberName, NodeReport> {
        let deadline = Instant::now() + REPORT_WAIT;
        let reports = self.0.into_iter().filter_map(|(name, receiver)| {
            let member = status.members.iter().find(|member| member.name == name.as_str())?;
            let wait = if member.reach == Reach::Unreachable {
                Duration::ZERO
            } else {
                deadline.saturating_duration_since(Instant::now())
            };
            Some((name, receiver.recv_timeout(wait).ok()??))
        });
        reports.collect()
    }
}

/// As root if that needs no prompt, because only root sees etcd's data and its process.
fn read(connector: &dyn Connector, member: &Member, script: &Script) -> Option<String> {
    let nodes = connector.kept_nodes();
    match nodes.take(connector, member) {
        Ok(mut node) => {
            let output = node.output(script).ok()?;
            nodes.keep(member, node);
            Some(output.stdout)
        }
        Err(NodeError { failure: Failure::Unreachable(_), .. }) => None,
        Err(_) => without_root::read(connector, member, script),
    }
}
