//! Reads the logins and groups of a pasted Ansible inventory, in INI or YAML.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use yaml_rust2::{Yaml, YamlLoader};

use super::{DescribedHost, SshTarget};

type Variables = BTreeMap<String, String>;

#[derive(Default)]
struct Group {
    hosts: BTreeSet<String>,
    children: BTreeSet<String>,
    variables: Variables,
}

#[derive(Default)]
struct Inventory {
    hosts: BTreeMap<String, Variables>,
    groups: BTreeMap<String, Group>,
}

pub(super) fn hosts(text: &str) -> Vec<DescribedHost> {
    let inventory = Inventory::from_yaml(text).unwrap_or_else(|| Inventory::from_ini(text));
    let etcd = inventory.etcd_group();
    let describe = |name: &String| DescribedHost {
        other_group: etcd.filter(|group| !inventory.contains(group, name)).map(str::to_owned),
        ..inventory.describe(name)
    };
    inventory.hosts.keys().map(describe).collect()
}

impl Inventory {
    fn from_ini(text: &str) -> Self {
        let mut inventory = Self::default();
        let (mut group, mut kind) = ("all", "");
        for line in text.lines().map(str::trim).filter(|line| !line.starts_with(';')) {
            if let Some(title) = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
                (group, kind) = title.split_once(':').unwrap_or((title, ""));
                continue;
            }
            let words = shlex::split(line).unwrap_or_default();
            let Some((first, rest)) = words.split_first() else { continue };
            let group = inventory.groups.entry(group.to_owned()).or_default();
            match kind {
                "vars" => group.variables.extend(assignment(line)),
                "children" => drop(group.children.insert(first.clone())),
                _ => {
                    group.hosts.insert(first.clone());
                    let variables = inventory.hosts.entry(first.clone()).or_default();
                    variables.extend(rest.iter().filter_map(|word| assignment(word)));
                }
            }
        }
        inventory
    }

    /// `None` unless the text is YAML with hosts in it.
    fn from_yaml(text: &str) -> Option<Self> {
        // Nested aliases can expand to gigabytes, and deep nesting would overflow the stack.
        if text.contains(['*', '&']) || text.matches(['[', '{', '?']).count() > 200 {
            return None;
        }
        let document = text.contains("hosts:").then(|| YamlLoader::load_from_str(text))?.ok()?;
        let mut inventory = Self::default();
        for (name, group) in entries(document.first()?) {
            inventory.add_yaml_group(name, group);
        }
        (!inventory.hosts.is_empty()).then_some(inventory)
    }

    fn add_yaml_group(&mut self, name: String, yaml: &Yaml) {
        let variables = |yaml| entries(yaml).filter_map(|(key, value)| Some((key, scalar(value)?)));
        let group = self.groups.entry(name).or_default();
        group.variables.extend(variables(&yaml["vars"]));
        group.children.extend(entries(&yaml["children"]).map(|(child, _)| child));
        for (host, own) in entries(&yaml["hosts"]) {
            group.hosts.insert(host.clone());
            self.hosts.entry(host).or_default().extend(variables(own));
        }
        for (child, yaml) in entries(&yaml["children"]) {
            self.add_yaml_group(child, yaml);
        }
    }

    /// The only group for etcd that has hosts: `etcd` itself, or one such as `etcd_cluster`.
    fn etcd_group(&self) -> Option<&str> {
        let groups = self.groups.keys().map(String::as_str).filter(|name| name.contains("etcd"));
        let groups: Vec<_> =
            groups.filter(|name| self.hosts.keys().any(|host| self.contains(name, host))).collect();
        match groups.as_slice() {
            [only] => Some(only),
            several => several.iter().copied().find(|name| *name == "etcd"),
        }
    }

    fn contains(&self, group: &str, host: &str) -> bool {
        let (mut open, mut seen) = (vec![group], BTreeSet::new());
        while let Some(name) = open.pop() {
            let Some(group) = self.groups.get(name).filter(|_| seen.insert(name)) else { continue };
            if group.hosts.contains(host) {
                return true;
            }
            open.extend(group.children.iter().map(String::as_str));
        }
        false
    }

    fn describe(&self, host: &str) -> DescribedHost {
        // The host's own value wins over that of its groups, and theirs over that of `all`.
        let with_variables = self.groups.iter().filter(|(_, group)| !group.variables.is_empty());
        let groups = with_variables.filter(|(name, _)| *name != "all" && self.contains(name, host));
        let groups = groups.map(|(_, group)| group).chain(self.groups.get("all"));
        let sources: Vec<_> =
            self.hosts.get(host).into_iter().chain(groups.map(|group| &group.variables)).collect();
        let value = |name: &str| {
            let keys = [format!("ansible_{name}"), format!("ansible_ssh_{name}")];
            let mut values =
                sources.iter().flat_map(|source| keys.iter().map(|key| source.get(key)));
            values.find_map(|value| value.map(String::as_str))
        };
        let mut target = SshTarget::default();
        let results = [
            value("host").map(|host| target.set_host(host)),
            value("port").filter(|port| *port != "22").map(|port| target.set_port(port)),
            value("user").map(|user| target.set_user(user)),
        ];
        target.login.identity = value("private_key_file").map(PathBuf::from);
        DescribedHost {
            name: host.to_owned(),
            target,
            has_proxy: value("common_args")
                .is_some_and(|args| args.contains("Proxy") || args.contains("-J")),
            problem: results.into_iter().flatten().find_map(Result::err),
            other_group: None,
        }
    }
}

fn assignment(text: &str) -> Option<(String, String)> {
    let (key, value) = text.split_once('=')?;
    Some((key.trim().to_owned(), value.trim().trim_matches(['"', '\'']).to_owned()))
}

fn entries(yaml: &Yaml) -> impl Iterator<Item = (String, &Yaml)> {
    yaml.as_hash().into_iter().flatten().filter_map(|(key, value)| Some((scalar(key)?, value)))
}

fn scalar(yaml: &Yaml) -> Option<String> {
    yaml.as_str().map(str::to_owned).or_else(|| Some(yaml.as_i64()?.to_string()))
}
