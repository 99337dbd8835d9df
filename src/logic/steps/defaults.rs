//! Finds out which [`Defaults`] the nodes have or get.

use std::{collections::BTreeMap, sync::Arc};

use super::{ExistingCluster, NodeInputs, Role, SurveyedNode};
use crate::{
    cluster::{
        Etcd, EtcdVersion, MemberName,
        defaults::{Defaults, NewCluster},
        etcd::Baseline,
        file::flag_name,
    },
    logic::survey::Facts,
};

/// The defaults for the nodes that cannot tell their own, because they are no members yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterDefaults {
    pub settings: Defaults,
    /// The members do not get the default backups in this run, so neither does one that joins.
    postpones_backups: bool,
    /// The members that have their settings, and with them their own record.
    settled: Vec<MemberName>,
}

impl ClusterDefaults {
    /// `locked` is the record in `cluster.lock`, if that file exists.
    pub fn find(
        existing: Option<&ExistingCluster>,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
        locked: Option<&Defaults>,
    ) -> Self {
        let is_member = |name| existing.is_some_and(|it| matches!(it.role(name), Role::Member(_)));
        let members: Vec<_> = surveys.iter().filter(|(name, _)| is_member(name)).collect();
        let settled = members.iter().filter(|(_, node)| node.facts.has_settings());

        // A restore puts its data on new machines before they have any settings.
        let is_fresh = |facts: &Facts| facts.restored.is_some() && !facts.has_settings();
        let is_new = members.iter().all(|(_, node)| is_fresh(&node.facts));
        let recorded = members.iter().find_map(|(_, node)| node.facts.defaults.as_ref());
        let settings = match recorded.or(locked) {
            Some(defaults) => defaults.clone(),
            None if is_new => for_new_cluster(surveys),
            None => Defaults::default(),
        };

        let has_backups = |node: &SurveyedNode| node.inputs.backup.policy.is_some();
        Self {
            settings,
            postpones_backups: !is_new && !members.iter().any(|(_, node)| has_backups(node)),
            settled: settled.map(|(name, _)| (*name).clone()).collect(),
        }
    }

    /// Adds the defaults to the inputs of all nodes, as their tasks depend on them.
    pub fn share(self, surveys: &mut BTreeMap<MemberName, SurveyedNode>) -> Arc<Self> {
        for (name, node) in surveys {
            self.apply(name, node);
        }
        Arc::new(self)
    }

    pub fn apply(&self, name: &MemberName, SurveyedNode { facts, inputs }: &mut SurveyedNode) {
        if !self.settled.contains(name) {
            inputs.use_defaults(&self.settings, facts);
        }
        if self.postpones_backups {
            inputs.postpone_default_backups(facts);
        }
    }
}

fn for_new_cluster(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Defaults {
    let first = surveys.values().next().map(|node| &node.inputs);
    let Some(NodeInputs { etcd, backup, certificates, .. }) = first else {
        return Defaults::default();
    };
    if etcd.baseline == Baseline::Handout {
        return Defaults::default();
    }

    let nodes = || surveys.values().map(|node| &node.facts);
    let free_kib = nodes().filter_map(|facts| Some(facts.disk.as_ref()?.0)).min();
    Defaults::choose(&NewCluster {
        version: oldest_version(etcd, surveys),
        certificates,
        has_client_ca: etcd.client_ca.is_some(),
        free_bytes: free_kib.map(|kib| kib << 10),
        backups: backup.policy.as_ref().map_or(0, |policy| policy.keep),
        flags_on_nodes: &nodes().flat_map(own_flags).collect(),
    })
}

/// The oldest etcd that a new cluster would have on these nodes.
pub fn oldest_version(
    etcd: &Etcd,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Option<EtcdVersion> {
    etcd.version.or_else(|| surveys.values().filter_map(|node| node.facts.expected_version()).min())
}

/// The flags that a node's settings file has, and that no cluster file has put there.
fn own_flags(facts: &Facts) -> impl Iterator<Item = String> {
    let variables = facts.settings_lines.iter().filter_map(|line| Some(line.split_once('=')?.0));
    variables.filter(|variable| !facts.set_by_file.contains(*variable)).map(flag_name)
}

impl NodeInputs {
    /// Takes `defaults` for the node's etcd, with the names of all members' certificates.
    pub(super) fn use_defaults(&mut self, defaults: &Defaults, facts: &Facts) {
        let mut defaults = defaults.clone();
        if let Some(version) = self.first_version(facts) {
            defaults.admit(&self.certificates, version);
            if facts.defaults.is_none() {
                defaults = defaults.for_version(version);
            }
        }
        if self.etcd.defaults != defaults {
            Arc::make_mut(&mut self.etcd).defaults = defaults;
        }
    }

    /// The etcd that the node runs before any upgrade.
    fn first_version(&self, facts: &Facts) -> Option<EtcdVersion> {
        let of_member = facts.installed.filter(|_| facts.data.is_some());
        of_member.or(self.etcd.version).or_else(|| facts.expected_version())
    }

    /// Leaves the default backups out, unless the cluster has them already. Then their absence is no
    /// difference, and nothing installs them.
    pub fn postpone_default_backups(&mut self, facts: &Facts) {
        if self.backup.awaits_default() && facts.backup_timer.is_none() {
            self.backup.policy = None;
        }
    }
}
