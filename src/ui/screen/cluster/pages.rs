//! The pages about a running cluster.

pub mod backups;
pub mod changes;
pub mod cluster;
pub mod commands;
pub mod connect;
pub mod edit;
