//! Reads one key from a snapshot, on this computer. That needs no etcd, and none of its users.
//!
//! The bucket `key` has an entry for each write since the last compaction, in the order of their
//! revisions (etcd's `server/storage/mvcc`).

use std::collections::BTreeMap;

use super::error::BackupError;
use crate::{
    base::{
        bolt::Database,
        input_file::{self, FileKind},
        protobuf::{Field, decode_message},
    },
    logic::steps::backup::snapshot::Snapshot,
};

/// The length of an entry's key. One more byte marks a deletion.
const REVISION_BYTES: usize = 17;
/// The fields of `mvccpb.KeyValue`.
const KEY_FIELD: u64 = 1;
const VALUE_FIELD: u64 = 5;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoredKey {
    Value(Vec<u8>),
    /// The key did not exist when the snapshot was taken. These keys begin with it, and did.
    Absent {
        longer_keys: Vec<Vec<u8>>,
    },
}

/// Returns what `key` was when the snapshot was taken.
///
/// # Errors
/// If the file or its keys cannot be read.
pub fn read_key(snapshot: &Snapshot, key: &[u8]) -> Result<StoredKey, BackupError> {
    let path = &snapshot.file.path;
    let file = input_file::open(path, FileKind::SNAPSHOT).map_err(BackupError::io(path))?;
    Database::open(&file).and_then(|database| find(&database, key)).ok_or_else(|| {
        let problem = "has keys that cannot be read; use another backup".to_owned();
        BackupError::Invalid { path: path.clone(), problem }
    })
}

fn find(database: &Database<'_>, wanted: &[u8]) -> Option<StoredKey> {
    let mut value = None;
    // For each key that begins with `wanted`: whether its last write was a put.
    let mut exists = BTreeMap::new();
    database.scan_back(database.bucket("key")?, |revision, write| {
        let fields = decode_message(write);
        let key = bytes_of(&fields, KEY_FIELD);
        if key.starts_with(wanted) {
            let is_put = revision.len() == REVISION_BYTES;
            if *exists.entry(key.to_vec()).or_insert(is_put) && key == wanted {
                value = Some(bytes_of(&fields, VALUE_FIELD).to_vec());
            }
        }
        value.is_none()
    })?;

    exists.retain(|_, exists| *exists);
    let absent = || StoredKey::Absent { longer_keys: exists.into_keys().collect() };
    Some(value.map_or_else(absent, StoredKey::Value))
}

/// Protobuf leaves out a field that is empty.
fn bytes_of<'a>(fields: &[(u64, Field<'a>)], wanted: u64) -> &'a [u8] {
    let found = fields.iter().find_map(|(number, field)| match field {
        Field::Bytes(bytes) if *number == wanted => Some(*bytes),
        _ => None,
    });
    found.unwrap_or_default()
}
