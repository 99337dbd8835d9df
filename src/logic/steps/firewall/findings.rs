//! Findings about the firewalls: which sources are admitted, which are blocked, and which old rules
//! remain.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use itertools::Itertools;

use super::{FirewallPlan, NodeFirewall};
use crate::{
    base::words,
    cluster::{Cluster, Member, MemberId, MemberName, firewall::Network},
    logic::{
        findings::{Diagnosis, Key, found, values, warning},
        script::quote,
        side_ports,
        steps::{NodeContext, SurveyedNode},
        survey::{
            Facts,
            firewall::{Conflict, Rule, describe, zone},
            interface::Interface,
        },
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// How a firewall's settings block a source. A node's findings are reported in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum BlockKind {
    Denied,
    NoIpv6,
    Zone,
    /// The zone blocks the source, although it has the rule that admits it.
    ZoneDespiteRule,
}

/// The rules whose sources one rule set blocks in the same way.
#[derive(Default)]
struct BlockedRules {
    rules: Vec<Rule>,
    stops_run: bool,
}

/// The findings that concern all firewalls.
pub(in crate::logic::steps) fn of_cluster(surveys: &Surveys) -> Vec<Diagnosis> {
    let mut findings = Vec::from_iter(announcement(surveys));
    if surveys.values().next().is_some_and(|node| node.inputs.firewalls.lacks_metrics_port) {
        let urls = side_ports::METRICS_URL;
        findings.push(found(Key::NO_METRICS_PORT, None, values!(urls = urls)));
    }
    findings
}

/// Announces the firewalls' first rules, and warns if they admit no application.
fn announcement(surveys: &Surveys) -> Option<Diagnosis> {
    let mut nodes: BTreeMap<String, Vec<&MemberName>> = BTreeMap::new();
    for (name, SurveyedNode { facts, inputs }) in surveys {
        let new =
            inputs.firewalls.managed(name, facts).filter(|managed| !managed.firewall.has_rules());
        let rule_sets: BTreeSet<_> =
            new.into_iter().flat_map(NodeFirewall::missing).map(|(rule_set, _)| rule_set).collect();
        if !rule_sets.is_empty() {
            nodes.entry(describe(&rule_sets)).or_default().push(name);
        }
    }

    let with_nodes = |(tool, names): (&String, &Vec<&MemberName>)| {
        if names.len() == surveys.len() {
            tool.clone()
        } else {
            format!("{tool} on {}", words::list(names))
        }
    };
    let tools: Vec<_> = nodes.iter().map(with_nodes).collect();
    if tools.is_empty() {
        return None;
    }

    let plan = &surveys.values().next()?.inputs.firewalls;
    let has_clients = plan.in_file.iter().any(|rule| rule.is_client());
    let key = if has_clients { Key::FIREWALL_RULES } else { Key::FIREWALL_RULES_WITHOUT_CLIENTS };
    Some(found(key, None, values!(tool = tools.join(", and in "))))
}

/// The administrator's settings that keep a member, a client or a metrics address from connecting.
pub(in crate::logic::steps) fn of_node(node: &NodeContext<'_>) -> Vec<Diagnosis> {
    let name = &node.member.name;
    let Some(managed) = node.inputs.firewalls.managed(name, node.facts) else {
        return check_stopped(node).into_iter().collect();
    };

    let missing: BTreeSet<_> = managed.missing().into_iter().map(|(_, rule)| rule).collect();
    let mut groups: BTreeMap<_, BlockedRules> = BTreeMap::new();
    for (rule, conflict) in managed.conflicts(node.member.address) {
        let (kind, rule_set) = classify(managed, rule, &conflict);
        let source = match conflict {
            Conflict::Zone { source, .. } => source,
            Conflict::Denied { .. } | Conflict::Ipv6 => rule.source(),
        };

        let group = groups.entry((kind, rule_set)).or_default();
        group.rules.push(with_source(rule, source));
        // Only a conflict with a rule that this run would add stops the run, so that `up` can still
        // repair a cluster.
        group.stops_run |= match kind {
            BlockKind::Zone => missing.contains(&rule),
            BlockKind::Denied => missing.contains(&rule) && rule.is_member(),
            BlockKind::ZoneDespiteRule | BlockKind::NoIpv6 => false,
        };
    }

    groups
        .iter()
        .map(|((kind, rule_set), group)| blocked_finding(name, *kind, rule_set, group))
        .collect()
}

/// Reports a stopped firewall on a node of an existing cluster.
fn check_stopped(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let firewall = node.facts.firewall.as_ref()?;
    if !firewall.is_stopped || node.inputs.existing.is_none() {
        return None;
    }
    Some(found(Key::FIREWALL_STOPPED, Some(&node.member.name), values!(tool = firewall.tool)))
}

/// How `conflict` blocks the source of `rule`, and in which rule set.
fn classify<'a>(
    managed: NodeFirewall<'_>,
    rule: Rule,
    conflict: &Conflict<'a>,
) -> (BlockKind, &'a str) {
    match *conflict {
        Conflict::Zone { rule_set, .. } => {
            let has_rule = managed.firewall.rule_sets_with(rule).any(|set| set == rule_set);
            (if has_rule { BlockKind::ZoneDespiteRule } else { BlockKind::Zone }, rule_set)
        }
        Conflict::Denied { rule_set } => (BlockKind::Denied, rule_set),
        Conflict::Ipv6 => (BlockKind::NoIpv6, ""),
    }
}

