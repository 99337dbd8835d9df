//! The parts of a node's configuration that should be the same on all members.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use itertools::Itertools;

use super::redact::{directive, variable};
use crate::cluster::{Cluster, Member, url_login::HIDDEN};

const PERMISSIONS: &str = "owner and mode ";
/// The source of a difference in the firewall's rules.
pub const FIREWALL: &str = "the firewall";
const ROUTE: &str = "the route to another member";
/// A shorter name or value could occur in an error by chance, so it does not count as mentioned.
const MIN_MENTION_CHARS: usize = 5;

/// What a property belongs to. Differences are listed in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// A firewall rule, or anything else that stops or diverts packets.
    Filter,
    /// A directive of the unit, or a variable.
    Setting,
    /// Who etcd runs as, and its ACLs.
    Access,
    File,
    /// An interface, a listening socket or a kernel parameter.
    Network,
    /// A resource limit of the running process.
    Limit,
}

/// Which differences can explain a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Process,
    ProcessAndNetwork,
}

/// Reads as a sentence with its value: "SOURCE has NAME VALUE".
#[derive(Clone, Debug, PartialEq, Eq)]
struct Property {
    source: String,
    name: String,
    value: String,
    /// The value without what differs between the members on purpose.
    comparable: String,
}

/// Identifies the same property on every node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    kind: Kind,
    source: String,
    /// The name, with the members' addresses masked.
    name: String,
}

/// A property in which one node differs from all others.
struct Difference<'a> {
    kind: Kind,
    /// This node's property, or the others' if it is missing here.
    property: &'a Property,
    is_missing: bool,
    text: String,
}

/// Unit directives, variables, files and network settings, each with the place it comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Properties {
    /// The member's own address and name.
    identity: [String; 2],
    members: Vec<IpAddr>,
    values: BTreeMap<Key, Property>,
}

impl Properties {
    pub(super) fn new(cluster: &Cluster, member: &Member) -> Self {
        Self {
            identity: [member.address.to_string(), member.name.to_string()],
            members: cluster.members.iter().map(|member| member.address.ip()).collect(),
            values: BTreeMap::new(),
        }
    }

    pub(super) fn parse_line(&mut self, key: &str, rest: &str) {
        let rest = rest.trim();
        let (first, second) = rest.split_once(' ').unwrap_or((rest, ""));
        let assignment = second.split_once('=').map(|(name, value)| (name.trim(), value.trim()));
        let words: Vec<_> = rest.splitn(3, ' ').collect();

        match (key, assignment, words.as_slice()) {
            ("variable", Some((name, _)), _) if name.starts_with("ETCD_INITIAL_CLUSTER") => {}
            ("variable", Some((name, value)), _) => {
                self.insert(Kind::Setting, first, &format!("{name}="), &variable(name, value));
            }
            ("directive", Some((name, value)), _) => {
                self.append_directive(first, name, value);
            }
            ("preload", ..) => self.insert(Kind::Setting, "/etc/ld.so.preload", "", rest),
            ("groups", ..) => {
                self.insert(Kind::Access, &format!("the user {first}"), "the groups ", second);
            }
            ("acl", ..) => self.insert(Kind::Access, rest, "an ACL", ""),
            ("path", _, [mode, owner, path]) => {
                self.insert(Kind::File, path, PERMISSIONS, &format!("{owner} {mode}"));
            }
            ("content", _, [bytes, digest, path]) => {
                self.insert(Kind::File, path, "", &format!("{bytes} bytes (sha256 {digest}…)"));
            }
            ("limit", ..) => {
                self.insert(Kind::Limit, "etcd", &format!("a limit on {second} of "), first);
            }
            ("listeners", ..) => {
                self.insert(Kind::Network, &format!("port {first}"), "listeners on ", second);
            }
            ("localhost", ..) => self.insert(Kind::Network, "localhost", "the address ", rest),
            ("link", ..) => self.insert(Kind::Network, first, "", second),
            ("sysctl", ..) => self.insert(Kind::Network, "sysctl", &format!("{first}="), second),
            ("routed", ..) => {
                let name = if first == "via" { "the gateway " } else { "mtu " };
                self.insert(Kind::Filter, ROUTE, name, second);
            }
            ("filter", ..) => self.insert_filter(first, second),
            _ => {}
        }
    }

    /// A unit file can repeat a directive, so its values are joined.
    fn append_directive(&mut self, file: &str, name: &str, value: &str) {
        let value = directive(name, value);
        let name = format!("{name}=");
        let key = Key { kind: Kind::Setting, source: file.to_owned(), name: name.clone() };
        let joined = match self.values.get(&key) {
            Some(earlier) => format!("{} {value}", earlier.value),
            None => value,
        };
        self.insert(Kind::Setting, file, &name, &joined);
    }

    fn insert_filter(&mut self, table: &str, entry: &str) {
        let (source, noun) = match table {
            "firewall" => (FIREWALL.to_owned(), "rule"),
            "neighbor" => ("`ip neighbor`".to_owned(), "static entry"),
            "qdisc" => ("`tc qdisc`".to_owned(), "entry"),
            "xfrm" => ("`ip xfrm policy`".to_owned(), "entry"),
            _ => (format!("`ip {table}`"), "entry"),
        };
        self.insert(Kind::Filter, &source, &format!("the {noun} `{entry}`"), "");
    }

