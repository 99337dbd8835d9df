//! Describes changes to the user.

use itertools::Itertools;

use super::{
    ca_rotation::CaStage,
    change::{Change, ChangeKind},
    observed::NodeIndex,
};
use crate::cluster::{Cluster, MemberName};

/// Formats plans, using the node names from the cluster file.
pub struct PlanFormatter<'a> {
    cluster: &'a Cluster,
}

impl<'a> PlanFormatter<'a> {
    pub fn new(cluster: &'a Cluster) -> Self {
        Self { cluster }
    }

    pub fn node(&self, index: NodeIndex) -> Option<&'a MemberName> {
        self.cluster.members.get(index).map(|member| &member.name)
    }

    fn name(&self, index: NodeIndex) -> &'a str {
        self.node(index).map_or("a node", MemberName::as_str)
    }

    /// Describes a change in one line.
    pub fn describe_change(&self, change: &Change) -> String {
        let nodes = change.nodes.iter().map(|index| self.name(*index)).join(", ");
        let member = change.about.map_or_default(|id| id.to_string());

        match change.kind {
            ChangeKind::SetUp => format!("Set up a new cluster on {nodes}"),
            ChangeKind::EndAttempt => format!("End the unused etcd on {nodes}"),
            ChangeKind::EndUsedCluster => format!("End a cluster that may have keys, on {nodes}"),
            ChangeKind::StartQuorum => {
                format!("Bring back a quorum first, with the newest data: {nodes}")
            }
            ChangeKind::Start => format!("Bring back {nodes}, which has its data"),
            ChangeKind::ContinueAlone => {
                format!("Continue with the data of {nodes}; what it lacks is lost")
            }
            ChangeKind::Restart if change.lifts_restriction => {
                format!("Restart {nodes}, so that it accepts the new certificates")
            }
            ChangeKind::Restart if change.ca_stage == CaStage::AcceptBoth => {
                format!("Restart {nodes}, so that it accepts the new CA")
            }
            ChangeKind::RenewCertificates => format!("Renew the certificates of {nodes}"),
            ChangeKind::RenewInPlace if change.restarts() == 0 => {
                format!("Replace the expired certificates of {nodes}")
            }
            ChangeKind::RenewInPlace => format!("Restart {nodes} with a new CA and certificates"),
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
            ChangeKind::MoveData => format!("Restart {nodes}, and move its data"),
            ChangeKind::TakeOver => format!("Take over {nodes}, with its data and settings"),
            ChangeKind::Repair => format!("Update {nodes} without a restart"),
            ChangeKind::ClearCorruptAlarm => {
                "Clear the alarm CORRUPT, as all members have the same data".to_owned()
            }
            ChangeKind::Disarm => "Let clients write again, as there is space".to_owned(),
            ChangeKind::BackUp => format!("Save a backup on {nodes}"),
            ChangeKind::Restore => format!("Restore the snapshot on {nodes}"),
            ChangeKind::StopOldCluster => {
                format!("Stop the old cluster on {nodes}, and move its data aside")
            }
            ChangeKind::FinishRestore => "Finish the restore".to_owned(),
            ChangeKind::Compact => "Compact the history, keeping only current values".to_owned(),
            ChangeKind::OpenFirewall => format!("Open the firewall of {nodes}"),
            ChangeKind::CloseFirewall => format!("Remove old firewall rules from {nodes}"),
            ChangeKind::PrepareTls => {
                format!("Copy the certificates to {nodes}, and rehearse the new settings")
            }
            ChangeKind::MoveToTls => {
                "Stop all members, and start them with TLS and the newest data".to_owned()
            }
            ChangeKind::HaltTlsMove => {
                "Stop the new cluster; it stays only if it has stored a write".to_owned()
            }
            ChangeKind::RollBackTlsMove => format!("Bring the old unit and data back on {nodes}"),
            ChangeKind::FinishTlsMove => "Make the cluster with TLS final".to_owned(),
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
}
