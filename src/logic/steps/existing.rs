//! The cluster that the nodes already belong to, as far as their tasks depend on it.

use std::collections::BTreeMap;

use super::configure::kept::KeptSettings;
use crate::{
    cluster::{ClusterId, MemberId, MemberName},
    logic::survey::observation::KnownMember,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExistingCluster {
    pub id: ClusterId,
    /// The member list from a linearizable read, or from a member that lacks a quorum only until a
    /// joining member starts. `None` if no quorum responds.
    pub members: Option<Vec<KnownMember>>,
    /// The role of each node in the cluster file.
    pub roles: BTreeMap<MemberName, Role>,
    /// The settings that a takeover has kept, as far as they apply to a new member.
    pub kept: KeptSettings,
}

/// The role of a node in an existing cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The node has this member's data.
    Member(MemberId),
    /// The node has the data of a member that the cluster has removed.
    Removed(MemberId),
    /// A member with its address was added and has never started: the node can join.
    Joining(MemberId),
    /// The node is at this member's address, but its data is gone.
    Lost(MemberId),
    /// The node is not part of the cluster.
    NonMember,
}

impl Role {
    /// The node's entry in the member list.
    pub fn entry(self) -> Option<MemberId> {
        match self {
            Self::Member(id) | Self::Joining(id) | Self::Lost(id) => Some(id),
            Self::Removed(_) | Self::NonMember => None,
        }
    }
}

impl ExistingCluster {
    pub fn role(&self, node: &MemberName) -> Role {
        self.roles.get(node).copied().unwrap_or(Role::NonMember)
    }
}
