//! A local lock that allows one run per cluster at a time.

use std::{
    fs::{self, File, OpenOptions},
    io,
    path::PathBuf,
};

use rustix::fs::{FlockOperation, flock};

use super::paths::state_dir;
use crate::cluster::ClusterName;

/// The lock cannot be acquired. Messages need no prefix.
#[derive(Debug, thiserror::Error)]
pub enum LockError {
    /// Another process has the lock.
    #[error(
        "quorate is already running for {0} on this computer; wait for it to finish, or stop it"
    )]
    Busy(ClusterName),
    /// The state directory cannot be used.
    #[error("failed to lock {}: {error}", path.display())]
    Io { path: PathBuf, error: io::Error },
}

/// A guard for the duration of a run. The kernel releases the lock however the process exits.
#[derive(Debug)]
pub struct RunLock(#[expect(dead_code, reason = "it locks by being open")] File);

/// Locks the cluster without blocking.
///
/// # Errors
/// If another process has the lock, or the lock file cannot be used.
pub fn acquire(cluster: &ClusterName) -> Result<RunLock, LockError> {
    let path = state_dir().map(|dir| dir.join("runs").join(cluster.as_str()));
    let io = |path: &PathBuf, error| LockError::Io { path: path.clone(), error };
    let dir = path.map_err(|error| io(&PathBuf::from("the state directory"), error))?;
    fs::create_dir_all(&dir).map_err(|error| io(&dir, error))?;
    let path = dir.join(".lock");
    let file = OpenOptions::new().create(true).truncate(false).write(true).open(&path);
    let file = file.map_err(|error| io(&path, error))?;
    match flock(&file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(RunLock(file)),
        Err(rustix::io::Errno::WOULDBLOCK) => Err(LockError::Busy(cluster.clone())),
        Err(error) => Err(io(&path, error.into())),
    }
}
