//! The events of a drill, which stops members or splits the network on purpose, while clients
//! write and read.

pub mod split;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use self::split::SplitEvent;
use crate::cluster::{MemberId, MemberName};

/// An event in a drill.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum DrillEvent {
    /// The drill started, and both clients are running.
    Began {
        /// The node that the write client connects from.
        writer: MemberName,
        /// The node that the read client connects from.
        reader: MemberName,
        /// The prefix of the keys that the drill writes, and deletes at the end.
        prefix: String,
        /// Seconds until a timer on the node restarts a stopped member.
        back_s: u64,
    },
    /// A drill command was refused.
    Refused {
        /// The reason, as a sentence.
        #[serde(rename = "says")]
        reason: String,
    },
    /// A member is being stopped.
    Stopping {
        node: MemberName,
        /// Whether the member was the leader.
        led: bool,
    },
    /// A member has stopped, and its restart timer is running.
    Stopped { node: MemberName },
    /// A member's reported status changed.
    Member {
        node: MemberName,
        up: bool,
        /// The leader according to this member.
        leader: Option<MemberId>,
        term: u64,
    },
    /// The commit index of each member that answers. It changes with every write.
    Committed { indexes: BTreeMap<MemberName, u64> },
    /// An event of a split.
    Split(SplitEvent),
    /// A quorum now follows `node` as its leader.
    Leads { node: MemberName, term: u64, followers: Vec<MemberName> },
    /// Client activity in the last 100 ms.
    Pulse(Pulse),
    /// Writes resumed after a stall.
    Gap {
        /// The time between two acknowledged writes.
        ms: u64,
        /// The number of writes that came due during the stall.
        waited: u64,
    },
    /// A stopped member is being started.
    Starting { node: MemberName },
    /// A stopped member is responding again.
    Back {
        node: MemberName,
        /// Whether the restart timer started the member.
        by_timer: bool,
    },
    /// A member has caught up with the leader, and is healthy.
    CaughtUp {
        node: MemberName,
        /// The member's Raft log index.
        index: u64,
    },
    /// A drill action failed.
    Failed {
        /// The error, as a sentence.
        #[serde(rename = "says")]
        error: String,
    },
    /// All acknowledged writes were read back, through a member that had been stopped.
    Checked {
        /// The member that served the reads.
        by: MemberName,
        /// The number of acknowledged writes.
        written: u64,
        /// The number of acknowledged writes that are missing.
        lost: u64,
        /// Whether the drill's keys were deleted.
        cleaned: bool,
    },
    /// The drill is over. Every stopped member was restarted, or the failure was reported.
    Ended,
    /// An event from a newer version.
    #[serde(other)]
    Unknown,
}

/// The counters of both clients for a 100 ms interval.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pulse {
    /// Writes that were acknowledged.
    pub written: u64,
    /// Writes that are due and not acknowledged yet.
    pub waiting: u64,
    /// Reads that were answered by a quorum.
    pub read: u64,
    /// Reads that a single member served while there was no quorum.
    #[serde(default)]
    pub plain: u64,
    /// Reads that contradicted an acknowledged write.
    #[serde(default)]
    pub wrong: u64,
}

impl Pulse {
    /// Adds the next interval to this running total.
    pub fn then(&mut self, next: &Self) {
        let Self { written, waiting, read, plain, wrong } = next;
        self.written = self.written.saturating_add(*written);
        self.read = self.read.saturating_add(*read);
        self.plain = self.plain.saturating_add(*plain);
        self.wrong = self.wrong.saturating_add(*wrong);
        self.waiting = *waiting;
    }
}
