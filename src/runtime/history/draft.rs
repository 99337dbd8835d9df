//! Saves the answers of an unfinished wizard for next time. There is at most one draft, and it
//! contains no secrets.

use std::{
    fs,
    io::{self, Read},
    path::PathBuf,
};

use serde_json::Value;

use super::{migrate, paths::state_dir};
use crate::base::{atomic_file, sanitize};

/// The version of the drafts that this release writes.
pub const VERSION: u32 = 2;
/// Far larger than any real draft.
const MAX_DRAFT_BYTES: u64 = 1 << 20;

fn draft_path() -> io::Result<PathBuf> {
    state_dir().map(|dir| dir.join("wizard.json"))
}

/// Saves the draft, replacing the previous one.
///
/// # Errors
/// If the state directory cannot be written.
pub fn save(text: &str) -> io::Result<()> {
    let path = draft_path()?;
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir)?;
    }
    atomic_file::write(&path, text.as_bytes())
}

/// Loads the saved draft, if any: sanitized, and in today's format.
pub fn load() -> Option<Value> {
    let mut text = String::new();
    fs::File::open(draft_path().ok()?)
        .ok()?
        .take(MAX_DRAFT_BYTES)
        .read_to_string(&mut text)
        .ok()?;
    serde_json::from_str(&text).map(sanitize::json).map(migrate::draft::upgrade).ok()
}

/// Deletes the saved draft.
///
/// # Errors
/// If the draft exists and cannot be removed.
pub fn delete() -> io::Result<()> {
    match fs::remove_file(draft_path()?) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
