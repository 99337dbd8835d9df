//! Root shells that stay open between two checks, because a node logs every call of sudo.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use super::{
    Connector,
    node::{Node, NodeError},
};
use crate::{
    cluster::{Address, Member},
    logic::script::Script,
};

/// A shell that was idle for longer is tested before its next use: its node may have rebooted.
const MAX_UNTESTED_IDLE: Duration = Duration::from_secs(10);
const TEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A node has several shells if several jobs have needed one at the same time. Clones share them.
#[derive(Clone, Default)]
pub struct KeptNodes(Arc<Mutex<BTreeMap<Address, Vec<IdleNode>>>>);

struct IdleNode {
    node: Node,
    since: Instant,
}

impl KeptNodes {
    /// Takes an idle shell on the member's node, or opens one.
    pub(crate) fn take(
        &self,
        connector: &dyn Connector,
        member: &Member,
    ) -> Result<Node, NodeError> {
        let idle = self.lock().get_mut(&member.address).and_then(Vec::pop);
        if let Some(IdleNode { mut node, since }) = idle {
            let no_op = Script::new(":\n").with_timeout(TEST_TIMEOUT);
            if since.elapsed() < MAX_UNTESTED_IDLE || node.run(&no_op).is_ok() {
                return Ok(node);
            }
            // The others share the broken connection. Closing them can wait for it, so not under the lock.
            let broken = self.lock().remove(&member.address);
            drop(broken);
        }
        Node::connect(connector, member)
    }

    /// Keeps a shell that has just worked.
    pub(crate) fn keep(&self, member: &Member, node: Node) {
        let idle = IdleNode { node, since: Instant::now() };
        self.lock().entry(member.address).or_default().push(idle);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Address, Vec<IdleNode>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
