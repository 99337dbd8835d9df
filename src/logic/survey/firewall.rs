//! A node's firewalld or ufw, and quorate's rules in it.
//!
//! A *rule set* is one list of rules: ufw's, or that of one firewalld zone in one configuration.
//! The shell scripts call it a "place".

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    ops::RangeInclusive,
};

use crate::{
    base::words,
    cluster::{CLIENT_PORT, PEER_PORT, firewall::Network},
};

/// Defines the shell function `read_firewall ADDRESS`.
pub(crate) const READ_FIREWALL: &str = include_str!("firewall.sh");

/// The name of ufw's single rule set. firewalld has one for each configuration and zone, such as
/// `runtime:public` and `permanent:public`.
pub(crate) const UFW: &str = "ufw";

/// Lets one source connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    /// To ports 2379 and 2380.
    Member(Network),
    /// To port 2379.
    Client(Network),
    /// To the metrics port.
    Metrics(Network, u16),
}

impl Rule {
    pub fn is_client(self) -> bool {
        matches!(self, Self::Client(_))
    }

    pub fn is_member(self) -> bool {
        matches!(self, Self::Member(_))
    }

    pub fn source(self) -> Network {
        let (Self::Member(source) | Self::Client(source) | Self::Metrics(source, _)) = self;
        source
    }

    /// The rule's essential port. For a member, that is the peer port.
    pub fn port(self) -> u16 {
        match self {
            Self::Member(_) => PEER_PORT,
            Self::Client(_) => CLIENT_PORT,
            Self::Metrics(_, port) => port,
        }
    }

    /// All its ports, as firewalld spells them.
    pub fn ports(self) -> String {
        if self.is_member() {
            format!("{CLIENT_PORT}-{PEER_PORT}")
        } else {
            self.port().to_string()
        }
    }

    fn parse(source: &str, ports: &str) -> Option<Self> {
        let source = source.parse().ok()?;
        Some(match ports {
            "2379-2380" => Self::Member(source),
            "2379" => Self::Client(source),
            "2380" => return None,
            port => Self::Metrics(source, port.parse().ok()?),
        })
    }
}

/// What keeps a rule of quorate's from admitting its source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Conflict<'a> {
    /// This part of the source belongs to a zone whose target is DROP or REJECT.
    Zone { rule_set: &'a str, source: Network },
    /// Another rule denies the source first.
    Denied { rule_set: &'a str },
    /// ufw has `IPV6=no`.
    Ipv6,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    Accepts,
    Filters,
    Blocks,
}

/// A source that is bound to a firewalld zone.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Binding {
    rule_set: String,
    target: Target,
    /// `None` if its addresses are unknown, as those of an IP set are.
    source: Option<Network>,
}

impl Binding {
    fn parse(rule_set: &str, target: &str, source: &[&str]) -> Self {
        let target = match target {
            "accepts" => Target::Accepts,
            "blocks" => Target::Blocks,
            _ => Target::Filters,
        };
        let source = source.first().and_then(|source| Network::around(source));
        Self { rule_set: rule_set.to_owned(), target, source }
    }
}

/// Another firewall rule, which can match a packet before one of quorate's does.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Filter {
    rule_set: String,
    /// The priority: the lowest matching rule wins. At equal priority, firewalld tries deny rules
    /// first.
    order: i32,
    allows: bool,
    /// `None` is any source.
    source: Option<Network>,
    ports: Vec<RangeInclusive<u16>>,
}

