//! The JSON file beside a backup. A stored format: add fields, but never rename them.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

use serde::{Deserialize, Serialize};

use crate::{
    cluster::{ClusterId, ClusterName, Digest, EtcdVersion, MemberName},
    steps::backup::snapshot::SnapshotContent,
};

pub(super) const FORMAT: u32 = 1;
const MAX_METADATA_BYTES: u64 = 1 << 20;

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
    pub bytes: u64,
    /// The checksum at the end of the snapshot, which covers the rest of the file.
    pub sha256: Digest,
    #[serde(flatten)]
    pub content: SnapshotContent,
}

impl Metadata {
    pub(super) fn read(snapshot: &Path) -> Option<Self> {
        let file = File::open(snapshot.with_extension("json")).ok()?;
        serde_json::from_reader(io::BufReader::new(file).take(MAX_METADATA_BYTES)).ok()
    }
}
