//! Step 1: checks that each node can become a member, before anything is changed.

pub mod cross_node;
pub mod network;
pub mod obstacles;
pub(crate) mod paths;
pub(crate) mod remnants;
mod restrictions;

use std::{collections::BTreeSet, path::Path};

use super::{
    ExistingFiles, NodeContext, Role,
    configure::{client_address, env_file, etcdctl_profile},
    firewall,
    install::{apt_cache, tarball},
    quota,
};
use crate::{
    base::{units, words},
    cluster::{Address, Cluster, Digest, Member, MemberName, kubeadm, releases::Feature},
    logic::{
        findings::{self, Diagnosis, FindingId, Key, Values, found, values, warning},
        machine_list,
        script::{
            Task,
            layout::{
                self, CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY, ROOT_USER_CERT,
                ROOT_USER_KEY,
            },
            quote,
        },
        steps::preflight::layout::MIN_FREE_KIB,
        survey::{
            Facts, MemberAnswer,
            facts::{Data, PortState},
            listed_name::entry_called,
            listener::Listener,
            observation::{Leadership, NodeSeen},
            obstacles::LocalUnit,
            process::Process,
            route::may_be_rejection,
            service::HiddenData,
            starter::Starter,
            tools,
            trace::Trace,
        },
    },
};

/// Less free space gets a warning, however small the quota is.
pub(crate) const RECOMMENDED_FREE_KIB: u64 = 2 << 20;

/// Runs all preflight checks for one node. `tasks` are those that the run has planned for it.
pub fn check_node(node: &NodeContext<'_>, tasks: &[Task]) -> Vec<Diagnosis> {
    let checks = [
        check_systemd(node),
        check_tools(node),
        check_package_source(node),
        check_hostname(node),
        check_address(node),
        check_source_address(node),
        check_client_address(node),
        check_metrics_port(node),
        check_disk(node),
        check_apt_lock(node, tasks),
        check_apt_pin(node),
        check_client_ca(node),
        check_peer_ports(node),
        foreign_data(node),
        foreign_files(node),
        data_elsewhere(node),
    ];
    let obstacles = obstacles::findings(node).into_iter().chain(restrictions::findings(node));
    let checks = checks.into_iter().flatten().chain(obstacles).chain(check_ports(node));
    let mut found: Vec<_> = checks.chain(firewall::findings::of_node(node)).collect();

    if !node.is_member() {
        found.extend(paths::findings(node));
        found.extend(remnants::findings(node));
    }
    found
}

fn node_finding<V>(node: &NodeContext<'_>, key: Key<V>, values: Values<V>) -> Diagnosis {
    found(key, Some(&node.member.name), values)
}

/// Peers compare a connection's source address with the certificate, which cannot keep up with it.
fn check_source_address(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let mut sources = node
        .facts
        .sources
        .values()
        .filter_map(|source| node.facts.interfaces.get_key_value(source));
    let (address, interface) = sources.find(|(_, interface)| interface.is_temporary)?;
    let setting = crate::logic::script::quote(&format!(
        "net/ipv6/conf/{}/use_tempaddr = 0",
        interface.device
    ))
    .into_owned();
    Some(node_finding(node, Key::TEMPORARY_ADDRESS, values!(address = address, setting = setting)))
}

fn check_systemd(node: &NodeContext<'_>) -> Option<Diagnosis> {
    if node.facts.obstacles.lacks_systemd {
        return Some(node_finding(node, Key::NO_SYSTEMD, values!()));
    }
    let version = node.facts.obstacles.systemd_version.filter(|v| *v < tools::MIN_SYSTEMD)?;
    let values = values!(version = version, needed = tools::MIN_SYSTEMD);
    Some(node_finding(node, Key::NO_SYSTEMD_OLD, values))
}

fn check_tools(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let installs = tarball::missing_release(node.cluster, node.facts, node.inputs).is_some();
    let missing = node.facts.obstacles.missing_tools.iter().map(String::as_str);
    let missing: Vec<_> = missing.filter(|tool| installs || tools::ALWAYS.contains(tool)).collect();
    let packages: BTreeSet<_> = missing.iter().map(|tool| tools::package(tool)).collect();
    let values =
        values!(tools = words::list(&missing), packages = Vec::from_iter(packages).join(" "));
    (!missing.is_empty()).then(|| node_finding(node, Key::TOOLS_MISSING, values))
}

