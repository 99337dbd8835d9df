//! Locates quorate's XDG state directory.

use std::{env, io, path::PathBuf};

use directories::ProjectDirs;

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
    let dirs = ProjectDirs::from("", "", "quorate");
    dirs.and_then(|dirs| dirs.state_dir().map(ToOwned::to_owned)).ok_or_else(|| {
        io::Error::other(format!("no home directory found; set {STATE_DIR_ENV} to a folder"))
    })
}
