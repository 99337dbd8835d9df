//! Turns the hosts of an inventory or an SSH configuration into rows, each with its login.

use std::{collections::BTreeSet, net::IpAddr};

use itertools::Itertools;

use super::{
    CHANGED_NAMES, ListBuilder, MAX_ROWS, PastedMembers, SshTarget, canonical, inventory,
    short_name, split_comments, ssh_hosts,
};
use crate::{
    base::numeric_name::is_numeric_name, ui::screen::answers::nodes::suggestions::neutral_name,
};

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
pub(super) fn parse(text: &str) -> Result<Option<PastedMembers>, String> {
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
    Ok(Some(builder.finish(false)))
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

pub(super) fn is_address(text: &str) -> bool {
    text.parse::<IpAddr>().is_ok()
}

impl DescribedHost {
    /// The name or address that ssh connects to.
    pub(super) fn destination(&self) -> &str {
        self.target.host.as_deref().unwrap_or(&self.name)
    }

    /// Whether ssh's destination cannot be the members' address: it is a forwarded port.
    fn is_forwarded(&self, all: &[Self]) -> bool {
        let port = self.target.login.port;
        let is_shared = all
            .iter()
            .any(|host| host.destination() == self.destination() && host.target.login.port != port);
        is_shared || (self.destination() == "127.0.0.1" && port.is_some())
    }

    /// Empty if the address has to be looked up or typed.
    fn member_address(&self, all: &[Self]) -> &str {
        if let Some(address) = &self.address {
            address
        } else if is_address(&self.name) {
            &self.name
        } else if is_address(self.destination()) && !self.is_forwarded(all) {
            self.destination()
        } else {
            ""
        }
    }

    fn has_name(&self) -> bool {
        !is_address(&self.name)
    }
}

impl HostList {
    /// Whether another host can get a row. If not, `name` is noted as skipped.
    pub(super) fn make_room_for(&mut self, name: &str) -> bool {
        let has_room = self.hosts.len() < MAX_ROWS;
        if !has_room {
            self.skip(name, &format!("the limit is {MAX_ROWS} rows"));
        }
        has_room
    }

    pub(super) fn skip(&mut self, name: &str, reason: &str) {
        self.skipped.push((name.to_owned(), reason.to_owned()));
    }

    /// A different member name for each host.
    fn member_names(&self) -> Vec<String> {
        let label = |(host, number): (&DescribedHost, usize)| {
            if host.has_name() {
                short_name(&host.name).to_ascii_lowercase().replace('_', "-")
            } else {
                neutral_name(number)
            }
        };
        let labels: Vec<_> = self.hosts.iter().zip(1..).map(label).collect();

        if labels.iter().collect::<BTreeSet<_>>().len() == labels.len() {
            return labels;
        }
        labels.iter().zip(1..).map(|(label, number)| format!("{label}-{number}")).collect()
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
            self.add_host(host, name, host.member_address(&list.hosts));
        }
        self.share_user();

        if is_renamed {
            self.pasted.notes.insert(0, CHANGED_NAMES.to_owned());
        }
        self.pasted.notes.extend(list.jump_note());
        self.pasted.notes.extend(list.notes);

        for (name, reason) in list.skipped.iter().take(MAX_SKIPPED_NAMES) {
            self.skip(name, reason);
        }
        if list.skipped.len() > MAX_SKIPPED_NAMES {
            let rest = list.skipped.len() - MAX_SKIPPED_NAMES;
            self.skip(&format!("{rest} more"), "too many to name");
        }
        Ok(())
    }

    fn add_host(&mut self, host: &DescribedHost, name: String, address: &str) {
        let mut target = host.target.clone();
        if !host.has_name() {
            target.host = Some(host.destination().to_owned());
        }
        target.host.take_if(|host| canonical(host) == canonical(address));
        self.pasted.targets.insert(self.pasted.rows.len(), target);

        self.has_names |= host.has_name();
        if host.has_name()
            && host.name != name
            && let Ok(member) = name.parse()
        {
            self.pasted.aliases.push((member, host.name.clone()));
        }

        self.mentioned.extend([address, host.destination()].map(canonical));
        let mut others = host.other_addresses.clone();
        others.retain(|ip| self.mentioned.insert(canonical(ip)));
        if !others.is_empty() {
            let taken = if address.is_empty() { host.destination() } else { address };
            self.pasted.notes.push(format!("{name}: took {taken}, not {}.", others.join(" or ")));
        }

        self.pasted.rows.push((name, address.to_owned()));
    }

    /// Makes a user that all rows have the user for the cluster.
    fn share_user(&mut self) {
        let targets = &mut self.pasted.targets;
        let mut users: BTreeSet<_> =
            targets.values().map(|target| target.login.user.clone()).collect();
        if users.len() == 1
            && let Some(Some(shared)) = users.pop_first()
        {
            self.pasted.users.insert(shared);
            for target in targets.values_mut() {
                target.login.user = None;
            }
        }
        targets.retain(|_, target| !target.is_empty());
    }
}
