//! Preflight checks that compare the surveys of all nodes.

use std::collections::BTreeMap;

use super::network;
use crate::{
    base::{units::age, words},
    cluster::{Cluster, EtcdVersion, MemberName, fault_tolerance, kubeadm},
    logic::{
        findings::{self, Diagnosis, Key, values},
        steps::{Operation, SurveyedNode, firewall},
        survey::Facts,
    },
};

/// The skew at which etcd warns (etcd `server/etcdserver/api/rafthttp/probing_status.go`).
const SKEW_WARNING_MS: i64 = 1_000;
/// Beyond this skew, new certificates may not be valid yet, and leases expire at the wrong time.
const MAX_SKEW_MS: i64 = 30_000;
/// New certificates allow for a node that is five minutes behind this computer.
const LOCAL_SKEW_WARNING_MINUTES: i64 = 4;

/// Checks for clock skew, shared or cloned machines, mixed etcd versions and simultaneous reboots.
pub fn check_across_nodes(
    cluster: &Cluster,
    nodes: &BTreeMap<MemberName, SurveyedNode>,
) -> Vec<Diagnosis> {
    let mut found = check_clocks(nodes);
    found.extend(check_local_clock(nodes));
    found.extend(network::findings(cluster, nodes));
    found.extend(check_duplicates(cluster, nodes));
    found.extend(check_versions(nodes));
    found.extend(check_mirrors(nodes));
    found.extend(check_reboots(cluster, nodes));
    found.extend(firewall::findings::of_cluster(nodes));
    found
}

/// Discards the peer port tests toward nodes that this computer could not reach either. Those
/// machines may be off, so a failed connection does not indicate a firewall.
pub fn forget_unreached_peers(cluster: &Cluster, nodes: &mut BTreeMap<MemberName, SurveyedNode>) {
    let unreached = cluster.members.iter().filter(|member| !nodes.contains_key(&member.name));
    let unreached: Vec<_> = unreached.map(|member| member.address.ip()).collect();
    for node in nodes.values_mut() {
        node.facts.peer_ports.retain(|peer, _| !unreached.contains(peer));
    }
}

/// One node with a mirror, or with the packages, is enough: the others copy them from there.
fn check_mirrors(nodes: &BTreeMap<MemberName, SurveyedNode>) -> Option<Diagnosis> {
    let has_no_source = |node: &SurveyedNode| {
        node.facts.obstacles.restrictions.lacks_mirror
            && node.facts.offered.is_none()
            && node.inputs.etcd.version.is_none()
    };
    (!nodes.is_empty() && nodes.values().all(has_no_source))
        .then(|| findings::found(Key::NO_MIRROR, None, values!(version = kubeadm::RECOMMENDED)))
}

/// How far the nodes' clocks are ahead of this computer's. `None` without nodes.
pub fn median_ahead_ms<'a>(nodes: impl Iterator<Item = &'a Facts>) -> Option<i64> {
    let mut sorted: Vec<_> = nodes.map(|facts| facts.ahead_ms).collect();
    sorted.sort_unstable();
    sorted.get(sorted.len() / 2).copied()
}

/// Words the difference between this computer's clock and a node's, if it matters to certificates.
pub fn local_clock_difference(ahead_ms: i64) -> Option<String> {
    // The time that a survey takes must not turn 2 h into 119 min.
    let minutes = (ahead_ms.abs() + 30_000) / 60_000;
    (minutes >= LOCAL_SKEW_WARNING_MINUTES).then(|| age(minutes * 60))
}

fn check_local_clock(nodes: &BTreeMap<MemberName, SurveyedNode>) -> Option<Diagnosis> {
    let ahead_ms = median_ahead_ms(nodes.values().map(|node| &node.facts))?;
    let difference = local_clock_difference(ahead_ms)?;
    let direction = if ahead_ms < 0 { "ahead of" } else { "behind" };
    let values = values!(difference = difference, direction = direction);
    Some(findings::found(Key::LOCAL_CLOCK, None, values))
}

fn check_clocks(nodes: &BTreeMap<MemberName, SurveyedNode>) -> Vec<Diagnosis> {
    let Some(median) = median_ahead_ms(nodes.values().map(|node| &node.facts)) else {
        return Vec::new();
    };
    nodes.iter().filter_map(|(name, node)| check_skew(name, node.facts.ahead_ms - median)).collect()
}

fn check_skew(name: &MemberName, ahead_ms: i64) -> Option<Diagnosis> {
    let skew_ms = ahead_ms.abs();
    if skew_ms <= SKEW_WARNING_MS {
        return None;
    }

    let direction = if ahead_ms > 0 { "ahead of" } else { "behind" };
    let seconds = format!("{}.{}", skew_ms / 1000, skew_ms % 1000 / 100);
    let values = values!(seconds = seconds, direction = direction);
    let report = if skew_ms > MAX_SKEW_MS { findings::blocker } else { findings::found };
    Some(report(Key::CLOCK_SKEW, Some(name), values))
}

/// Gives a machine its own SSH host keys. sshd reads them for each new connection.
pub const NEW_HOST_KEYS: &str = "rm /etc/ssh/ssh_host_*; ssh-keygen -A";

