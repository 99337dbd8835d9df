//! Describes changes and refusals to the user.

use super::{
    ca_rotation::CaStage,
    change::{Change, ChangeKind},
    observed::NodeIndex,
    reason::Reason,
};
use crate::cluster::{Cluster, MemberName, kubeadm};

/// Formats plans, using the node names from the cluster file.
pub struct PlanFormatter<'a> {
    cluster: &'a Cluster,
}

impl<'a> PlanFormatter<'a> {
    #[must_use]
    pub fn new(cluster: &'a Cluster) -> Self {
        Self { cluster }
    }

    #[must_use]
    pub fn node(&self, index: NodeIndex) -> Option<&'a MemberName> {
        self.cluster.members.get(index).map(|member| &member.name)
    }

    fn name(&self, index: NodeIndex) -> &'a str {
        self.node(index).map_or("a node", MemberName::as_str)
    }

    /// Describes a change in one line.
    #[must_use]
    pub fn describe_change(&self, change: &Change) -> String {
        let nodes: Vec<_> = change.nodes.iter().map(|index| self.name(*index)).collect();
        let nodes = nodes.join(", ");
        let member = change.about.map_or_else(String::new, |id| id.to_string());
        let accepts = change.ca_stage == CaStage::AcceptBoth;
        match change.kind {
            ChangeKind::SetUp => format!("Set up a new cluster on {nodes}"),
            ChangeKind::StartQuorum => {
                format!("Bring back a quorum first, with the newest data: {nodes}")
            }
            ChangeKind::Start => format!("Bring back {nodes}, which has its data"),
            ChangeKind::ContinueAlone => {
                format!("Continue with the data of {nodes}; what it lacks is lost")
            }
            ChangeKind::Restart if accepts => {
                format!("Restart {nodes}, so that it accepts the new CA")
            }
            ChangeKind::RenewCertificates => format!("Renew the certificates of {nodes}"),
            ChangeKind::ProtectVotes => format!("Keep {nodes} from ever starting without its data"),
            ChangeKind::FinishJoin => format!("Start {nodes}, which was added but has never run"),
            ChangeKind::JoinAsLearner => format!("Add {nodes} as a learner"),
            ChangeKind::JoinAsVoter => format!("Add {nodes} as a member"),
            ChangeKind::Promote => format!("Promote {nodes} to a voting member"),
            ChangeKind::Remove if change.nodes.is_empty() => format!("Remove member {member}"),
            ChangeKind::Remove => format!("Remove {nodes}'s old entry"),
            ChangeKind::MoveAddress => format!("Move {nodes} to its new address"),
            ChangeKind::Restart => format!("Restart {nodes}"),
            ChangeKind::Upgrade => format!("Upgrade {nodes}"),
            ChangeKind::TakeOver => format!("Take over {nodes}, with its data and settings"),
            ChangeKind::Repair => format!("Update {nodes} without a restart"),
            ChangeKind::Disarm => "Let clients write again, as there is space".to_owned(),
            ChangeKind::BackUp => format!("Save a backup on {nodes}"),
            ChangeKind::Restore => format!("Restore the snapshot on {nodes}"),
            ChangeKind::StopOldCluster => {
                format!("Stop the old cluster on {nodes}, and move its data aside")
            }
            ChangeKind::FinishRestore => "Finish the restore".to_owned(),
            ChangeKind::Compact => "Compact the history, keeping only current values".to_owned(),
            ChangeKind::Defragment => format!("Defragment {nodes}"),
            ChangeKind::BringBackAddress => {
                let first = change.nodes.first().map_or("a node", |index| self.name(*index));
                format!(
                    "Give {first} its old address back, and restart the others to find it there"
                )
            }
            ChangeKind::FreeAddress => {
                format!("Free the address of member {member}, which another one has now")
            }
        }
    }

    /// Returns the problem and its remedy.
    #[expect(clippy::too_many_lines, reason = "one arm for each reason")]
    #[must_use]
    pub fn describe_reason(&self, reason: Reason) -> (String, String) {
        let name = |node| self.name(node);
        let (wrong, right) = match reason {
            Reason::OlderFile => (
                "the cluster has been changed with a newer version of this file".to_owned(),
                "get that one",
            ),
            Reason::NotMounted(node) => {
                (format!("the data disk of {} is not mounted", name(node)), "mount it")
            }
            Reason::Damaged(node) => {
                (format!("the data of {} is damaged", name(node)), "move it aside")
            }
            Reason::Corrupt => (
                "the alarm CORRUPT is set, so the members may have different data".to_owned(),
                "compare them with `etcdctl endpoint hashkv --cluster`, and remove any member that \
                 differs. Then run `etcdctl alarm disarm`",
            ),
            Reason::AccessDenied => (
                "etcd's authentication denies changes to the members".to_owned(),
                "give the certificate's user the role root",
            ),
            Reason::QuorumHasData => (
                "a quorum still has its data, and a recovery could lose writes".to_owned(),
                "run `quorate up` instead",
            ),
            Reason::UnknownRevision(node) => {
                let node = name(node);
                return (
                    format!("the revision of the data on {node} is unknown, and may be the newest"),
                    format!(
                        "run `systemctl stop etcd` on {node}, and try again. If the cluster is up and \
                         you do not need that data, add --move-aside {node}"
                    ),
                );
            }
            Reason::NoMemberInFile => (
                "no member that serves is on a reachable node of the cluster file".to_owned(),
                "keep one of them in the file until the new members have joined",
            ),
            Reason::TooFewReached => (
                "half of the nodes or more cannot be reached".to_owned(),
                "make them reachable, so that no other run can restart a member at the same time",
            ),
            Reason::OldCa => (
                "not all members have valid certificates of the CA on this computer".to_owned(),
                "put all of them into the file, and repair those that are down",
            ),
            Reason::NoSpace => (
                "the database is full, so writes fail".to_owned(),
                "raise quota-backend-bytes in the file, or run `quorate defrag --compact`",
            ),
            Reason::ForeignData { node, cluster } => (
                format!("{} has data of another cluster, {cluster}", name(node)),
                "move that data away, or take the node out of the file",
            ),
            Reason::ConfirmCluster(cluster) => (
                format!("this computer does not know cluster {cluster}, which is on the nodes"),
                "confirm that it is yours",
            ),
            Reason::DuplicateMember { node, other } => (
                format!("{} and {} have the data of the same member", name(node), name(other)),
                "move the copy away",
            ),
            Reason::CopyOfRunning { node, member } => (
                format!("{} has the data of member {member}, which runs elsewhere", name(node)),
                "move the copy away",
            ),
            Reason::ConflictingMemberLists => (
                "two members give different member lists".to_owned(),
                "wait until they agree, or find out which one is right",
            ),
            Reason::Disconnected => (
                "all members are running, but they cannot form a quorum".to_owned(),
                "repair the network between them, or restart those that hang",
            ),
            Reason::DataUnknown(Some(node)) => (
                format!("{} cannot be read, and may have the newest data", name(node)),
                "make it reachable, as root",
            ),
            Reason::DataUnknown(None) => (
                "a member that is not in the file may have the newest data".to_owned(),
                "put it back into the file",
            ),
            Reason::QuorumDataLost => (
                "too few members still have their data for a quorum".to_owned(),
                "bring back their disks, or run `quorate restore`",
            ),
            Reason::NoQuorum => ("no quorum answers".to_owned(), "start the stopped members first"),
            Reason::NotReached(node) => {
                (format!("{} cannot be reached", name(node)), "switch it on, or replace it")
            }
            Reason::NotAnswering { node: Some(node), .. }
            | Reason::WaitsFor { node: Some(node), .. } => {
                (format!("{} does not answer", name(node)), "repair or replace it")
            }
            Reason::NotAnswering { member, node: None }
            | Reason::WaitsFor { member, node: None } => {
                let right = format!("repair it, or remove it with --remove {member}");
                return (
                    format!("member {member}, which is not in the file, does not answer"),
                    right,
                );
            }
            Reason::TooFewHealthy { healthy, needed } => {
                let members = if healthy == 1 { "member" } else { "members" };
                (
                    format!(
                        "only {healthy} healthy {members} would remain, and a quorum needs {needed}"
                    ),
                    "repair the others first, or replace one member at a time",
                )
            }
            Reason::DataInUse { node, member } => (
                format!("{} has the data of member {member}, which the cluster needs", name(node)),
                "start that member, or remove it",
            ),
            Reason::NewerData { node, theirs, ours } => (
                format!("{} has revision {theirs}, but the cluster is at {ours}", name(node)),
                "find out which data is right before any is moved",
            ),
            Reason::MovedAway { node, member } => (
                format!("{} no longer runs member {member}", name(node)),
                "put its new address into the file",
            ),
            Reason::IncompatibleVersion(version) => {
                (format!("the cluster runs etcd {version}"), "put that version into the file")
            }
            Reason::PatchFirst(patch) => {
                let newest = kubeadm::RELEASES.into_iter().find(|r| r.minor == patch.minor);
                return (
                    format!("etcd supports this upgrade only from {patch} on"),
                    format!(
                        "set version = \"{}\" under [etcd], and run `quorate up` first",
                        newest.unwrap_or(patch)
                    ),
                );
            }
            Reason::UpgradeWithAuth => (
                "etcd does not support a rolling upgrade from 3.4 with authentication".to_owned(),
                "run `etcdctl auth disable`, upgrade, and then run `etcdctl auth enable`",
            ),
            Reason::V2Keys(node) => (
                format!(
                    "etcd 3.6 has no v2 API, and this cluster uses it ({} has v2 keys)",
                    name(node)
                ),
                "keep the current version in the cluster file until `etcdutl check v2store` finds nothing",
            ),
            Reason::NeedsVersion { node, cluster } => {
                // The database stores only the minor version.
                let newest = kubeadm::RELEASES.into_iter().find(|r| r.minor == cluster.minor);
                let release = newest.filter(|_| cluster.patch == 0).unwrap_or(cluster);
                return (
                    format!(
                        "the cluster runs etcd {cluster}, but {} would get another version",
                        name(node)
                    ),
                    format!("set version = \"{release}\" under [etcd]; you can upgrade afterwards"),
                );
            }
            Reason::NeededForRestore(node) => {
                let node = name(node);
                return (
                    format!("{node} cannot be reached, so its data cannot be replaced"),
                    format!("make it reachable, or restore without it: add --gone {node}"),
                );
            }
            Reason::NotTakenOver(node) => (
                format!(
                    "etcd on {} has a unit or settings that quorate does not manage",
                    name(node)
                ),
                "take the cluster over with `quorate up` first, or stop etcd and remove that unit",
            ),
            Reason::SnapshotVersion { node, version, snapshot } => {
                let release = kubeadm::RELEASES.into_iter().find(|r| r.minor == snapshot.minor);
                let series = format!("{}.{}", snapshot.major, snapshot.minor);
                return (
                    format!(
                        "the snapshot is from etcd {series}, but {} would run {version}",
                        name(node)
                    ),
                    release.map_or_else(
                        || format!("set version under [etcd] to a release of etcd {series}"),
                        |release| format!("set version = \"{release}\" under [etcd]"),
                    ),
                );
            }
            Reason::RestoreInterrupted => (
                "a restore was interrupted, and only some nodes have the restored data".to_owned(),
                "run the same `quorate restore` again",
            ),
            Reason::NotReviewed => (
                "the cluster has changed since you reviewed the plan".to_owned(),
                "run `quorate up` again",
            ),
            Reason::Cycle => {
                ("these changes would never end".to_owned(), "report a bug, with this plan")
            }
        };
        (wrong, right.to_owned())
    }
}
