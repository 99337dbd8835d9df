//! Requests to etcd members.

pub(super) mod client;
pub(super) mod discover;
mod error;
pub mod identity;
pub mod quorum_monitor;

pub use self::error::NoAnswer;
