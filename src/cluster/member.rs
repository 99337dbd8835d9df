//! A member and the SSH settings for its node.

use std::{net::SocketAddr, path::PathBuf};

use serde::{Deserialize, Serialize};

use super::{Address, MemberName, character};

/// One etcd instance in the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Matches `hostname -s` on the member's node.
    pub name: MemberName,
    /// The address that peers and clients connect to.
    pub address: Address,
    /// Overrides for the cluster's SSH settings.
    pub login: Login,
    /// The SSH destination, if it differs from `address`: a host name, a `~/.ssh/config` alias or
    /// an IP address.
    pub ssh_host: Option<String>,
}

impl Member {
    /// The SSH destination: `ssh_host` if set, otherwise the address.
    #[must_use]
    pub fn host(&self) -> String {
        self.ssh_host.clone().unwrap_or_else(|| self.address.to_string())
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

/// Allows one backslash, for a Windows domain account: `DOMAIN\user`.
pub(super) fn check_user(user: &str) -> Result<(), String> {
    match user.split_once('\\') {
        Some((domain, name)) if !domain.is_empty() && !name.is_empty() => {
            check_ssh_name(domain, "").and_then(|()| check_ssh_name(name, "@+"))
        }
        _ => check_ssh_name(user, "@+"),
    }
}

/// Allows colons, which IPv6 addresses and ssh's aliases can contain.
pub(crate) fn check_host(host: &str) -> Result<(), String> {
    if let Ok(socket) = host.parse::<SocketAddr>() {
        let (ip, port) = (socket.ip(), socket.port());
        return Err(format!("has a port; write only {ip}, and use ssh_port = {port}"));
    }
    if host.contains('@') {
        return Err("has a user; write only the host, and use ssh_user".to_owned());
    }
    check_ssh_name(host, ":")
}

/// Rejects a user or host name that looks like an option or contains shell syntax. `extra_chars`
/// are also allowed.
fn check_ssh_name(name: &str, extra_chars: &str) -> Result<(), String> {
    let is_allowed =
        |c: char| c.is_ascii_alphanumeric() || "._-".contains(c) || extra_chars.contains(c);
    if name.starts_with('-') {
        return Err(
            "starts with '-', which ssh would take as an option; start with a letter".to_owned()
        );
    }
    match name.chars().find(|c| !is_allowed(*c)) {
        Some(ch) => Err(format!(
            "contains {}; use letters, digits and '.', '_', '-'",
            character::describe(ch)
        )),
        None => Ok(()),
    }
}
