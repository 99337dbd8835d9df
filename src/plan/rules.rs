//! The rules that keep a cluster's data safe, each with what happens without it.
//!
//! The product always follows all of them. The simulation switches off one at a time, and must then
//! find a history that ends badly: otherwise the rule is useless, or the simulation is.

macro_rules! rules {
    ($($(#[$doc:meta])* $rule:ident,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u8)]
        pub enum Rule {
            $($(#[$doc])* $rule,)*
        }

        impl Rule {
            pub const ALL: &[Self] = &[$(Self::$rule,)*];
        }
    };
}

rules! {
    /// A cluster ID in `cluster.lock`, or settings that say `existing`, rule out a new cluster.
    /// Otherwise, unmounted disks look like fresh machines, and an empty cluster starts.
    KnownClusterIsNotNew,
    /// A joined member's settings name only itself. Otherwise, a member that lost its disk votes
    /// without its memory.
    JoinedNamesOnlyItself,
    /// Nodes are matched to members by the ID in their data. Otherwise, two members that swapped
    /// addresses are taken for each other.
    MatchByMemberId,
    /// After a full stop, exactly a quorum starts first, with the highest revision in it. Otherwise, a
    /// disk from a backup outvotes the last writes.
    HighestRevisionFirst,
    /// Every running etcd that the lock or another member knows is asked, not only those in the file.
    /// Otherwise, a file with new machines hides the members that still serve.
    AskKnownMembers,
    /// A quorum is counted by the cluster's last known members, not by the file.
    CountKnownMembers,
    /// Members that quorate does not reach are asked through the others. Otherwise, a live one is taken
    /// for dead, and replaced.
    AskThroughOthers,
    /// Only a member that answered a consistent read says who the members are. Otherwise, one that is
    /// cut off from the others names old ones.
    ConsistentLists,
    /// The voters are asked again right before each change. Otherwise, one of them may hang since.
    AskAgain,
    /// A learner is promoted only if the others carry the larger quorum without it.
    PromoteWithQuorum,
    /// Without a quorum, members that have never run are started. Otherwise, a setup or an addition
    /// that broke off looks like a cluster that lost its data.
    FinishWaitingJoin,
    /// A quorum that has its data starts, even if other nodes are not reached.
    StartWithoutTheRest,
    /// "No changes" requires that every member answers a consistent read.
    NoChangesIfSettled,
    /// Expired certificates are renewed in any state. Otherwise, the members wait for a quorum to get
    /// them, and the quorum waits for them.
    RenewFirst,
    /// Data that etcd refuses is lost. Otherwise, that member is started again and again.
    DamagedIsLost,
    /// A member restarts only if the others have a quorum.
    RestartWithQuorum,
    /// One or two members may restart although that pauses writes; the plan says so. Otherwise, their
    /// settings can never change.
    InterruptSmallClusters,
    /// A member joins in the cluster's version, not in the file's. Otherwise, it can kill the others.
    JoinInClusterVersion,
    /// An upgrade waits for members that are down. Otherwise, they come back two versions behind, and
    /// cannot take part.
    UpgradeAllMembers,
    /// A node with data of another cluster is refused. Otherwise, that data is moved aside.
    KeepOthersData,
    /// Two nodes with the same member's data: neither starts. Otherwise, both vote.
    OneNodePerMember,
    /// Data of a higher revision than the cluster's stays where it is. Otherwise, after a member was
    /// forced to start alone, the lost writes are moved aside too.
    KeepNewerData,
    /// A cluster without space may change. Otherwise, it can never get a larger quota.
    ChangeWithoutSpace,
    /// A cluster file that is older than the last one used is refused. Otherwise, two people undo each
    /// other's changes.
    RefuseOlderFile,
    /// After all members have moved, one of them gets its old address back. Otherwise, they never find
    /// each other.
    BringBackAddress,
    /// All members accept a new CA before any uses it. Otherwise, they refuse each other.
    AcceptNewCaFirst,
    /// Dead entries leave before anything is added. Otherwise, etcd refuses, or the quorum grows while
    /// members are missing.
    DeadLeaveFirst,
}

/// A set of rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules(u32);

impl Rules {
    pub const ALL: Self = Self(u32::MAX);

    #[must_use]
    pub const fn without(self, rule: Rule) -> Self {
        Self(self.0 & !(1 << rule as u32))
    }

    #[must_use]
    pub const fn has(self, rule: Rule) -> bool {
        self.0 & (1 << rule as u32) != 0
    }
}
