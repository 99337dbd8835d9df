//! Notices when a cluster's files change, or another run on this computer has changed the cluster.

use std::collections::BTreeSet;

use super::{
    Result,
    cluster_file::{self, LoadedCluster},
    launch::watch_config,
};
use crate::{
    base::input_file::{self, FileKind},
    cluster::Digest,
    pki::{client::Client, root_user},
    runtime::history::{
        cluster_lock,
        lock::{self, Activity},
    },
};

#[derive(Default)]
pub(crate) struct FolderWatch {
    first: Option<Fingerprint>,
    previous: Option<Fingerprint>,
}

#[derive(Clone, PartialEq, Eq)]
struct Fingerprint {
    /// `None` for a file that cannot be read.
    files: Vec<Option<Digest>>,
    runs: Activity,
}

impl FolderWatch {
    /// Whether the folder differs from that of the first call. A change counts once two calls agree,
    /// because an editor, git or a run writes one file after another.
    ///
    /// # Errors
    /// If the folder has changed, and cannot be used.
    pub(crate) fn has_changed(&mut self, loaded: &LoadedCluster) -> Result<bool> {
        let now = Fingerprint::of(loaded);
        let is_settled = self.previous.as_ref() == Some(&now) && now.runs != Activity::Running;
        let differs = *self.first.get_or_insert_with(|| now.clone()) != now;
        self.previous = Some(now);
        if !differs || !is_settled {
            return Ok(false);
        }

        watch_config(&read_again(loaded)?)?;
        Ok(true)
    }
}

/// The cluster as its file describes it now.
pub(crate) fn read_again(loaded: &LoadedCluster) -> Result<LoadedCluster> {
    Ok(loaded.with_files_of(cluster_file::read(&loaded.file)?))
}

impl Fingerprint {
    fn of(loaded: &LoadedCluster) -> Self {
        let cluster = &loaded.cluster;
        let [operator, _] = Client::Operator.pair(cluster);
        let [root_user, _] = root_user::pair(cluster);
        let lock = cluster_lock::lock_path(&loaded.file);
        let mut paths = BTreeSet::from([
            loaded.file.clone(),
            lock,
            cluster.tls.ca.clone(),
            operator,
            root_user,
        ]);
        paths.extend(loaded.cluster.etcd.client_ca.clone());
        paths.extend(loaded.cluster.backup.after_file.clone());
        paths.extend(cluster.members.iter().map(|member| cluster.tls.cert_of(&member.name)));

        let contents = paths.iter().map(|path| input_file::read(path, FileKind::METADATA).ok());
        let files = contents.map(|content| Some(Digest::of(&content?))).collect();
        Self { files, runs: lock::activity(&cluster.name, loaded.custom_practice_dir().as_deref()) }
    }
}
