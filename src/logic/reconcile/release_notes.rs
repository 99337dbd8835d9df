//! Chooses the notes on the etcd releases that a cluster will run.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    cluster::{Cluster, MemberName, releases::Feature},
    logic::{
        plan::{Access, Change, ChangeKind},
        record::release_note::ReleaseNote,
        steps::SurveyedNode,
    },
};

/// The notes for the cluster after `changes`. Each names the oldest release that it applies to.
pub fn release_notes(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    changes: &[Change],
) -> Vec<ReleaseNote> {
    // A setup ends any etcd that runs now.
    let is_setup = changes.iter().any(|change| change.kind == ChangeKind::SetUp);
    let mut versions = BTreeSet::new();
    let mut has_authentication = false;

    for (index, member) in cluster.members.iter().enumerate() {
        let Some(SurveyedNode { facts, inputs }) = surveys.get(&member.name) else { continue };
        let mut node_changes = changes.iter().rev().filter(|change| change.nodes.contains(&index));
        let mut version = node_changes.find_map(|change| change.version);
        if !is_setup && let Some(running) = facts.running() {
            version = version.or(Some(running.version));
            has_authentication |= running.access != Access::Open;
        }
        versions.extend(version.or(inputs.etcd.version).or(facts.installed).or(facts.offered));
    }

    let oldest_first = || versions.iter().copied();
    let mut notes = Vec::new();
    if has_authentication {
        let flawed = oldest_first().find(|version| version.lacks(Feature::UserIsolation));
        notes.extend(flawed.map(ReleaseNote::WeakAuthentication));
    }
    notes.extend(
        oldest_first().find(|version| version.is_unsupported()).map(ReleaseNote::Unsupported),
    );
    notes.extend(oldest_first().find(|version| version.is_untested()).map(ReleaseNote::Untested));
    notes
}
