//! Operations on a running cluster. Each is a request to `up`.

use crate::{
    cluster::MemberName,
    steps::{Request, request::Defragment},
};

/// An operation on a running cluster. Adding it to [`OPERATIONS`] also adds it to the menu.
#[derive(Debug)]
pub struct Operation {
    /// The menu label. Per-node operations append the node's name.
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

/// All operations, in menu order.
pub const OPERATIONS: [&Operation; 5] = [&APPLY, &RESTART, &REPLACE, &DEFRAGMENT, &COMPACT];

/// Applies the cluster file.
pub const APPLY: Operation = Operation {
    title: "Apply the cluster file",
    per_node: false,
    description: "after you have edited cluster.toml",
    request: |_, _| Request::default(),
};

/// Restarts every member that was started before the request.
pub const RESTART: Operation = Operation {
    title: "Restart all members",
    per_node: false,
    description: "one at a time; writes continue",
    request: |_, now| Request { restart_unix: Some(now), ..Request::default() },
};

/// Moves a member to a new machine, which may have a different host key.
pub const REPLACE: Operation = Operation {
    title: "Replace",
    per_node: true,
    description: "once its new machine is up",
    request: |node, _| Request { replace: node.cloned(), ..Request::default() },
};

pub const DEFRAGMENT: Operation = Operation {
    title: "Defragment",
    per_node: false,
    description: "frees unused space, one member at a time",
    request: |_, _| Request { defragment: Some(Defragment::KeepHistory), ..Request::default() },
};

pub const COMPACT: Operation = Operation {
    title: "Compact and defragment",
    per_node: false,
    description: "discards old revisions to free space",
    request: |_, _| Request { defragment: Some(Defragment::Compact), ..Request::default() },
};

/// Continues from the newest surviving data. Refused while a quorum still has its data.
pub const RECOVER: Operation = Operation {
    title: "Continue with the newest data",
    per_node: false,
    description: "what only the lost members had is gone",
    request: |_, _| Request { recover: true, ..Request::default() },
};
