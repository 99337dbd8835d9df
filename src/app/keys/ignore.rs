//! Keeps a cluster's keys out of git, also those that the user has yet to put into its folder.

use std::{
    io,
    path::{Path, PathBuf},
};

use super::{file_name, is_set_up, local_pairs};
use crate::{
    app::cluster_file::LoadedCluster,
    cluster::url_login::LOGIN_FILE,
    pki::{ca::key_beside, gitignore},
    runtime::{after_file, mirror_login},
};

/// Completes the `.gitignore` of an older version, or of a clone that came without one.
pub(crate) fn complete(loaded: &LoadedCluster) {
    if loaded.dir().join(LOGIN_FILE).exists() {
        log_failure(mirror_login::ignore(loaded.dir()));
    }
    if let Some((folder, name)) =
        loaded.cluster.backup.after_file.as_deref().and_then(|path| reachable_place(loaded, path))
    {
        log_failure(after_file::ignore(&folder, &name));
    }
    if is_set_up(loaded) {
        KeyPlaces::of(loaded).cover();
    }
}

/// The [`place`] of each of a cluster's keys.
#[derive(Default)]
pub(crate) struct KeyPlaces(Vec<(PathBuf, String)>);

impl KeyPlaces {
    pub(crate) fn of(loaded: &LoadedCluster) -> Self {
        let mut paths: Vec<_> = local_pairs(loaded).into_iter().map(|pair| pair.key).collect();
        paths.extend(loaded.cluster.etcd.client_ca.as_deref().map(key_beside));
        Self(paths.iter().filter_map(|path| reachable_place(loaded, path)).collect())
    }

    pub(crate) fn cover(&self) {
        for (folder, name) in &self.0 {
            log_failure(gitignore::cover_keys(folder, [name.as_str()]));
        }
    }
}

/// A read-only folder must not stop the command.
fn log_failure(result: io::Result<()>) {
    if let Err(error) = result {
        tracing::warn!(%error, "failed to write .gitignore");
    }
}

/// Any folder but the cluster's is not quorate's to write in, unless git can reach it.
fn reachable_place(loaded: &LoadedCluster, path: &Path) -> Option<(PathBuf, String)> {
    let (folder, name) = place(loaded, path);
    let is_reachable =
        folder == loaded.dir() || folder.ancestors().any(|dir| dir.join(".git").exists());
    is_reachable.then(|| (folder.to_owned(), name))
}

/// The folder whose `.gitignore` lists the file at `path`, and the file's name from there.
pub(crate) fn place<'a>(loaded: &'a LoadedCluster, path: &'a Path) -> (&'a Path, String) {
    match path.strip_prefix(loaded.dir()) {
        Ok(below) if below.iter().all(|part| part != "..") => {
            (loaded.dir(), below.to_string_lossy().into_owned())
        }
        _ => (path.parent().unwrap_or(loaded.dir()), file_name(path)),
    }
}