/// Finds members that share a machine, a machine ID or an SSH host key.
fn check_duplicates(
    cluster: &Cluster,
    nodes: &BTreeMap<MemberName, SurveyedNode>,
) -> Vec<Diagnosis> {
    let machines: Vec<_> =
        nodes.iter().map(|(name, node)| Machine { name, facts: &node.facts }).collect();
    let mut found = Vec::new();
    for (index, first) in machines.iter().enumerate() {
        found.extend(check_taken_addresses(cluster, first, &machines));

        // Each clone is reported once, with the first machine that it resembles.
        let earlier = || machines.iter().take(index);
        let has_new_id = !earlier().any(|machine| machine.shares_id_with(first));
        let has_new_keys = !earlier().any(|machine| machine.shares_host_key_with(first));

        for second in machines.iter().skip(index + 1) {
            let shares_address =
                first.has_address_of(cluster, second) || second.has_address_of(cluster, first);
            if shares_address && !first.is_distinct_from(second) {
                let values = values!(first = first.name, second = second.name);
                found.push(findings::found(Key::SAME_MACHINE, None, values));
                continue;
            }
            if has_new_id && first.shares_id_with(second) {
                let values = values!(first = first.name, second = second.name);
                found.push(findings::found(Key::CLONED_MACHINE, None, values));
            }
            if has_new_keys && first.shares_host_key_with(second) {
                let values =
                    values!(first = first.name, second = second.name, command = NEW_HOST_KEYS);
                found.push(findings::found(Key::CLONED_HOST_KEY, None, values));
            }
        }
    }
    found
}

/// Reports a machine that has the address of a member on another machine.
fn check_taken_addresses(
    cluster: &Cluster,
    machine: &Machine<'_>,
    all: &[Machine<'_>],
) -> Option<Diagnosis> {
    let owners: Vec<_> = all
        .iter()
        .filter(|peer| machine.is_distinct_from(peer) && machine.has_address_of(cluster, peer))
        .map(|peer| peer.name)
        .collect();
    if owners.is_empty() {
        return None;
    }
    let values = values!(others = words::list(&owners));
    Some(findings::found(Key::ADDRESS_TAKEN, Some(machine.name), values))
}

/// The machine that answered a member's survey.
struct Machine<'a> {
    name: &'a MemberName,
    facts: &'a Facts,
}

impl Machine<'_> {
    fn has_address_of(&self, cluster: &Cluster, other: &Self) -> bool {
        let member = cluster.member(other.name);
        member.is_some_and(|member| self.facts.addresses.contains(&member.address.ip()))
    }

    fn is_distinct_from(&self, other: &Self) -> bool {
        self.facts.machine_id != other.facts.machine_id
            || self.facts.hostname != other.facts.hostname
    }

    fn shares_id_with(&self, other: &Self) -> bool {
        !self.facts.machine_id.is_empty() && self.facts.machine_id == other.facts.machine_id
    }

    fn shares_host_key_with(&self, other: &Self) -> bool {
        !self.facts.host_keys.is_disjoint(&other.facts.host_keys)
    }
}

/// Different minor versions are meant only for the duration of an upgrade.
fn check_versions(nodes: &BTreeMap<MemberName, SurveyedNode>) -> Vec<Diagnosis> {
    // With a version in the cluster file, each node is checked against that instead.
    if nodes.values().any(|node| node.inputs.etcd.version.is_some()) {
        return Vec::new();
    }

    // The planner checks each member that starts or joins, unless all are set up again.
    let keeps_members = |SurveyedNode { inputs, .. }: &SurveyedNode| {
        let rebuilds =
            matches!(inputs.request.operation, Operation::Restore(_) | Operation::EnableTls);
        inputs.existing.is_some() && !rebuilds
    };
    if nodes.values().any(keeps_members) {
        return Vec::new();
    }

    let mut by_minor: BTreeMap<(u16, u16), Vec<(&MemberName, EtcdVersion)>> = BTreeMap::new();
    for (name, SurveyedNode { facts, .. }) in nodes {
        if let Some(version) = facts.installed.or(facts.offered) {
            by_minor.entry((version.major, version.minor)).or_default().push((name, version));
        }
    }
    if by_minor.len() < 2 {
        return Vec::new();
    }

    let groups: Vec<_> = by_minor
        .values()
        .map(|group| {
            let names: Vec<_> = group.iter().map(|(name, _)| name.as_str()).collect();
            let version = group.first().map_or_default(|(_, v)| v.to_string());
            format!("{version} on {}", names.join(", "))
        })
        .collect();
    vec![findings::found(Key::MIXED_VERSIONS, None, values!(versions = groups.join("; ")))]
}

