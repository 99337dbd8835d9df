//! The parts of a node's configuration that should be the same on all members.

use std::collections::{BTreeMap, BTreeSet};

use crate::cluster::Member;

const HIDDEN: &str = "…";

/// Unit directives, variables, file modes and firewall rules, each with the file it comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Properties {
    /// The member's name and address, which differ on purpose.
    identity: Vec<String>,
    /// Each key is the beginning of a sentence, which its value ends.
    values: BTreeMap<String, String>,
}

impl Properties {
    pub(super) fn new(member: &Member) -> Self {
        let identity = vec![member.address.to_string(), member.name.to_string()];
        Self { identity, values: BTreeMap::new() }
    }

    pub(super) fn parse_line(&mut self, kind: &str, rest: &str) {
        let Some((first, second)) = rest.split_once(' ') else { return };
        let (key, value) = match (kind, second.split_once('=')) {
            ("variable", Some((name, _))) if name.trim().starts_with("ETCD_INITIAL_CLUSTER") => {
                return;
            }
            ("variable", Some((name, value))) => {
                (format!("{first} has {}=", name.trim()), variable(name.trim(), value))
            }
            ("directive", Some((name, value))) => {
                let key = format!("{first} has {}=", name.trim());
                let earlier = self.values.get(&key).map(|earlier| format!("{earlier} "));
                (key, earlier.unwrap_or_default() + &directive(name.trim(), value.trim()))
            }
            ("path", _) => {
                let Some((owner, path)) = second.split_once(' ') else { return };
                (format!("{path} has owner and mode "), format!("{owner} {first}"))
            }
            ("program", _) => (format!("{second} has a size of "), format!("{first} bytes")),
            ("firewall", _) => (format!("the firewall has the rule `{rest}`"), String::new()),
            ("rule", _) => (format!("`ip rule` has the entry {}", rest.trim()), String::new()),
            ("neighbor", _) => {
                (format!("`ip neighbor` has the static entry {}", rest.trim()), String::new())
            }
            _ => return,
        };
        self.values.insert(key, value);
    }

    /// The mode and owner of a path: `root:root 700`.
    #[must_use]
    pub fn permissions(&self, path: &str) -> Option<&str> {
        self.values.get(&format!("{path} has owner and mode ")).map(String::as_str)
    }

    /// Describes each property in which all of `others` agree, and this node differs.
    #[must_use]
    pub fn differences(&self, others: &[&Self]) -> Vec<String> {
        let Some(first) = others.first().filter(|_| !self.values.is_empty()) else {
            return Vec::new();
        };
        let keys: BTreeSet<_> = self.values.keys().chain(first.values.keys()).collect();
        let (mut changed, mut missing) = (Vec::new(), Vec::new());
        for key in keys {
            let usual = first.neutral(key);
            if others.iter().any(|other| other.neutral(key) != usual) || self.neutral(key) == usual
            {
                continue;
            }
            match (self.values.get(key), first.values.get(key)) {
                (Some(own), Some(theirs)) => {
                    changed.push(format!("{key}{own}, elsewhere {theirs}"));
                }
                // Only the nodes with data have its paths.
                _ if key.ends_with("owner and mode ") => {}
                (Some(own), None) => changed.push(format!("{key}{own}")),
                (None, Some(theirs)) => missing.push(format!("only elsewhere, {key}{theirs}")),
                (None, None) => {}
            }
        }
        [changed, missing].concat()
    }

    /// A value without the member's name and address.
    fn neutral(&self, key: &str) -> Option<String> {
        let value = self.values.get(key)?.replace(['"', '\''], "");
        Some(self.identity.iter().fold(value, |value, own| value.replace(own, HIDDEN)))
    }
}

/// Keeps the values of etcd's settings, Go's settings and proxies. Any other may be a secret.
fn variable(name: &str, value: &str) -> String {
    let name = name.to_ascii_uppercase();
    let is_known = name.starts_with("ETCD_") || name.ends_with("_PROXY") || is_go_setting(&name);
    if !is_known || ["PASS", "SECRET", "TOKEN"].iter().any(|word| name.contains(word)) {
        return HIDDEN.to_owned();
    }
    let value = value.trim().trim_matches(['"', '\'']);
    match value.rsplit_once('@') {
        Some((_, host)) => format!("{HIDDEN}@{host}"),
        None => value.to_owned(),
    }
}

fn is_go_setting(name: &str) -> bool {
    ["GOMAXPROCS", "GOMEMLIMIT", "GOGC", "GODEBUG"].contains(&name)
}

/// Hides credentials, and the arguments of commands.
fn directive(name: &str, value: &str) -> String {
    let words = value.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
    let words: Vec<_> = match name {
        "Environment" => {
            let assignments = words.filter_map(|word| word.split_once('='));
            assignments.map(|(name, value)| format!("{name}={}", variable(name, value))).collect()
        }
        _ if name.starts_with("Exec") => {
            let flags = words.enumerate().filter(|(at, word)| *at == 0 || word.starts_with("--"));
            flags.filter_map(|(_, word)| Some(word.split('=').next()?.to_owned())).collect()
        }
        _ if name.contains("Credential") || name.starts_with("StandardInput") => {
            vec![HIDDEN.to_owned()]
        }
        _ => return value.to_owned(),
    };
    words.join(" ")
}
