//! An inventory's hosts and groups, and the precedence of their variables.

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use super::pattern::{self, MAX_HOSTS};

pub(super) const ALL: &str = "all";
pub(super) const UNGROUPED: &str = "ungrouped";

#[derive(Clone, Debug)]
pub(super) enum Value {
    /// Empty for YAML's null.
    Text(String),
    /// A list, a mapping, or a secret of Ansible Vault.
    Opaque,
}

impl Value {
    pub(super) fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            Self::Opaque => None,
        }
    }
}

pub(super) type Variables = BTreeMap<String, Value>;

#[derive(Default)]
pub(super) struct Group {
    hosts: BTreeSet<String>,
    children: BTreeSet<String>,
    parents: BTreeSet<String>,
    pub variables: Variables,
    /// The length of the longest path from `all`.
    depth: usize,
}

impl Group {
    fn priority(&self) -> i64 {
        let value = self.variables.get("ansible_group_priority");
        value.and_then(|value| value.text()?.parse().ok()).unwrap_or(1)
    }
}

#[derive(Default)]
pub(super) struct Inventory {
    /// In the order of the text.
    names: Vec<String>,
    /// The variables from each mention of a host. The hosts of a range share theirs.
    hosts: BTreeMap<String, Vec<Rc<Variables>>>,
    groups: BTreeMap<String, Group>,
    mentions: usize,
}

impl Inventory {
    pub(super) fn add_group(&mut self, name: &str) -> &mut Group {
        self.groups.entry(name.to_owned()).or_default()
    }

    pub(super) fn add_child(&mut self, parent: &str, child: &str) {
        self.add_group(parent).children.insert(child.to_owned());
        self.add_group(child).parents.insert(parent.to_owned());
    }

    pub(super) fn add_hosts(
        &mut self,
        group: &str,
        pattern: &str,
        variables: Variables,
    ) -> Result<(), String> {
        let (pattern, port) = pattern::split_port(pattern);
        let names = pattern::expand(pattern)?;
        self.mentions += names.len();
        if self.mentions > MAX_HOSTS {
            return Err(pattern::too_many_hosts());
        }

        let port = port.map(|port| ("ansible_port".to_owned(), Value::Text(port.to_owned())));
        let port = Rc::new(port.into_iter().collect());
        let variables = Rc::new(variables);
        for name in &names {
            let mentions = self.hosts.entry(name.clone()).or_default();
            // Ansible ignores the port after a host that it already knows.
            if mentions.is_empty() {
                self.names.push(name.clone());
                mentions.push(Rc::clone(&port));
            }
            mentions.push(Rc::clone(&variables));
        }
        self.add_group(group).hosts.extend(names);
        Ok(())
    }

    /// Gives each group its depth, once all of them are known.
    pub(super) fn finish(mut self) -> Result<Self, String> {
        let names: Vec<_> = self.groups.keys().filter(|name| *name != ALL).cloned().collect();
        for name in &names {
            self.add_child(ALL, name);
        }

        // A group's turn comes after that of all its parents.
        let mut parents_done: BTreeMap<String, usize> = BTreeMap::new();
        let mut ready = Vec::new();
        if self.add_group(ALL).parents.is_empty() {
            ready.push(ALL.to_owned());
        }
        let mut unvisited = self.groups.len();
        while let Some(name) = ready.pop() {
            unvisited -= 1;
            let parent = self.add_group(&name);
            let depth = parent.depth + 1;
            for name in parent.children.clone() {
                let child = self.add_group(&name);
                child.depth = child.depth.max(depth);
                let done = parents_done.entry(name.clone()).or_default();
                *done += 1;
                if *done == child.parents.len() {
                    ready.push(name);
                }
            }
        }

        if unvisited > 0 { Err("A group is among its own children.".to_owned()) } else { Ok(self) }
    }

    pub(super) fn host_names(&self) -> &[String] {
        &self.names
    }

    pub(super) fn group_names(&self) -> impl Iterator<Item = &str> {
        self.groups.keys().map(String::as_str)
    }

    /// These groups and their descendants.
    pub(super) fn subgroups(&self, groups: &[&str]) -> Vec<&str> {
        self.reachable(groups, |group| &group.children).into_keys().collect()
    }

    /// The hosts of these groups and of their descendants.
    pub(super) fn hosts_in(&self, groups: &[&str]) -> BTreeSet<&str> {
        let groups = self.reachable(groups, |group| &group.children);
        groups.into_values().flat_map(|group| &group.hosts).map(String::as_str).collect()
    }

    /// The variables that are set on the host itself.
    pub(super) fn host_variables(&self, host: &str) -> Variables {
        let mut variables = Variables::new();
        for mention in self.hosts.get(host).into_iter().flatten() {
            variables.extend(Variables::clone(mention));
        }
        variables
    }

    /// A host wins over its groups, and a child over its parent. Among groups of the same depth,
    /// the higher priority wins, and then the later name.
    pub(super) fn variables(&self, host: &str) -> Variables {
        let direct = self.groups.iter().filter(|(_, group)| group.hosts.contains(host));
        let mut direct: Vec<_> = direct.map(|(name, _)| name.as_str()).collect();
        direct.retain(|name| ![ALL, UNGROUPED].contains(name));
        if direct.is_empty() {
            direct = vec![ALL, UNGROUPED];
        }

        let mut groups: Vec<_> =
            self.reachable(&direct, |group| &group.parents).into_iter().collect();
        groups.sort_by_key(|(name, group)| (group.depth, group.priority(), *name));

        let mut variables = Variables::new();
        for (_, group) in groups {
            variables.extend(group.variables.clone());
        }
        variables.extend(self.host_variables(host));
        variables
    }

    fn reachable(
        &self,
        start: &[&str],
        next: fn(&Group) -> &BTreeSet<String>,
    ) -> BTreeMap<&str, &Group> {
        let mut found = BTreeMap::new();
        let mut open = start.to_vec();
        while let Some(name) = open.pop() {
            if let Some((name, group)) = self.groups.get_key_value(name)
                && found.insert(name.as_str(), group).is_none()
            {
                open.extend(next(group).iter().map(String::as_str));
            }
        }
        found
    }
}
