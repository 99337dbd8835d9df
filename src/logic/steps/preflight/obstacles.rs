//! Findings for node configuration that prevents etcd from being installed or started.

use std::path::Path;

use super::node_finding;
use crate::logic::{
    findings::{Diagnosis, Key, found, values},
    script::layout::LOCAL_UNIT_PATH,
    steps::{
        NodeContext,
        configure::{client_address, env_file},
        install::tarball,
    },
    survey::obstacles::{LocalUnit, Override},
};

/// Whether a local unit file would start the wrong etcd, or prevent masking the unit during
/// installation (see `mask` in systemctl(1)).
pub fn has_conflicting_unit(node: &NodeContext<'_>) -> bool {
    let release = node.release().is_some();
    match node.facts.obstacles.unit {
        Some(LocalUnit::Managed) => !release,
        Some(LocalUnit::Foreign) => true,
        Some(LocalUnit::Compatible) => release || node.facts.installed.is_none(),
        None => false,
    }
}

pub(crate) fn findings(node: &NodeContext<'_>) -> Vec<Diagnosis> {
    let mut found = vec![
        check_unrelated_files(node),
        check_read_only(node),
        check_unit(node),
        check_localhost(node),
    ];
    if node.release().is_none() {
        found.extend([check_holds(node), check_executable(node)]);
    } else {
        found.push(check_held_server(node));
    }
    found.into_iter().flatten().chain(check_overrides(node)).collect()
}

fn check_unrelated_files(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let dir = node.cluster.data_dir.display();
    let wal_dir = node.facts.process.as_ref().and_then(|process| process.wal_dir.as_deref());
    let mut others = node.facts.obstacles.unrelated_files.clone();
    others.retain(|name| {
        wal_dir.map(Path::new) != Some(&node.facts.data_dir(node.cluster).join(name))
    });
    let others = others.join(", ");
    (!others.is_empty())
        .then(|| node_finding(node, Key::DATA_DIR_IN_USE, values!(dir = dir, files = others)))
}

fn check_read_only(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let path = node.facts.obstacles.read_only.as_ref()?;
    let readiness = node.facts.queries.readiness.found();
    let has_own_finding =
        !node.is_member() && readiness.is_some_and(|found| found.is_immutable(path));
    if has_own_finding && node.facts.unmounted.is_none() {
        return None;
    }
    let dir = node.cluster.data_dir.display();
    Some(node_finding(node, Key::DATA_DIR_READ_ONLY, values!(dir = dir, path = path)))
}

/// quorate's settings make etcd listen on `localhost`; someone else's may not.
fn check_localhost(node: &NodeContext<'_>) -> Option<Diagnosis> {
    if node.facts.queries.readiness.found().is_some_and(|readiness| readiness.is_loopback_down) {
        return Some(node_finding(node, Key::NO_LOCALHOST_DOWN, values!()));
    }
    let is_needed = !node.facts.is_foreign() || node.inputs.may_move_aside;
    (node.facts.obstacles.lacks_localhost && is_needed)
        .then(|| node_finding(node, Key::NO_LOCALHOST, values!()))
}

pub(super) fn check_unit(node: &NodeContext<'_>) -> Option<Diagnosis> {
    // An existing member with a custom unit is handled by the takeover.
    let is_taken_over = node.is_member() && node.facts.is_foreign();
    let is_foreign = node.facts.obstacles.unit != Some(LocalUnit::Managed) && !is_taken_over;
    if !has_conflicting_unit(node) || !is_foreign || node.inputs.may_move_aside {
        return None;
    }

    let source = if node.release().is_some() { "quorate" } else { "the package" };
    Some(node_finding(node, Key::OTHER_UNIT, values!(source = source, path = LOCAL_UNIT_PATH)))
}

fn check_holds(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let held = node.facts.obstacles.held.join(" ");
    if held.is_empty() || node.facts.installed.is_some() {
        return None;
    }
    let packages = held.replace(' ', " and ");
    Some(node_finding(node, Key::PACKAGE_ON_HOLD, values!(packages = packages, args = held)))
}

/// apt does not remove a package that is on hold (`apt-mark hold`).
fn check_held_server(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let held = node.facts.obstacles.held.iter().find(|package| *package == "etcd-server")?;
    tarball::replaces_package(node)
        .then(|| node_finding(node, Key::PACKAGE_ON_HOLD, values!(packages = held, args = held)))
}

fn check_executable(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let mode = node.facts.obstacles.not_executable.as_ref()?;
    // root may run a file with any execute bit.
    let has_bit = u32::from_str_radix(mode, 8).is_ok_and(|mode| mode & 0o111 != 0);
    let key = if has_bit { Key::ETCD_NOT_EXECUTABLE_MOUNT } else { Key::ETCD_NOT_EXECUTABLE };
    Some(node_finding(node, key, values!(mode = mode)))
}

/// Whether the run replaces the file that systemd has loaded as `etcd.service`. Drop-ins stay.
fn gets_new_unit(node: &NodeContext<'_>) -> bool {
    match node.release() {
        Some(_) => node.facts.obstacles.unit != Some(LocalUnit::Managed),
        None => !node.facts.has_server_package || has_conflicting_unit(node),
    }
}

/// Reports only the overrides that differ from the planned value.
fn check_overrides<'a>(node: &NodeContext<'a>) -> impl Iterator<Item = Diagnosis> + 'a {
    let member = node.member;
    let mut wanted = env_file::settings(node.cluster, node.member);
    if let Some(address) = node.member.client_address {
        for (key, value) in &mut wanted {
            client_address::apply(address, key, value);
        }
    }

    let facts = node.facts;
    let unread: &[String] = if gets_new_unit(node) { &facts.obstacles.unit_env_files } else { &[] };
    let lasting = facts.lasting_overrides().iter().filter(move |set| !unread.contains(&set.path));
    lasting.filter_map(move |setting| {
        let (_, planned) =
            wanted.iter().find(|(key, value)| *key == setting.key && *value != setting.value)?;
        let Override { path, key, value } = setting;
        Some(found(
            Key::SETTING_OVERRIDDEN,
            Some(&member.name),
            values!(key = key, value = value, path = path, planned = planned),
        ))
    })
}
