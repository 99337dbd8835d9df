//! Node configuration that can prevent etcd from being installed or started.

use super::node_finding;
use crate::{
    event::Finding,
    findings::found,
    steps::{NodeContext, configure::env_file},
};

/// The obstacles that the survey found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Obstacles {
    /// Settings in files that systemd reads after `/etc/default/etcd`.
    pub overridden: Vec<Override>,
    /// The unit file in `/etc/systemd/system`, if any.
    pub unit: Option<LocalUnit>,
    /// The mode of `/usr/bin/etcd`, if it is not executable.
    pub not_executable: Option<String>,
    /// Packages held with `apt-mark hold`.
    pub held: Vec<String>,
    /// apt preference files that pin etcd.
    pub pinned: Vec<String>,
    /// A read-only path at or above the data directory.
    pub read_only: Option<String>,
    /// A read-only folder at or above the one for upstream releases.
    pub read_only_release: Option<String>,
    /// Entries in the data directory that do not belong to etcd.
    pub unrelated_files: Vec<String>,
    /// The time of day in UTC at which `unattended-upgrades` reboots the node, if an update needs it.
    pub reboot_time: Option<String>,
}

/// A setting that takes precedence over `/etc/default/etcd`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Override {
    pub path: String,
    /// The variable name, such as `ETCD_NAME`.
    pub key: String,
    pub value: String,
}

/// The kind of `etcd.service` found in `/etc/systemd/system`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocalUnit {
    /// Starts the packaged etcd with `/etc/default/etcd`.
    Compatible,
    /// Starts a different binary, or uses other settings.
    Foreign,
    /// Written by quorate for an upstream release.
    Managed,
}

/// A unit file at this path overrides the package's.
pub const LOCAL_UNIT_PATH: &str = "/etc/systemd/system/etcd.service";

impl Obstacles {
    /// Parses one line of survey output, ignoring unknown keys.
    pub(crate) fn parse_line(&mut self, key: &str, fields: &[&str]) {
        match (key, fields) {
            ("override", [path, setting @ ..]) => {
                let setting = setting.join(" ");
                self.overridden.extend(setting.split_once('=').map(|(key, value)| Override {
                    path: (*path).to_owned(),
                    key: key.to_owned(),
                    value: value.to_owned(),
                }));
            }
            ("oldunit", ["ours"]) => self.unit = Some(LocalUnit::Managed),
            ("oldunit", ["fits"]) => self.unit = Some(LocalUnit::Compatible),
            ("oldunit", _) => self.unit = Some(LocalUnit::Foreign),
            ("notexecutable", [mode]) => self.not_executable = Some((*mode).to_owned()),
            ("hold", [package]) => self.held.push((*package).to_owned()),
            ("pinned", [path]) => self.pinned.push((*path).to_owned()),
            ("readonly", [path]) => self.read_only = Some((*path).to_owned()),
            ("readonly_release", [path]) => self.read_only_release = Some((*path).to_owned()),
            ("reboots", [time]) => self.reboot_time = Some((*time).to_owned()),
            ("others", name) => self.unrelated_files.push(name.join(" ")),
            _ => {}
        }
    }
}

/// Whether a local unit file would start the wrong etcd, or prevent masking the unit during
/// installation (see `mask` in systemctl(1)).
#[must_use]
pub fn has_conflicting_unit(node: &NodeContext<'_>) -> bool {
    let release = node.release().is_some();
    match node.facts.obstacles.unit {
        Some(LocalUnit::Managed) => !release,
        Some(LocalUnit::Foreign) => true,
        Some(LocalUnit::Compatible) => release || node.facts.installed.is_none(),
        None => false,
    }
}

pub(crate) fn findings(node: &NodeContext<'_>) -> Vec<Finding> {
    let found = [check_unrelated_files(node), check_read_only(node), check_unit(node)];
    // Holds and `/usr/bin/etcd` do not affect an upstream release.
    let package = node.release().is_none().then(|| [check_holds(node), check_executable(node)]);
    let found = found.into_iter().chain(package.into_iter().flatten());
    found.flatten().chain(check_overrides(node)).collect()
}

fn check_unrelated_files(node: &NodeContext<'_>) -> Option<Finding> {
    let dir = node.cluster.data_dir.display();
    let others = node.facts.obstacles.unrelated_files.join(", ");
    (!others.is_empty())
        .then(|| node_finding(node, "data-dir-in-use", &[("dir", &dir), ("files", &others)]))
}

fn check_read_only(node: &NodeContext<'_>) -> Option<Finding> {
    let path = node.facts.obstacles.read_only.as_ref()?;
    let dir = node.cluster.data_dir.display();
    Some(node_finding(node, "data-dir-read-only", &[("dir", &dir), ("path", path)]))
}

fn check_unit(node: &NodeContext<'_>) -> Option<Finding> {
    // An existing member with a custom unit is handled by the takeover.
    let is_taken_over = node.is_member() && node.facts.is_foreign();
    let is_foreign = node.facts.obstacles.unit != Some(LocalUnit::Managed) && !is_taken_over;
    let source = if node.release().is_some() { "quorate" } else { "the package" };
    (has_conflicting_unit(node) && is_foreign && !node.inputs.may_move_aside).then(|| {
        let name = &node.cluster.name;
        node_finding(
            node,
            "other-unit",
            &[("source", &source), ("path", &LOCAL_UNIT_PATH), ("name", name)],
        )
    })
}

fn check_holds(node: &NodeContext<'_>) -> Option<Finding> {
    let held = node.facts.obstacles.held.join(" ");
    (!held.is_empty() && node.facts.installed.is_none()).then(|| {
        let packages = held.replace(' ', " and ");
        node_finding(node, "package-on-hold", &[("packages", &packages), ("args", &held)])
    })
}

fn check_executable(node: &NodeContext<'_>) -> Option<Finding> {
    let mode = node.facts.obstacles.not_executable.as_ref()?;
    // root may run a file with any execute bit.
    let has_bit = u32::from_str_radix(mode, 8).is_ok_and(|mode| mode & 0o111 != 0);
    let key = if has_bit { "etcd-not-executable/mount" } else { "etcd-not-executable" };
    Some(node_finding(node, key, &[("mode", mode)]))
}

/// Reports only the overrides that differ from the planned value.
fn check_overrides<'a>(node: &NodeContext<'a>) -> impl Iterator<Item = Finding> + 'a {
    let (member, wanted) = (node.member, env_file::settings(node.cluster, node.member));
    node.facts.obstacles.overridden.iter().filter_map(move |setting| {
        let (_, planned) =
            wanted.iter().find(|(key, value)| *key == setting.key && *value != setting.value)?;
        let Override { path, key, value } = setting;
        Some(found(
            "setting-overridden",
            Some(&member.name),
            &[("key", key), ("value", value), ("path", path), ("planned", planned)],
        ))
    })
}
