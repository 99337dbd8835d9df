//! Backups on this computer: takes, verifies, lists and rehearses snapshots.
//!
//! None of this changes the cluster. A restore does, so it is a request to the planner.
//!
//! quorate reads a snapshot's revision and members itself, because `etcdutl snapshot status`
//! accepts damaged files, and this computer may have no etcd.

mod checksum;
mod error;
mod folder;
mod inventory;
mod metadata;
mod nodes;
mod rehearse;
mod retry;
mod snapshot_file;
mod store;
mod stored_key;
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
    stored_key::{StoredKey, read_key},
    take::{Backup, fetch, take},
};

/// What a user who waits for a backup gets to see.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Update {
    Transferred {
        bytes: u64,
        total: u64,
    },
    /// A sentence about a delay, or about its end.
    Notice(String),
}

pub type Progress<'a> = &'a mut dyn FnMut(Update);
