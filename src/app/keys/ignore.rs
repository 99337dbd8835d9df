//! Keeps a cluster's keys out of git, also those that the user has yet to put into its folder.

use std::path::Path;

use super::{file_name, is_set_up, local_pairs};
use crate::{
    app::cluster_file::LoadedCluster,
    cluster::url_login::LOGIN_FILE,
    pki::{ca::key_beside, gitignore},
    runtime::mirror_login,
};

/// Completes the `.gitignore` of an older version, or of a clone that came without one.
pub(crate) fn complete(loaded: &LoadedCluster) {
    if loaded.dir().join(LOGIN_FILE).exists()
        && let Err(error) = mirror_login::ignore(loaded.dir())
    {
        tracing::warn!(%error, "failed to write .gitignore");
    }
    if !is_set_up(loaded) {
        return;
    }

    let mut paths: Vec<_> = local_pairs(loaded).into_iter().map(|pair| pair.key).collect();
    paths.extend(loaded.etcd.client_ca.as_deref().map(key_beside));
    for path in &paths {
        let (folder, name) = place(loaded, path);
        // Any other folder is not quorate's to write in, unless git can reach it.
        if folder != loaded.dir() && !folder.ancestors().any(|dir| dir.join(".git").exists()) {
            continue;
        }
        // A read-only folder must not stop the command.
        if let Err(error) = gitignore::cover_keys(folder, [name.as_str()]) {
            tracing::warn!(%error, "failed to write .gitignore");
        }
    }
}

/// The folder whose `.gitignore` lists the file at `path`, and the file's name from there.
pub(super) fn place<'a>(loaded: &'a LoadedCluster, path: &'a Path) -> (&'a Path, String) {
    match path.strip_prefix(loaded.dir()) {
        Ok(below) if below.iter().all(|part| part != "..") => {
            (loaded.dir(), below.to_string_lossy().into_owned())
        }
        _ => (path.parent().unwrap_or(loaded.dir()), file_name(path)),
    }
}
