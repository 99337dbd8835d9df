//! Preflight checks for installing an upstream release.

use std::collections::BTreeMap;

use super::{architecture, archive_name, missing_release, replaces_package};
use crate::{
    base::words,
    cluster::{Cluster, EtcdVersion, MemberName, etcd::Source, releases::Feature},
    logic::{
        findings::{Diagnosis, Key, found, journal, values},
        steps::{NodeContext, NodeFiles, NodeInputs, SurveyedNode},
        survey::{Facts, restrictions::ClosedFolder},
    },
};

/// Checks that every node can get the release it needs.
pub fn findings(
    cluster: &Cluster,
    files_by_node: &BTreeMap<MemberName, NodeFiles>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Vec<Diagnosis> {
    let nodes =
        surveys.iter().filter_map(|(name, node)| Some((name, files_by_node.get(name)?, node)));
    let per_node =
        nodes.filter_map(|(name, files, node)| check_archive(cluster, name, files, node));
    let replaced = replaced_package(NodeContext::all(cluster, files_by_node, surveys));
    per_node.chain(replaced).chain(kept_release(cluster, surveys)).collect()
}

/// Names the future members that lose the distribution's package.
fn replaced_package<'a>(nodes: impl Iterator<Item = NodeContext<'a>>) -> Option<Diagnosis> {
    let names: Vec<_> =
        nodes.filter(replaces_package).map(|node| node.member.name.as_str()).collect();
    (!names.is_empty())
        .then(|| found(Key::PACKAGE_REPLACED, None, values!(nodes = words::list(&names))))
}

/// Reports a node whose archive is missing, or cannot be downloaded or installed.
fn check_archive(
    cluster: &Cluster,
    name: &MemberName,
    files: &NodeFiles,
    SurveyedNode { facts, inputs }: &SurveyedNode,
) -> Option<Diagnosis> {
    let version = missing_release(cluster, facts, inputs)?;
    let Some(arch) = architecture(facts) else {
        return Some(found(Key::NO_RELEASE_FOR_MACHINE, Some(name), values!(arch = facts.arch)));
    };
    // Before 3.5, upstream's etcd exits on these architectures (`checkSupportArch`). Binaries that
    // the node already runs may have been built without that check.
    let is_refused = version.lacks(Feature::Arm64AndS390x) && matches!(arch, "arm64" | "s390x");
    if is_refused && facts.foreign_release() != Some(version) {
        return Some(found(
            Key::RELEASE_TOO_OLD,
            Some(name),
            values!(version = version, arch = arch),
        ));
    }

    if let Some(finding) = check_release_folder(name, facts) {
        return Some(finding);
    }

    match &files.etcd.source {
        _ if facts.foreign_release() == Some(version) => None,
        Source::Folder(folder) if !files.archives.as_ref()?.contains_key(arch) => {
            let file = archive_name(version, arch);
            let values = values!(file = file, folder = folder.display());
            Some(found(Key::ARCHIVE_MISSING, Some(name), values))
        }
        Source::Folder(_) => None,
        Source::Upstream | Source::Mirror(_) => check_download(name, facts, inputs, version),
    }
}

/// Reports a folder in which the release cannot be unpacked or run.
fn check_release_folder(name: &MemberName, facts: &Facts) -> Option<Diagnosis> {
    let restrictions = &facts.obstacles.restrictions;
    if let Some(path) = &restrictions.read_only_release {
        return Some(found(Key::RELEASE_FOLDER_READ_ONLY, Some(name), values!(path = path)));
    }
    if let Some(path) = &restrictions.noexec_release {
        return Some(found(Key::RELEASE_FOLDER_NOEXEC, Some(name), values!(path = path)));
    }
    let ClosedFolder { path, mode } = restrictions.closed_release.as_ref()?;
    Some(found(Key::RELEASE_FOLDER_CLOSED, Some(name), values!(path = path, mode = mode)))
}

/// Reports a failed trial download, and whether this computer can relay the archive instead.
fn check_download(
    name: &MemberName,
    facts: &Facts,
    inputs: &NodeInputs,
    version: EtcdVersion,
) -> Option<Diagnosis> {
    let error = facts.queries.download_error.found()?;
    let mut finding = journal(name, &[error]).into_iter().next()?;
    match inputs.relayed_archive.as_ref().map(|archive| &archive.file) {
        Some(Ok(_)) => {
            let relayed = found(Key::RELEASE_RELAYED, Some(name), values!(version = version));
            return Some(relayed.with_evidence(vec![error.to_owned()]));
        }
        Some(Err(local_error)) => {
            finding.evidence.push(format!("on this computer: {local_error}"));
        }
        None => {}
    }
    Some(finding)
}

/// Notes that members keep their upstream release when the cluster file has no version.
fn kept_release(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Option<Diagnosis> {
    let members = surveys.values().filter(|SurveyedNode { facts, inputs }| {
        facts.data.is_some() && inputs.foreign_data(cluster, facts).is_none()
    });
    let version = members
        .filter(|node| node.inputs.etcd.version.is_none())
        .filter_map(|node| node.facts.upstream)
        .min()?;
    Some(found(Key::RELEASE_KEPT, None, values!(has = version)))
}
