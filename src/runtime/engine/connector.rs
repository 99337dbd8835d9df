//! The interface through which the engine logs in to nodes.

pub mod ssh;

use std::net::IpAddr;

use super::kept_nodes::KeptNodes;
use crate::{
    cluster::Member,
    logic::findings::Diagnosis,
    runtime::ssh::{
        Cancel, Host,
        connect::{AuthMethod, RootAccess},
        host_keys::shared::MachineKeys,
    },
};

/// A connection to a node.
pub struct Connection {
    pub host: Box<dyn Host>,
    pub user: String,
    pub auth_method: AuthMethod,
    pub root: RootAccess,
}

/// A connection to a node, for requests to its member.
pub struct Tunnel {
    pub host: Box<dyn Host>,
    /// The address at which this computer has reached the node; `None` behind a proxy.
    pub address: Option<IpAddr>,
}

/// What the login for a [`Tunnel`] may ask of the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TunnelLogin {
    /// A login as any other, which may prompt.
    Full,
    /// No prompt, and no sudo.
    Silent,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectFailure {
    /// A lower-case clause, such as "the host key has changed".
    pub reason: String,
    /// The node did not respond, so a retry may succeed.
    pub retryable: bool,
    pub finding: Diagnosis,
}

/// Connects to nodes: over SSH, or to simulated ones in tests.
pub trait Connector: Send + Sync {
    /// Logs in to the member's node.
    ///
    /// # Errors
    /// If the node is unreachable or rejects the login.
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>>;

    /// Logs in to the member's node, in order to reach its ports from there.
    ///
    /// # Errors
    /// As [`Self::connect`].
    fn open_tunnel(&self, member: &Member, _: TunnelLogin) -> Result<Tunnel, Box<ConnectFailure>> {
        Ok(Tunnel { host: self.connect(member, &Cancel::default())?.host, address: None })
    }

    /// The machines through which `members` are reached, with the host keys that logins have verified.
    fn host_keys(&self, _members: &[Member]) -> MachineKeys {
        MachineKeys::new()
    }

    /// Where to keep root shells for later. By default, they last only as long as the result.
    fn kept_nodes(&self) -> KeptNodes {
        KeptNodes::default()
    }
}
