//! Step 1: what on one node would keep it from becoming a member, before anything is changed.

pub mod cross_node;
pub mod obstacles;

use super::{
    NodeContext,
    certificates::{CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY},
    configure::{env_file, etcdctl_profile},
    install::apt_cache,
    reconcile::Role,
    survey::facts::{Data, Reach},
};
use crate::{
    cluster::{Cluster, Digest, EtcdVersion, Member},
    event::{Finding, Severity, observation::NodeSeen},
    findings::found,
};

/// Less than this is not enough to install etcd and start it, in KiB.
pub(super) const DISK_LEAST: u64 = 300 << 10;
/// Less than this fills up soon: etcd's default quota is 2 GB.
const DISK_LITTLE: u64 = 2 << 20;

/// What is wrong with that node.
#[must_use]
pub fn node(node: &NodeContext<'_>) -> Vec<Finding> {
    let looks = [
        system(node),
        name(node),
        address(node),
        disk(node),
        lock(node),
        candidate(node),
        client_ca(node),
        reach(node),
        foreign_data(node),
        foreign_files(node),
        data_elsewhere(node),
    ];
    let own = obstacles::findings(node);
    looks.into_iter().flatten().chain(own).chain(ports(node)).collect()
}

/// A finding about that node; `says` goes on after its name.
pub(super) fn finding(
    member: &Member,
    id: &str,
    severity: Severity,
    says: &str,
    cause: &str,
    remedy: impl Into<String>,
) -> Finding {
    let says = format!("{} {says}", member.name);
    Finding { severity, ..Finding::stop(id, Some(&member.name), says, cause, remedy) }
}

fn system(node: &NodeContext<'_>) -> Option<Finding> {
    if matches!(node.facts.os.as_str(), "debian" | "ubuntu") {
        return None;
    }
    Some(finding(
        node.member,
        "no-debian",
        Severity::Stop,
        &format!("runs {}, not Debian or Ubuntu.", node.facts.system()),
        "quorate installs etcd with apt, like the lab.",
        "Use Debian 11 or later, or Ubuntu 20.04 or later.",
    ))
}

fn name(node: &NodeContext<'_>) -> Option<Finding> {
    if node.facts.hostname == node.member.name.as_str() {
        return None;
    }
    if let Some(other) =
        node.cluster.members.iter().find(|o| o.name.as_str() == node.facts.hostname)
    {
        return Some(finding(
            node.member,
            "wrong-machine",
            Severity::Stop,
            &format!("should be at {}, but that machine is {}.", node.member.host(), other.name),
            "Two addresses in the cluster file may be swapped.",
            format!(
                "Check the addresses of {} and {} in the cluster file.",
                node.member.name, other.name
            ),
        ));
    }
    Some(finding(
        node.member,
        "other-hostname",
        Severity::Look,
        &format!("has the host name {}.", node.facts.hostname),
        "The lab takes the member's name from `hostname -s`; quorate takes it from the cluster \
         file.",
        "If it is the right machine, there is nothing to do.",
    ))
}

fn address(node: &NodeContext<'_>) -> Option<Finding> {
    if node.facts.addresses.is_empty() || node.facts.addresses.contains(&node.member.address.ip()) {
        return None;
    }
    let has: Vec<_> = node.facts.addresses.iter().map(ToString::to_string).collect();
    Some(finding(
        node.member,
        "address-not-there",
        Severity::Stop,
        &format!("does not have the address {}; it has {}.", node.member.address, has.join(", ")),
        "etcd can only listen on an address of its own machine.",
        "Put the address that the other members use in the cluster file.",
    ))
}

