//! Writes an imported cluster's folder, and copies its keys if the user agreed.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use super::{Discovery, ImportError};
use crate::{
    base::{
        atomic_file, file_set,
        input_file::{self, FileKind},
    },
    pki::gitignore,
    runtime::{
        after_file,
        engine::Connector,
        fetch,
        history::cluster_lock::{self, ClusterLock, LockOwner, LockedMember},
    },
};

/// Writes the cluster file, its lock and the certificates. Never replaces a file, but the same import
/// can be repeated, to add the keys. They are copied only with a `key_connector`.
///
/// # Errors
/// If a file is in the way or cannot be written, or a key cannot be copied.
pub fn save(
    found: &Discovery,
    file: &Path,
    key_connector: Option<&dyn Connector>,
) -> Result<(), ImportError> {
    let failed = |path: &Path| {
        let path = path.to_owned();
        move |error: io::Error| ImportError::Io { path, error }
    };
    let dir = file.parent().unwrap_or(Path::new("."));
    let text = found.text();
    let lock_path = cluster_lock::lock_path(file);

    if file.exists()
        && input_file::read(file, FileKind::CLUSTER).map_err(failed(file))? != text.as_bytes()
    {
        return Err(ImportError::Exists(PathBuf::from(file)));
    }
    let lock = cluster_lock::read(file).map_err(failed(&lock_path))?;
    if lock.as_ref().is_some_and(|lock| lock.cluster != found.running.cluster) {
        return Err(ImportError::Exists(lock_path));
    }
    let after_path = dir.join(after_file::NAME);
    if let Some(command) = found.after_command()
        && after_path.exists()
        && after_file::read(&after_path).map_err(failed(&after_path))? != *command
    {
        return Err(ImportError::OtherCommand(after_path));
    }

    let set = match key_connector {
        Some(ssh) => fetch::with_keys(&found.certificates, &found.keys, ssh, &found.cluster.login)?,
        None => fetch::without_keys(&found.certificates),
    };
    fs::create_dir_all(dir).map_err(failed(dir))?;
    gitignore::cover_keys(dir, set.keys()).map_err(failed(dir))?;
    file_set::finish(dir);
    set.missing_in(dir).write_set(dir)?;
    if let Some(command) = found.after_command() {
        after_file::save(dir, command).map_err(failed(&after_path))?;
    }

    // Without the lock, the file could be mistaken for a new cluster, so the file comes last.
    if lock.is_none() {
        cluster_lock::write(file, Some(&new_lock(found))).map_err(failed(&lock_path))?;
    }
    atomic_file::write(file, text.as_bytes()).map_err(failed(file))
}

fn new_lock(found: &Discovery) -> ClusterLock {
    let members = found.running.members.iter().cloned().map(LockedMember::from).collect();
    let mut lock = ClusterLock::new(found.running.cluster, members);
    lock.owner = Some(LockOwner::from(&found.cluster));
    lock.index = found.running.index;
    lock.lacks_certificates = found.certificates.is_empty();
    lock.has_unknown_clients = !lock.lacks_certificates;
    lock.client_listeners.clone_from(&found.client_listeners);

    // The file describes the nodes as they are, so it has seen every earlier run.
    lock.serial = found.applied.as_ref().map(|file| file.serial);
    lock.digest = found.applied.as_ref().map(|file| file.digest.to_string());
    lock
}