/// Without apt, etcd has to be an upstream release.
fn check_package_source(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let has_source = node.inputs.etcd.version.or(node.facts.upstream).is_some();
    let values = values!(system = node.facts.system(), version = kubeadm::RECOMMENDED);
    (node.facts.obstacles.lacks_apt && !has_source)
        .then(|| node_finding(node, Key::NO_DEBIAN, values))
}

fn check_hostname(node: &NodeContext<'_>) -> Option<Diagnosis> {
    if node.facts.hostname == node.member.name.as_str() {
        return None;
    }
    if let Some(other) =
        node.cluster.members.iter().find(|o| o.name.as_str() == node.facts.hostname)
        && !runs_own_member(node)
    {
        let host = node.member.host();
        return Some(node_finding(
            node,
            Key::WRONG_MACHINE,
            values!(host = host, other = other.name),
        ));
    }
    (!has_derived_name(node))
        .then(|| node_finding(node, Key::OTHER_HOSTNAME, values!(hostname = node.facts.hostname)))
}

/// Whether the node's etcd is this member, which proves more than a host name: `node0` may well run on
/// the host `node1`.
fn runs_own_member(node: &NodeContext<'_>) -> bool {
    let name = &node.member.name;
    let is_listed = |etcd: &MemberAnswer| {
        entry_called(name, &etcd.members).is_some_and(|entry| entry.id == etcd.id)
    };
    node.facts.running().is_some_and(is_listed) || env_file::name(node.facts).as_ref() == Some(name)
}

/// Whether the name is one that the wizard chooses if the host name is invalid or not unique.
fn has_derived_name(node: &NodeContext<'_>) -> bool {
    let name = &node.member.name;
    let mut hosts = node.member.ssh_host.iter().chain([&node.facts.hostname]);
    machine_list::is_neutral_name(name)
        || hosts.any(|host| machine_list::member_name(host).as_ref() == Some(name))
}

fn check_address(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let address = node.member.address;
    let actual = addresses_instead_of(node, address)?;
    Some(node_finding(node, Key::ADDRESS_NOT_THERE, values!(address = address, actual = actual)))
}

fn check_client_address(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let address = node.member.client_address?;
    let actual = addresses_instead_of(node, address)?;
    let values = values!(address = address, actual = actual);
    Some(node_finding(node, Key::CLIENT_ADDRESS_NOT_THERE, values))
}

/// Lists the node's addresses, if they are known and lack `address`.
fn addresses_instead_of(node: &NodeContext<'_>, address: Address) -> Option<String> {
    if node.facts.addresses.is_empty() || node.facts.addresses.contains(&address.ip()) {
        return None;
    }
    let actual: Vec<_> = node.facts.addresses.iter().map(ToString::to_string).collect();
    Some(actual.join(", "))
}

fn check_metrics_port(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let Listener { port, program, pid } = node.facts.queries.on_metrics_port.found()?;
    let values = values!(port = port, program = program, pid = pid);
    Some(node_finding(node, Key::METRICS_PORT_TAKEN, values))
}

fn check_disk(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let (free_kib, _) = node.facts.disk.as_ref()?;
    if apt_cache::cleaning_helps(node.facts) {
        let cache_mb = node.facts.apt_cache_kib >> 10;
        let values = values!(space = describe_space(*free_kib), cache_mb = cache_mb);
        return Some(node_finding(node, Key::APT_CACHE_FULL, values));
    }

    let largest = node.facts.largest_dirs.iter();
    let evidence = largest.map(|(kib, path)| format!("{} MB in {path}", kib >> 10)).collect();
    let quota = quota::quota_bytes(node.facts, node.inputs);
    // A member has chosen its disk already, and `status` warns when that fills up.
    let wanted_kib = if node.is_member() || quota == u64::MAX { 0 } else { quota >> 10 };
    let is_small = *free_kib < wanted_kib.max(RECOMMENDED_FREE_KIB);
    let finding = || disk_finding(node.cluster, &node.member.name, *free_kib, quota);
    is_small.then(|| finding().with_evidence(evidence))
}

