//! A member and the SSH settings for its node.

use std::{net::SocketAddr, path::PathBuf};

use serde::{Deserialize, Serialize};

use super::{Address, MemberName, character};

/// One etcd instance in the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Matches `hostname -s` on the member's node.
    pub name: MemberName,
    /// The address that peers and quorate connect to.
    pub address: Address,
    /// A second address, for clients on another network.
    pub client_address: Option<Address>,
    /// Overrides for the cluster's SSH settings.
    pub login: Login,
    /// The SSH destination, if it differs from `address`: a host name, a `~/.ssh/config` alias or
    /// an IP address.
    pub ssh_host: Option<String>,
}

impl Member {
    /// A member with only the required keys.
    #[must_use]
    pub fn new(name: MemberName, address: Address) -> Self {
        Self { name, address, client_address: None, login: Login::default(), ssh_host: None }
    }

    /// The address that applications connect to.
    #[must_use]
    pub fn address_for_clients(&self) -> Address {
        self.client_address.unwrap_or(self.address)
    }

    /// The SSH destination: `ssh_host` if set, otherwise the address.
    #[must_use]
    pub fn host(&self) -> String {
        self.ssh_host.clone().unwrap_or_else(|| self.address.to_string())
    }

    /// The cluster file's `jump`, if this member is reached through it.
    pub(crate) fn jump_host<'a>(&self, jump: Option<&'a str>) -> Option<&'a str> {
        jump.filter(|jump| self.ssh_host.is_none() && *jump != self.host())
    }
}

/// SSH settings. Unset fields fall back to `~/.ssh/config`, the agent and ssh's defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    pub user: Option<String>,
    /// The TCP port of sshd.
    pub port: Option<u16>,
    /// A private key file.
    pub identity: Option<PathBuf>,
    pub known_hosts: Option<PathBuf>,
}

impl Login {
    /// Creates a login for `user`. An empty string leaves the choice to ssh.
    ///
    /// # Errors
    /// If the user name is invalid. The message follows the words "the user ".
    pub fn of(user: &str) -> Result<Self, String> {
        if user.is_empty() {
            return Ok(Self::default());
        }
        check_user(user).map_err(|why| format!("{user:?} {why}"))?;
        Ok(Self { user: Some(user.to_owned()), ..Self::default() })
    }

    /// Fills unset fields from `other`.
    #[must_use]
    pub fn or(&self, other: &Self) -> Self {
        Self {
            user: self.user.clone().or_else(|| other.user.clone()),
            port: self.port.or(other.port),
            identity: self.identity.clone().or_else(|| other.identity.clone()),
            known_hosts: self.known_hosts.clone().or_else(|| other.known_hosts.clone()),
        }
    }
}

/// Why a user or host name is invalid. The message follows the name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}; {}", self.problem(), self.remedy())]
pub(crate) enum SshNameError {
    HasPort(SocketAddr),
    HasUser,
    LeadingHyphen,
    Character(char),
}

impl SshNameError {
    pub(crate) fn problem(self) -> String {
        match self {
            Self::HasPort(_) => "has a port".to_owned(),
            Self::HasUser => "has a user".to_owned(),
            Self::LeadingHyphen => "starts with '-', which ssh would take as an option".to_owned(),
            Self::Character(ch) => format!("contains {}", character::describe(ch)),
        }
    }

    /// The correction in a cluster file.
    fn remedy(self) -> String {
        match self {
            Self::HasPort(socket) => {
                format!("write only {}, and use ssh_port = {}", socket.ip(), socket.port())
            }
            Self::HasUser => "write only the host, and use ssh_user".to_owned(),
            Self::LeadingHyphen => "start with a letter".to_owned(),
            Self::Character(_) => "use letters, digits and '.', '_', '-'".to_owned(),
        }
    }
}

/// Allows one backslash, for a Windows domain account: `DOMAIN\user`.
pub(super) fn check_user(user: &str) -> Result<(), SshNameError> {
    match user.split_once('\\') {
        Some((domain, name)) if !domain.is_empty() && !name.is_empty() => {
            check_ssh_name(domain, "").and_then(|()| check_ssh_name(name, "@+"))
        }
        _ => check_ssh_name(user, "@+"),
    }
}

/// Allows colons, which IPv6 addresses and ssh's aliases can contain.
pub(crate) fn check_host(host: &str) -> Result<(), SshNameError> {
    if let Ok(socket) = host.parse() {
        return Err(SshNameError::HasPort(socket));
    }
    if host.contains('@') {
        return Err(SshNameError::HasUser);
    }
    check_ssh_name(host, ":")
}

/// Rejects a user or host name that looks like an option or contains shell syntax. `extra_chars`
/// are also allowed.
fn check_ssh_name(name: &str, extra_chars: &str) -> Result<(), SshNameError> {
    let is_allowed =
        |c: char| c.is_ascii_alphanumeric() || "._-".contains(c) || extra_chars.contains(c);
    if name.starts_with('-') {
        return Err(SshNameError::LeadingHyphen);
    }
    name.chars().find(|c| !is_allowed(*c)).map_or(Ok(()), |ch| Err(SshNameError::Character(ch)))
}
