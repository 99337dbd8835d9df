//! A local lock that allows one run per cluster at a time.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write},
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    time::SystemTime,
};

use rustix::{
    fs::{FlockOperation, flock},
    process::{Pid, test_kill_process},
};

use super::paths::runs_dir;
use crate::cluster::{ClusterName, Digest};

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
pub struct RunLock(File);

impl Drop for RunLock {
    fn drop(&mut self) {
        // A process ID that stays only delays an open Cluster page, until this process ends.
        let _ = self.0.set_len(0);
    }
}

/// Whether a run on this computer is changing a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    Running,
    /// With the time of the last run, if there was one.
    Idle(Option<SystemTime>),
}

/// All sets of practice machines have the same cluster name, so the `--dir` of a further set tells them apart.
fn file_name(practice_dir: Option<&Path>) -> String {
    match practice_dir {
        Some(dir) => format!(".lock-{}", Digest::of(dir.as_os_str().as_bytes()).short()),
        None => ".lock".to_owned(),
    }
}

/// Reads the holder's process ID, because a test of the lock itself could make a run fail to get it.
pub fn activity(cluster: &ClusterName, practice_dir: Option<&Path>) -> Activity {
    let Ok(dir) = runs_dir(cluster) else { return Activity::Idle(None) };
    let path = dir.join(file_name(practice_dir));
    let holder = fs::read_to_string(&path).ok().and_then(|text| text.parse::<u32>().ok());
    let holder = holder.and_then(|id| Pid::from_raw(id.try_into().ok()?));
    if holder.is_some_and(|pid| test_kill_process(pid).is_ok()) {
        return Activity::Running;
    }
    Activity::Idle(fs::metadata(path).and_then(|file| file.modified()).ok())
}

/// Locks the cluster without blocking.
///
/// # Errors
/// If another process has the lock, or the lock file cannot be used.
pub fn acquire(cluster: &ClusterName, practice_dir: Option<&Path>) -> Result<RunLock, LockError> {
    let io = |path: &PathBuf, error| LockError::Io { path: path.clone(), error };
    let dir =
        runs_dir(cluster).map_err(|error| io(&PathBuf::from("the state directory"), error))?;
    fs::create_dir_all(&dir).map_err(|error| io(&dir, error))?;
    let path = dir.join(file_name(practice_dir));
    let file = OpenOptions::new().create(true).truncate(false).write(true).open(&path);
    let file = file.map_err(|error| io(&path, error))?;
    match flock(&file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => {
            // The lock works without the ID, even on a full disk.
            let _ = file.set_len(0).and_then(|()| write!(&file, "{}", std::process::id()));
            Ok(RunLock(file))
        }
        Err(rustix::io::Errno::WOULDBLOCK) => Err(LockError::Busy(cluster.clone())),
        Err(error) => Err(io(&path, error.into())),
    }
}