/// Reports too little room for etcd's data.
pub(crate) fn disk_finding(
    cluster: &Cluster,
    node: &MemberName,
    free_kib: u64,
    quota: u64,
) -> Diagnosis {
    let space = describe_space(free_kib);
    if free_kib < MIN_FREE_KIB {
        let dir = cluster.data_dir.display();
        return found(Key::DISK_FULL, Some(node), values!(space = space, dir = dir));
    }
    let quota = if quota == u64::MAX { "any size".to_owned() } else { units::bytes(quota) };
    found(Key::DISK_SMALL, Some(node), values!(space = space, quota = quota))
}

fn describe_space(free_kib: u64) -> String {
    match free_kib >> 10 {
        0 => "no disk space left".to_owned(),
        free => format!("only {free} MB free"),
    }
}

/// Automatic updates take the lock every day, which matters only to a task that has to wait for it.
fn check_apt_lock(node: &NodeContext<'_>, tasks: &[Task]) -> Option<Diagnosis> {
    let (pid, name) = node.facts.apt_lock.as_ref()?;
    let waits = tasks.iter().any(|task| task.locks_apt);
    waits.then(|| node_finding(node, Key::APT_LOCKED, values!(program = name, pid = pid)))
}

fn check_ports(node: &NodeContext<'_>) -> impl Iterator<Item = Diagnosis> {
    let main_pid = node.facts.unit.get("MainPID");
    let member = if node.is_member() { node.facts.process.as_ref() } else { None };
    let others = node.facts.listeners.iter().filter(move |(pid, _)| {
        // A container's ports are published by a proxy.
        let is_other = |process: &Process| process.pid != *pid && !process.has_private_network;
        main_pid != Some(&pid.to_string()) && member.is_none_or(is_other)
    });
    others
        .map(|(pid, name)| node_finding(node, Key::PORT_TAKEN, values!(program = name, pid = pid)))
}

/// If apt offers no etcd, Install updates the lists. Only a pin is known to outlast that.
fn check_apt_pin(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let path = node.facts.obstacles.pinned.first()?;
    let lacks_etcd = node.facts.installed.or(node.facts.offered).is_none();
    lacks_etcd.then(|| node_finding(node, Key::NO_CANDIDATE_PINNED, values!(path = path)))
}

/// Before 3.5, etcd's JSON gateway can only connect with the members' certificate.
fn check_client_ca(node: &NodeContext<'_>) -> Option<Diagnosis> {
    node.inputs.etcd.client_ca.as_ref()?;
    let Some(version) = node.release().or_else(|| node.facts.expected_version()) else {
        return (!node.is_member())
            .then(|| node_finding(node, Key::CLIENT_CA_UNSUPPORTED_UNKNOWN, values!()));
    };
    version
        .lacks(Feature::SeparateClientCa)
        .then(|| node_finding(node, Key::CLIENT_CA_UNSUPPORTED, values!(version = version)))
}

fn check_peer_ports(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let is_blocked =
        |result: &PortState| matches!(result, PortState::Timeout | PortState::Unreachable);
    let blocked: Vec<_> = node
        .facts
        .peer_ports
        .iter()
        .filter(|(to, result)| is_blocked(result) && !node.inputs.firewalls.opens(**to))
        .map(|(to, _)| to.to_string())
        .collect();
    // The verify step reports the broken connections of a running member.
    let is_running_member = node.inputs.existing.is_some() && node.facts.active_pid().is_some();
    if blocked.is_empty() || is_running_member {
        return None;
    }

    Some(blocked_peers_finding(node, &blocked.join(", ")))
}

/// The finding that names the most specific reason why the node cannot connect to `peers`.
fn blocked_peers_finding(node: &NodeContext<'_>, peers: &str) -> Diagnosis {
    for (peer, route) in &node.facts.routes {
        if let Some(anomaly) = route.describe_misrouting(&peer.to_string()) {
            let values = values!(peers = peers, anomaly = anomaly);
            return peer_finding(node, Key::PEER_PORT_BLOCKED_MISROUTED, values)
                .with_evidence(vec![format!("ip route get {peer}: {}", route.line)]);
        }
    }

    if node.facts.peer_ports.values().any(|state| *state == PortState::Timeout) {
        return peer_finding(node, Key::PEER_PORT_BLOCKED, values!(peers = peers));
    }

    match &node.facts.peer_error {
        Some(error) if node.facts.blocks_own_connections || !may_be_rejection(error) => {
            peer_finding(node, Key::PEER_PORT_BLOCKED_FAILED, values!(peers = peers, error = error))
        }
        _ => peer_finding(node, Key::PEER_PORT_BLOCKED_REJECTED, values!(peers = peers)),
    }
}

