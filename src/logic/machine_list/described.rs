//! Turns the hosts of an inventory or an SSH configuration into rows, each with its login.

use itertools::Itertools;

use super::{
    MAX_MACHINES, MachineList, SshTarget,
    builder::{CHANGED_NAMES, ListBuilder, Row, canonical},
    inventory,
    machine::{is_address, numbered_names, short_name},
    split_comments, ssh_hosts,
};
use crate::base::numeric_name::is_numeric_name;

/// A range can name thousands of hosts; the rest are only counted.
const MAX_SKIPPED_NAMES: usize = 30;

/// A host of an SSH configuration or an inventory.
#[derive(Debug, Default)]
pub(super) struct DescribedHost {
    /// As in the file: an alias, a domain name or an address.
    pub name: String,
    /// The address for the other members, if a variable has one.
    pub address: Option<String>,
    /// The addresses in the host's other variables.
    pub other_addresses: Vec<String>,
    pub target: SshTarget,
    /// The host is reached through a jump host or a proxy command.
    pub has_proxy: bool,
}

#[derive(Debug, Default)]
pub(super) struct HostList {
    pub hosts: Vec<DescribedHost>,
    /// The names of the hosts that get no row, each with the reason.
    pub skipped: Vec<(String, String)>,
    /// An inventory's bastion, in the syntax of `ProxyJump`.
    pub bastion: Option<String>,
    pub notes: Vec<String>,
}

/// `None` if the text is in neither format. The error is a sentence.
pub(super) fn parse(text: &str) -> Result<Option<MachineList>, String> {
    // Empty lines keep the line numbers right.
    let text = text.lines().map(|line| if is_prompt_or_fence(line) { "" } else { line }).join("\n");
    let (content, comments) = split_comments(&text);

    let mut builder = ListBuilder::default();
    if let Some(list) = inventory::hosts(&text)? {
        builder.add_hosts(list)?;
    } else if let Some(list) = ssh_hosts::hosts(&text)? {
        builder.add_hosts(list)?;
        builder.skip_addresses(&content, "not part of the list");
    } else {
        return Ok(None);
    }

    builder.skip_addresses(&comments, "in a comment");
    Ok(Some(builder.finish()))
}

/// Such lines come along when a file is copied from a terminal or from Markdown.
fn is_prompt_or_fence(line: &str) -> bool {
    let prompt = line.split_once(['$', '#']).map(|(prompt, _)| prompt);
    let has_login = prompt.is_some_and(|prompt| {
        let first_word = prompt.split(' ').next().unwrap_or_default();
        first_word.contains('@') && !prompt.contains('=') && !prompt.ends_with(' ')
    });
    has_login || line.starts_with("$ ") || line.trim() == "$" || line.trim().starts_with("```")
}

impl DescribedHost {
    /// The name or address that ssh connects to.
    pub(super) fn destination(&self) -> &str {
        self.target.host.as_deref().unwrap_or(&self.name)
    }

    /// Empty if the address has to be looked up.
    fn member_address(&self) -> &str {
        if let Some(address) = &self.address {
            address
        } else if is_address(&self.name) {
            &self.name
        } else if is_address(self.destination()) {
            self.destination()
        } else {
            ""
        }
    }

    /// Whether the name is more than the way to the machine.
    fn has_name(&self) -> bool {
        !is_address(&self.name) && (self.address.is_some() || self.target.host.is_some())
    }
}

impl HostList {
    /// Whether another host can get a row. If not, `name` is noted as skipped.
    pub(super) fn make_room_for(&mut self, name: &str) -> bool {
        let has_room = self.hosts.len() < MAX_MACHINES;
        if !has_room {
            self.skip(name, &format!("the limit is {MAX_MACHINES} rows"));
        }
        has_room
    }

    pub(super) fn skip(&mut self, name: &str, reason: &str) {
        self.skipped.push((name.to_owned(), reason.to_owned()));
    }

    /// A different member name for each host that has a name.
    fn member_names(&self) -> Vec<String> {
        let hosts = self.hosts.iter().filter(|host| host.has_name());
        let mut names = numbered_names(hosts.map(|host| short_name(&host.name))).into_iter();
        let name = |host: &DescribedHost| host.has_name().then(|| names.next()).flatten();
        self.hosts.iter().map(name).map(|name| name.map_or_default(String::from)).collect()
    }

    /// A paste cannot set a jump host, so the user has to.
    fn jump_note(&self) -> Option<String> {
        if let Some(bastion) = &self.bastion {
            let hosts: Vec<_> = self.hosts.iter().map(DescribedHost::destination).collect();
            return Some(format!(
                "To use the bastion, add `Host {}` and `ProxyJump {bastion}` to ~/.ssh/config.",
                hosts.join(" ")
            ));
        }
        let has_proxy = self.hosts.iter().any(|host| host.has_proxy);
        has_proxy
            .then(|| "A pasted jump host or proxy is ignored; put it in ~/.ssh/config.".to_owned())
    }
}

impl ListBuilder {
    fn add_hosts(&mut self, list: HostList) -> Result<(), String> {
        let mut is_renamed = false;
        for (host, name) in list.hosts.iter().zip(list.member_names()) {
            let is_mistyped = host.name.contains('.') && is_numeric_name(&host.name);
            if is_mistyped || is_numeric_name(host.destination()) {
                return Err(format!("{} has no valid address.", host.name));
            }
            is_renamed |= host.has_name() && name != short_name(&host.name);
            self.add_host(host, name);
        }

        if is_renamed {
            self.notes.insert(0, CHANGED_NAMES.to_owned());
        }
        self.notes.extend(list.jump_note());
        self.notes.extend(list.notes);

        for (name, reason) in list.skipped.iter().take(MAX_SKIPPED_NAMES) {
            self.skip(name, reason);
        }
        if list.skipped.len() > MAX_SKIPPED_NAMES {
            let rest = list.skipped.len() - MAX_SKIPPED_NAMES;
            self.skip(&format!("{rest} more"), "too many to name");
        }
        Ok(())
    }

    fn add_host(&mut self, host: &DescribedHost, name: String) {
        let address = host.member_address();
        let mut target = host.target.clone();
        if is_address(&host.name) {
            target.host = Some(host.destination().to_owned());
        }
        target.host.take_if(|host| canonical(host) == canonical(address));

        let alias = if is_address(&host.name) { "" } else { &host.name };
        self.add(Row { name, ..Row::new(alias, address, target) });

        let taken = if address.is_empty() { host.destination() } else { address };
        self.note_alternatives(&host.name, taken, host.other_addresses.iter().map(String::as_str));
    }
}
