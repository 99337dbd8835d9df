//! A machine as the user has given it, and the member names that follow from a host name.

use super::SshTarget;
pub(super) use crate::cluster::name::short_name;
use crate::cluster::{
    Address, Login, MemberName,
    name::{GivenName, distinct_names},
};

const NEUTRAL_PREFIX: &str = "member-";

/// Nothing in it has been looked up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    /// The destination for ssh: an address, an alias or a DNS name.
    pub host: String,
    /// Paths are as typed.
    pub login: Login,
    /// `None` unless the user has given a name.
    pub name: Option<MemberName>,
    /// The given name as it was written, which ssh may know: `n1.lab.example` for `n1`.
    pub alias: Option<String>,
    /// The address for the other members. `None` if it has to be looked up or asked for.
    pub address: Option<Address>,
}

impl Machine {
    /// The destination for ssh, unless that is the member's address.
    pub fn ssh_host(&self) -> Option<String> {
        let is_address = self.address.is_some() && self.host.parse().ok() == self.address;
        (!is_address).then(|| self.host.clone())
    }

    pub fn ssh_target(&self) -> SshTarget {
        SshTarget { host: self.ssh_host(), login: self.login.clone() }
    }

    /// The best name without a login: the given one, or else that of the SSH host.
    pub fn suggested_name(&self) -> Option<MemberName> {
        self.name.clone().or_else(|| member_name(&self.host))
    }
}

/// `pg-node-01` for `PG_Node_01.example.org`. `None` for an address, and for `localhost`.
pub fn member_name(host: &str) -> Option<MemberName> {
    MemberName::derive(host).filter(|name| !is_address(host) && name.as_str() != "localhost")
}

/// The name of the `n`th member, if its machine has no name that can be used.
pub fn neutral_name(n: usize) -> Option<MemberName> {
    format!("{NEUTRAL_PREFIX}{n}").parse().ok()
}

pub fn is_neutral_name(name: &MemberName) -> bool {
    name.as_str().strip_prefix(NEUTRAL_PREFIX).is_some_and(|n| n.parse::<usize>().is_ok())
}

/// A different, valid name for each of `names`. Those that resemble each other get their number.
pub(super) fn numbered_names<'a>(names: impl Iterator<Item = &'a str>) -> Vec<MemberName> {
    let numbered: Vec<_> = names.zip(1_usize..).map(|(name, n)| (name, n.to_string())).collect();
    let given: Vec<_> = numbered.iter().map(|(name, place)| GivenName { name, place }).collect();
    distinct_names(&given)
}

pub(super) fn is_address(text: &str) -> bool {
    text.parse::<std::net::IpAddr>().is_ok()
}
