//! What one read-only pass over the nodes and members saw.

use crate::cluster::{ClusterId, EtcdVersion, MemberId};

/// A node's place in the cluster file, from 0.
pub type NodeIndex = usize;

#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent of each other")]
pub struct Observed {
    /// The file's cluster, if a node or the lock knows one.
    pub cluster: Option<ClusterId>,
    /// The ID that etcd would give a new cluster with the members in the file.
    pub calculated: ClusterId,
    /// Nothing shows that the cluster was set up from this file, and the user has not adopted it.
    pub unconfirmed: bool,
    /// `cluster.lock`: the members at the last consistent read.
    pub lock: Option<Lock>,
    /// A current member list is at hand, which a joining member needs for its settings.
    pub has_member_list: bool,
    /// Since this copy of the file was last applied, another copy has changed the cluster.
    pub older_file: bool,
    /// The release in the file. `None`: members keep their etcd, and new ones get the package.
    pub wanted: Option<EtcdVersion>,
    /// A member reports the alarm CORRUPT.
    pub corrupt: bool,
    /// `None`: no member answered a consistent read.
    pub access: Option<Access>,
    pub space: Space,
    /// In the order of the cluster file. `None`: not reached, or its data disk is not mounted.
    pub nodes: Vec<Option<Node>>,
    /// Every running etcd that answered, directly or through another member, even if it is not in the
    /// file.
    pub answers: Vec<Answer>,
    /// The first node whose data disk is in fstab, but not mounted.
    pub unmounted: Option<NodeIndex>,
}

/// What etcd's own authentication means for quorate's certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    /// Authentication is off.
    Open,
    Granted,
    Denied,
}

/// Whether etcd accepts writes, as far as space goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Space {
    /// No member reports the alarm NOSPACE.
    Enough,
    /// The alarm NOSPACE is set, and the database is larger than the quota in the file.
    Full,
    /// The alarm is set, but the quota in the file is large enough.
    OnlyAlarm,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lock {
    /// The last entry of the log at that time. Older locks do not have it.
    pub index: Option<u64>,
    pub members: Vec<Listed>,
}

/// An entry of a member list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Listed {
    pub id: MemberId,
    /// The node whose peer URL it has. `None`: a URL that is not in the file.
    pub node: Option<NodeIndex>,
    pub started: bool,
    pub learner: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Node {
    /// Its etcd runs with, or is set up for, another address than the one in the file.
    pub old_address: Option<OldAddress>,
    /// The machine has that old address, too.
    pub second_address: bool,
    pub unit: Unit,
    pub data: Option<Data>,
    pub settings: Settings,
    pub certificate: Certificate,
    pub trust: Trust,
    /// Its running etcd accepts the CA on this computer. It reads the CA file only when it starts.
    pub runs_with_new_ca: bool,
    pub program: Program,
    /// The version that starts there. `None`: no etcd is installed, or its version is unknown.
    pub installed: Option<EtcdVersion>,
    /// The version that it gets if it has none. `None`: apt has no package lists yet.
    pub offered: Option<EtcdVersion>,
    /// Something differs that needs no restart, such as a file's mode.
    pub needs_repair: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OldAddress {
    /// No node in the file has it.
    Free,
    TakenBy(NodeIndex),
}

/// Where a node's etcd and its unit come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Program {
    Package,
    Release,
    /// Someone else installed it, with their own unit, flags or configuration file.
    Foreign,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Stopped,
    /// etcd runs, but has found no quorum since it started.
    Starting,
    Running,
    /// It was started and ended by itself.
    Failed,
}

impl Unit {
    #[must_use]
    pub fn has_process(self) -> bool {
        matches!(self, Self::Starting | Self::Running)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Data {
    pub cluster: ClusterId,
    pub member: MemberId,
    /// `None`: it could not be read in time.
    pub revision: Option<u64>,
    /// The cluster version stored in it. Read only while etcd is stopped.
    pub version: Option<EtcdVersion>,
    /// Its log shows that no client has ever written.
    pub unused: bool,
    /// It has keys of the v2 API. Checked only before an upgrade to 3.6.
    pub has_v2_keys: Option<bool>,
    /// etcd has refused to start with it.
    pub damaged: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    pub initial: Initial,
    /// etcd runs as the cluster file says, so it needs no restart.
    pub current: bool,
}

/// What etcd does if it starts without data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Initial {
    /// quorate has not written any settings yet.
    Unwritten,
    /// It starts a new cluster: `new`.
    New,
    /// It joins: `existing`, with all members in `INITIAL_CLUSTER`.
    Join,
    /// It refuses to start: `existing`, with only itself in `INITIAL_CLUSTER`.
    Joined,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certificate {
    Current,
    /// Valid, but not the one on this computer.
    Differs,
    /// Valid, but signed by another CA than the one on this computer.
    OldCa,
    /// Expired, missing, or not matching its key.
    Unusable,
}

/// Whose certificates a node's CA file accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trust {
    /// Only another CA's.
    Old,
    Both,
    /// Only those of the CA on this computer.
    New,
}

/// A running etcd. One that has never found a quorum answers no client, so little is known about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    pub id: MemberId,
    pub cluster: ClusterId,
    pub version: Option<EtcdVersion>,
    pub revision: Option<u64>,
    /// The last entry of its log; 0 if it has just joined.
    pub index: Option<u64>,
    pub leads: bool,
    pub place: Place,
    /// It accepts the CA on this computer, and has a valid certificate of it.
    pub has_new_ca: bool,
    /// It answered a consistent read, which proves a quorum.
    pub consistent: bool,
    /// Its member list. Without a consistent read, it may be out of date.
    pub members: Option<Vec<Listed>>,
}

/// Where a member answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// At its listed address.
    Listed,
    /// Still at its old address, although the list has its new one.
    Moved,
}

/// What the user asked for and agreed to, beyond the cluster file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    /// Members whose machine was replaced: `quorate replace NODE`.
    pub replace: Vec<MemberId>,
    /// Members that may be removed although the file does not decide it: their names were typed.
    pub remove: Vec<MemberId>,
    /// Nodes whose data may be moved aside, even if it is damaged or its revision is unknown.
    pub move_aside: Vec<NodeIndex>,
    /// Members whose machines are off for good.
    pub gone: Vec<MemberId>,
    /// If too few members have their data, the cluster continues with the newest that is left.
    pub recover: bool,
}
