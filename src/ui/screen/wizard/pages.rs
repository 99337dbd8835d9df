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
