//! Reads a host's address and login from its variables.

use std::{net::IpAddr, path::PathBuf};

use super::groups::{Inventory, Value, Variables};
use crate::logic::machine_list::{
    SshTarget,
    described::DescribedHost,
    machine::is_address,
    ssh_target::split_user,
    vocabulary::{self, Field},
};

/// Where playbooks keep the address for traffic between members, best first.
const ADDRESS_VARIABLES: [&str; 6] =
    ["etcd_address", "etcd_ip", "ip", "access_ip", "node_ip", "bind_address"];

pub(super) fn describe(inventory: &Inventory, name: &str) -> Result<DescribedHost, String> {
    let variables = inventory.variables(name);
    let host_variables = inventory.host_variables(name);
    let with_name = |problem: String| format!("{name}: {problem}");

    let mut host = DescribedHost {
        name: name.to_owned(),
        target: ssh_target(&variables).map_err(with_name)?,
        has_proxy: has_proxy(&variables),
        other_addresses: addresses(&host_variables).map(|(_, ip)| ip.to_owned()).collect(),
        address: None,
    };
    if let Some((user, name)) = split_user(name) {
        name.clone_into(&mut host.name);
        host.target.login.user.get_or_insert_with(|| user.to_owned());
    }

    // A group's address cannot be a member's, but its template would give each member one.
    text(&variables, "ip").map_err(with_name)?;
    host.address = member_address(&host, &host_variables).map_err(with_name)?.map(str::to_owned);
    Ok(host)
}

/// `None` if the variable is unset or empty.
fn text<'a>(variables: &'a Variables, name: &str) -> Result<Option<&'a str>, String> {
    match variables.get(name) {
        None => Ok(None),
        Some(Value::Opaque) => Err(format!("{name} is not plain text; write its value.")),
        Some(Value::Text(text)) if text.contains("{{") || text.contains("{%") => {
            Err(format!("{name} is a Jinja template; write its value."))
        }
        Some(Value::Text(text)) => Ok(Some(text.as_str()).filter(|text| !text.is_empty())),
    }
}

fn ssh_target(variables: &Variables) -> Result<SshTarget, String> {
    // Ansible's SSH plugin prefers its own spelling, wherever that is set.
    let setting = |name: &str| match text(variables, &format!("ansible_ssh_{name}"))? {
        None => text(variables, &format!("ansible_{name}")),
        value => Ok(value),
    };

    let mut target = SshTarget::default();
    if let Some(host) = setting("host")? {
        target.set_destination(host)?;
    }
    if let Some(port) = setting("port")?.filter(|port| *port != "22") {
        target.set_port(port)?;
    }
    if let Some(user) = setting("user")? {
        target.set_user(user)?;
    }
    target.login.identity = setting("private_key_file")?.map(PathBuf::from);
    Ok(target)
}

fn has_proxy(variables: &Variables) -> bool {
    let names = ["ansible_ssh_common_args", "ansible_ssh_extra_args", "ansible_ssh_args"];
    let mut arguments = names.into_iter().filter_map(|name| variables.get(name)?.text());
    arguments.any(|arguments| arguments.contains("Proxy") || arguments.contains("-J"))
}

/// The variables whose value is an IP address, without Ansible's own.
fn addresses(variables: &Variables) -> impl Iterator<Item = (&str, &str)> {
    let texts = variables
        .iter()
        .filter_map(|(name, value)| Some((name.as_str(), without_prefix_length(value.text()?))));
    texts.filter(|(name, value)| !name.starts_with("ansible_") && is_address(value))
}

fn without_prefix_length(address: &str) -> &str {
    address.split('/').next().unwrap_or_default()
}

/// A mistyped address is returned too, so that its row can report the typo.
fn member_address<'a>(
    host: &DescribedHost,
    variables: &'a Variables,
) -> Result<Option<&'a str>, String> {
    let candidates = addresses(variables).filter(|(name, _)| {
        let has_part = |field| name.split('_').any(|part| vocabulary::field(part) == Some(field));
        has_part(Field::Address) && !has_part(Field::Infrastructure)
    });
    let ranked = candidates.map(|(name, ip)| (vocabulary::address_label_rank(name), ip));
    let best = ranked.min_by_key(|(rank, _)| *rank);
    if let Some((0, private)) = best {
        return Ok(Some(private));
    }

    for name in ADDRESS_VARIABLES {
        let Some(address) = text(variables, name)? else { continue };
        let is_wildcard =
            address == "*" || address.parse().is_ok_and(|ip: IpAddr| ip.is_unspecified());
        if !is_wildcard {
            return Ok(Some(without_prefix_length(address)));
        }
    }

    let has_address = is_address(&host.name) || is_address(host.destination());
    Ok(if has_address { None } else { best.map(|(_, ip)| ip) })
}
