//! A verified snapshot file on this computer.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{
    cluster::{ClusterId, EtcdVersion, MemberId},
    logic::{script::LocalFile, survey::authentication::Authentication},
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    /// The digest is that of the database: in a snapshot, the checksum at the end of the file.
    pub file: LocalFile,
    pub content: SnapshotContent,
    /// `None`: that part of the database cannot be read.
    pub authentication: Option<Authentication>,
    /// Known only from the metadata file beside the snapshot, like `taken_unix`.
    pub cluster: Option<ClusterId>,
    pub taken_unix: Option<i64>,
}

/// Whether a file of this size lacks a snapshot's checksum, as `member/snap/db` does. A database
/// consists of whole pages, and etcd tells the two apart in the same way.
pub fn is_database_copy(bytes: u64) -> bool {
    bytes > 0 && bytes.is_multiple_of(512)
}

/// The state that is stored in a snapshot's database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotContent {
    pub revision: u64,
    /// The cluster version, whose patch number is always 0.
    pub version: Option<EtcdVersion>,
    pub members: Vec<SnapshotMember>,
    pub alarms: BTreeSet<Alarm>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotMember {
    pub id: MemberId,
    pub name: String,
    pub peer_urls: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Alarm {
    NoSpace,
    Corrupt,
}
