//! How the engine connects to a node.

pub mod ssh;

use crate::{
    cluster::Member,
    event::Finding,
    ssh::{Cancel, Host, connect::With},
};

/// A connection to a node.
pub struct Connection {
    /// The connection.
    pub host: Box<dyn Host>,
    /// As whom.
    pub user: String,
    /// With what.
    pub with: With,
    /// How root is had.
    pub root: String,
}

/// Why the connection failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectFailure {
    /// As a clause: "the host key has changed".
    pub reason: String,
    /// Trying again may help, because there was no answer.
    pub again: bool,
    /// The finding that explains it.
    pub finding: Finding,
}

/// Connects to nodes: over SSH, or to simulated ones in tests.
pub trait Connector: Send + Sync {
    /// Logs in to that member's node.
    ///
    /// # Errors
    /// If it was not let in.
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>>;
}
