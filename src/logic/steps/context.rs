//! The context in which a node's tasks are built.

use std::{collections::BTreeMap, path::Path};

use crate::{
    cluster::{Cluster, ClusterId, EtcdVersion, Member, MemberName},
    logic::{
        script::layout,
        steps::{NodeFiles, NodeInputs, Role, SurveyedNode},
        survey::{Facts, facts::Data, restrictions::ClosedFolder},
    },
};

/// Everything that the tasks of a node depend on.
#[derive(Clone, Copy, Debug)]
pub struct NodeContext<'a> {
    pub cluster: &'a Cluster,
    pub member: &'a Member,
    pub files: &'a NodeFiles,
    pub facts: &'a Facts,
    pub inputs: &'a NodeInputs,
}

impl<'a> NodeContext<'a> {
    pub fn new(
        cluster: &'a Cluster,
        member: &'a Member,
        files: &'a NodeFiles,
        surveyed: &'a SurveyedNode,
    ) -> Self {
        Self { cluster, member, files, facts: &surveyed.facts, inputs: &surveyed.inputs }
    }

    /// The certificate and key that etcdctl uses once the node has all its files.
    pub fn client_pair(&self) -> [&'static str; 2] {
        layout::client_pair(&self.inputs.etcd, self.files.root_user.is_some())
    }

    /// See [`NodeInputs::cluster_id`].
    pub fn cluster_id(&self) -> ClusterId {
        self.inputs.cluster_id(self.cluster)
    }

    /// See [`NodeInputs::release`].
    pub fn release(&self) -> Option<EtcdVersion> {
        self.inputs.release(self.cluster, self.facts)
    }

    /// See [`NodeInputs::foreign_data`].
    pub fn foreign_data(&self) -> Option<Data> {
        self.inputs.foreign_data(self.cluster, self.facts)
    }

    /// The old data directory, if the node's current change moves the data to a new one.
    pub fn moves_data_from(&self) -> Option<&'a Path> {
        self.inputs.assignment.as_ref().filter(|assignment| assignment.kind.moves_data())?;
        self.facts.previous_data_dir.as_ref().map(|previous| &*previous.dir)
    }

    /// Whether the node has the data of a member of the existing cluster.
    pub fn is_member(&self) -> bool {
        let role = self.inputs.existing.as_ref().map(|existing| existing.role(&self.member.name));
        matches!(role, Some(Role::Member(_)))
    }

    /// Whether someone else's member runs on the node.
    pub fn awaits_takeover(&self) -> bool {
        let facts = self.facts;
        self.is_member() && facts.process.is_some() && (facts.is_foreign() || facts.lacks_tls())
    }

    /// Whether the node has someone else's member, which is down.
    pub fn has_stopped_foreign_member(&self) -> bool {
        let facts = self.facts;
        let has_other_tls =
            facts.queries.service.found().is_some_and(|service| !service.etcd.has_standard_tls());
        self.is_member() && facts.process.is_none() && !facts.was_set_up() && has_other_tls
    }

    /// The folder that a takeover lets the user etcd pass through. An etcd that runs as root creates
    /// the parent of its data directory for root alone. Any other folder may be closed for a reason.
    pub fn folder_to_open(&self) -> Option<&ClosedFolder> {
        let closed = self.facts.obstacles.restrictions.closed_data.as_ref()?;
        let parent = self.cluster.data_dir.parent()?;
        let is_etcds = parent.ends_with("etcd") && parent == Path::new(&closed.path);
        (is_etcds && self.awaits_takeover()).then_some(closed)
    }

    /// The nodes that have both files and facts, in the order of the cluster file.
    pub fn all(
        cluster: &'a Cluster,
        node_files: &'a BTreeMap<MemberName, NodeFiles>,
        surveys: &'a BTreeMap<MemberName, SurveyedNode>,
    ) -> impl Iterator<Item = Self> {
        cluster.members.iter().filter_map(move |member| {
            Some(Self::new(
                cluster,
                member,
                node_files.get(&member.name)?,
                surveys.get(&member.name)?,
            ))
        })
    }
}