fn disk(node: &NodeContext<'_>) -> Option<Finding> {
    let (free, _) = node.facts.disk.as_ref().filter(|(free, _)| *free < DISK_LITTLE)?;
    let says = match free >> 10 {
        0 => "has no disk space left for etcd's data.".to_owned(),
        free => format!("has only {free} MB free for etcd's data."),
    };
    Some(if apt_cache::cleaning_helps(node.facts) {
        finding(
            node.member,
            "apt-cache-full",
            Severity::Look,
            &says,
            &format!("apt's package cache takes {} MB of the disk.", node.facts.apt_cache >> 10),
            "`quorate up` cleans it. apt can download the packages again.",
        )
    } else if *free < DISK_LEAST {
        let largest = node.facts.largest.iter();
        Finding {
            evidence: largest.map(|(kib, path)| format!("{} MB in {path}", kib >> 10)).collect(),
            ..finding(
                node.member,
                "disk-full",
                Severity::Stop,
                &says,
                "The packages and etcd's first log file take about 150 MB.",
                format!("Free some space for {}.", node.cluster.data_dir.display()),
            )
        }
    } else {
        finding(
            node.member,
            "disk-small",
            Severity::Look,
            &says,
            "etcd's database can grow to 2 GB before it refuses writes.",
            "This is enough for the lab, but not for a real cluster.",
        )
    })
}

fn lock(node: &NodeContext<'_>) -> Option<Finding> {
    let (pid, name) = node.facts.lock.as_ref()?;
    Some(finding(
        node.member,
        "apt-locked",
        Severity::Look,
        &format!("is already installing something: {name} (process {pid})."),
        "New machines often install updates first, and apt does one thing at a time.",
        "quorate waits for it.",
    ))
}

fn ports(node: &NodeContext<'_>) -> impl Iterator<Item = Finding> {
    let main = node.facts.unit.get("MainPID");
    let member = node.facts.process.as_ref().filter(|_| node.is_member());
    let others = node.facts.listeners.iter().filter(move |(pid, _)| {
        main != Some(&pid.to_string()) && member.is_none_or(|process| process.pid != *pid)
    });
    others.map(|(pid, name)| {
        finding(
            node.member,
            "port-taken",
            Severity::Stop,
            &format!("has another program on etcd's port 2379 or 2380: {name} (process {pid})."),
            "etcd cannot use a port that another program is using.",
            format!("If nobody needs {name}, stop it, then run quorate again."),
        )
    })
}

fn candidate(node: &NodeContext<'_>) -> Option<Finding> {
    if node.facts.installed.is_some() || node.facts.offered.is_some() || !node.facts.has_lists {
        return None;
    }
    if let Some(path) = node.facts.obstacles.pinned.first() {
        return Some(finding(
            node.member,
            "no-candidate",
            Severity::Stop,
            "has no etcd packages in apt.",
            &format!("{path} says which etcd apt may install."),
            format!("Look at `apt-cache policy etcd-server`, and change {path}."),
        ));
    }
    Some(finding(
        node.member,
        "no-candidate",
        Severity::Stop,
        "has no etcd packages in apt.",
        "On Ubuntu, etcd is in universe, which may be disabled.",
        "Enable a package source that has etcd-server and etcd-client.",
    ))
}

/// Before 3.5, etcd's JSON gateway can only connect with the members' certificate.
fn client_ca(node: &NodeContext<'_>) -> Option<Finding> {
    let version = node.facts.installed.or(node.facts.offered)?;
    let wanted = node.facts.etcd.client_ca.is_some() && version < EtcdVersion::new(3, 5, 0);
    wanted.then(|| {
        finding(
            node.member,
            "client-ca-unsupported",
            Severity::Stop,
            &format!("has etcd {version}, which is too old for a separate CA for clients."),
            "Its own JSON gateway could no longer connect to it.",
            "Set `version` in [etcd] of the cluster file to 3.5 or newer, or remove client_ca.",
        )
    })
}

