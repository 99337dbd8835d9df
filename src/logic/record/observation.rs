//! What a run observes of its nodes and its cluster.

use serde::{Deserialize, Serialize};

use super::change::{PlannedChange, Voter};
use crate::{
    cluster::{ClusterId, MemberId, MemberName, MemberPlan},
    logic::survey::{
        MemberAnswer,
        observation::{NodeSeen, PathSeen},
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
    /// members that are up.
    Quorum {
        node: MemberName,
        /// Whether the peer port responded.
        answers: bool,
        /// Whether the member knows the cluster version, which means that it has seen a leader.
        decided: bool,
    },
    /// The leader that the member `id` names, while the user starts the members by hand.
    Elected { node: MemberName, id: MemberId, leader: MemberId, term: u64 },
    /// The cluster already exists, and differs from the one predicted from the cluster file.
    Existing {
        cluster: ClusterId,
        /// The nodes in the cluster file that are members, with their actual IDs.
        members: Vec<MemberPlan>,
    },
    /// The voting members of an existing cluster, after each survey.
    Voters { voters: Vec<Voter> },
    /// The changes that the cluster still needs, applied one member at a time. Listed for the
    /// review, and again after each survey, with the current change first.
    Changes {
        /// Each of the remaining changes as a sentence, for programs that read `--json`.
        #[serde(rename = "changes")]
        sentences: Vec<String>,
        remaining: Vec<PlannedChange>,
        /// The serial numbers of the changes that have been made.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        finished: Vec<usize>,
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
