//! The etcd client. Every HTTPS request that the engine sends to a member goes through here.

pub(super) mod client;
pub(super) mod connection;
pub(crate) mod discover;
mod error;
pub(super) mod gateway_user;
pub mod identity;
pub mod quorum_monitor;

pub use self::error::RequestError;
