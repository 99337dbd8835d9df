//! The JSON file beside a backup. A stored format: add fields, but never rename them.

use std::{fs, os::unix::fs::MetadataExt, path::Path};

use serde::{Deserialize, Serialize};

use crate::{
    base::input_file::{self, FileKind},
    cluster::{ClusterId, ClusterName, Digest, EtcdVersion, MemberName},
    logic::steps::backup::{compare::Agreement, snapshot::SnapshotContent},
};

pub(super) const FORMAT: u32 = 1;

/// The content of `NAME.json`. The optional fields are unknown for a file that a node saved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metadata {
    pub format: u32,
    pub cluster: ClusterName,
    pub cluster_id: Option<ClusterId>,
    pub node: MemberName,
    pub etcd_version: Option<EtcdVersion>,
    pub taken_unix: i64,
    /// Whether the member was known to be up to date.
    pub quorum: Option<bool>,
    /// How the member's data compared with the other members' data.
    pub agreement: Option<Agreement>,
    pub bytes: u64,
    /// The checksum at the end of the snapshot, which covers the rest of the file.
    pub sha256: Digest,
    /// The member served the v2 API, whose keys are in no snapshot.
    #[serde(default)]
    pub lacks_v2_keys: bool,
    /// The file's change time when it was verified. While that stays the same, so does the content.
    pub verified_ctime_ns: Option<i64>,
    #[serde(flatten)]
    pub content: SnapshotContent,
}

impl Metadata {
    pub(super) fn read(snapshot: &Path) -> Option<Self> {
        let text =
            input_file::read_text(&snapshot.with_extension("json"), FileKind::METADATA).ok()?;
        serde_json::from_str(&text).ok()
    }
}

/// A file's change time, which unlike its modification time cannot be set.
pub(super) fn changed_ns(stat: &fs::Metadata) -> i64 {
    stat.ctime().saturating_mul(1_000_000_000).saturating_add(stat.ctime_nsec())
}
