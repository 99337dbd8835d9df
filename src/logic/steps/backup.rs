//! The nodes' part in backups, restores and defragmentation.

pub mod compare;
pub mod logins;
pub mod record;
pub mod restore;
pub mod save;
pub mod schedule;
pub(crate) mod shell;
pub mod snapshot;
pub mod status;
pub mod v2;
