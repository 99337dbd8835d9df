//! Chooses the members among the hosts of a pasted Ansible inventory. Errors are sentences.

mod groups;
mod host;
mod ini;
mod yaml;
mod yaml_tree;

use std::collections::BTreeSet;

use self::groups::Inventory;
use super::{
    described::{DescribedHost, HostList},
    pattern,
};

/// The first of these wins over any other group with `etcd` in its name.
const ETCD_GROUPS: [&str; 5] = ["etcd", "etcd_cluster", "etcd_servers", "etcd_nodes", "etcd_hosts"];
/// Kubespray's name for the jump host, and for its group.
const BASTION: &str = "bastion";

/// `None` if the text is not an inventory.
pub(super) fn hosts(text: &str) -> Result<Option<HostList>, String> {
    let inventory = match yaml::parse(text)? {
        None => ini::parse(text)?,
        found => found,
    };
    inventory.as_ref().map(choose_members).transpose()
}

fn choose_members(inventory: &Inventory) -> Result<HostList, String> {
    let groups = etcd_groups(inventory);
    let title = groups.join(" or ");
    let in_group = inventory.hosts_in(&groups);
    if inventory.host_names().is_empty() {
        return Err("The inventory has no hosts.".to_owned());
    }
    if !groups.is_empty() && in_group.is_empty() {
        return Err(format!("The group {title} has no hosts."));
    }

    let mut list = HostList::default();
    if groups.len() > 1 {
        list.notes.push(format!("Took the hosts of several groups: {}.", groups.join(", ")));
    }

    let mut bastions: BTreeSet<_> = inventory.hosts_in(&[BASTION]);
    bastions.insert(BASTION);
    for name in inventory.host_names() {
        let is_member = in_group.contains(name.as_str());
        if !is_member && bastions.contains(name.as_str()) {
            list.skip(name, "the jump host");
        } else if !is_member && !groups.is_empty() {
            list.skip(name, &format!("not in the group {title}"));
        } else if !is_member && ["localhost", "127.0.0.1"].contains(&name.as_str()) {
            list.skip(name, "loopback");
        } else if list.make_room_for(name) {
            list.hosts.push(describe_member(inventory, name)?);
        }
    }

    // A bastion that cannot be read only loses its note.
    let bastion = list.skipped.iter().find(|(name, _)| bastions.contains(name.as_str()));
    let bastion = bastion.and_then(|(name, _)| host::describe(inventory, name).ok());
    list.bastion = bastion.as_ref().map(proxy_jump);
    Ok(list)
}

fn etcd_groups(inventory: &Inventory) -> Vec<&str> {
    match ETCD_GROUPS.into_iter().find(|name| !inventory.hosts_in(&[name]).is_empty()) {
        Some(usual) => vec![usual],
        None => {
            inventory.group_names().filter(|name| name.to_lowercase().contains("etcd")).collect()
        }
    }
}

fn describe_member(inventory: &Inventory, name: &str) -> Result<DescribedHost, String> {
    let host = host::describe(inventory, name)?;

    let namesake_group = inventory.hosts_in(&[name]);
    let is_group = !namesake_group.is_empty() && !namesake_group.contains(name);
    if is_group && host.target.host.is_none() && host.address.is_none() {
        return Err(format!("{name} is a group; list it under :children."));
    }
    Ok(host)
}

fn proxy_jump(bastion: &DescribedHost) -> String {
    let login = &bastion.target.login;
    let user = login.user.as_ref().map_or_default(|user| format!("{user}@"));
    let port = login.port.map_or_default(|port| format!(":{port}"));
    let host = bastion.destination();
    if host.contains(':') { format!("{user}[{host}]{port}") } else { format!("{user}{host}{port}") }
}
