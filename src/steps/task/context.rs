//! The inputs from which a node's tasks are built.

use std::collections::BTreeMap;

use crate::{
    cluster::{Cluster, Member, MemberName},
    steps::{Facts, NodeFiles, reconcile::Role},
};

/// Everything that the tasks of a node depend on.
#[derive(Clone, Copy, Debug)]
pub struct NodeContext<'a> {
    pub cluster: &'a Cluster,
    pub member: &'a Member,
    pub files: &'a NodeFiles,
    pub facts: &'a Facts,
}

impl<'a> NodeContext<'a> {
    /// Whether the node has the data of a member of the existing cluster.
    #[must_use]
    pub fn is_member(&self) -> bool {
        let role = self.facts.existing.as_ref().map(|existing| existing.role(&self.member.name));
        matches!(role, Some(Role::Member(_)))
    }

    /// The nodes that have both files and facts, in the order of the cluster file.
    pub fn all(
        cluster: &'a Cluster,
        node_files: &'a BTreeMap<MemberName, NodeFiles>,
        facts: &'a BTreeMap<MemberName, Facts>,
    ) -> impl Iterator<Item = Self> {
        cluster.members.iter().filter_map(move |member| {
            let (files, facts) = (node_files.get(&member.name)?, facts.get(&member.name)?);
            Some(Self { cluster, member, files, facts })
        })
    }
}
