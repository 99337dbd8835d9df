//! What earlier runs and the backup timer have recorded in a node's state directory.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::cluster::{ClusterId, Digest, MemberId, Token};

/// The cluster file with which a node was last changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileVersion {
    /// Counts the different files that have changed the cluster since its setup.
    pub serial: u64,
    pub digest: Digest,
}

impl FileVersion {
    /// Parses the version recorded on a node.
    #[must_use]
    pub fn parse(line: &str) -> Option<Self> {
        let (serial, digest) = line.split_once(' ')?;
        Some(Self { serial: serial.parse().ok()?, digest: Digest::read(digest)? })
    }
}

/// The last restore or recovery that replaced a node's data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreRecord {
    /// The Unix time of the restore, raised above that of earlier records if clocks disagree.
    pub serial: u64,
    pub token: Token,
    pub cluster: ClusterId,
    /// The IDs that this cluster had before.
    pub replaces: Vec<ClusterId>,
    /// The revision from which the cluster continues, if its etcd can bump the revision.
    pub revision: u64,
    /// The checksum of the snapshot, until the restore is finished.
    pub pending: Option<Digest>,
    /// Members whose data `recover` found to be no newer than the data that it kept.
    pub superseded: BTreeSet<MemberId>,
}

/// The state of a node's backup timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimerState {
    pub due_unix: i64,
    /// Why the last scheduled backup failed.
    pub failure: Option<String>,
}

impl TimerState {
    /// Parses `DUE ok`, `DUE pending` or `DUE failed REASON`.
    #[must_use]
    pub fn parse(line: &str) -> Option<Self> {
        let (due, result) = line.trim_end().split_once(' ')?;
        let failure = result.strip_prefix("failed").map(|reason| reason.trim().to_owned());
        Some(Self { due_unix: due.parse().ok()?, failure })
    }
}
