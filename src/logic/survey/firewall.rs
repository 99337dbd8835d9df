//! A node's firewalld or ufw, and quorate's rules in it.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    ops::RangeInclusive,
};

use crate::{
    cluster::{CLIENT_PORT, PEER_PORT, firewall::Network},
    event::words,
};

/// Defines the shell function `read_firewall ADDRESS`.
pub(crate) const READ_FIREWALL: &str = include_str!("firewall.sh");

/// ufw's only place. The others are firewalld's, such as `runtime:public` and `permanent:public`.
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

    /// The port that the source cannot do without.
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
    Zone { place: &'a str, source: Network },
    /// Another rule denies the source first.
    Denied { place: &'a str },
    /// ufw has `IPV6=no`.
    Ipv6,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    Accepts,
    Filters,
    Blocks,
}

/// One source of a zone.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Binding {
    place: String,
    target: Target,
    /// `None` if its addresses are unknown, as those of an IP set are.
    source: Option<Network>,
}

/// A rule that can decide before one of quorate's.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Filter {
    place: String,
    /// The lowest decides. Of equal ones, firewalld tries those that deny first.
    order: i32,
    allows: bool,
    /// `None` is any source.
    source: Option<Network>,
    ports: Vec<RangeInclusive<u16>>,
}

impl Filter {
    fn parse(fields: &[&str]) -> Option<Self> {
        let [place, order, action, source, ports] = *fields else { return None };
        let range = |text: &str| {
            let text = if text == "any" { "0-65535" } else { text };
            let (first, last) = text.split_once('-').unwrap_or((text, text));
            Some(first.parse().ok()?..=last.parse().ok()?)
        };
        Some(Self {
            place: place.to_owned(),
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
    /// It filters nothing now, so a connection that works says nothing about its rules.
    pub is_stopped: bool,
    is_ipv4_only: bool,
    /// The places that traffic to the member's address passes, unless its source has a zone.
    places: BTreeSet<String>,
    /// The same for the machine's addresses on the devices of other zones.
    other_places: Vec<(IpAddr, String)>,
    bindings: Vec<Binding>,
    /// Where each of quorate's rules is.
    rules: BTreeMap<Rule, BTreeSet<String>>,
    filters: Vec<Filter>,
}

impl Firewall {
    /// Parses the lines of `read_firewall` in a survey. `None` if there are none.
    pub fn parse(output: &str) -> Option<Self> {
        let (mut firewall, mut tools) = (Self::default(), BTreeSet::new());
        for line in output.lines().filter_map(|line| line.strip_prefix("firewall ")) {
            match *line.split(' ').collect::<Vec<_>>() {
                ["tool", tool] => drop(tools.insert(tool)),
                ["stopped"] => firewall.is_stopped = true,
                ["ipv4-only"] => firewall.is_ipv4_only = true,
                ["place", place] => drop(firewall.places.insert(place.to_owned())),
                ["other", place, address] => {
                    let other = address.parse().map(|address| (address, place.to_owned()));
                    firewall.other_places.extend(other);
                }
                ["zone", place, target, ref source @ ..] => firewall.bindings.push(Binding {
                    place: place.to_owned(),
                    target: match target {
                        "accepts" => Target::Accepts,
                        "blocks" => Target::Blocks,
                        _ => Target::Filters,
                    },
                    source: source.first().and_then(|source| Network::around(source)),
                }),
                ["rule", place, source, ports] => {
                    if let Some(rule) = Rule::parse(source, ports) {
                        firewall.rules.entry(rule).or_default().insert(place.to_owned());
                    }
                }
                ["filter", ref fields @ ..] => firewall.filters.extend(Filter::parse(fields)),
                _ => {}
            }
        }
        firewall.tool = words::list(&Vec::from_iter(tools));
        (!firewall.tool.is_empty()).then_some(firewall)
    }

    /// quorate's rules, including those that are in only some of their places.
    pub fn rules(&self) -> impl Iterator<Item = Rule> {
        self.rules.keys().copied()
    }

    pub fn has_rules(&self) -> bool {
        !self.rules.is_empty()
    }

    /// The places that have the rule.
    pub fn places_of(&self, rule: Rule) -> impl Iterator<Item = &str> {
        self.rules.get(&rule).into_iter().flatten().map(String::as_str)
    }

    /// The places that need the rule. Clients may connect to a `client_address` too.
    pub fn places_for(&self, rule: Rule, client_address: Option<IpAddr>) -> BTreeSet<&str> {
        let needs_rule = |binding: &&Binding| match (binding.target, binding.source) {
            (Target::Filters, source) => source.is_none_or(|own| own.overlaps(rule.source())),
            // The set may have the members, but a client's subnet could cover what it is meant to block.
            (Target::Blocks, None) => {
                rule.is_member() && !matches!(zone(&binding.place), Some("drop" | "block"))
            }
            _ => false,
        };
        let by_source = self.bindings.iter().filter(needs_rule).map(|binding| &binding.place);
        let for_clients = self.other_places.iter().filter(|_| !rule.is_member());
        let for_clients = for_clients.filter(|(address, _)| Some(*address) == client_address);
        let places = self.places.iter().chain(by_source).chain(for_clients.map(|(_, at)| at));
        places.map(String::as_str).filter(|at| *at != UFW || !self.lacks_family(rule)).collect()
    }

    /// Whether any traffic to the machine passes this place.
    pub fn is_in_use(&self, place: &str) -> bool {
        self.places.contains(place)
            || self.bindings.iter().any(|binding| binding.place == place)
            || self.other_places.iter().any(|(_, other)| other == place)
    }

    /// Why the rule would not admit its source, although it is in all its places.
    pub fn conflict(&self, rule: Rule, client_address: Option<IpAddr>) -> Option<Conflict<'_>> {
        if self.lacks_family(rule) {
            return Some(Conflict::Ipv6);
        }
        // Only the runtime configuration's other rules are read.
        let is_read = |place: &str| !place.starts_with("permanent:");
        let blocking = self.bindings.iter().filter(|own| own.target == Target::Blocks);
        let in_zone = blocking.filter(|own| is_read(&own.place)).find_map(|binding| {
            let (place, source) = (&*binding.place, binding.source?.shared_with(rule.source())?);
            let is_admitted = self.decision(place, source, rule.port()) == Some(true)
                || rule.is_member() && self.places_of(rule).any(|own| own == place);
            (!is_admitted).then_some(Conflict::Zone { place, source })
        });
        // A source that has a zone never reaches the zone of the network device.
        let covering = |binding: &&Binding| binding.source.is_some_and(|s| s.covers(rule.source()));
        let own_zones: Vec<_> = self.bindings.iter().filter(covering).map(|b| &*b.place).collect();
        let is_passed = |at: &&str| *at == UFW || own_zones.is_empty() || own_zones.contains(at);
        let mut places = self.places_for(rule, client_address).into_iter().filter(is_passed);
        let denies = |place: &&str| self.decision(place, rule.source(), rule.port()) == Some(false);
        in_zone.or_else(|| places.find(denies).map(|place| Conflict::Denied { place }))
    }

    /// Whether the first filter for the whole source allows it. `None` if there is no such filter.
    fn decision(&self, place: &str, source: Network, port: u16) -> Option<bool> {
        let matching = self.filters.iter().filter(|filter| {
            filter.place == place
                && filter.source.is_none_or(|own| own.covers(source))
                && filter.ports.iter().any(|ports| ports.contains(&port))
        });
        matching.map(|filter| (filter.order, filter.allows)).min().map(|(_, allows)| allows)
    }

    fn lacks_family(&self, rule: Rule) -> bool {
        self.is_ipv4_only && rule.source().is_ipv6()
    }
}

/// The zone of a place in firewalld.
pub fn zone(place: &str) -> Option<&str> {
    place.split_once(':').map(|(_, zone)| zone)
}

/// Names the firewalls and zones of `places`, such as "firewalld (zones internal and public)".
pub fn describe(places: &BTreeSet<&str>) -> String {
    let zones = Vec::from_iter(places.iter().filter_map(|at| zone(at)).collect::<BTreeSet<_>>());
    let firewalld = match zones.as_slice() {
        [] => None,
        [zone] => Some(format!("firewalld (zone {zone})")),
        zones => Some(format!("firewalld (zones {})", words::list(zones))),
    };
    let ufw = places.contains(UFW).then(|| UFW.to_owned());
    words::list(&firewalld.into_iter().chain(ufw).collect::<Vec<_>>())
}
