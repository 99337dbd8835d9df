//! Compares a failed node with the others, to suggest some causes and rule out others.
//!
//! This module is pure, and reports only what the survey and [`dns_check`] actually checked.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    cluster::MemberName,
    logic::{
        script::{Script, layout::MIN_FREE_KIB},
        steps::install::peer_copy::{self, MissingItem},
        survey::Facts,
    },
};

/// Prints nothing if the mirror is an IP address, which needs no name resolution.
const DNS_CHECK_SCRIPT: &str = include_str!("resolve_mirror.sh");

/// Clock skew up to this limit is harmless.
const MAX_SKEW_MS: u64 = 2000;

/// Checks whether the node can resolve the name of its package mirror. Read-only.
pub fn dns_check() -> Script {
    Script::new(DNS_CHECK_SCRIPT).with_timeout(Duration::from_secs(15))
}

/// Parses the output of [`dns_check`]. Returns `None` if the mirror has no host name.
pub fn parse_dns_check(output: &str) -> Option<bool> {
    output.lines().find_map(|line| match line.split_once(' ')?.0 {
        "resolves" => Some(true),
        "unknown" => Some(false),
        _ => None,
    })
}

/// Describes how `node` differs from all other nodes, one line per difference.
pub fn differences(nodes: &BTreeMap<MemberName, Facts>, node: &MemberName) -> Vec<String> {
    let Some(facts) = nodes.get(node) else { return Vec::new() };
    let others = other_nodes(nodes, node);
    // With only two nodes, either could be the outlier.
    if others.len() < 2 {
        return Vec::new();
    }

    let mut lines = config_differences(node, facts, &others);
    lines.extend(software_differences(node, facts, &others));

    let skew = clock_skew_ms(facts, &others);
    if skew.unsigned_abs() > MAX_SKEW_MS {
        let direction = if skew > 0 { "ahead of" } else { "behind" };
        lines.push(format!("its clock is {} s {direction} the others", skew.unsigned_abs() / 1000));
    }

    if free_kib(facts) < MIN_FREE_KIB && others.iter().all(|f| free_kib(f) >= MIN_FREE_KIB) {
        let count = others.len();
        lines.push(format!("{} MB free; the other {count} have more", free_kib(facts) >> 10));
    }
    lines
}

/// The configuration that only `node` lacks, and that only `node` has.
fn config_differences(node: &MemberName, facts: &Facts, others: &[&Facts]) -> Vec<String> {
    let count = others.len();
    let mut lines = Vec::new();
    for item in others.first().into_iter().flat_map(|first| &first.shared_config) {
        let is_on_all_others = others.iter().all(|peer| peer.shared_config.contains(item));
        if is_on_all_others && !facts.shared_config.contains(item) {
            lines.push(format!("missing on {node}, but on the other {count}: {item}"));
        }
    }

    for item in &facts.shared_config {
        if !others.iter().any(|peer| peer.shared_config.contains(item)) {
            lines.push(format!("only on {node}: {item}"));
        }
    }
    lines
}

/// Differences in the operating system, and in the version of etcd that apt has.
fn software_differences(node: &MemberName, facts: &Facts, others: &[&Facts]) -> Vec<String> {
    let count = others.len();
    let mut lines = Vec::new();
    if let Some(theirs) = common_value(others, Facts::system)
        && theirs != facts.system()
    {
        lines.push(format!("{node} has {}; the other {count} have {theirs}", facts.system()));
    }

    let offer = |f: &Facts| f.installed.or(f.offered);
    if let Some(Some(theirs)) = common_value(others, offer)
        && Some(theirs) != offer(facts)
    {
        let ours = offer(facts).map_or("none".to_owned(), |version| version.to_string());
        lines.push(format!("etcd in apt: {theirs} on the other {count}; {ours} on {node}"));
    }
    lines
}

/// An apt settings file that is the same on all other nodes, and missing on this one.
pub fn missing_file(nodes: &BTreeMap<MemberName, Facts>, node: &MemberName) -> Option<MissingItem> {
    let facts = nodes.get(node)?;
    let others = other_nodes(nodes, node);
    // With only two nodes, either could be right.
    if others.len() < 2 {
        return None;
    }
    let first = others.first()?;
    first.shared_config.iter().find_map(|item| {
        let (path, sum) = item.strip_suffix(')')?.rsplit_once(" (")?;
        let same = others.iter().all(|f| f.shared_config.contains(item));
        let absent = !facts.shared_config.iter().any(|o| o.starts_with(&format!("{path} (")));
        let missing = MissingItem::File { path: path.to_owned(), sum: sum.to_owned() };
        (peer_copy::is_apt_config(path) && same && absent).then_some(missing)
    })
}

/// Returns short labels for the checks that `node` passed.
pub fn ruled_out(
    nodes: &BTreeMap<MemberName, Facts>,
    node: &MemberName,
    resolves: Option<bool>,
) -> Vec<String> {
    let Some(facts) = nodes.get(node) else { return Vec::new() };
    let others = other_nodes(nodes, node);
    let checks = [
        ("apt's lock", facts.apt_lock.is_none()),
        ("name resolution", resolves == Some(true)),
        ("disk", facts.disk.is_some() && free_kib(facts) >= MIN_FREE_KIB),
        ("package name", facts.installed.or(facts.offered).is_some()),
        (
            "clock",
            !others.is_empty() && clock_skew_ms(facts, &others).unsigned_abs() <= MAX_SKEW_MS,
        ),
    ];
    checks.iter().filter(|(_, passed)| *passed).map(|(item, _)| (*item).to_owned()).collect()
}

