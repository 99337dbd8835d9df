//! The events of a drill that splits the network, with the leader on the smaller side.

use serde::{Deserialize, Serialize};

use super::DrillEvent;
use crate::cluster::MemberName;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "stage", rename_all = "snake_case")]
pub enum SplitEvent {
    /// The sides are chosen. The network is still whole, while the clients and the timers start.
    Preparing(Sides),
    /// The nodes are cutting the network. A split's times count from here.
    Cutting,
    /// The old leader has been sent its first write since the cut.
    WriteSent {
        /// Whether the member still called itself the leader.
        to_leader: bool,
    },
    /// That write has been answered.
    WriteEnded { reply: Reply },
    /// The latest replies to the client on each side. Their counts change all the time.
    Clients { majority: Replies, minority: Replies },
    /// The nodes are removing the cut.
    Healing {
        /// Whether a node has ended the split, and not the user: its cut has failed, its timer has
        /// fired, or it has rebooted or cannot be reached.
        by_node: bool,
    },
    /// All nodes have removed the cut.
    Healed,
    /// All members have caught up, and the writes so far were read back through the old leader.
    Examined(Examination),
    /// An event from a newer version.
    #[serde(other)]
    Unknown,
}

/// Who is on which side.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sides {
    /// The leader before the split. It is one of `minority`.
    pub leader: MemberName,
    pub majority: Vec<MemberName>,
    pub minority: Vec<MemberName>,
}

/// The latest reply to each kind of request on one side; `None` before the first one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replies {
    pub write: Option<Reply>,
    /// A read through a quorum.
    pub read: Option<Reply>,
    /// A read of one member's own copy.
    pub local_read: Option<Reply>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    /// The request succeeded. The number is that of the keys which the larger side's client has
    /// written.
    Count(u64),
    /// A write on the smaller side succeeded. Its keys are not counted.
    Acknowledged,
    /// The request is unanswered for longer than a working cluster needs.
    Waiting,
    TimedOut,
    /// The request failed at once, or the member could not be reached.
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Examination {
    /// Whether the cluster has the write that the old leader was sent after the cut.
    pub has_old_write: bool,
    /// The number of writes that either side has acknowledged.
    pub written: u64,
    /// The number of those that are missing.
    pub lost: u64,
}

impl From<SplitEvent> for DrillEvent {
    fn from(event: SplitEvent) -> Self {
        Self::Split(event)
    }
}
