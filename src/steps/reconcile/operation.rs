//! Operations on a running cluster. Each is a request to `up`.

use crate::{cluster::MemberName, steps::Request};

/// An operation. One that is added to [`OPERATIONS`] appears on the screen by itself.
#[derive(Debug)]
pub struct Operation {
    /// As it is offered, before the node's name if it concerns one node.
    pub title: &'static str,
    /// Whether the user has to pick a node.
    pub per_node: bool,
    /// The operation's purpose or cost.
    pub description: &'static str,
    /// Builds the request from the chosen node and the current Unix time.
    pub request: fn(Option<&MemberName>, i64) -> Request,
}

impl PartialEq for Operation {
    fn eq(&self, other: &Self) -> bool {
        self.title == other.title
    }
}

impl Eq for Operation {}

/// All of them, in the order in which they are offered.
pub const OPERATIONS: [&Operation; 3] = [&APPLY, &RESTART, &REPLACE];

/// Applies the cluster file.
pub const APPLY: Operation = Operation {
    title: "Apply the cluster file",
    per_node: false,
    description: "after you have edited cluster.toml",
    request: |_, _| Request::default(),
};

/// Members that have been running since before it began.
pub const RESTART: Operation = Operation {
    title: "Restart all members",
    per_node: false,
    description: "one at a time; writes continue",
    request: |_, now| Request { restart_unix: Some(now), ..Request::default() },
};

/// A new machine may have another host key, and the old one is gone for good.
pub const REPLACE: Operation = Operation {
    title: "Replace",
    per_node: true,
    description: "once its new machine is up",
    request: |node, _| Request { replace: node.cloned(), ..Request::default() },
};

/// After most disks are lost. Where a quorum still has its data, it is refused.
pub const RECOVER: Operation = Operation {
    title: "Continue with the newest data",
    per_node: false,
    description: "what only the lost members had is gone",
    request: |_, _| Request { recover: true, ..Request::default() },
};