/// In an existing cluster, a peer that does not answer may just be powered off.
fn peer_finding<V>(node: &NodeContext<'_>, key: Key<V>, values: Values<V>) -> Diagnosis {
    let report = if node.inputs.existing.is_some() { warning } else { found };
    report(key, Some(&node.member.name), values)
}

fn foreign_data(node: &NodeContext<'_>) -> Option<Diagnosis> {
    // Data that no client has written to is safe to replace, and a running etcd has its own
    // finding.
    let harmless = node.facts.never_written || node.facts.running().is_some();
    // The planner decides about the data of removed members, and about damaged data.
    let in_cluster = node.inputs.existing.as_ref().is_some_and(|existing| {
        matches!(existing.role(&node.member.name), Role::Lost(_))
            || node.facts.owner().is_some_and(|(_, cluster)| cluster == existing.id)
    });
    if node.inputs.may_move_aside || harmless || in_cluster {
        return None;
    }

    let data = node.foreign_data()?;
    if data == Data::Unknown
        && let Some(finding) = damaged_data(node)
    {
        return Some(finding);
    }

    let owner = match data {
        Data::Member(member, cluster) => format!("member {member} of cluster {cluster}"),
        Data::Unknown => "an unknown cluster".to_owned(),
    };
    let (key, state) = if node.facts.etcd_runs() {
        (Key::FOREIGN_DATA_RUNNING, "etcd is running on it")
    } else {
        (Key::FOREIGN_DATA, "etcd is not running")
    };
    let dir = node.facts.data_dir(node.cluster).display();
    Some(
        node_finding(
            node,
            key,
            values!(owner = owner, dir = dir, stop = node.facts.stop_command()),
        )
        .with_evidence(vec![
            state.to_owned(),
            format!("{} is part of cluster {}", node.member.name, node.cluster_id()),
        ]),
    )
}

/// If etcd's journal shows that the cluster already knows this member, a database without a
/// readable WAL is this member's damaged data, not another cluster's.
fn damaged_data(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let failures: Vec<_> =
        node.facts.queries.inspection.failures.iter().map(String::as_str).collect();
    let mut logged = findings::journal(&node.member.name, &failures).into_iter();
    let wiped = logged.find(|line| line.id() == FindingId::MemberWasWiped)?;
    Some(node_finding(node, Key::DAMAGED_DATA, values!()).with_evidence(wiped.evidence))
}

/// Reports data in other directories, which the new cluster will not include.
fn data_elsewhere(node: &NodeContext<'_>) -> Option<Diagnosis> {
    if node.inputs.existing.is_some() {
        return None;
    }
    if let Some(finding) = hidden_data(node) {
        return Some(finding);
    }

    let facts = node.facts;
    let own = facts.elsewhere.as_ref().map(|other| other.dir.display().to_string());
    // Other findings cover a running etcd's data, and whatever is inside the file's directory.
    let is_uncovered = |dir: &&String| {
        Some(*dir) != own.as_ref() && !Path::new(dir).starts_with(&node.cluster.data_dir)
    };
    let stray = facts.obstacles.stray_data.iter().filter(is_uncovered);
    let dirs: Vec<_> = own.iter().filter(|_| facts.running().is_none()).chain(stray).collect();
    (!dirs.is_empty() && node.inputs.existing_files == ExistingFiles::Report)
        .then(|| node_finding(node, Key::DATA_ELSEWHERE, values!(dir = words::list(&dirs))))
}

