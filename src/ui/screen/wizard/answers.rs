//! The wizard's answers, which its pages share.

pub mod access;
pub mod certificates;
pub mod clients;
pub mod draft;
pub mod etcd;
pub mod nodes;

use super::Outcome;

/// The state of each page that asks about a new cluster. An answer survives quitting only if
/// [`draft::Draft`] has it too.
#[derive(Debug, Default)]
pub struct Answers {
    pub nodes: nodes::State,
    /// SSH keys and passwords.
    pub access: access::State,
    pub certificates: certificates::State,
    /// Name, token and data directory.
    pub etcd: etcd::State,
    /// The client addresses that the new cluster's firewalls admit.
    pub clients: clients::State,
    /// Set when the screen closes with `Exit::Done`.
    pub outcome: Option<Outcome>,
}
