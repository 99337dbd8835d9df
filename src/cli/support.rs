//! Code that several commands share.

pub(super) mod artifacts;
pub(super) mod backups;
pub(super) mod find;
pub(super) mod known_clusters;
pub(super) mod launch;
pub(super) mod lock_file;
pub(super) mod machines;
pub(super) mod terminal_table;
pub(super) mod user_files;
