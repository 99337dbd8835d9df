//! Code that several commands share.

pub(super) mod artifacts;
pub(super) mod find;
pub(super) mod known_clusters;
pub(super) mod lock_file;
