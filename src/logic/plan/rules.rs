//! The planner's safety rules, each with the failure that it prevents. The product enables all of
//! them. The simulation disables one at a time and must then find a failing history, which shows
//! that the rule is both needed and tested.

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::VariantArray)]
#[repr(u8)]
pub enum Rule {
    /// A cluster ID in `cluster.lock`, or settings that say `existing`, rule out a new cluster.
    /// Otherwise, unmounted disks look like fresh machines, and an empty cluster starts.
    KnownClusterIsNotNew,
    /// A joined member's initial cluster lists only itself. Otherwise, a member that lost its disk
    /// votes with an empty log.
    JoinedNamesOnlyItself,
    /// Nodes are matched to members by the ID in their data. Otherwise, two members that swapped
    /// addresses are taken for each other.
    MatchByMemberId,
    /// After a full stop, exactly a quorum starts first, with the highest revision in it.
    /// Otherwise, a disk from a backup outvotes the last writes.
    HighestRevisionFirst,
    /// Every running etcd that the lock or another member knows is asked, not only those in the
    /// file. Otherwise, a file with new machines hides the members that still serve.
    AskKnownMembers,
    /// A quorum is counted by the cluster's last known members, not by the file.
    CountKnownMembers,
    /// Unreachable members are queried from other nodes. Otherwise, a live member looks dead and is
    /// replaced.
    AskThroughOthers,
    /// Only a consistent read yields the member list. Otherwise, a partitioned member reports a
    /// stale one.
    ConsistentLists,
    /// The voters are queried again right before each change, since one may have failed after
    /// planning.
    AskAgain,
    /// A learner is promoted only if the existing voters alone form the larger quorum.
    PromoteWithQuorum,
    /// Without a quorum, members that have never run are started. Otherwise, an interrupted setup
    /// or join looks like data loss.
    FinishWaitingJoin,
    /// A quorum that has its data starts, even if other nodes are not reached.
    StartWithoutTheRest,
    /// "No changes" requires that every member answers a consistent read.
    NoChangesIfSettled,
    /// Expired certificates are renewed in any state. Otherwise, the members wait for a quorum to
    /// get them, and the quorum waits for them.
    RenewFirst,
    /// Data that etcd rejects counts as lost. Otherwise, its member is restarted forever.
    DamagedIsLost,
    /// A member restarts only if the others have a quorum.
    RestartWithQuorum,
    /// One or two members may restart although that pauses writes; the plan says so. Otherwise,
    /// their settings can never change.
    InterruptSmallClusters,
    /// A member joins with the cluster's etcd version, not the file's. Otherwise, it can crash the
    /// other members.
    JoinInClusterVersion,
    /// An upgrade waits for members that are down. Otherwise, they come back two versions behind,
    /// and cannot take part.
    UpgradeAllMembers,
    /// A node with data of another cluster is refused. Otherwise, that data is moved aside.
    KeepOthersData,
    /// Two nodes with the same member's data: neither starts. Otherwise, both vote.
    OneNodePerMember,
    /// Data of a higher revision than the cluster's stays where it is. Otherwise, after a member
    /// was forced to start alone, the lost writes are moved aside too.
    KeepNewerData,
    /// Changes are allowed during a NOSPACE alarm. Otherwise, the quota could never be raised.
    ChangeWithoutSpace,
    /// A cluster file that is older than the last one used is refused. Otherwise, two people undo
    /// each other's changes.
    RefuseOlderFile,
    /// After all members have moved, one of them gets its old address back. Otherwise, they never
    /// find each other.
    BringBackAddress,
    /// All members accept a new CA before any uses it. Otherwise, they refuse each other.
    AcceptNewCaFirst,
    /// Members restart without a restriction on names before any gets a certificate that it
    /// refuses. Otherwise, the cluster works only over its open connections.
    LiftRestrictionFirst,
    /// Dead members are removed before any is added. Otherwise, etcd rejects the addition, or the
    /// quorum grows while members are missing.
    DeadLeaveFirst,
    /// Firewalls admit the source addresses from which members connect, and keep the rules for
    /// addresses that their machines still have. Otherwise, the cluster works only over its open
    /// connections, and fails when a member restarts.
    AdmitSourceAddresses,
    /// Before a member moves, even a firewall that was opened by hand gets rules. Otherwise, it
    /// blocks the member once the old address is removed.
    OpenFirewallsForMove,
    /// A move to TLS continues with the newest of the stopped members' data. Otherwise, the last
    /// writes are lost.
    MoveNewestData,
    /// A move to TLS is rolled back only if the new cluster has stored no write. Otherwise, that
    /// write is lost.
    KeepWrittenCluster,
    /// An earlier attempt's data is read again once it has stopped. Otherwise, a cluster that has
    /// just got its first key is ended as an empty one.
    ReadStoppedAttempt,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules(u64);

impl Rules {
    pub const ALL: Self = Self(u64::MAX);

    #[must_use]
    pub const fn without(self, rule: Rule) -> Self {
        Self(self.0 & !(1 << rule as u32))
    }

    pub const fn has(self, rule: Rule) -> bool {
        self.0 & (1 << rule as u32) != 0
    }
}
