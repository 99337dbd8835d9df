//! State of the wizard's Clients page: the addresses that the nodes' firewalls admit besides those
//! of the members.

use std::{collections::BTreeSet, net::IpAddr};

use super::{etcd::purpose, nodes::LoginResult};
use crate::{
    cluster::{
        MemberName,
        firewall::{FirewallPolicy, Network},
    },
    logic::survey::firewall::Firewall,
    ui::screen::{frame::addresses, kit::Field, wizard::Answers},
};

#[derive(Clone, Debug, Default)]
pub struct State {
    /// The application's addresses and subnets, as a list.
    pub addresses: Field,
    pub admits_this_computer: bool,
}

/// A node on which the survey has found a firewall.
pub(crate) struct FirewalledNode<'a> {
    pub(crate) name: MemberName,
    pub(crate) firewall: &'a Firewall,
    /// This computer's address as the node sees it. `None` behind a jump host, where the node sees
    /// only the jump host's address.
    own_address: Option<IpAddr>,
}

pub(crate) fn firewalled_nodes(answers: &Answers) -> Vec<FirewalledNode<'_>> {
    let members = answers.nodes.members().unwrap_or_default().into_iter();
    let firewalled = members.filter_map(|(name, address)| {
        let LoginResult::LoggedIn { facts, caller, .. } = answers.nodes.logins.get(&address)?
        else {
            return None;
        };
        let is_direct = answers.nodes.route(address).is_none_or(|route| route.via.is_empty());
        let firewall = facts.as_ref()?.firewall.as_ref()?;
        let own_address = if is_direct { *caller } else { None };
        Some(FirewalledNode { name, firewall, own_address })
    });
    firewalled.collect()
}

/// The addresses under which the nodes with a firewall see this computer.
pub(crate) fn own_addresses(answers: &Answers) -> BTreeSet<IpAddr> {
    firewalled_nodes(answers).iter().filter_map(|node| node.own_address).collect()
}

/// Whether the wizard shows the Clients page: if a node has a firewall, or if the page has an
/// answer. A restored draft can have an answer before any node has been surveyed.
pub(crate) fn is_asked(answers: &Answers) -> bool {
    let State { addresses, admits_this_computer } = &answers.clients;
    *admits_this_computer || !addresses.text().is_empty() || !firewalled_nodes(answers).is_empty()
}

/// The name of the application that the cluster is for, or "your application" if it is unknown.
pub(crate) fn application(answers: &Answers) -> String {
    purpose::current(&answers.etcd)
        .map_or_else(|| "your application".to_owned(), |app| app.to_string())
}

/// The `[firewall]` table of the new cluster file. `None` if there are no clients, so that quorate
/// adds no rules to a node that needs none.
///
/// # Errors
/// A sentence about the first entry that is not an address.
pub fn policy(answers: &Answers) -> Result<Option<FirewallPolicy>, String> {
    let mut clients = addresses::networks(answers.clients.addresses.text())?;
    if answers.clients.admits_this_computer {
        clients.extend(own_addresses(answers).into_iter().map(Network::from));
    }
    Ok((!clients.is_empty()).then(|| FirewallPolicy { clients, ..FirewallPolicy::default() }))
}
