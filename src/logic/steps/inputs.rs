//! What a node's tasks depend on besides its facts: the user's choices and the state of the run.

use std::sync::Arc;

use crate::{
    cluster::{
        Cluster, ClusterId, Etcd, EtcdVersion, Identity, MemberId, backup::Backups,
        defaults::MemberCertificates,
    },
    logic::{
        steps::{
            Assignment, ExistingCluster, NodeFiles, Request,
            configure::env_file,
            firewall::FirewallPlan,
            install::{peer_copy::PeerCopy, tarball::RelayedArchive},
            private_keys::FolderKeys,
        },
        survey::{Facts, MemberAnswer, facts::Data},
    },
};

/// The run's inputs for one node. None of them is observed on that node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeInputs {
    /// The `[etcd]` section of the cluster file and the cluster's defaults, with settings named as
    /// this node's etcd expects.
    pub etcd: Arc<Etcd>,
    pub certificates: Arc<MemberCertificates>,
    /// The cluster's backups, without a default policy that this run postpones.
    pub backup: Backups,
    pub folder_keys: Arc<FolderKeys>,
    pub request: Arc<Request>,
    /// The user agreed to move conflicting data and files aside.
    pub may_move_aside: bool,
    pub existing_files: ExistingFiles,
    /// Packages and files that the user agreed to copy from other nodes.
    pub peer_copies: Vec<PeerCopy>,
    /// Set if the node cannot download its release.
    pub relayed_archive: Option<RelayedArchive>,
    /// The rules for all firewalls, once all nodes were surveyed.
    pub firewalls: Arc<FirewallPlan>,
    /// The existing cluster, once all nodes were surveyed.
    pub existing: Option<Arc<ExistingCluster>>,
    /// The node's part in the current change to an existing cluster.
    pub assignment: Option<Assignment>,
}

/// What Preflight does with files in a setup's way, and with data in other directories.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ExistingFiles {
    #[default]
    Report,
    /// They belong to this setup, which was begun earlier.
    Accept,
}

impl NodeInputs {
    /// Renames the settings that quorate chose to their spelling in `version`. A member that
    /// already runs that version with the old names gets a warning instead of a restart.
    pub(crate) fn follow_renames(&mut self, facts: &Facts, version: Option<EtcdVersion>) {
        let Some(renamed) = version.and_then(|version| self.etcd.renamed_for(version)) else {
            return;
        };
        if facts.installed != version || env_file::lacks_settings(facts, self) {
            self.etcd = Arc::new(renamed);
        }
    }

    /// The upstream release that the node has or will get, or `None` for the distribution's
    /// package. An existing member keeps its installation.
    pub fn release(&self, cluster: &Cluster, facts: &Facts) -> Option<EtcdVersion> {
        if let Some(assignment) = &self.assignment {
            return assignment.version.or(facts.upstream);
        }
        let member = facts.data.is_some() && self.foreign_data(cluster, facts).is_none();
        if member && facts.installed.is_some() {
            return facts.upstream;
        }
        self.etcd.version.or(facts.upstream)
    }

    /// The ID of the cluster that the node should belong to.
    pub fn cluster_id(&self, cluster: &Cluster) -> ClusterId {
        match &self.existing {
            Some(existing) => existing.id,
            None => Identity::predict(cluster).cluster,
        }
    }

    /// The running etcd, if it belongs to another cluster and somebody has used it.
    pub fn foreign_etcd<'f>(
        &self,
        cluster: &Cluster,
        facts: &'f Facts,
    ) -> Option<&'f MemberAnswer> {
        facts.running().filter(|etcd| etcd.cluster != self.cluster_id(cluster) && !etcd.is_fresh())
    }

    /// The data in the data directory, if it is another cluster's, or a removed member's.
    pub fn foreign_data(&self, cluster: &Cluster, facts: &Facts) -> Option<Data> {
        let wanted = self.cluster_id(cluster);
        facts.data.filter(|data| match data {
            Data::Member(member, cluster) => *cluster != wanted || self.is_removed(*member),
            Data::Unknown => true,
        })
    }

    /// Whether the existing cluster has removed that member.
    pub(crate) fn is_removed(&self, id: MemberId) -> bool {
        let members = self.existing.as_ref().and_then(|existing| existing.members.as_ref());
        members.is_some_and(|members| !members.iter().any(|member| member.id == id))
    }
}

/// A node's facts and inputs. Each survey replaces both, because the names of the settings depend
/// on the installed version.
#[derive(Clone, Debug, PartialEq)]
pub struct SurveyedNode {
    pub facts: Facts,
    pub inputs: NodeInputs,
}

impl SurveyedNode {
    /// Pairs `facts` with the desired etcd and backups. The desired version replaces apt's in
    /// [`Facts::offered`].
    pub fn new(mut facts: Facts, etcd: &Arc<Etcd>, backup: &Backups) -> Self {
        facts.offered = etcd.version.or(facts.offered);
        let mut inputs =
            NodeInputs { etcd: Arc::clone(etcd), backup: backup.clone(), ..NodeInputs::default() };
        inputs.use_defaults(facts.defaults.as_ref().unwrap_or(&etcd.defaults), &facts);
        inputs.follow_renames(&facts, facts.installed.or(etcd.version));
        Self { facts, inputs }
    }

    /// Adds what the cluster's certificates and keys say.
    #[must_use]
    pub fn for_files(self, files: &NodeFiles) -> Self {
        let mut inputs = NodeInputs {
            folder_keys: Arc::clone(&files.folder_keys),
            certificates: Arc::clone(&files.certificates),
            ..self.inputs
        };
        // The peer port has to accept the certificates in these files.
        inputs.use_defaults(&inputs.etcd.defaults.clone(), &self.facts);
        Self { inputs, ..self }
    }
}

impl From<Facts> for SurveyedNode {
    /// Pairs `facts` with the default inputs.
    fn from(facts: Facts) -> Self {
        Self { facts, inputs: NodeInputs::default() }
    }
}
