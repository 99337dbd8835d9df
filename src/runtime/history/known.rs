//! Maps the names of previously used clusters to their cluster files.

use std::{
    cmp::Reverse,
    fs,
    io::{self, Read},
    path::{Path, PathBuf},
};

use super::paths::state_dir;
use crate::{
    base::{atomic_file, sanitize},
    cluster::ClusterName,
};

/// `PATH_MAX` on Linux.
const MAX_PATH_BYTES: u64 = 4096;

/// Records the path of a cluster's file.
///
/// # Errors
/// If the state directory cannot be written.
pub fn remember(name: &ClusterName, file: &Path) -> io::Result<()> {
    let dir = state_dir()?.join("clusters");
    fs::create_dir_all(&dir)?;
    atomic_file::write(&dir.join(name.as_str()), file.to_string_lossy().as_bytes())
}

/// Drops a cluster from the list. Its run logs stay.
///
/// # Errors
/// If the state directory cannot be written.
pub fn forget(name: &ClusterName) -> io::Result<()> {
    fs::remove_file(state_dir()?.join("clusters").join(name.as_str()))
}

/// Returns the path of a known cluster's file.
pub fn file_of(name: &str) -> Option<PathBuf> {
    let name: ClusterName = name.parse().ok()?;
    let file = fs::File::open(state_dir().ok()?.join("clusters").join(name.as_str())).ok()?;
    let mut text = String::new();
    file.take(MAX_PATH_BYTES).read_to_string(&mut text).ok()?;
    let path = text.trim_end();
    // quorate never records a path that needs sanitizing, so reject one that does.
    (sanitize::line(path.as_bytes()) == path).then(|| PathBuf::from(path))
}

/// Returns every known cluster with the path of its file, the most recently used first.
pub fn all() -> Vec<(ClusterName, PathBuf)> {
    let Ok(files) = state_dir().and_then(|dir| fs::read_dir(dir.join("clusters"))) else {
        return Vec::new();
    };
    let mut files: Vec<_> = files.flatten().collect();
    files.sort_by_cached_key(|file| {
        (Reverse(file.metadata().and_then(|metadata| metadata.modified()).ok()), file.file_name())
    });
    let names = files.iter().filter_map(|file| file.file_name().to_str()?.parse().ok());
    names.filter_map(|name: ClusterName| Some((name.clone(), file_of(name.as_str())?))).collect()
}
