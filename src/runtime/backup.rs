//! Backups on this computer: takes, verifies, lists and rehearses snapshots.
//!
//! None of this changes the cluster. A restore does, so it is a request to the planner.

mod checksum;
mod error;
mod folder;
mod inventory;
mod metadata;
mod nodes;
mod rehearse;
mod snapshot_file;
mod store;
mod take;

pub use self::{
    error::BackupError,
    folder::Folder,
    inventory::{list, status},
    metadata::Metadata,
    nodes::Nodes,
    rehearse::{Rehearsal, rehearse},
    snapshot_file::open,
    store::default_dir,
    take::{Backup, fetch, take},
};

/// Receives the bytes transferred so far, and the expected total.
pub type Progress<'a> = &'a mut dyn FnMut(u64, u64);