fn reach(node: &NodeContext<'_>) -> Option<Finding> {
    let silent = |how: &Reach| matches!(how, Reach::Timeout | Reach::Unreachable);
    let blocked: Vec<_> = node
        .facts
        .reach
        .iter()
        .filter(|(_, how)| silent(how))
        .map(|(to, _)| to.to_string())
        .collect();
    if blocked.is_empty() {
        return None;
    }
    // In a cluster that exists, a machine that is silent may just be off.
    let severity = if node.facts.existing.is_some() { Severity::Look } else { Severity::Stop };
    Some(finding(
        node.member,
        "peer-port-blocked",
        severity,
        &format!("gets no answer from {} on port 2380.", blocked.join(", ")),
        "A firewall drops the packets. Without one, the machine would answer, even if nothing is \
         listening.",
        "Open TCP port 2380 between the members, and 2379 for clients.",
    ))
}

fn foreign_data(node: &NodeContext<'_>) -> Option<Finding> {
    // Data that nobody has written to is no loss; an etcd that runs on it is found by itself.
    let harmless = node.facts.never_written || node.facts.running.is_some();
    // The planner decides about the data of removed members, and about damaged data.
    let in_cluster = node.facts.existing.as_ref().is_some_and(|existing| {
        matches!(existing.role(&node.member.name), Role::Lost(_))
            || node.facts.owner().is_some_and(|(_, cluster)| cluster == existing.id)
    });
    let data = node
        .facts
        .foreign_data(node.cluster)
        .filter(|_| !node.facts.aside_agreed && !harmless && !in_cluster)?;
    let whose = match data {
        Data::Of(member, cluster) => format!("of member {member} of cluster {cluster}"),
        Data::Unknown => "of an unknown cluster".to_owned(),
    };
    let (state, remedy) = if node.facts.etcd_runs() {
        let stop =
            format!("If nobody needs it, run `systemctl stop etcd` on {}.", node.member.name);
        ("etcd is running on it", stop)
    } else {
        ("etcd is not running", to_agree(node.cluster, node.member))
    };
    Some(Finding {
        evidence: vec![
            state.to_owned(),
            format!("{} is part of cluster {}", node.member.name, node.facts.cluster(node.cluster)),
        ],
        ..finding(
            node.member,
            "foreign-data",
            Severity::Stop,
            &format!("has the data {whose} in {}.", node.cluster.data_dir.display()),
            "With this data, the member would belong to the other cluster, and look healthy there.",
            remedy,
        )
    })
}

/// An etcd that someone has used stays out of the new cluster, and so does its data.
fn data_elsewhere(node: &NodeContext<'_>) -> Option<Finding> {
    let is_new = node.facts.existing.is_none() && node.facts.running.is_none();
    let dir = node.facts.elsewhere.as_ref().filter(|_| is_new)?.dir.display();
    Some(found("data-elsewhere", Some(&node.member.name), &[("dir", &dir)]))
}

fn foreign_files(node: &NodeContext<'_>) -> Option<Finding> {
    let others = other_files(node);
    let existing = node.facts.existing.as_ref();
    // An etcd that somebody uses comes first: nothing suggests to move its files away.
    if others.is_empty()
        || node.facts.aside_agreed
        || node.is_member() && node.facts.is_foreign()
        || existing.is_some_and(|existing| existing.other_data_dir(node.facts).is_some())
        || node.facts.others_etcd(node.cluster).is_some()
    {
        return None;
    }
    Some(finding(
        node.member,
        "file-in-the-way",
        Severity::Stop,
        &format!("has files that quorate did not write: {}.", others.join(", ")),
        "They may have been edited by hand, or belong to another cluster. quorate will not \
         replace them unless you say so.",
        to_agree(node.cluster, node.member),
    ))
}

pub(super) fn to_agree(cluster: &Cluster, member: &Member) -> String {
    format!("To move it aside: quorate up {} --move-aside {}", cluster.name, member.name)
}

