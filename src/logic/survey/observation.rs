//! Typed observations of nodes and members, so that no consumer has to parse a table from output.

use serde::{Deserialize, Serialize};

use crate::{
    cluster::{Address, EtcdVersion, MemberId, MemberName},
    logic::survey::trace::{Trace, with_phrases},
};

/// A node's survey result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeSeen {
    pub node: MemberName,
    /// The operating system, such as `Debian 12`.
    pub system: String,
    /// The output of `hostname -s`.
    pub hostname: String,
    pub installed: Option<EtcdVersion>,
    /// The version available from apt.
    pub offered: Option<EtcdVersion>,
    /// Free space for the data directory.
    pub free_bytes: u64,
    /// How far the node's clock is ahead of the local clock.
    pub ahead_ms: i64,
    /// Whether the node has an etcd process.
    pub is_running: bool,
    /// What is already set up on the node.
    #[serde(flatten, with = "with_phrases")]
    pub traces: Vec<Trace>,
    /// Set if the node's member has answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leadership: Option<Leadership>,
    /// The member list of an etcd that someone else has set up. Empty if that etcd gave none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub foreign_members: Option<Vec<KnownMember>>,
}

/// What a survey logs of a member's answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leadership {
    pub id: MemberId,
    /// The leader according to this member.
    pub leader: Option<MemberId>,
    /// The version that the member runs, if known.
    pub version: Option<EtcdVersion>,
    /// Whether an alarm blocks writes, if known.
    pub has_alarm: Option<bool>,
}

impl NodeSeen {
    /// Whether the node has no part of a setup.
    #[must_use]
    pub fn is_fresh(&self) -> bool {
        self.traces.is_empty()
    }
}

/// An entry in etcd's member list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownMember {
    pub id: MemberId,
    /// Empty if the member has never started.
    pub name: String,
    pub peer_urls: Vec<String>,
    /// Empty until the member has published them.
    pub client_urls: Vec<String>,
    /// Whether the member is a non-voting learner.
    #[serde(default)]
    pub learner: bool,
}

impl KnownMember {
    pub fn has_peer_url(&self, url: &str) -> bool {
        self.peer_urls.iter().any(|listed| listed == url)
    }
}

/// The result of a request from one member to another's peer port.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PathSeen {
    pub from: MemberName,
    pub to: MemberName,
    /// The destination address.
    pub address: Address,
    /// The error, or `None` if the response was HTTP 200.
    pub fault: Option<String>,
    /// Measured from when `from` started connecting to its peers.
    pub took_us: u64,
}
