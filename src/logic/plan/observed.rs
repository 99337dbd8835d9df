//! The planner's input: the result of one read-only pass over all nodes and members.

use super::{firewall::Firewalls, start_over::AttemptNode};
use crate::cluster::{ClusterId, EtcdVersion, MemberId};

/// A node's zero-based index in the cluster file.
pub type NodeIndex = usize;

#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent of each other")]
pub struct Observed {
    /// The file's cluster, if a node or the lock knows one.
    pub cluster: Option<ClusterId>,
    /// The ID that etcd would give a new cluster with the members in the file.
    pub bootstrap_id: ClusterId,
    /// Nothing shows that the cluster was set up from this file, and the user has not adopted it.
    pub unconfirmed: bool,
    /// `cluster.lock`: the members at the last consistent read.
    pub lock: Option<Lock>,
    /// Whether a current member list is available. A joining member needs it for its settings.
    pub has_member_list: bool,
    /// This copy of the file would undo what another copy has changed since.
    pub older_file: bool,
    /// The CAs that the members trust, if the file has a new CA but this operation must not rotate
    /// to it. `nodes` then describes the certificates as if they matched the file.
    pub kept_trust: Option<Trust>,
    /// The local CA file has the members' old CA as well as the new one, so a CA rotation never
    /// drops the old one.
    pub keeps_old_ca: bool,
    /// The members accept only the peers that their settings name.
    pub lists_peers: bool,
    /// The release in the file. `None`: members keep their etcd, and new ones get the package.
    pub target_version: Option<EtcdVersion>,
    /// The version to which etcd has been told to downgrade. Its patch number is 0.
    pub downgrade: Option<EtcdVersion>,
    /// A member reports the CORRUPT alarm.
    pub corrupt: bool,
    /// The members that share their revision and the hash of their data with a quorum. Data is
    /// hashed only during that alarm, or before a serving member's data is moved aside.
    pub agreeing: Vec<MemberId>,
    /// `None` if no member answered a consistent read.
    pub access: Option<Access>,
    /// The running members whose nodes lack the local certificate for etcd's user `root`.
    pub lacking_root_user: Vec<NodeIndex>,
    pub space: Space,
    /// In the order of the cluster file. `None`: not reached, or its data disk is not mounted.
    pub nodes: Vec<Option<Node>>,
    /// Every running etcd that answered, directly or through another member, even if it is not in
    /// the file.
    pub reports: Vec<MemberReport>,
    /// The first node whose data disk is in fstab, but not mounted.
    pub unmounted: Option<NodeIndex>,
    /// Set while a restore has begun to replace data, but is not finished.
    pub restore: Option<RestoreProgress>,
    /// The nodes whose restore record still marks the last restore as unfinished. Other nodes may
    /// already have recorded its end.
    pub unrecorded_restore: Vec<NodeIndex>,
    /// The nodes that still serve data which an unfinished restore replaces.
    pub serving_old_data: Vec<NodeIndex>,
    pub firewalls: Firewalls,
    /// The nodes with an earlier attempt that has to end before the setup. All other fields then
    /// describe the nodes without it.
    pub attempt: Vec<AttemptNode>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreProgress {
    /// Only some nodes have the restored data. The others may have accepted writes since.
    Mixed,
    /// The restored data is in place.
    Replaced,
}

/// The rights of quorate's certificate under etcd's authentication.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum Access {
    /// Authentication is off.
    Open,
    Granted,
    /// Only the user and password that this run was given have access.
    Password,
    Denied,
}

/// The state of the NOSPACE alarm and the quota.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Space {
    /// No member reports the NOSPACE alarm.
    Enough,
    /// The NOSPACE alarm is set, and the database is larger than the quota in the file.
    Full,
    /// The alarm is set, but the quota in the file is large enough.
    StaleAlarm,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lock {
    /// The Raft index when the members were listed. Older locks lack it.
    pub index: Option<u64>,
    pub members: Vec<MemberEntry>,
}

/// An entry of a member list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemberEntry {
    pub id: MemberId,
    /// The node at the entry's peer URL; `None` if the URL is not in the file.
    pub node: Option<NodeIndex>,
    pub started: bool,
    pub learner: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent of each other")]
pub struct Node {
    /// Set if the node's etcd is configured for an address other than the one in the file.
    pub old_address: Option<OldAddress>,
    /// The machine still has the old address as well.
    pub second_address: bool,
    pub unit: Unit,
    pub data: Option<Data>,
    pub settings: Settings,
    pub certificate: CertificateState,
    pub trust: Trust,
    /// The running etcd accepts the local CA. etcd reads its CA file only at startup.
    pub runs_with_new_ca: bool,
    /// The running etcd allows only certain names, which the local certificates lack.
    pub refuses_new_certificates: bool,
    pub install_source: InstallSource,
    /// The installed etcd version; `None` if etcd is missing or its version is unknown.
    pub installed_version: Option<EtcdVersion>,
    /// The version that would be installed; `None` if apt's lists have no etcd yet.
    pub candidate_version: Option<EtcdVersion>,
    /// Whether the node has a difference that needs no restart, such as a file mode.
    pub needs_repair: bool,
    /// The backup timer differs, or temporary files are left. No start or restart corrects that.
    pub needs_housekeeping: bool,
    /// The member's data is not in the directory that the file names.
    pub moves_data: bool,
    /// The data disk is in fstab, but not mounted, so any data here may not be the member's own.
    pub awaits_mount: bool,
    /// Someone else's etcd runs here without certificates from a CA, for its clients or its peers.
    pub needs_tls: bool,
    /// Set from the moment when a move to TLS stops the member, until it is finished or rolled
    /// back.
    pub tls_move: Option<TlsProgress>,
}