/// Finds more nodes with the same time for automatic reboots than the cluster can lose.
fn check_reboots(
    cluster: &Cluster,
    nodes: &BTreeMap<MemberName, SurveyedNode>,
) -> Option<Diagnosis> {
    // A cluster of one or two members loses its quorum at any reboot, so staggering would not help.
    let tolerated = Some(fault_tolerance(cluster.members.len())).filter(|count| *count > 0)?;
    let mut by_time: BTreeMap<&str, Vec<&MemberName>> = BTreeMap::new();
    for (name, node) in nodes {
        if let Some(time) = &node.facts.obstacles.reboot_time {
            by_time.entry(time).or_default().push(name);
        }
    }
    let (time, names) = by_time.into_iter().find(|(_, names)| names.len() > tolerated)?;
    let names = words::list(&names);
    Some(findings::found(Key::SAME_REBOOT_TIME, None, values!(nodes = names, time = time)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::{Release, file::tests::lab};
    use crate::logic::findings::Severity;

    /// Checks five fresh machines after applying `change` to each one's facts.
    fn found(change: impl Fn(&str, &mut Facts)) -> Vec<(String, Severity)> {
        let cluster = lab();
        let facts = |m: &crate::cluster::Member| {
            let mut f = Facts::assumed(Release::Bookworm);
            f.addresses = vec![m.address.ip()];
            f.machine_id = m.name.to_string();
            change(m.name.as_str(), &mut f);
            (m.name.clone(), f.into())
        };
        let nodes = cluster.members.iter().map(facts).collect();
        check_across_nodes(&cluster, &nodes)
            .into_iter()
            .map(|finding| (finding.finding().headline, finding.severity()))
            .collect()
    }

    #[test]
    fn identical_machines_have_no_findings() {
        assert_eq!(found(|_, _| ()), []);
        assert_eq!(found(|_, f| f.ahead_ms = -120_000), []);
    }

    #[test]
    fn nodes_that_agree_are_compared_with_this_computer() {
        let says = "This computer's clock is 2 h ahead of the nodes' clocks.";
        assert_eq!(found(|_, f| f.ahead_ms = -7_199_900), [(says.to_owned(), Severity::Warning)]);
    }

    #[test]
    fn simultaneous_reboots_are_a_warning_only_if_they_cost_the_quorum() {
        let early_until = |last: &'static str| {
            found(move |name, f| {
                let time = if name <= last { "02:00" } else { name };
                f.obstacles.reboot_time = Some(time.to_owned());
            })
        };
        assert_eq!(early_until("icc-etcd-2"), []);
        let says = "icc-etcd-1, icc-etcd-2 and icc-etcd-3 reboot for updates at 02:00 UTC.";
        assert_eq!(early_until("icc-etcd-3"), [(says.to_owned(), Severity::Warning)]);
    }

    #[test]
    fn names_the_machine_that_differs() {
        let with_outlier = |change: fn(&mut Facts)| {
            found(move |name, f| {
                if name == "icc-etcd-3" {
                    change(f);
                }
            })
        };
        let one = |says: &str, severity| vec![(says.to_owned(), severity)];

        assert_eq!(with_outlier(|f| f.ahead_ms = 1_000), []);
        assert_eq!(
            with_outlier(|f| f.ahead_ms = -2_450),
            one("The clock of icc-etcd-3 is 2.4 s behind the others.", Severity::Warning)
        );
        assert_eq!(
            with_outlier(|f| f.ahead_ms = 30_001),
            one("The clock of icc-etcd-3 is 30.0 s ahead of the others.", Severity::Blocker)
        );

        assert_eq!(
            with_outlier(|f| f.machine_id = "icc-etcd-1".to_owned()),
            one(
                "icc-etcd-1 and icc-etcd-3 have the same machine-id: one was probably cloned.",
                Severity::Warning
            )
        );

        let key = || "AAAAC3NzaC1lZDI1NTE5AAAA".to_owned();
        assert_eq!(with_outlier(|f| f.host_keys.extend(["AAAA".to_owned()])), []);
        assert_eq!(
            found(|name, f| f.host_keys.extend((name > "icc-etcd-3").then(key))),
            one(
                "icc-etcd-4 and icc-etcd-5 have the same SSH host key: one was probably cloned.",
                Severity::Warning
            )
        );
        assert_eq!(
            with_outlier(|f| f.addresses.push("141.22.30.36".parse().unwrap())),
            one("icc-etcd-3 has the same IP address as icc-etcd-5.", Severity::Blocker)
        );

        let become_fifth = |f: &mut Facts| {
            f.addresses.push("141.22.30.36".parse().unwrap());
            (f.machine_id, f.hostname) = ("icc-etcd-5".to_owned(), "icc-etcd-5".to_owned());
        };
        assert_eq!(
            found(|name, f| if ["icc-etcd-3", "icc-etcd-5"].contains(&name) {
                become_fifth(f);
            }),
            one(
                "icc-etcd-3 and icc-etcd-5 are the same machine: it has both addresses.",
                Severity::Blocker
            )
        );

        assert_eq!(
            with_outlier(|f| f.installed = Some(EtcdVersion::new(3, 5, 16))),
            one(
                "The machines would get different versions of etcd: 3.4.23 on icc-etcd-1, icc-etcd-2, \
                 icc-etcd-4, icc-etcd-5; 3.5.16 on icc-etcd-3.",
                Severity::Blocker
            )
        );
        assert_eq!(with_outlier(|f| f.installed = Some(EtcdVersion::new(3, 4, 30))), []);
    }
}
