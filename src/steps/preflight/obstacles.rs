//! What can prevent etcd from being installed or started on a node.

use super::node_finding;
use crate::{
    cluster::Cluster,
    event::Finding,
    findings::found,
    steps::{Facts, NodeContext, configure::env_file},
};

/// The obstacles that the survey found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Obstacles {
    /// Settings in files that systemd reads after `/etc/default/etcd`.
    pub overridden: Vec<Override>,
    /// A unit file of its own in `/etc/systemd/system`.
    pub unit: Option<OwnUnit>,
    /// The mode of `/usr/bin/etcd`, if nobody can run it.
    pub not_executable: Option<String>,
    /// Packages on hold.
    pub held: Vec<String>,
    /// Files that tell apt which etcd to choose.
    pub pinned: Vec<String>,
    /// Where nothing can be written though the data would go there.
    pub read_only: Option<String>,
    /// Other things in a data directory that is not etcd's.
    pub others: Vec<String>,
}

/// A setting that takes precedence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Override {
    /// The file.
    pub path: String,
    /// `ETCD_NAME`
    pub key: String,
    /// Its value there.
    pub value: String,
}

/// A person's own `etcd.service`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OwnUnit {
    /// It starts the package's etcd with `/etc/default/etcd`.
    Fits,
    /// It starts another etcd, or with other settings.
    Other,
    /// It is quorate's own, for an upstream release.
    Ours,
}

/// A person's own unit: it wins over the package's.
pub const UNIT: &str = "/etc/systemd/system/etcd.service";

impl Obstacles {
    /// Takes in a line of the survey, in words.
    pub(crate) fn take(&mut self, key: &str, words: &[&str]) {
        match (key, words) {
            ("override", [path, setting @ ..]) => {
                let setting = setting.join(" ");
                self.overridden.extend(setting.split_once('=').map(|(key, value)| Override {
                    path: (*path).to_owned(),
                    key: key.to_owned(),
                    value: value.to_owned(),
                }));
            }
            ("oldunit", ["ours"]) => self.unit = Some(OwnUnit::Ours),
            ("oldunit", ["fits"]) => self.unit = Some(OwnUnit::Fits),
            ("oldunit", _) => self.unit = Some(OwnUnit::Other),
            ("notexecutable", [mode]) => self.not_executable = Some((*mode).to_owned()),
            ("hold", [package]) => self.held.push((*package).to_owned()),
            ("pinned", [path]) => self.pinned.push((*path).to_owned()),
            ("readonly", [path]) => self.read_only = Some((*path).to_owned()),
            ("others", name) => self.others.push(name.join(" ")),
            _ => {}
        }
    }
}

/// Whether a unit file is in the way: one that starts another etcd, or keeps the package from being
/// held back (systemctl(1), mask).
#[must_use]
pub fn unit_in_the_way(cluster: &Cluster, facts: &Facts) -> bool {
    let release = facts.release(cluster).is_some();
    match facts.obstacles.unit {
        Some(OwnUnit::Ours) => !release,
        Some(OwnUnit::Other) => true,
        Some(OwnUnit::Fits) => release || facts.installed.is_none(),
        None => false,
    }
}

/// The findings about a node.
pub(crate) fn findings(node: &NodeContext<'_>) -> Vec<Finding> {
    let found = [others(node), read_only(node), unit(node)];
    // Only the package is held back by apt, and has its program there.
    let package =
        node.facts.release(node.cluster).is_none().then(|| [held(node), not_executable(node)]);
    let found = found.into_iter().chain(package.into_iter().flatten());
    found.flatten().chain(overridden(node)).collect()
}

fn others(node: &NodeContext<'_>) -> Option<Finding> {
    let dir = node.cluster.data_dir.display();
    let others = node.facts.obstacles.others.join(", ");
    (!others.is_empty())
        .then(|| node_finding(node, "data-dir-in-use", &[("dir", &dir), ("files", &others)]))
}

fn read_only(node: &NodeContext<'_>) -> Option<Finding> {
    let path = node.facts.obstacles.read_only.as_ref()?;
    let dir = node.cluster.data_dir.display();
    Some(node_finding(node, "data-dir-read-only", &[("dir", &dir), ("path", path)]))
}

fn unit(node: &NodeContext<'_>) -> Option<Finding> {
    // A member with such a unit is taken over.
    let is_taken_over = node.is_member() && node.facts.is_foreign();
    let theirs = node.facts.obstacles.unit != Some(OwnUnit::Ours) && !is_taken_over;
    let from = if node.facts.release(node.cluster).is_some() { "quorate" } else { "the package" };
    (unit_in_the_way(node.cluster, node.facts) && theirs && !node.facts.aside_agreed).then(|| {
        let name = &node.cluster.name;
        node_finding(node, "other-unit", &[("source", &from), ("path", &UNIT), ("name", name)])
    })
}

fn held(node: &NodeContext<'_>) -> Option<Finding> {
    let held = node.facts.obstacles.held.join(" ");
    (!held.is_empty() && node.facts.installed.is_none()).then(|| {
        let packages = held.replace(' ', " and ");
        node_finding(node, "package-on-hold", &[("packages", &packages), ("args", &held)])
    })
}

fn not_executable(node: &NodeContext<'_>) -> Option<Finding> {
    let mode = node.facts.obstacles.not_executable.as_ref()?;
    Some(node_finding(node, "etcd-not-executable", &[("mode", mode)]))
}

/// Only what differs from the plan is worth a word.
fn overridden<'a>(node: &NodeContext<'a>) -> impl Iterator<Item = Finding> + 'a {
    let (member, wanted) = (node.member, env_file::settings(node.cluster, node.member));
    node.facts.obstacles.overridden.iter().filter_map(move |set| {
        let (_, planned) =
            wanted.iter().find(|(key, value)| *key == set.key && *value != set.value)?;
        let Override { path, key, value } = set;
        Some(found(
            "setting-overridden",
            Some(&member.name),
            &[("key", key), ("value", value), ("path", path), ("planned", planned)],
        ))
    })
}
