//! The wizard's pages.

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

pages! {
    Answers;
    Welcome => welcome: welcome::Welcome,
    Nodes => nodes: nodes::Nodes,
    HostKeys => host_keys: host_keys::HostKeys,
    Access => access: access::Access,
    Certificates => certificates: certificates::Certificates,
    Etcd => etcd: etcd::Etcd,
    Settings => settings: settings::Settings,
    Clients => clients: clients::Clients,
    Import => import: import::Import,
}
