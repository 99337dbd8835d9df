//! Remedies that fix a failed node by copying from another one.

use serde::{Deserialize, Serialize};

use crate::cluster::MemberName;

/// A fix that copies data from the node `from`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Remedy {
    /// Copy the etcd packages, and install them offline.
    Packages {
        from: MemberName,
        /// The total size of the packages.
        bytes: u64,
    },
    /// Copy a file that is the same on all other nodes.
    File {
        from: MemberName,
        /// The path on both nodes.
        path: String,
        /// The owner, group and mode: `root:root 644`.
        owner: String,
        /// The file's content, with passwords redacted.
        lines: Vec<String>,
    },
}

impl Remedy {
    /// The label shown to the user: "Copy packages from icc-etcd-1".
    #[must_use]
    pub fn title(&self) -> String {
        match self {
            Self::Packages { from, .. } => format!("Copy packages from {from}"),
            Self::File { from, path, .. } => {
                format!("Copy {} from {from}", path.rsplit('/').next().unwrap_or(path))
            }
        }
    }

    /// A note on what the remedy involves: "13 MB over SSH, checked against apt".
    #[must_use]
    pub fn cost(&self) -> String {
        match self {
            Self::Packages { bytes, .. } => {
                let megabytes = (bytes + 500_000) / 1_000_000;
                format!("{megabytes} MB over SSH, checked against apt")
            }
            Self::File { .. } => "shows the file and asks first".to_owned(),
        }
    }
}
