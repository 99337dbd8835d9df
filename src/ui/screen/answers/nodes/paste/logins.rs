//! Gives the pasted rows the logins that an SSH configuration or an inventory has for them.

use std::{collections::BTreeSet, net::IpAddr};

use super::{ListBuilder, SshTarget, canonical, inventory, ssh_hosts};

/// A host of an SSH configuration or an inventory.
#[derive(Clone, Debug)]
pub(super) struct DescribedHost {
    pub name: String,
    pub target: SshTarget,
    /// It is reached through a jump host or a proxy command.
    pub has_proxy: bool,
    /// A sentence about a value that cannot be used.
    pub problem: Option<String>,
    /// The inventory's group for etcd, if the host is not in it.
    pub other_group: Option<String>,
}

pub(super) fn described_hosts(text: &str) -> Vec<DescribedHost> {
    let hosts = ssh_hosts::hosts(text);
    if hosts.iter().any(|host| !host.target.is_empty()) { hosts } else { inventory::hosts(text) }
}

impl ListBuilder {
    /// An inventory can name a host by its address.
    pub(super) fn described(&self, name: Option<&str>, address: &str) -> Option<&DescribedHost> {
        let by_name = self.hosts.iter().find(|host| Some(host.name.as_str()) == name);
        by_name.or_else(|| self.hosts.iter().find(|host| host.name == address))
    }

    /// Whether ssh's destination cannot be the members' address: it is a forwarded port.
    pub(super) fn is_forwarded(&self, host: &DescribedHost, address: &str) -> bool {
        let SshTarget { host: Some(destination), login } = &host.target else { return false };
        let is_shared = self.hosts.iter().any(|other| {
            other.target.host.as_ref() == Some(destination) && other.target.login.port != login.port
        });
        let is_local =
            destination.parse() == Ok(IpAddr::from([127, 0, 0, 1])) && login.port.is_some();
        destination == address && (is_shared || is_local)
    }

    /// Stores the login of the row that is added next.
    pub(super) fn add_login(&mut self, name: &str, address: &str, host: DescribedHost) {
        let DescribedHost { mut target, has_proxy, problem, .. } = host;
        self.pasted.notes.extend(problem.map(|problem| format!("{name}: {problem}")));
        self.needs_ssh_config |= has_proxy;
        target.host.take_if(|host| canonical(host) == canonical(address));
        self.mentioned.extend(target.host.as_deref().map(canonical));
        self.pasted.targets.insert(self.pasted.rows.len(), target);
    }

    /// Makes a user that all rows have the user for the cluster.
    pub(super) fn finish_logins(&mut self) {
        let targets = &mut self.pasted.targets;
        let user = |row| targets.get(&row).and_then(|target: &SshTarget| target.login.user.clone());
        let mut users: BTreeSet<_> = (0..self.pasted.rows.len()).map(user).collect();
        if let (1, Some(Some(shared))) = (users.len(), users.pop_first()) {
            self.pasted.users.insert(shared);
            for target in targets.values_mut() {
                target.login.user = None;
            }
        }
        targets.retain(|_, target| !target.is_empty());
        if self.needs_ssh_config {
            self.pasted.notes.push("A jump host or proxy counts only in ~/.ssh/config.".to_owned());
        }
    }
}
