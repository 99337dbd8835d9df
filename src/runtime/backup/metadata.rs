//! The JSON file beside a backup. A stored format: add fields, but never rename them.

use std::{
    fs, io,
    os::unix::fs::{MetadataExt, lchown},
    path::Path,
};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{
    base::{
        atomic_file,
        input_file::{self, FileKind},
    },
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
    /// The file's change time when it did not match `sha256`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damaged_ctime_ns: Option<i64>,
    #[serde(flatten)]
    pub content: SnapshotContent,
}

impl Metadata {
    pub(super) fn read(snapshot: &Path) -> Option<Self> {
        let text =
            input_file::read_text(&snapshot.with_extension("json"), FileKind::METADATA).ok()?;
        serde_json::from_str(&text).ok()
    }

    /// Stores the verdict on the snapshot as it was at `ctime_ns`. The file keeps its mode, its
    /// owner, and the fields of newer versions.
    pub(super) fn store_verdict(
        snapshot: &Path,
        ctime_ns: i64,
        is_damaged: bool,
    ) -> io::Result<()> {
        let path = snapshot.with_extension("json");
        let stat = fs::metadata(&path)?;
        let mut fields: Map<String, Value> =
            serde_json::from_str(&input_file::read_text(&path, FileKind::METADATA)?)?;
        fields.insert("verified_ctime_ns".to_owned(), (!is_damaged).then_some(ctime_ns).into());
        fields.insert("damaged_ctime_ns".to_owned(), is_damaged.then_some(ctime_ns).into());

        atomic_file::rewrite(&path, format!("{:#}\n", Value::from(fields)).as_bytes())?;
        // After a list with sudo, the user still has to read the file.
        lchown(&path, Some(stat.uid()), Some(stat.gid()))
    }
}

/// A file's change time, which unlike its modification time cannot be set.
pub(super) fn changed_ns(stat: &fs::Metadata) -> i64 {
    stat.ctime().saturating_mul(1_000_000_000).saturating_add(stat.ctime_nsec())
}

/// Whether any further change would give the file another change time. That time advances in
/// ticks: at most 10 ms on Linux, and up to two seconds on a file system without fractions.
pub(super) fn is_settled(stat: &fs::Metadata) -> bool {
    let tick_ns = if stat.ctime_nsec() == 0 { 2_000_000_000 } else { 10_000_000 };
    jiff::Timestamp::now().as_nanosecond() - i128::from(changed_ns(stat)) > tick_ns
}
