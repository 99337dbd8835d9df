//! The wizard's pages. A new question gets a constant and a row here, and its place in `order`.

pub mod access;
pub mod certificates;
pub mod clients;
pub mod etcd;
pub mod host_keys;
pub mod import;
pub mod nodes;
pub mod settings;
pub mod welcome;

use super::Answers;
use crate::ui::screen::frame::{Page, PageId, pages};

/// A saved draft stores the name of its page, in lower case.
impl PageId {
    /// The members' names and addresses, tested as the user types.
    pub const NODES: Self = Self::Question("Nodes");
    /// The host keys to accept or compare.
    pub const HOST_KEYS: Self = Self::Question("HostKeys");
    /// The SSH user and password.
    pub const ACCESS: Self = Self::Question("Access");
    /// Where the members' certificates come from.
    pub const CERTIFICATES: Self = Self::Question("Certificates");
    /// What the cluster is for, and the settings that follow from that.
    pub const ETCD: Self = Self::Question("Etcd");
    /// The form for the cluster's name, token, data directory, etcd version and backups.
    pub const SETTINGS: Self = Self::Question("Settings");
    /// The machines that the nodes' firewalls admit, if they have any.
    pub const CLIENTS: Self = Self::Question("Clients");
}

pages! {
    Answers;
    Welcome => welcome: welcome::Welcome,
    NODES => nodes: nodes::Nodes,
    HOST_KEYS => host_keys: host_keys::HostKeys,
    ACCESS => access: access::Access,
    CERTIFICATES => certificates: certificates::Certificates,
    ETCD => etcd: etcd::Etcd,
    SETTINGS => settings: settings::Settings,
    CLIENTS => clients: clients::Clients,
    Import => import: import::Import,
}
