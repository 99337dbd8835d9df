//! Code that several commands share.

pub(super) mod artifacts;
pub(super) mod backups;
pub(super) mod client_expiry;
pub(super) mod connecting;
pub(super) mod find;
pub(super) mod importing;
pub(super) mod known_clusters;
pub(super) mod launch;
pub(super) mod lock_file;
pub(super) mod machines;
pub(super) mod renewal;
pub(super) mod terminal_table;
pub(super) mod user_files;
