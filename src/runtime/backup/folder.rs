//! Gives a run the folder of backups, for the snapshots that pass through this computer.

use std::{
    collections::BTreeMap,
    error::Error,
    path::PathBuf,
    sync::{Mutex, PoisonError},
};

use super::{Update, snapshot_file::open, take::fetch_from};
use crate::{
    cluster::ClusterName,
    logic::script::LocalFile,
    runtime::engine::{Node, config::BackupFolder},
};

pub struct Folder {
    cluster: ClusterName,
    dir: PathBuf,
    /// Keyed by the path on the node.
    fetched: Mutex<BTreeMap<String, LocalFile>>,
}

impl Folder {
    pub fn new(cluster: ClusterName, dir: PathBuf) -> Self {
        Self { cluster, dir, fetched: Mutex::default() }
    }
}

impl BackupFolder for Folder {
    fn fetch(
        &self,
        node: &mut Node,
        path: &str,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<LocalFile, Box<dyn Error + Send + Sync>> {
        let fetched = || self.fetched.lock().unwrap_or_else(PoisonError::into_inner);
        fetched().remove(path);
        let backup = fetch_from(node, &self.cluster, path, &self.dir, &mut |update| {
            if let Update::Transferred { bytes, total } = update {
                progress(bytes, total);
            }
        });
        let file = match backup {
            // The engine knows this type, and tells a lost connection from other failures.
            Err(super::BackupError::Node(error)) => return Err(error.into()),
            other => open(&other?.path)?.file,
        };
        fetched().insert(path.to_owned(), file.clone());
        Ok(file)
    }

    fn fetched(&self, path: &str) -> Option<LocalFile> {
        self.fetched.lock().unwrap_or_else(PoisonError::into_inner).get(path).cloned()
    }
}
