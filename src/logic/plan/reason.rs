//! The reasons why a plan cannot continue.

use super::observed::{MemberEntry, NodeIndex};
use crate::cluster::{ClusterId, EtcdVersion, MemberId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The cluster has already been changed with a newer file.
    OlderFile,
    /// A data disk is in fstab, but not mounted.
    NotMounted(NodeIndex),
    /// etcd refuses the node's data, and the user has not agreed to move it aside.
    Damaged(NodeIndex),
    /// The CORRUPT alarm is set.
    Corrupt,
    /// etcd's authentication denies administrative requests.
    AccessDenied,
    /// `recover` was requested, but a quorum still has its data, so it would discard writes
    /// needlessly.
    QuorumHasData,
    UnknownRevision(NodeIndex),
    /// New members can join only once all members trust the new CA.
    OldCa,
    /// A new member would need the file's new CA, but only `up` rotates the CA.
    CaChangePending,
    /// The operation needs a cluster, and none is set up.
    NoCluster,
    /// The database is larger than its quota.
    NoSpace,
    ForeignData {
        node: NodeIndex,
        cluster: ClusterId,
    },
    /// Neither `cluster.lock` nor the cluster file identifies this cluster, so the user must
    /// confirm it.
    ConfirmCluster(ClusterId),
    /// An earlier attempt is in the way, and the user has not agreed to end it, or cannot.
    EarlierAttempt,
    /// The stopped attempt has more data than the user has confirmed.
    AttemptWritten,
    /// Something has started the attempt's etcd again.
    AttemptRestarted(NodeIndex),
    DuplicateMember {
        node: NodeIndex,
        other: NodeIndex,
    },
    CopyOfRunning {
        node: NodeIndex,
        member: MemberId,
    },
    ConflictingMemberLists,
    Disconnected,
    /// A node could not be read, and may have the data that the others lack.
    DataUnknown(Option<NodeIndex>),
    QuorumDataLost,
    NoQuorum,
    NotReached(NodeIndex),
    NotAnswering {
        member: MemberId,
        node: Option<NodeIndex>,
    },
    /// A change needs all members, and this one does not answer.
    WaitsFor {
        member: MemberId,
        node: Option<NodeIndex>,
    },
    /// Too few nodes are locked to keep another run from restarting a member at the same time.
    TooFewReached,
    /// The cluster has a quorum, but none of its members runs on a surveyed node.
    NoMemberInFile,
    TooFewHealthy {
        healthy: usize,
        needed: usize,
    },
    DataInUse {
        node: NodeIndex,
        member: MemberId,
    },
    NewerData {
        node: NodeIndex,
        theirs: u64,
        ours: u64,
    },
    /// The member at a node's URL answers from another machine.
    MovedAway {
        node: NodeIndex,
        member: MemberId,
    },
    /// The cluster has this version. The file's is older, or more than one minor version newer.
    IncompatibleVersion(EtcdVersion),
    /// Upstream supports the upgrade only from this patch release on.
    PatchFirst(EtcdVersion),
    /// Upstream does not support a rolling upgrade from 3.4 with authentication.
    UpgradeWithAuth,
    V2Keys(NodeIndex),
    /// The node has no etcd of the cluster's version, and the file names none.
    NeedsVersion {
        node: NodeIndex,
        cluster: EtcdVersion,
    },
    /// Nothing shows which etcd has written the node's data, and the file names none.
    UnknownVersion(NodeIndex),
    /// A restore needs every node of the file, and this one was not reached.
    NeededForRestore(NodeIndex),
    /// A restore cannot replace an etcd that someone else's unit runs.
    NotTakenOver(NodeIndex),
    /// The etcd that the node would run cannot read the snapshot.
    SnapshotVersion {
        node: NodeIndex,
        version: EtcdVersion,
        snapshot: EtcdVersion,
    },
    /// Some nodes have restored data, and others do not.
    RestoreInterrupted,
    /// Only the move to TLS can change a cluster without certificates from a CA.
    NoTls,
    /// A move to TLS has stopped members. No other operation can run until it is finished or rolled
    /// back.
    TlsMoveUnfinished,
    /// A move to TLS needs every member, and this node's does not serve.
    NeededForTlsMove(NodeIndex),
    /// This member is not in the file, so a move to TLS would leave it out of the new cluster.
    LeftOutOfTlsMove(MemberId),
    /// An alarm is set, and a move to TLS would copy it into the new cluster.
    AlarmBeforeTlsMove,
    /// The cluster has keys of the v2 API, which a move to TLS cannot copy.
    V2KeysBeforeTlsMove,
    /// An unfinished move to TLS cannot be rolled back: this node was not reached, and may have
    /// stored a write in the new cluster.
    NeededToSettle(NodeIndex),
    /// The move to TLS has failed, and the old cluster serves again.
    RolledBack,
    RolledBackButDown,
    /// The next change is not in the plan that the user saw.
    NotReviewed,
    /// The planned changes form a cycle.
    Cycle,
}

impl Reason {
    pub(super) fn not_answering(member: &MemberEntry) -> Self {
        Self::NotAnswering { member: member.id, node: member.node }
    }

    pub(super) fn waits_for(member: &MemberEntry) -> Self {
        Self::WaitsFor { member: member.id, node: member.node }
    }

    /// Whether the cluster is unhealthy, although no change is blocked. Verification finds the
    /// details.
    pub fn is_symptom(self) -> bool {
        matches!(
            self,
            Self::NotAnswering { .. } | Self::NotReached(_) | Self::NoSpace | Self::Disconnected
        )
    }

    /// Whether the file asks for something impossible, in which case none of it is applied.
    pub(super) fn rejects_file(self) -> bool {
        matches!(
            self,
            Self::IncompatibleVersion(_)
                | Self::PatchFirst(_)
                | Self::UpgradeWithAuth
                | Self::V2Keys(_)
                | Self::NeedsVersion { .. }
                | Self::UnknownVersion(_)
                | Self::AccessDenied
                | Self::NewerData { .. }
                | Self::UnknownRevision(_)
        )
    }

    /// Of several reasons, the first one with the highest rank is reported.
    pub(super) fn rank(self) -> u8 {
        match self {
            _ if self.rejects_file() => 3,
            Self::Damaged(_) | Self::Corrupt => 2,
            _ => u8::from(!self.is_symptom()),
        }
    }
}