fn other_nodes<'f>(nodes: &'f BTreeMap<MemberName, Facts>, node: &MemberName) -> Vec<&'f Facts> {
    nodes.iter().filter(|(name, _)| *name != node).map(|(_, facts)| facts).collect()
}

/// Returns the property's value if it is the same on all nodes.
fn common_value<T: PartialEq>(nodes: &[&Facts], property: impl Fn(&Facts) -> T) -> Option<T> {
    let first = property(nodes.first()?);
    nodes.iter().all(|f| property(f) == first).then_some(first)
}

/// Returns how far the node's clock is ahead of the other nodes' median.
fn clock_skew_ms(facts: &Facts, others: &[&Facts]) -> i64 {
    let mut clocks: Vec<_> = others.iter().map(|f| f.ahead_ms).collect();
    clocks.sort_unstable();
    clocks.get(clocks.len() / 2).map_or(0, |median| facts.ahead_ms - median)
}

fn free_kib(facts: &Facts) -> u64 {
    facts.disk.as_ref().map_or(u64::MAX, |(free, _)| *free)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::Release;

    fn five_nodes(change: impl FnOnce(&mut Facts)) -> (BTreeMap<MemberName, Facts>, MemberName) {
        let mut fact = Facts::assumed(Release::Bookworm);
        fact.disk = Some((4 << 20, "ext4".to_owned()));
        fact.shared_config.insert("nameserver 192.0.2.53".to_owned());
        fact.shared_config.insert("/etc/apt/apt.conf.d/95proxy (2f3a91bc)".to_owned());
        let name = |n| format!("icc-etcd-{n}").parse::<MemberName>().unwrap();
        let mut nodes: BTreeMap<_, _> = (1..=5).map(|n| (name(n), fact.clone())).collect();
        change(nodes.get_mut(&name(4)).unwrap());
        (nodes, name(4))
    }

    #[test]
    fn lists_what_the_outlier_lacks_and_adds() {
        let (nodes, outlier) = five_nodes(|f| {
            f.shared_config.remove("/etc/apt/apt.conf.d/95proxy (2f3a91bc)");
            f.shared_config.insert("deb http://mirror.example/ bookworm".to_owned());
            f.offered = None;
            f.ahead_ms = -12_300;
            f.os_version = "13".to_owned();
        });
        assert_eq!(
            differences(&nodes, &outlier),
            [
                "missing on icc-etcd-4, but on the other 4: /etc/apt/apt.conf.d/95proxy (2f3a91bc)",
                "only on icc-etcd-4: deb http://mirror.example/ bookworm",
                "icc-etcd-4 has Debian 13; the other 4 have Debian 12",
                "etcd in apt: 3.4.23 on the other 4; none on icc-etcd-4",
                "its clock is 12 s behind the others",
            ]
        );
        assert_eq!(ruled_out(&nodes, &outlier, None), ["apt's lock", "disk"]);
    }

    #[test]
    fn identical_nodes_have_no_differences_and_only_passed_checks_are_ruled_out() {
        let (nodes, outlier) = five_nodes(|_| ());
        assert!(differences(&nodes, &outlier).is_empty());
        let out = ruled_out(&nodes, &outlier, Some(true)).join(" · ");
        assert_eq!(out, "apt's lock · name resolution · disk · package name · clock");
        assert!(!ruled_out(&nodes, &outlier, Some(false)).contains(&"name resolution".to_owned()));
        let two: BTreeMap<_, _> = nodes.into_iter().skip(3).collect();
        assert!(differences(&two, &outlier).is_empty(), "two nodes have no outlier");
    }

    #[test]
    fn a_file_is_missing_only_if_all_other_nodes_agree_on_it() {
        let proxy = "/etc/apt/apt.conf.d/95proxy (2f3a91bc)";
        let path = "/etc/apt/apt.conf.d/95proxy".to_owned();
        let missing = MissingItem::File { path, sum: "2f3a91bc".to_owned() };
        let (mut nodes, outlier) = five_nodes(|f| assert!(f.shared_config.remove(proxy)));
        assert_eq!(missing_file(&nodes, &outlier), Some(missing));
        let change_proxy_file = |nodes: &mut BTreeMap<_, Facts>, n: usize, gone: bool| {
            let facts = nodes.values_mut().nth(n).unwrap();
            if gone {
                facts.shared_config.remove(proxy);
            }
            facts.shared_config.insert("/etc/apt/apt.conf.d/95proxy (aaaaaaaa)".to_owned());
        };
        // If the node has another version of the file, that is for the user to decide.
        let mut other = nodes.clone();
        change_proxy_file(&mut other, 3, false);
        assert_eq!(missing_file(&other, &outlier), None);
        // The other nodes disagree about the file's content.
        change_proxy_file(&mut nodes, 0, true);
        assert_eq!(missing_file(&nodes, &outlier), None);
        let (nodes, outlier) = five_nodes(|_| ());
        assert_eq!(missing_file(&nodes, &outlier), None, "no file is missing");
        let two: BTreeMap<_, _> = nodes.into_iter().skip(3).collect();
        assert_eq!(missing_file(&two, &outlier), None);
    }

    #[test]
    fn parses_the_dns_check() {
        assert_eq!(parse_dns_check("resolves mirror.example\n"), Some(true));
        assert_eq!(parse_dns_check("unknown mirror.example\n"), Some(false));
        assert_eq!(parse_dns_check(""), None);
    }
}
