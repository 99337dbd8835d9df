//! What is known about the release before anything is changed.

use std::collections::BTreeMap;

use super::{ARCHITECTURES, archive, missing};
use crate::{
    cluster::{Cluster, MemberName, etcd::Source},
    event::Finding,
    findings::{found, journal},
    steps::{Facts, Material},
};

/// The findings about all nodes.
#[must_use]
pub fn findings(
    cluster: &Cluster,
    materials: &BTreeMap<MemberName, Material>,
    all: &BTreeMap<MemberName, Facts>,
) -> Vec<Finding> {
    let nodes = all.iter().filter_map(|(name, f)| Some((name, materials.get(name)?, f)));
    let each = nodes.filter_map(|(name, k, f)| archives(cluster, name, k, f));
    each.chain(kept(cluster, all)).collect()
}

/// Whether there is an archive for a node that needs one.
fn archives(
    cluster: &Cluster,
    name: &MemberName,
    material: &Material,
    facts: &Facts,
) -> Option<Finding> {
    let version = missing(cluster, facts)?;
    let Some((arch, _)) = ARCHITECTURES.iter().find(|(_, uname)| *uname == facts.arch) else {
        return Some(found("no-release-for-machine", Some(name), &[("arch", &facts.arch)]));
    };
    match &material.etcd.source {
        Source::Folder(folder) if !material.archives.contains_key(*arch) => {
            let file = archive(version, arch);
            let values: [(&str, &dyn std::fmt::Display); 2] =
                [("file", &file), ("folder", &folder.display())];
            Some(found("archive-missing", Some(name), &values))
        }
        Source::Folder(_) => None,
        Source::Upstream | Source::Mirror(_) => {
            let said = facts.release_fault.as_deref()?;
            journal(name, &[said]).into_iter().next()
        }
    }
}

/// Members keep their release if the file names none.
fn kept(cluster: &Cluster, all: &BTreeMap<MemberName, Facts>) -> Option<Finding> {
    let members = all.values().filter(|f| f.data.is_some() && f.foreign_data(cluster).is_none());
    let has = members.filter(|f| f.etcd.version.is_none()).filter_map(|f| f.upstream).min()?;
    Some(found("release-kept", None, &[("has", &has)]))
}