    fn insert(&mut self, kind: Kind, source: &str, name: &str, value: &str) {
        let hide = |text: String, identifier: &String| text.replace(identifier, HIDDEN);
        // Each network has its own gateway, so only its presence is compared.
        let comparable = if source == ROUTE { "" } else { value }.replace(['"', '\''], "");
        let comparable = self.identity.iter().fold(comparable, hide);

        // Each node's firewall rules name different members, so their addresses are masked.
        let is_member = |word: &str| {
            let address = word.trim_matches(['`', ',']).split('/').next().unwrap_or(word);
            address.parse().is_ok_and(|address| self.members.contains(&address))
        };
        let mut words = name.split(' ').map(|word| if is_member(word) { HIDDEN } else { word });
        let key = Key { kind, source: source.to_owned(), name: words.join(" ") };

        let [source, name, value] = [source, name, value].map(str::to_owned);
        self.values.insert(key, Property { source, name, value, comparable });
    }

    /// The owner and mode of a path: `root:root 700`.
    pub fn permissions(&self, path: &str) -> Option<&str> {
        let key = Key { kind: Kind::File, source: path.to_owned(), name: PERMISSIONS.to_owned() };
        self.values.get(&key).map(|property| property.value.as_str())
    }

    /// Describes where all of `others` agree and this node differs: each source, with one
    /// line. What `error` mentions comes first. A value with one of the `old_addresses` is left out:
    /// quorate keeps such an address in use until its member has moved.
    pub fn differences(
        &self,
        others: &[&Self],
        scope: Scope,
        error: &str,
        old_addresses: &[String],
    ) -> Vec<(String, String)> {
        if self.values.is_empty() {
            return Vec::new();
        }
        let Some(first) = others.first() else { return Vec::new() };

        let keys: BTreeSet<_> = self.values.keys().chain(first.values.keys()).collect();
        let mut differences = Vec::new();
        for key in keys {
            let is_network = matches!(key.kind, Kind::Filter | Kind::Network);
            let is_in_scope = scope != Scope::Process || !is_network;
            let usual = first.comparable(key);
            let others_agree = others.iter().all(|peer| peer.comparable(key) == usual);
            if is_in_scope && others_agree && self.comparable(key) != usual {
                differences.extend(self.difference(first, key, old_addresses));
            }
        }

        differences.sort_by_key(|difference| {
            (!difference.property.is_mentioned_in(error), difference.kind, difference.is_missing)
        });
        describe_by_source(differences)
    }

    /// Describes a property that differs from the one in `reference`, unless that is expected.
    fn difference<'a>(
        &'a self,
        reference: &'a Self,
        key: &Key,
        old_addresses: &[String],
    ) -> Option<Difference<'a>> {
        let ours = self.values.get(key);
        let theirs = reference.values.get(key);
        let mut values = [ours, theirs].into_iter().flatten().map(|property| &property.value);
        if values.any(|value| old_addresses.iter().any(|old| has_address(value, old))) {
            return None;
        }

        let property = ours.or(theirs)?;
        let text = match (ours, theirs) {
            (Some(ours), Some(theirs)) => format!("{ours}, elsewhere {}", theirs.value),
            // For these kinds, a missing property does not count as different: only a node with
            // data has the data paths, and only a running etcd has limits and sockets.
            _ if matches!(key.kind, Kind::File | Kind::Network | Kind::Limit) => return None,
            _ => property.to_string(),
        };
        Some(Difference { kind: key.kind, property, is_missing: ours.is_none(), text })
    }

    fn comparable(&self, key: &Key) -> Option<&str> {
        self.values.get(key).map(|property| property.comparable.as_str())
    }
}

/// Returns each source with a line for what this node has, and one for what it lacks.
fn describe_by_source(differences: Vec<Difference<'_>>) -> Vec<(String, String)> {
    let mut groups: Vec<(_, Vec<String>)> = Vec::new();
    for Difference { property, is_missing, text, .. } in differences {
        let key = (is_missing, &property.source);
        match groups.iter_mut().find(|(group_key, _)| *group_key == key) {
            Some((_, texts)) => texts.push(text),
            None => groups.push((key, vec![text])),
        }
    }

    let mut lines = Vec::new();
    for ((is_missing, source), texts) in groups {
        let line = if is_missing {
            format!("only elsewhere, {source} has {}", abridge(&texts))
        } else {
            format!("{source} has {}", texts.join("; "))
        };
        lines.push((source.clone(), line));
    }
    lines
}

/// A node that lacks a file lacks all its settings, so the first two say enough.
fn abridge(settings: &[String]) -> String {
    match settings {
        [first, second, rest @ ..] if rest.len() > 1 => {
            format!("{first}; {second}; and {} more", rest.len())
        }
        _ => settings.join("; "),
    }
}

fn has_address(text: &str, address: &str) -> bool {
    text.split(address).skip(1).any(|after| !after.starts_with(|c: char| c.is_ascii_hexdigit()))
}

impl Property {
    fn is_mentioned_in(&self, error: &str) -> bool {
        let parts = [&self.source, self.name.trim_end_matches('='), &self.value];
        parts.iter().any(|part| part.len() >= MIN_MENTION_CHARS && error.contains(part))
    }
}

impl std::fmt::Display for Property {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}{}", self.name, self.value)
    }
}
