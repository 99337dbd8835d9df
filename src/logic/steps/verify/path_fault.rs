//! Why a member cannot reach another.

use std::fmt;

use crate::{
    cluster::MemberName,
    logic::findings::{Diagnosis, Key, Variant, values},
};

/// The run log has only its message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PathFault {
    /// The connection was refused: nothing listens there, or a firewall rejects it.
    Refused(u16),
    /// The connection timed out.
    Timeout(u16),
    /// Small packets get through, large ones do not.
    LargePackets(u16),
    /// Another machine has answered with an ICMP error, such as "no route to host".
    Rejected(u16, String),
    /// The connecting node's own routes or rules have caused this error, or its lack of resources.
    Unopened(u16, String),
    /// Any other error, as a lowercase clause.
    Other(String),
}

impl PathFault {
    /// Gives a `path` finding the cause and remedy of this fault.
    pub fn explain(&self, finding: Diagnosis, target: &MemberName) -> Diagnosis {
        let (variant, port) = match self {
            Self::Refused(port) => (Variant::PATH_REFUSED, port),
            Self::Timeout(port) => (Variant::PATH_TIMEOUT, port),
            Self::LargePackets(port) => (Variant::PATH_MTU, port),
            // This finding's `target` is the node that cannot connect.
            Self::Rejected(port, _) if finding.is(Key::PATH_OUTBOUND) => {
                (Variant::PATH_REJECTED_BY_ALL, port)
            }
            Self::Rejected(port, _) => (Variant::PATH_REJECTED, port),
            Self::Unopened(port, _) => (Variant::PATH_UNOPENED, port),
            Self::Other(_) => return finding,
        };
        finding.with_variant(variant, values!(target = target, port = port))
    }
}

impl fmt::Display for PathFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused(port) => write!(f, "connection refused on port {port}"),
            Self::Timeout(port) => write!(f, "no answer on port {port}"),
            Self::LargePackets(port) => {
                write!(f, "on port {port}, small packets get through, large ones do not")
            }
            Self::Rejected(port, error) => write!(f, "connection rejected on port {port}: {error}"),
            Self::Unopened(port, error) => write!(f, "port {port} cannot be opened: {error}"),
            Self::Other(text) => f.write_str(text),
        }
    }
}
