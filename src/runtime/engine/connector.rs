//! The interface through which the engine logs in to nodes.

pub mod ssh;

use crate::{
    cluster::Member,
    logic::findings::Diagnosis,
    runtime::ssh::{
        Cancel, Host,
        connect::{AuthMethod, RootAccess},
    },
};

/// A connection to a node.
pub struct Connection {
    pub host: Box<dyn Host>,
    pub user: String,
    pub auth_method: AuthMethod,
    pub root: RootAccess,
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
}