/// What has the place of something of ours and would be moved aside: paths, the data directory
/// first.
#[must_use]
pub fn in_the_way(node: &NodeContext<'_>) -> Vec<String> {
    let data =
        node.facts.foreign_data(node.cluster).map(|_| node.cluster.data_dir.display().to_string());
    let unit =
        obstacles::unit_in_the_way(node.cluster, node.facts).then(|| obstacles::UNIT.to_owned());
    data.into_iter().chain(unit).chain(other_files(node)).collect()
}

/// The files that are replaced as a whole, as they shall be; the settings are compared by what they
/// set.
pub(super) fn whole_files(node: &NodeContext<'_>) -> Vec<(&'static str, Digest)> {
    let mut files = vec![
        (CA, Digest::of(node.files.ca.as_bytes())),
        (CERT, Digest::of(node.files.cert.as_bytes())),
        (KEY, node.files.key.digest.clone()),
        (etcdctl_profile::PROFILE, Digest::of(etcdctl_profile::profile(node).as_bytes())),
    ];
    if let Some(client) = &node.files.client {
        files.extend([
            (CLIENT_CA, Digest::of(client.ca.as_bytes())),
            (CLIENT_CERT, Digest::of(client.cert.as_bytes())),
            (CLIENT_KEY, client.key.digest.clone()),
        ]);
    }
    files
}

/// Files that are there and say something else than they shall. One that quorate wrote itself is
/// replaced without a question.
fn other_files(node: &NodeContext<'_>) -> Vec<String> {
    let wanted = whole_files(node);
    let differs = |(path, sum): &&(&str, Digest)| {
        node.facts.files.get(*path).is_some_and(|is| is != sum.as_str())
            && !node.facts.ours.contains(*path)
    };
    // A member's certificates are its cluster's own: the file says which ones it should have.
    let role = node.facts.existing.as_ref().map(|existing| existing.role(&node.member.name));
    let is_ours = matches!(role, Some(Role::Member(_) | Role::Removed(_) | Role::Lost(_)));
    let renewed = |path: &str| is_ours && path != etcdctl_profile::PROFILE;
    let paths = wanted.iter().filter(differs).map(|(path, _)| *path).filter(|path| !renewed(path));
    let are_others = |member: &Member| env_file::differs(node.cluster, member, node.facts);
    // So are its settings for an old address or name.
    let was = || Member {
        address: env_file::address(node.facts).unwrap_or(node.member.address),
        name: env_file::name(node.facts).unwrap_or_else(|| node.member.name.clone()),
        ..node.member.clone()
    };
    let is_own = || renewed(env_file::PATH) && !are_others(&was());
    let settings = are_others(node.member) && !env_file::lost_its_data(node) && !is_own();
    let settings = settings.then_some(env_file::PATH);
    paths.chain(settings).map(str::to_owned).collect()
}

/// The survey as it is shown. With a release to install, that is what the node is offered.
#[must_use]
pub fn seen(node: &NodeContext<'_>) -> NodeSeen {
    let release = node.files.etcd.version;
    let mut there = Vec::new();
    there.extend(node.facts.installed.map(|version| format!("etcd {version} installed")));
    there.extend(node.facts.etcd_runs().then(|| NodeSeen::RUNS.to_owned()));
    there.extend(node.facts.data.map(|data| match (node.facts.foreign_data(node.cluster), data) {
        (None, _) => "this cluster's data".to_owned(),
        (Some(_), Data::Of(_, cluster)) => format!("data of cluster {cluster}"),
        (Some(_), Data::Unknown) => "unknown data".to_owned(),
    }));
    let clients = [CLIENT_CA, CLIENT_CERT, CLIENT_KEY];
    let apart = node.facts.etcd.client_ca.is_some();
    let counts = |path: &&String| apart || !clients.contains(&path.as_str());
    let files =
        node.facts.files.keys().filter(counts).count() + usize::from(node.facts.has_settings());
    let all = if apart { 8 } else { 5 };
    there.extend((files > 0).then(|| format!("{files} of {all} files in place")));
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
        there,
    }
}

#[cfg(test)]
mod tests;
