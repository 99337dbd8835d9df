//! Requests to etcd members.

pub(super) mod client;
pub(super) mod discover;
pub mod identity;
pub mod quorum_monitor;
