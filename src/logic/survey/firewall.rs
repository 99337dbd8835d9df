//! A node's firewalld or ufw, and quorate's rules in it.

use std::collections::{BTreeMap, BTreeSet};

use crate::cluster::firewall::Network;

/// Defines the shell function `read_firewall ADDRESS`.
pub(crate) const READ_FIREWALL: &str = include_str!("firewall.sh");

/// Lets one source connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    /// To ports 2379 and 2380.
    Member(Network),
    /// To port 2379.
    Client(Network),
}

impl Rule {
    #[must_use]
    pub fn is_client(self) -> bool {
        matches!(self, Self::Client(_))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Firewall {
    /// `firewalld` or `ufw`.
    pub tool: String,
    /// Where each rule has to be, such as `runtime:public` and `permanent:public`.
    places: BTreeSet<String>,
    /// Where each of quorate's rules is.
    rules: BTreeMap<Rule, BTreeSet<String>>,
}

impl Firewall {
    /// Parses the lines of `read_firewall` in a survey. `None` if there are none.
    #[must_use]
    pub fn parse(output: &str) -> Option<Self> {
        let mut firewall = Self::default();
        for line in output.lines().filter_map(|line| line.strip_prefix("firewall ")) {
            match line.split(' ').collect::<Vec<_>>().as_slice() {
                ["tool", tool] => (*tool).clone_into(&mut firewall.tool),
                ["place", place] => drop(firewall.places.insert((*place).to_owned())),
                ["rule", place, source, ports] => {
                    let rule = match (source.parse(), *ports) {
                        (Ok(source), "2379-2380") => Rule::Member(source),
                        (Ok(source), "2379") => Rule::Client(source),
                        _ => continue,
                    };
                    firewall.rules.entry(rule).or_default().insert((*place).to_owned());
                }
                _ => {}
            }
        }
        (!firewall.tool.is_empty()).then_some(firewall)
    }

    /// quorate's rules, including those that are in only some of their places.
    pub fn rules(&self) -> impl Iterator<Item = Rule> {
        self.rules.keys().copied()
    }

    #[must_use]
    pub fn has_rules(&self) -> bool {
        !self.rules.is_empty()
    }

    /// Whether the rule is in effect, and stays so after a reload.
    #[must_use]
    pub fn has(&self, rule: Rule) -> bool {
        self.rules.get(&rule).is_some_and(|places| places.is_superset(&self.places))
    }

    /// Whether the rule is also in a zone that etcd's traffic no longer passes.
    #[must_use]
    pub fn is_misplaced(&self, rule: Rule) -> bool {
        self.rules.get(&rule).is_some_and(|places| !places.is_subset(&self.places))
    }
}
