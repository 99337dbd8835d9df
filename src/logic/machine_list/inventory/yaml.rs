//! Parses an inventory in Ansible's YAML format, or the JSON of `ansible-inventory --list`.

use super::{
    groups::{ALL, Inventory, Value, Variables},
    yaml_tree::{self, Node},
};

/// The key under which `ansible-inventory --list` has the hosts' variables.
const META: &str = "_meta";
/// `ansible-inventory --list` wraps each text from a plugin in a mapping with this key.
const UNSAFE: &str = "__ansible_unsafe";
const MAX_GROUP_NAME_BYTES: usize = 255;

/// `None` if the text is something else. Other YAML, such as Patroni's, has `hosts` too.
pub(super) fn parse(text: &str) -> Result<Option<Inventory>, String> {
    if !text.contains("hosts") {
        return Ok(None);
    }

    let has_key = |key: &str| text.lines().any(|line| line.trim_start().starts_with(key));
    let is_meant_for_ansible =
        has_key("all:") || has_key("children:") || (has_key("hosts:") && text.contains("ansible_"));
    match yaml_tree::load(text).and_then(|root| read(&root, is_meant_for_ansible)) {
        Err(_) if !is_meant_for_ansible && !has_several_groups(text) => Ok(None),
        result => result,
    }
}

/// A guess would make members of the other groups' hosts.
fn has_several_groups(text: &str) -> bool {
    text.lines().filter(|line| line.trim() == "hosts:").count() > 1
}

fn read(root: &Node, is_meant_for_ansible: bool) -> Result<Option<Inventory>, String> {
    let host_variables = root.get(META).get("hostvars");
    let is_listing = matches!(host_variables, Node::Mapping(_));

    let mut inventory = Inventory::default();
    if is_listing || root.entries().iter().any(|(_, node)| is_group(node)) {
        add_hosts(&mut inventory, ALL, host_variables)?;
        for (name, group) in root.entries() {
            add_group(&mut inventory, name, group)?;
        }
    } else if is_meant_for_ansible && is_group(root) {
        // An excerpt that starts below the group's name.
        add_group(&mut inventory, ALL, root)?;
    } else {
        return Ok(None);
    }
    inventory.finish().map(Some)
}

fn is_group(node: &Node) -> bool {
    ["hosts", "children"].into_iter().any(|key| matches!(node.get(key), Node::Mapping(_)))
}

fn add_group(inventory: &mut Inventory, name: &str, group: &Node) -> Result<(), String> {
    if name.len() > MAX_GROUP_NAME_BYTES {
        return Err("A group's name is too long.".to_owned());
    }

    inventory.add_group(name);
    for (key, node) in group.entries() {
        match key.as_str() {
            "vars" => inventory.add_group(name).variables.extend(variables(name, node)?),
            "hosts" => add_hosts(inventory, name, node)?,
            "children" => {
                for (child, group) in named_entries(name, node)? {
                    add_group(inventory, child, group)?;
                    inventory.add_child(name, child);
                }
            }
            _ => {}
        }
    }
    Ok(())
}

fn add_hosts(inventory: &mut Inventory, group: &str, hosts: &Node) -> Result<(), String> {
    for (pattern, node) in named_entries(group, hosts)? {
        inventory.add_hosts(group, pattern, variables(pattern, node)?)?;
    }
    Ok(())
}

/// The hosts or the children of `group`: a mapping, one name, or a list of names.
fn named_entries<'a>(group: &str, node: &'a Node) -> Result<Vec<(&'a str, &'a Node)>, String> {
    let bare_name = |node: &'a Node| match unwrapped(node) {
        Node::Text(name) => Ok((name.as_str(), &Node::Null)),
        _ => Err(format!("Write each entry of {group} as `NAME:`, without a dash.")),
    };
    match node {
        Node::Null | Node::Mapping(_) => {
            Ok(node.entries().iter().map(|(name, node)| (name.as_str(), node)).collect())
        }
        Node::List(names) => names.iter().map(bare_name).collect(),
        Node::Text(_) | Node::Encrypted => Ok(vec![bare_name(node)?]),
    }
}

fn unwrapped(node: &Node) -> &Node {
    match node.entries() {
        [(key, text)] if key == UNSAFE => text,
        _ => node,
    }
}

fn variables(owner: &str, node: &Node) -> Result<Variables, String> {
    if !matches!(node, Node::Null | Node::Mapping(_)) {
        return Err(format!("Write each variable of {owner} as `NAME: VALUE`."));
    }

    let value = |node: &Node| match unwrapped(node) {
        Node::Null => Value::Text(String::new()),
        Node::Text(text) => Value::Text(text.clone()),
        _ => Value::Opaque,
    };
    Ok(node.entries().iter().map(|(name, node)| (name.clone(), value(node))).collect())
}
