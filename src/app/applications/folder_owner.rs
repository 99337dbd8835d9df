//! Finds the other cluster that an application's folder was written for.

use std::{collections::BTreeSet, path::Path};

use super::hosts::{self, addresses};
use crate::{
    app::{cluster_file::LoadedCluster, copied_folder::neighbors},
    cluster::ClusterName,
    logic::connect::Connection,
    runtime::history::connections,
};

/// The other cluster that has connected an application through `folder`.
pub(super) fn find(loaded: &LoadedCluster, folder: &Path) -> Option<ClusterName> {
    let owner = neighbors(loaded).into_iter().find(|other| {
        let recorded = connections::read(&other.file).unwrap_or_default();
        recorded
            .iter()
            .any(|connection| connection.folder == folder && may_lead_to(other, connection))
    })?;
    Some(owner.cluster.name.clone())
}

/// Whether the record came with a copy of another cluster's folder.
pub(super) fn is_inherited(loaded: &LoadedCluster, connection: &Connection) -> bool {
    let has_same_record = |other: &LoadedCluster| {
        let recorded = connections::read(&other.file).unwrap_or_default();
        may_lead_to(other, connection)
            && recorded.iter().any(|theirs| theirs.client == connection.client)
    };
    !may_lead_to(loaded, connection) && neighbors(loaded).iter().any(has_same_record)
}

/// An older record has no addresses.
fn may_lead_to(loaded: &LoadedCluster, connection: &Connection) -> bool {
    let ports = hosts::for_metrics(loaded).into_iter().chain([hosts::for_clients(loaded)]);
    let served: BTreeSet<_> = ports.flat_map(|hosts| addresses(&hosts)).collect();
    let used = &connection.way_in.hosts;
    used.is_empty() || !used.is_disjoint(&served)
}
