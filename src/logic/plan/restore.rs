//! Plans a restore from a snapshot, which replaces the cluster in any state.

use super::{
    change::{Change, ChangeKind},
    observed::{Access, InstallSource, NodeIndex},
    reason::Reason,
    situation::Situation,
    state,
};
use crate::cluster::{EtcdVersion, releases::Feature};

pub(super) fn change(situation: Situation<'_>) -> Result<Change, Reason> {
    check(situation)?;
    let nodes = (0..situation.observed.nodes.len()).collect();
    Ok(Change::for_nodes(ChangeKind::Restore, nodes)
        .with_version(situation.observed.target_version))
}

pub(super) fn check(situation: Situation<'_>) -> Result<(), Reason> {
    if let Some(index) = situation.first_unreached() {
        return Err(Reason::NeededForRestore(index));
    }
    if let Some((node, cluster)) = state::foreign_data(situation) {
        return Err(Reason::ForeignData { node, cluster });
    }
    let mut nodes = situation.nodes();
    if let Some((index, _)) = nodes.find(|(_, node)| node.install_source == InstallSource::Foreign)
    {
        return Err(Reason::NotTakenOver(index));
    }
    if situation.observed.access == Some(Access::Denied) {
        return Err(Reason::AccessDenied);
    }
    check_versions(situation)
}

/// A node whose version is unknown is checked again once its package is installed.
fn check_versions(situation: Situation<'_>) -> Result<(), Reason> {
    let Some(snapshot) = situation.request.restore.and_then(|request| request.version) else {
        return Ok(());
    };

    let wanted = situation.observed.target_version;
    for (index, node) in situation.nodes() {
        if let Some(version) = wanted.or(node.installed_version).or(node.candidate_version)
            && !can_read_snapshot(version, snapshot)
        {
            return Err(Reason::SnapshotVersion { node: index, version, snapshot });
        }
    }
    Ok(())
}

/// etcd reads snapshots of its own minor version, the previous one, and any older one from 3.4 on.
fn can_read_snapshot(etcd: EtcdVersion, snapshot: EtcdVersion) -> bool {
    match etcd.minor.checked_sub(snapshot.minor) {
        None => false,
        Some(0 | 1) => true,
        Some(_) => !snapshot.lacks(Feature::PortableSnapshots),
    }
}

/// Stops the cluster that a restore replaces, if it still has a quorum alongside the restored one.
/// Anything that clients write to the old cluster is lost.
pub(super) fn stop_old_cluster(situation: Situation<'_>) -> Option<Change> {
    let nodes = &situation.observed.serving_old_data;
    (!nodes.is_empty()).then(|| Change::for_nodes(ChangeKind::StopOldCluster, nodes.clone()))
}

/// The change that completes a restore once the restored cluster serves.
pub(super) fn finish(situation: Situation<'_>) -> Option<Change> {
    let observed = situation.observed;
    let serving = situation
        .nodes()
        .filter(|(index, _)| {
            observed.restore.is_some() || observed.unrecorded_restore.contains(index)
        })
        .filter(|(_, node)| node.data.is_some_and(|data| situation.is_healthy(data.member)));
    let nodes: Vec<NodeIndex> = serving.map(|(index, _)| index).collect();
    (!nodes.is_empty()).then(|| Change::for_nodes(ChangeKind::FinishRestore, nodes))
}
