//! Locates quorate's XDG state directory.

use std::{env, io, path::PathBuf};

use directories::BaseDirs;

use crate::cluster::ClusterName;

/// The environment variable that overrides the state directory.
pub const STATE_DIR_ENV: &str = "QUORATE_STATE";

/// Returns the state directory, which may not exist yet.
///
/// # Errors
/// If neither [`STATE_DIR_ENV`] nor a home directory is known.
pub fn state_dir() -> io::Result<PathBuf> {
    if let Some(dir) = env::var_os(STATE_DIR_ENV).filter(|dir| !dir.is_empty()) {
        return Ok(dir.into());
    }
    let dirs = BaseDirs::new().ok_or_else(|| {
        io::Error::other(format!("no home directory found; set {STATE_DIR_ENV} to a folder"))
    })?;
    // A system without a state directory of its own, such as macOS, gets XDG's default.
    let default = dirs.home_dir().join(".local/state");
    Ok(dirs.state_dir().unwrap_or(&default).join("quorate"))
}

/// The folder with a cluster's run logs and its lock.
pub(super) fn runs_dir(cluster: &ClusterName) -> io::Result<PathBuf> {
    Ok(state_dir()?.join("runs").join(cluster.as_str()))
}