fn blocked_finding(
    node: &MemberName,
    kind: BlockKind,
    rule_set: &str,
    blocked: &BlockedRules,
) -> Diagnosis {
    let key = match kind {
        BlockKind::Denied => Key::FIREWALL_DENIES,
        BlockKind::NoIpv6 => Key::FIREWALL_WITHOUT_IPV6,
        BlockKind::Zone => Key::FIREWALL_ZONE_BLOCKS,
        BlockKind::ZoneDespiteRule => Key::FIREWALL_ZONE_BLOCKS_ADMITTED,
    };
    let commands = blocked.rules.iter().map(|rule| admit_first(rule_set, *rule)).join(" && ");
    let values = values!(
        firewall = describe(&[rule_set].into()),
        zone = zone(rule_set).unwrap_or_default(),
        sources = sources_with_ports(&blocked.rules),
        commands = commands
    );
    let report = if blocked.stops_run { found } else { warning };
    report(key, Some(node), values)
}

fn with_source(rule: Rule, source: Network) -> Rule {
    match rule {
        Rule::Member(_) => Rule::Member(source),
        Rule::Client(_) => Rule::Client(source),
        Rule::Metrics(_, port) => Rule::Metrics(source, port),
    }
}

/// Such as "10.0.5.7 and 10.0.6.0/24 on port 2379".
fn sources_with_ports<'a>(rules: impl IntoIterator<Item = &'a Rule>) -> String {
    let mut by_port: BTreeMap<u16, Vec<Network>> = BTreeMap::new();
    for rule in rules {
        by_port.entry(rule.port()).or_default().push(rule.source());
    }
    let group =
        |(port, sources): (&u16, &Vec<Network>)| format!("{} on port {port}", words::list(sources));
    by_port.iter().map(group).join(", and ")
}

/// The commands that admit a source ahead of the administrator's rules, and change nothing else.
fn admit_first(rule_set: &str, rule: Rule) -> String {
    let source = rule.source();
    let ports = rule.ports();
    let Some(zone) = zone(rule_set) else {
        let ports = ports.replace('-', ":");
        // ufw skips a rule that matches the same packets as another. The source ports prevent that.
        return format!(
            "ufw prepend allow proto tcp from {source} port 1:65535 to any port {ports}"
        );
    };
    let family = if source.is_ipv6() { "ipv6" } else { "ipv4" };
    let options = format!(
        "--zone={} --add-rich-rule='rule priority=-32768 family={family} source address={source} \
         port port={ports} protocol=tcp accept'",
        quote(zone)
    );
    if rule_set.starts_with("offline:") {
        format!("firewall-offline-cmd {options}")
    } else {
        format!("firewall-cmd {options} && firewall-cmd --permanent {options}")
    }
}

