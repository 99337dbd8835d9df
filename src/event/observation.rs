//! Typed observations of nodes and members, so that no consumer has to parse a table from output.

use serde::{Deserialize, Serialize};

use super::MemberPlan;
use crate::{
    cluster::{Address, ClusterId, EtcdVersion, MemberId, MemberName},
    logic::survey::{
        MemberAnswer,
        trace::{Trace, with_phrases},
    },
};

/// A fact observed during a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Observation {
    /// A node's survey result.
    Node(NodeSeen),
    /// A member's status, queried directly.
    Member(MemberAnswer),
    /// One member connected to another's peer port, using its own certificate.
    Path(PathSeen),
    /// A test value was written through the member `by`.
    Written { by: MemberName, took_us: u64 },
    /// The test value was read linearizably through the member `by`.
    Read {
        by: MemberName,
        /// Whether the value matches the one written.
        same: bool,
        took_us: u64,
    },
    /// A member's state as seen on its peer port, before it serves clients. Used to count the
    /// members that are up. On an existing cluster, each voting member's state in a survey.
    Quorum {
        node: MemberName,
        /// Whether the peer port responded.
        answers: bool,
        /// Whether the member knows the cluster version, which means that it has seen a leader.
        /// In a survey, whether it answered a consistent read.
        decided: bool,
    },
    /// The cluster already exists, and differs from the one predicted from the cluster file.
    Existing {
        cluster: ClusterId,
        /// The nodes in the cluster file that are members, with their actual IDs.
        members: Vec<MemberPlan>,
    },
    /// The changes that the cluster still needs, applied one member at a time. Listed for the
    /// review, and again after each survey, with the current change first.
    Changes {
        /// One sentence per change, without a period.
        changes: Vec<String>,
    },
    /// The earliest expiration time among the cluster's certificates.
    CertificatesEnd {
        /// Seconds since the Unix epoch.
        at_unix: i64,
    },
    /// A member's WAL fsync latency.
    Fsync {
        node: MemberName,
        /// An upper bound for the 99th percentile: the edge of etcd's histogram bucket.
        p99_us: u64,
        /// The number of samples.
        of: u64,
    },
    /// A node's disk flush latency since it booted.
    Flush {
        node: MemberName,
        /// The mean time until a write was durable.
        average_us: u64,
    },
}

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