/// Stops at data that clients have used, and that no readable unit names.
fn hidden_data(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let HiddenData { unit, dirs } = node.facts.queries.hidden_data.found()?;
    let dirs: Vec<_> =
        dirs.iter().filter(|dir| !Path::new(dir).starts_with(&node.cluster.data_dir)).collect();
    let renames = dirs
        .iter()
        .map(|dir| format!("mv -T --backup=numbered {0}/member {0}/member.old", quote(dir)));
    let disable = unit.iter().map(|unit| format!("systemctl disable {}", quote(unit)));
    let command = renames.chain(disable).collect::<Vec<_>>().join(" && ");
    if dirs.is_empty() {
        return None;
    }

    let dir = words::list(&dirs);
    match unit {
        Some(unit) => {
            let values = values!(dir = dir, unit = unit, command = command);
            Some(node_finding(node, Key::STOPPED_ETCD, values))
        }
        // With `--move-aside`, the user has agreed to give up whatever etcd has left on this node.
        None => (node.inputs.existing_files == ExistingFiles::Report).then(|| {
            node_finding(node, Key::STOPPED_ETCD_NO_UNIT, values!(dir = dir, command = command))
        }),
    }
}

fn foreign_files(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let others = conflicting_files(node);
    let existing = node.inputs.existing.as_ref();
    // Never suggest moving aside the files of an etcd that is in use.
    if others.is_empty()
        || node.inputs.may_move_aside
        || node.inputs.existing_files == ExistingFiles::Accept
        || (node.is_member() && node.facts.is_foreign())
        || existing.is_some_and(|existing| existing.other_data_dir(node.facts).is_some())
        || node.inputs.foreign_etcd(node.cluster, node.facts).is_some()
        || foreign_data(node).is_some_and(|finding| finding.is(Key::FOREIGN_DATA_RUNNING))
    {
        return None;
    }
    let files = others.join(", ");
    Some(node_finding(node, Key::FILE_IN_THE_WAY, values!(files = files)))
}

/// Returns the paths that `--move-aside` would rename, the data directory first.
pub fn conflicting_paths(node: &NodeContext<'_>) -> Vec<String> {
    let data = node.foreign_data().map(|_| node.cluster.data_dir.display().to_string());
    let unit = obstacles::has_conflicting_unit(node).then(|| layout::LOCAL_UNIT_PATH.to_owned());
    let mut paths: Vec<_> = data.into_iter().chain(unit).chain(conflicting_files(node)).collect();
    if node.inputs.may_move_aside || needs_consent(node) {
        paths.extend_from_slice(remnants::broken_programs(node));
    }
    paths
}

/// Whether the node has something that only `--move-aside` gets out of the way.
fn needs_consent(node: &NodeContext<'_>) -> bool {
    obstacles::check_unit(node).is_some()
        || foreign_data(node).is_some()
        || !conflicting_files(node).is_empty()
}

/// Returns the expected digests of the files that are replaced as a whole. The env file is compared
/// setting by setting instead.
pub(crate) fn expected_digests(node: &NodeContext<'_>) -> Vec<(&'static str, Digest)> {
    let mut files = vec![
        (CA, Digest::of(node.files.ca.as_bytes())),
        (CERT, Digest::of(node.files.cert.as_bytes())),
        (KEY, node.files.key.digest.clone()),
        (layout::PROFILE, Digest::of(etcdctl_profile::profile(node).as_bytes())),
    ];
    if let Some(client) = &node.files.client {
        files.extend([
            (CLIENT_CA, Digest::of(client.ca.as_bytes())),
            (CLIENT_CERT, Digest::of(client.cert.as_bytes())),
            (CLIENT_KEY, client.key.digest.clone()),
        ]);
    }
    if let Some(root_user) = &node.files.root_user {
        files.extend([
            (ROOT_USER_CERT, Digest::of(root_user.cert.as_bytes())),
            (ROOT_USER_KEY, root_user.key.digest.clone()),
        ]);
    }
    files
}

/// Returns the existing files whose content differs from the plan, except those that quorate wrote
/// and can replace without asking.
fn conflicting_files(node: &NodeContext<'_>) -> Vec<String> {
    let wanted = expected_digests(node);
    let differs = |(path, sum): &&(&str, Digest)| {
        node.facts.files.get(*path).is_some_and(|actual| actual != sum.as_str())
            && !node.facts.managed_files.contains(*path)
    };

    // A member's old certificates belong to this cluster, so replacing them is a renewal.
    let role = node.inputs.existing.as_ref().map(|existing| existing.role(&node.member.name));
    let is_ours = matches!(role, Some(Role::Member(_) | Role::Removed(_) | Role::Lost(_)));
    let renewed = |path: &str| is_ours && path != layout::PROFILE;
    let paths = wanted.iter().filter(differs).map(|(path, _)| *path).filter(|path| !renewed(path));

    let mut files: Vec<_> = paths.map(str::to_owned).collect();
    if has_conflicting_settings(node, is_ours) {
        files.push(layout::ENV_FILE.to_owned());
    }
    files.extend(remnants::conflicting_drop_ins(node));
    files
}