impl Filter {
    fn parse(fields: &[&str]) -> Option<Self> {
        let [rule_set, order, action, source, ports] = *fields else { return None };
        let range = |text: &str| {
            let text = if text == "any" { "0-65535" } else { text };
            let (first, last) = text.split_once('-').unwrap_or((text, text));
            Some(first.parse().ok()?..=last.parse().ok()?)
        };
        Some(Self {
            rule_set: rule_set.to_owned(),
            order: order.parse().ok()?,
            allows: action == "allow",
            source: if source == "any" { None } else { Some(Network::around(source)?) },
            ports: ports.split(',').filter_map(range).collect(),
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Firewall {
    /// `firewalld`, `ufw`, or both names.
    pub tool: String,
    /// The firewall is not running, so a working connection proves nothing about its rules.
    pub is_stopped: bool,
    is_ipv4_only: bool,
    /// The rule sets that traffic to the member's address passes, unless its source has a zone.
    rule_sets: BTreeSet<String>,
    /// The rule sets for the machine's other addresses, whose devices are in other zones.
    other_rule_sets: Vec<(IpAddr, String)>,
    bindings: Vec<Binding>,
    /// The rule sets that contain each of quorate's rules.
    rules: BTreeMap<Rule, BTreeSet<String>>,
    filters: Vec<Filter>,
}

impl Firewall {
    /// Parses the lines of `read_firewall` in a survey. `None` if there are none.
    pub fn parse(output: &str) -> Option<Self> {
        let mut firewall = Self::default();
        let mut tools = BTreeSet::new();
        for line in output.lines().filter_map(|line| line.strip_prefix("firewall ")) {
            match *line.split(' ').collect::<Vec<_>>() {
                ["tool", tool] => drop(tools.insert(tool)),
                ["stopped"] => firewall.is_stopped = true,
                ["ipv4-only"] => firewall.is_ipv4_only = true,
                ["place", rule_set] => drop(firewall.rule_sets.insert(rule_set.to_owned())),
                ["other", rule_set, address] => {
                    let other = address.parse().map(|address| (address, rule_set.to_owned()));
                    firewall.other_rule_sets.extend(other);
                }
                ["zone", rule_set, target, ref source @ ..] => {
                    firewall.bindings.push(Binding::parse(rule_set, target, source));
                }
                ["rule", rule_set, source, ports] => {
                    if let Some(rule) = Rule::parse(source, ports) {
                        firewall.rules.entry(rule).or_default().insert(rule_set.to_owned());
                    }
                }
                ["filter", ref fields @ ..] => firewall.filters.extend(Filter::parse(fields)),
                _ => {}
            }
        }

        firewall.tool = words::list(&Vec::from_iter(tools));
        (!firewall.tool.is_empty()).then_some(firewall)
    }

    /// quorate's rules, including those that are in only some of their rule sets.
    pub fn rules(&self) -> impl Iterator<Item = Rule> {
        self.rules.keys().copied()
    }

    pub fn has_rules(&self) -> bool {
        !self.rules.is_empty()
    }

    /// Whether a rule or a zone opens the client port, apart from quorate's rules for the members.
    pub fn admits_a_client(&self) -> bool {
        let is_for_member = |source| self.rules.contains_key(&Rule::Member(source));
        let admits = |filter: &Filter| {
            filter.allows
                && filter.ports.iter().any(|ports| ports.contains(&CLIENT_PORT))
                && !filter.source.is_some_and(is_for_member)
        };
        self.rules().any(Rule::is_client)
            || self.filters.iter().any(admits)
            || self.bindings.iter().any(|binding| binding.target == Target::Accepts)
    }

    /// Whether `source` needs a rule for the client port, and has none.
    pub fn lacks_client(&self, source: Network) -> bool {
        let rule = Rule::Client(source);
        let is_undecided = |rule_set: &&str| self.decision(rule_set, source, CLIENT_PORT).is_none();
        !self.rules.contains_key(&rule)
            && self.rule_sets_needing(rule, None).iter().any(is_undecided)
    }

    /// The rule sets that have the rule.
    pub fn rule_sets_with(&self, rule: Rule) -> impl Iterator<Item = &str> {
        self.rules.get(&rule).into_iter().flatten().map(String::as_str)
    }

    /// The rule sets that need the rule. Clients may connect to a `client_address` too.
    pub fn rule_sets_needing(&self, rule: Rule, client_address: Option<IpAddr>) -> BTreeSet<&str> {
        let needs_rule = |binding: &&Binding| match (binding.target, binding.source) {
            (Target::Filters, source) => {
                source.is_none_or(|network| network.overlaps(rule.source()))
            }
            // A blocking zone is bound to an IP set with unknown addresses. The IP set may contain
            // members, so they get a rule there. Clients do not, because their subnet could cover
            // addresses that the zone is meant to block.
            (Target::Blocks, None) => {
                rule.is_member() && !matches!(zone(&binding.rule_set), Some("drop" | "block"))
            }
            _ => false,
        };
        let by_source = self.bindings.iter().filter(needs_rule).map(|binding| &binding.rule_set);
        let mut rule_sets: BTreeSet<_> =
            self.rule_sets.iter().chain(by_source).map(String::as_str).collect();

        if !rule.is_member() {
            let for_clients =
                self.other_rule_sets.iter().filter(|(address, _)| Some(*address) == client_address);
            rule_sets.extend(for_clients.map(|(_, set)| set.as_str()));
        }
        if self.lacks_family(rule) {
            rule_sets.remove(UFW);
        }
        rule_sets
    }

    /// Whether any traffic to the machine passes this rule set.
    pub fn is_in_use(&self, rule_set: &str) -> bool {
        self.rule_sets.contains(rule_set)
            || self.bindings.iter().any(|binding| binding.rule_set == rule_set)
            || self.other_rule_sets.iter().any(|(_, other)| other == rule_set)
    }

    /// Why the rule would not admit its source, although it is in all its rule sets.
    pub fn conflict(&self, rule: Rule, client_address: Option<IpAddr>) -> Option<Conflict<'_>> {
        if self.lacks_family(rule) {
            return Some(Conflict::Ipv6);
        }
        if let Some(conflict) = self.zone_conflict(rule) {
            return Some(conflict);
        }

        // A source that has a zone never reaches the zone of the network device.
        let covering = |binding: &&Binding| binding.source.is_some_and(|s| s.covers(rule.source()));
        let own_zones: Vec<_> =
            self.bindings.iter().filter(covering).map(|b| &*b.rule_set).collect();
        let is_passed = |set: &&str| *set == UFW || own_zones.is_empty() || own_zones.contains(set);
        let mut rule_sets =
            self.rule_sets_needing(rule, client_address).into_iter().filter(is_passed);
        let denies =
            |rule_set: &&str| self.decision(rule_set, rule.source(), rule.port()) == Some(false);
        rule_sets.find(denies).map(|rule_set| Conflict::Denied { rule_set })
    }

    /// A blocking zone that is bound to a part of the rule's source, and does not admit that part.
    fn zone_conflict(&self, rule: Rule) -> Option<Conflict<'_>> {
        // The survey does not read the administrator's rules in firewalld's permanent
        // configuration.
        let is_read = |rule_set: &str| !rule_set.starts_with("permanent:");
        let blocking = self.bindings.iter().filter(|binding| binding.target == Target::Blocks);
        blocking.filter(|binding| is_read(&binding.rule_set)).find_map(|binding| {
            let rule_set = &*binding.rule_set;
            let source = binding.source?.shared_with(rule.source())?;
            let is_admitted = self.decision(rule_set, source, rule.port()) == Some(true)
                || (rule.is_member() && self.rule_sets_with(rule).any(|set| set == rule_set));
            (!is_admitted).then_some(Conflict::Zone { rule_set, source })
        })
    }

    /// Whether the first filter for the whole source allows it. `None` if there is no such filter.
    fn decision(&self, rule_set: &str, source: Network, port: u16) -> Option<bool> {
        let matching = self.filters.iter().filter(|filter| {
            filter.rule_set == rule_set
                && filter.source.is_none_or(|network| network.covers(source))
                && filter.ports.iter().any(|ports| ports.contains(&port))
        });
        matching.map(|filter| (filter.order, filter.allows)).min().map(|(_, allows)| allows)
    }

    fn lacks_family(&self, rule: Rule) -> bool {
        self.is_ipv4_only && rule.source().is_ipv6()
    }
}

/// The zone of a rule set in firewalld.
pub fn zone(rule_set: &str) -> Option<&str> {
    rule_set.split_once(':').map(|(_, zone)| zone)
}

/// Names the firewalls and zones of `rule_sets`, such as "firewalld (zones internal and public)".
pub fn describe(rule_sets: &BTreeSet<&str>) -> String {
    let zones =
        Vec::from_iter(rule_sets.iter().filter_map(|set| zone(set)).collect::<BTreeSet<_>>());
    let firewalld = match zones.as_slice() {
        [] => None,
        [zone] => Some(format!("firewalld (zone {zone})")),
        zones => Some(format!("firewalld (zones {})", words::list(zones))),
    };
    let ufw = rule_sets.contains(UFW).then(|| UFW.to_owned());
    words::list(&firewalld.into_iter().chain(ufw).collect::<Vec<_>>())
}