/// How far a node has come in a move to TLS. A revision is `None` if it could not be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TlsProgress {
    /// The node still has the old cluster's data, which ended at this revision.
    Stopped { revision: Option<u64> },
    /// The node has the new cluster's data, which began at this revision. etcd may be running.
    Exchanged { revision: Option<u64> },
    /// The new member is stopped, and does not start at boot.
    Halted { has_written: Option<bool> },
}

impl TlsProgress {
    pub fn has_new_data(self) -> bool {
        !matches!(self, Self::Stopped { .. })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OldAddress {
    /// No node in the file uses the old address.
    Free,
    TakenBy(NodeIndex),
}

/// Where a node's etcd and its unit come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstallSource {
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
    /// etcd exited on its own.
    Failed,
}

impl Unit {
    pub fn has_process(self) -> bool {
        matches!(self, Self::Starting | Self::Running)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Data {
    pub cluster: ClusterId,
    pub member: MemberId,
    /// `None` if reading the database timed out.
    pub revision: Option<u64>,
    /// The cluster version stored in the database. Read only while etcd is stopped. If someone
    /// else's etcd runs but does not answer, this is the version of its program.
    pub version: Option<EtcdVersion>,
    /// The WAL shows that no client has ever written.
    pub unused: bool,
    /// Whether the data has v2 API keys. Checked only before an upgrade to 3.6, and without TLS.
    pub has_v2_keys: Option<bool>,
    /// etcd has refused to start with this data, or it differs from a quorum's.
    pub damaged: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    pub initial: InitialState,
    /// Whether the running etcd matches the cluster file, and so needs no restart.
    pub up_to_date: bool,
}

/// What etcd does if it starts without data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InitialState {
    /// quorate has not written any settings yet.
    Unwritten,
    /// etcd bootstraps a new cluster: `new`.
    New,
    /// etcd joins the cluster: `existing`, with all members in `INITIAL_CLUSTER`.
    Join,
    /// etcd refuses to start: `existing`, with only itself in `INITIAL_CLUSTER`. Or its peers have
    /// rejected it, because it has joined before.
    Joined,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateState {
    Current,
    /// Valid, but different from the local certificate.
    Differs,
    /// Valid, but signed by another CA than the one on this computer.
    OldCa,
    /// Expired, missing, or not matching its key.
    Unusable,
}

/// The CAs in a node's CA file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trust {
    /// Only a CA other than the local one.
    Old,
    Both,
    /// Only the local CA.
    New,
}

/// A running etcd. One that has never found a quorum answers no client, so little is known about
/// it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberReport {
    pub id: MemberId,
    pub cluster: ClusterId,
    pub version: Option<EtcdVersion>,
    pub revision: Option<u64>,
    /// The member's Raft index; 0 if it has just joined.
    pub index: Option<u64>,
    pub is_leader: bool,
    pub location: MemberLocation,
    /// The member trusts the local CA, and has a valid certificate from it.
    pub has_new_ca: bool,
    /// The member answered a consistent read, which proves a quorum.
    pub consistent: bool,
    /// The member's own member list. Without a consistent read, it may be stale.
    pub members: Option<Vec<MemberEntry>>,
}

/// The address at which a member responds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberLocation {
    /// At its listed address.
    Listed,
    /// Still at its old address, although the list has its new one.
    Moved,
}

/// What the user asked for and agreed to, beyond the cluster file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent of each other")]
pub struct ResolvedRequest {
    pub scope: Scope,
    /// The operation makes no sense for a cluster that has yet to be set up.
    pub needs_cluster: bool,
    /// Members whose machine was replaced: `quorate replace NODE`.
    pub replace: Vec<MemberId>,
    /// Members whose removal the user has confirmed by name.
    pub remove: Vec<MemberId>,
    /// Nodes whose data may be moved aside, even if it is damaged or its revision is unknown.
    pub move_aside: Vec<NodeIndex>,
    /// Members whose machines are off for good.
    pub gone: Vec<MemberId>,
    /// If too few members have their data, continue from the newest surviving copy.
    pub recover: bool,
    pub restore: Option<RestoreRequest>,
    pub tls: Option<TlsRequest>,
    pub compact: bool,
    /// The nodes that have yet to be defragmented.
    pub defragment: Vec<NodeIndex>,
    /// This run has saved a snapshot already.
    pub has_backup: bool,
}

/// How far this run has come with a move to TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TlsRequest {
    Asked,
    Prepared,
    Finished,
    RolledBack,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestoreRequest {
    /// The cluster version stored in the snapshot.
    pub version: Option<EtcdVersion>,
}

/// How much of the cluster file an operation applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Scope {
    #[default]
    WholeFile,
    /// All but an upgrade, a change of CA and a new data directory.
    Members,
    /// Only what needs no restart.
    Files,
    /// None of the file: the operation only frees space in the database.
    Database,
}