/// `is_or_was_member`: the existing cluster knows the node as a current, removed or lost member.
fn has_conflicting_settings(node: &NodeContext<'_>, is_or_was_member: bool) -> bool {
    let cluster = &node.facts.before_data_move(node.cluster);
    let settings_differ = |member| env_file::differs(cluster, member, node.facts, node.inputs);
    if !settings_differ(node.member) || env_file::lost_its_data(node) {
        return false;
    }
    if !is_or_was_member {
        return true;
    }

    // Settings for the member's previous addresses or name also belong to this cluster.
    let previous = Member {
        address: env_file::address(node.facts).unwrap_or(node.member.address),
        name: env_file::name(node.facts).unwrap_or_else(|| node.member.name.clone()),
        client_address: client_address::on_node(node.facts),
        ..node.member.clone()
    };
    settings_differ(&previous)
}

/// Summarizes the survey for display. A pinned upstream release counts as the offered version.
pub fn summarize(node: &NodeContext<'_>) -> NodeSeen {
    let release = node.files.etcd.version;
    NodeSeen {
        node: node.member.name.clone(),
        system: node.facts.system(),
        hostname: node.facts.hostname.clone(),
        installed: node
            .facts
            .installed
            .filter(|version| release.is_none_or(|wanted| wanted == *version)),
        offered: release.or(node.facts.offered),
        free_bytes: node.facts.disk.as_ref().map_or(0, |(free, _)| free << 10),
        ahead_ms: node.facts.ahead_ms,
        is_running: node.facts.etcd_runs(),
        traces: traces(node),
        leadership: node.facts.running().map(|etcd| Leadership {
            id: etcd.id,
            leader: etcd.leader,
            version: Some(etcd.version),
            has_alarm: Some(etcd.is_full() || etcd.is_corrupt()),
        }),
        foreign_members: node
            .facts
            .is_foreign()
            .then(|| node.facts.local_member_list().cloned().unwrap_or_default()),
    }
}

/// Lists what the node already has of an etcd setup.
fn traces(node: &NodeContext<'_>) -> Vec<Trace> {
    let facts = node.facts;
    let mut present = Vec::new();
    if facts.is_in_exam {
        present.push(Trace::Exam);
    }
    if let Some(version) = facts.installed {
        present.push(Trace::Installed { version });
    }
    if facts.etcd_runs() {
        present.push(Trace::Process);
    } else if !facts.was_set_up() {
        present.extend(idle_unit(facts));
    }
    if let Some(data) = facts.data {
        present.push(data_trace(node, data));
    }

    let expected = expected_digests(node);
    let in_place = expected.iter().filter(|(path, _)| facts.has_file(path)).count();
    let files = in_place + usize::from(facts.has_settings());
    let total = expected.len() + 1;
    if files > 0 {
        present.push(Trace::Files { in_place: files, total });
    }
    present
}

/// A unit of someone else's etcd that has no process.
fn idle_unit(facts: &Facts) -> Option<Trace> {
    // systemd remembers the failure of a unit that has been deleted.
    let is_loaded = facts.unit.get("LoadState").is_some_and(|state| state == "loaded");
    if is_loaded && (facts.has_failed() || facts.is_unit_started()) {
        return Some(Trace::FailedUnit);
    }

    let has_unit = facts.obstacles.unit == Some(LocalUnit::Foreign)
        || facts.obstacles.starters.iter().any(|starter| matches!(starter, Starter::Unit(_)));
    has_unit.then_some(Trace::IdleUnit)
}

fn data_trace(node: &NodeContext<'_>, data: Data) -> Trace {
    if node.foreign_data().is_none() {
        return Trace::OwnData;
    }
    if node.facts.restored.as_ref().is_some_and(|record| record.is_applied(node.facts)) {
        return Trace::RestoredData;
    }
    match data {
        Data::Member(_, cluster) => Trace::ForeignData { cluster },
        Data::Unknown => Trace::UnknownData,
    }
}

#[cfg(test)]
mod counterparts;
#[cfg(test)]
mod tests;
