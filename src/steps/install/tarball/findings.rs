//! Preflight checks for installing an upstream release.

use std::collections::BTreeMap;

use super::{ARCHITECTURES, archive_name, missing_release};
use crate::{
    cluster::{Cluster, MemberName, etcd::Source},
    event::Finding,
    findings::{found, journal},
    steps::{Facts, NodeFiles},
};

/// Checks that every node can get the release it needs.
#[must_use]
pub fn findings(
    cluster: &Cluster,
    files_by_node: &BTreeMap<MemberName, NodeFiles>,
    facts_by_node: &BTreeMap<MemberName, Facts>,
) -> Vec<Finding> {
    let nodes =
        facts_by_node.iter().filter_map(|(name, f)| Some((name, files_by_node.get(name)?, f)));
    let per_node = nodes.filter_map(|(name, files, f)| check_archive(cluster, name, files, f));
    per_node.chain(kept_release(cluster, facts_by_node)).collect()
}

/// Reports a node whose archive is missing or cannot be downloaded.
fn check_archive(
    cluster: &Cluster,
    name: &MemberName,
    files: &NodeFiles,
    facts: &Facts,
) -> Option<Finding> {
    let version = missing_release(cluster, facts)?;
    let Some((arch, _)) = ARCHITECTURES.iter().find(|(_, uname)| *uname == facts.arch) else {
        return Some(found("no-release-for-machine", Some(name), &[("arch", &facts.arch)]));
    };
    match &files.etcd.source {
        Source::Folder(folder) if !files.archives.contains_key(*arch) => {
            let file = archive_name(version, arch);
            let values: [(&str, &dyn std::fmt::Display); 2] =
                [("file", &file), ("folder", &folder.display())];
            Some(found("archive-missing", Some(name), &values))
        }
        Source::Folder(_) => None,
        Source::Upstream | Source::Mirror(_) => {
            let error = facts.download_error.as_deref()?;
            journal(name, &[error]).into_iter().next()
        }
    }
}

/// Notes that members keep their upstream release when the cluster file has no version.
fn kept_release(cluster: &Cluster, facts_by_node: &BTreeMap<MemberName, Facts>) -> Option<Finding> {
    let members =
        facts_by_node.values().filter(|f| f.data.is_some() && f.foreign_data(cluster).is_none());
    let version = members.filter(|f| f.etcd.version.is_none()).filter_map(|f| f.upstream).min()?;
    Some(found("release-kept", None, &[("has", &version)]))
}
