//! The pages about a running cluster.

pub(crate) mod backups;
pub(crate) mod changes;
pub(crate) mod commands;
pub(crate) mod connect;
pub(crate) mod dashboard;
pub(crate) mod edits;
pub(crate) mod failure;
pub(crate) mod history;
pub(crate) mod live;
