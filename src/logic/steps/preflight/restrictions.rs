//! Findings for what an immutable or hardened system forbids.

use super::node_finding;
use crate::{
    cluster::kubeadm,
    logic::{
        findings::{Diagnosis, Key, values},
        steps::{NodeContext, install::tarball},
        survey::restrictions::ClosedFolder,
    },
};

pub(super) fn findings(node: &NodeContext<'_>) -> Vec<Diagnosis> {
    // Someone else's etcd has its own user and files, until it is taken over.
    if node.facts.is_foreign() && !node.inputs.may_move_aside {
        return Vec::new();
    }
    let checks = [check_etc, check_packages, check_data_parents, check_fapolicyd, check_sandbox];
    checks.into_iter().filter_map(|check| check(node)).collect()
}

fn check_etc(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let obstacles = &node.facts.obstacles;
    let is_set_up = node.is_member() && !node.facts.is_foreign();
    // A disk that is read-only as a whole has its own finding.
    (obstacles.restrictions.has_read_only_etc && obstacles.read_only.is_none() && !is_set_up)
        .then(|| node_finding(node, Key::ETC_READ_ONLY, values!(path = "/etc/systemd")))
}

fn check_packages(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let facts = node.facts;
    let obstacles = &node.facts.obstacles;
    if obstacles.lacks_apt || obstacles.read_only.is_some() {
        return None;
    }
    let reason = obstacles.restrictions.packages?;
    let key = match (facts.package.is_some(), installs_release(node)) {
        (true, true) => Key::PACKAGES_BLOCKED_REMOVAL,
        (false, true) if facts.has_server_package => Key::PACKAGES_BLOCKED_REMOVAL,
        (false, false) if node.release().is_none() => Key::PACKAGES_BLOCKED,
        _ => return None,
    };
    Some(node_finding(node, key, values!(reason = reason, version = kubeadm::RECOMMENDED)))
}

fn check_data_parents(node: &NodeContext<'_>) -> Option<Diagnosis> {
    if node.folder_to_open().is_some() {
        return None;
    }
    let ClosedFolder { path, mode } = node.facts.obstacles.restrictions.closed_data.as_ref()?;
    Some(node_finding(node, Key::DATA_DIR_CLOSED, values!(path = path, mode = mode)))
}

fn check_fapolicyd(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let dir = node.facts.obstacles.restrictions.untrusted_releases.as_ref()?;
    let may_be_blocked =
        installs_release(node) || (node.release().is_some() && !node.facts.is_unit_started());
    may_be_blocked.then(|| node_finding(node, Key::FAPOLICYD, values!(dir = dir)))
}

/// The unit of Debian's package has no sandbox.
fn check_sandbox(node: &NodeContext<'_>) -> Option<Diagnosis> {
    (node.facts.obstacles.restrictions.forbids_sandbox && node.release().is_some())
        .then(|| node_finding(node, Key::SANDBOX_FORBIDDEN, values!()))
}

fn installs_release(node: &NodeContext<'_>) -> bool {
    tarball::missing_release(node.cluster, node.facts, node.inputs).is_some()
}