/// Reports the sources that can no longer connect once the old rules are gone, and the lines in the
/// cluster file that would admit them.
pub fn shut_out(plan: &FirewallPlan, leaves: impl Fn(MemberId) -> bool) -> Option<Diagnosis> {
    let gone = plan.shut_out(leaves);
    if gone.is_empty() {
        return None;
    }

    let line = |key: &str, fits: fn(Rule) -> bool| {
        let rules = plan.in_file.union(&gone).filter(|rule| fits(**rule));
        let sources: BTreeSet<_> = rules.map(|rule| rule.source()).collect();
        let sources: Vec<String> = sources.iter().map(|source| format!("\"{source}\"")).collect();
        let is_needed = gone.iter().any(|rule| fits(*rule));
        is_needed.then(|| format!("`{key} = [{}]`", sources.join(", ")))
    };
    let is_metrics: fn(Rule) -> bool = |rule| matches!(rule, Rule::Metrics(..));
    let lines = line("clients", Rule::is_client).into_iter().chain(line("metrics", is_metrics));
    let mut lines = format!("{} under [firewall]", words::list(&lines.collect::<Vec<_>>()));

    // If the cluster file still admits the address, its rule is removed because the metrics port
    // has changed or is no longer set.
    let is_named = |rule: &Rule| {
        plan.in_file
            .iter()
            .any(|listed| is_metrics(*listed) && listed.source().covers(rule.source()))
    };
    let mut scrapers = gone.iter().filter(|rule| is_metrics(**rule));
    if let Some(rule) = scrapers.find(|rule| plan.lacks_metrics_port || is_named(rule)) {
        let flag = side_ports::METRICS_FLAG;
        let port = rule.port();
        lines = format!("{lines}, and port {port} in `{flag}`");
    }

    let values = values!(sources = sources_with_ports(&gone), lines = lines);
    Some(found(Key::FIREWALL_SHUTS_OUT, None, values))
}

/// Reports the old rules that a run has kept, and how to get rid of them.
pub fn left_over(cluster: &Cluster, surveys: &Surveys) -> Option<Diagnosis> {
    let plan = &surveys.values().next()?.inputs.firewalls;
    if let Some(node) = &plan.unverified_node {
        let finding = found(Key::FIREWALL_RULES_KEPT, Some(node), values!());
        return plan.awaits_verification().then_some(finding);
    }

    let mut addresses = Vec::<&IpAddr>::new();
    let mut steps = Vec::new();
    for member in &cluster.members {
        let facts = &surveys.get(&member.name)?.facts;
        let old = old_addresses(plan, member, facts);
        if !old.is_empty() {
            let name = &member.name;
            let removals = old
                .iter()
                .map(|(address, interface)| remove_address(**address, interface))
                .join(" && ");
            steps.push(format!(
                "On {name}: `systemctl stop etcd && {removals}; systemctl start etcd`."
            ));
            addresses.extend(old.into_iter().map(|(address, _)| address));
        }
    }

    let values = values!(addresses = words::list(&addresses), steps = steps.join(" "));
    (!steps.is_empty()).then(|| found(Key::OLD_ADDRESSES, None, values))
}

/// The machine's addresses whose rules are kept only because it still has them.
fn old_addresses<'a>(
    plan: &FirewallPlan,
    member: &Member,
    facts: &'a Facts,
) -> Vec<(&'a IpAddr, &'a Interface)> {
    let device = facts.interfaces.get(&member.address.ip()).map(|interface| &interface.device);
    let old = facts.interfaces.iter().filter(|(address, interface)| {
        // An address on another device is not old while the machine connects from it: a machine
        // with several networks may do so permanently.
        let is_on_member_device = Some(&interface.device) == device;
        let is_source = facts.sources.values().any(|source| source == *address);
        plan.is_left_over(Rule::Member((**address).into())) && (is_on_member_device || !is_source)
    });
    old.collect()
}

fn remove_address(address: IpAddr, Interface { device, prefix_len, .. }: &Interface) -> String {
    let remove = format!("ip address del {address}/{prefix_len} dev {}", quote(device));
    if address.is_ipv6() {
        return remove;
    }
    // Otherwise, Linux deletes the subnet's other addresses with its first one (ip-sysctl.rst).
    let setting = format!("/proc/sys/net/ipv4/conf/{device}/promote_secondaries");
    format!("echo 1 >{} && {remove}", quote(&setting))
}
