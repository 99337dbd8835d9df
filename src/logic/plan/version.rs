//! Which etcd a node may run, and which upgrades upstream supports.

use super::{
    change::{Change, ChangeKind},
    observed::{Access, InitialState, InstallSource, Node, NodeIndex, Unit},
    reason::Reason,
    rules::Rule,
    situation::Situation,
};
use crate::cluster::{EtcdVersion, releases::Feature};

/// Adds the release that the nodes need in order to start, join or be taken over.
pub(super) fn with_release(situation: Situation<'_>, change: Change) -> Result<Change, Reason> {
    let mut version = None;
    for index in &change.nodes {
        version = version.or(release(situation, change.kind, *index)?);
    }

    // A cluster with a quorum reports its version itself.
    if !change.kind.joins() && situation.members().is_none() {
        change.nodes.iter().try_for_each(|index| check_data(situation, *index, version))?;
    }
    Ok(change.with_version(version))
}

/// Checks that the node starts no older etcd than its data allows. Without a `release`, it keeps
/// the etcd that is installed, or gets the package.
fn check_data(
    situation: Situation<'_>,
    index: NodeIndex,
    release: Option<EtcdVersion>,
) -> Result<(), Reason> {
    let Some(node) = situation.node(index) else { return Ok(()) };
    let Some(data) = node.data else { return Ok(()) };
    let starts = release.or(node.installed_version).or(node.candidate_version);
    let reported = situation.reports().filter_map(|report| report.version).min();
    // A package beside someone else's etcd says nothing about the data.
    let is_foreign = node.install_source == InstallSource::Foreign;
    // A member with quorate's settings, and no release in its file, has run the package.
    let ran_package = !is_foreign && node.settings.initial != InitialState::Unwritten;
    let is_known =
        ran_package || reported.is_some() || (!is_foreign && situation.version().is_some());

    match data.version {
        Some(cluster) if starts.map_or(!ran_package, |version| version.minor < cluster.minor) => {
            Err(Reason::NeedsVersion { node: index, cluster })
        }
        None if release.is_none() && !is_known => Err(Reason::UnknownVersion(index)),
        _ => Ok(()),
    }
}

fn release(
    situation: Situation<'_>,
    kind: ChangeKind,
    index: NodeIndex,
) -> Result<Option<EtcdVersion>, Reason> {
    let wanted = situation.observed.target_version;
    if !situation.rules.has(Rule::JoinInClusterVersion) {
        return Ok(wanted);
    }
    let Some(cluster) = situation.version() else { return Ok(wanted) };
    let Some(node) = situation.node(index) else { return Ok(wanted) };
    let fits = |version: EtcdVersion| version.minor == cluster.minor;
    let refusal = Err(Reason::NeedsVersion { node: index, cluster });

    if node.install_source == InstallSource::Foreign && !kind.joins() {
        // Installing the package would restart the running etcd.
        let keeps = |version: EtcdVersion| fits(version) && version >= cluster;
        return if wanted.or(node.installed_version).is_some_and(keeps) {
            Ok(wanted)
        } else {
            refusal
        };
    }

    if !kind.joins()
        && let Some(installed) = node.installed_version
    {
        // The cluster's version may have gone up while this member was rolled back.
        let others_have_it =
            situation.members().is_some() && situation.reports().all(|a| a.version == wanted);
        if node.unit == Unit::Failed && others_have_it && needs_upgrade(situation, node) {
            return Ok(wanted);
        }

        let is_ahead = installed.minor == cluster.minor + 1 && !wanted.is_some_and(fits);
        if fits(installed) || is_ahead {
            return Ok(None);
        }
    }

    if wanted.is_some_and(fits) {
        return Ok(wanted);
    }

    // If the package's version is unknown, it is checked after the installation, before the member
    // is added.
    if node.installed_version.or(node.candidate_version).is_none_or(fits)
        || is_in_distribution_upgrade(situation, node, cluster)
    {
        Ok(None)
    } else {
        refusal
    }
}

/// Whether the node's package is of the next minor version, which etcd lets join, and the user has
/// begun that upgrade: on another member, or on this node while it was one.
fn is_in_distribution_upgrade(situation: Situation<'_>, node: &Node, cluster: EtcdVersion) -> bool {
    let is_next = |version: EtcdVersion| version.minor == cluster.minor + 1;
    let has_begun = node.settings.initial != InitialState::Unwritten
        || situation.reports().filter_map(|report| report.version).any(is_next);
    let is_allowed =
        |package| is_next(package) && check_minor_upgrade(situation, cluster, package).is_ok();
    situation.observed.target_version.is_none()
        && has_begun
        && node.installed_version.or(node.candidate_version).is_some_and(is_allowed)
}

pub(super) fn needs_upgrade(situation: Situation<'_>, node: &Node) -> bool {
    let Some(wanted) = situation.observed.target_version else { return false };
    let running = node.data.and_then(|data| situation.report(data.member)?.version);
    node.install_source != InstallSource::Release
        || node.installed_version != Some(wanted)
        || running.is_some_and(|running| running != wanted)
}

/// Checks that the target version is supported. A downgrade is allowed only while one member still
/// runs the older minor version, or once etcd has enabled it.
pub(super) fn check_upgrade(situation: Situation<'_>) -> Result<(), Reason> {
    let (Some(cluster), Some(wanted)) = (situation.version(), situation.observed.target_version)
    else {
        return Ok(());
    };

    if situation.observed.downgrade.is_some_and(|target| target.minor == wanted.minor) {
        return Ok(());
    }
    if wanted.major != cluster.major || !(cluster.minor..=cluster.minor + 1).contains(&wanted.minor)
    {
        return Err(Reason::IncompatibleVersion(cluster));
    }
    if wanted.minor == cluster.minor {
        return Ok(());
    }
    check_minor_upgrade(situation, cluster, wanted)
}

/// Checks upstream's conditions for an upgrade to the next minor version.
fn check_minor_upgrade(
    situation: Situation<'_>,
    cluster: EtcdVersion,
    wanted: EtcdVersion,
) -> Result<(), Reason> {
    if let Some(series) = wanted.series()
        && cluster < series.upgrade_from
    {
        return Err(Reason::PatchFirst(series.upgrade_from));
    }
    if Feature::NewAuthLogFormat.arrives_between(cluster, wanted)
        && situation.observed.access > Some(Access::Open)
    {
        return Err(Reason::UpgradeWithAuth);
    }

    // If the check for v2 keys failed, the first upgraded member finds them and is rolled back.
    let has_v2_keys = |node: &Node| node.data.is_some_and(|data| data.has_v2_keys == Some(true));
    situation
        .nodes()
        .find(|(_, node)| has_v2_keys(node))
        .map_or(Ok(()), |(index, _)| Err(Reason::V2Keys(index)))
}
