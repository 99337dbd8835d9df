//! Finds and reads the files that students have handed in, as a learning platform's download unpacks.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, Read},
    path::{Path, PathBuf},
};

use walkdir::WalkDir;

use super::{Result, recordings::RecordingError};
use crate::base::sanitize;

/// A report with all its commands has well under one megabyte.
const MAX_MEGABYTES: u64 = 8;

/// Why a file has no text to verify.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unreadable {
    #[error("failed to read it: {0}")]
    Io(#[from] io::Error),
    #[error("not a regular file")]
    NotRegular,
    #[error("an empty file")]
    Empty,
    #[error("over {MAX_MEGABYTES} MB, which no report is")]
    TooLarge,
    #[error("an archive; unpack it first")]
    Archive,
    #[error("{0}; ask for the Markdown file that quorate has saved")]
    OtherFormat(&'static str),
}

pub(crate) struct Submission {
    pub(crate) path: PathBuf,
    pub(crate) text: Result<String, Unreadable>,
}

/// Each file in `paths` or below them, once. A file is read when its turn comes.
pub(crate) fn collect(paths: &[PathBuf]) -> Result<impl Iterator<Item = Submission>> {
    let mut seen = BTreeSet::new();
    let mut found: Vec<_> = paths.iter().flat_map(|path| walk(path)).collect();
    found.retain(|(path, _)| seen.insert(path.canonicalize().unwrap_or_else(|_| path.clone())));
    if found.is_empty() {
        let names: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
        return Err(RecordingError::NoSubmissions(names.join(", ")).into());
    }
    Ok(found.into_iter().map(|(path, error)| Submission {
        text: error.map_or_else(|| read(&path), |error| Err(error.into())),
        path,
    }))
}

/// The files below `root`, and the folders that cannot be listed. Follows no link to a folder.
fn walk(root: &Path) -> impl Iterator<Item = (PathBuf, Option<io::Error>)> {
    let entries = WalkDir::new(root).sort_by_file_name().into_iter();
    let entries = entries.filter_entry(|entry| {
        entry.depth() == 0 || !is_clutter(&entry.file_name().to_string_lossy())
    });
    entries.filter_map(move |entry| match entry {
        Ok(entry) if entry.file_type().is_dir() || entry.depth() == 0 && root.is_dir() => None,
        Ok(entry) => Some((entry.into_path(), None)),
        Err(error) => {
            let path = error.path().unwrap_or(root).to_owned();
            Some((path, Some(error.into_io_error().unwrap_or_else(|| io::Error::other("a loop")))))
        }
    })
}

/// What systems and editors leave in a folder, and the teacher's own table of marks.
fn is_clutter(name: &str) -> bool {
    const NAMES: [&str; 3] = ["__macosx", "thumbs.db", "desktop.ini"];
    const STARTS: [&str; 2] = [".", "~$"];
    const ENDS: [&str; 7] = ["~", "#", ".bak", ".swp", "zone.identifier", ".csv", ".json"];
    let name = name.to_lowercase();
    NAMES.contains(&name.as_str())
        || STARTS.iter().any(|start| name.starts_with(start))
        || ENDS.iter().any(|end| name.ends_with(end))
}

/// Reads a text file in any common encoding, or says what else it is.
pub(crate) fn read(path: &Path) -> Result<String, Unreadable> {
    // Opening a named pipe would wait for its writer.
    if !fs::metadata(path)?.is_file() {
        return Err(Unreadable::NotRegular);
    }
    let (limit, mut bytes) = (MAX_MEGABYTES * 1_000_000, Vec::new());
    let size = File::open(path)?.take(limit + 1).read_to_end(&mut bytes)?;
    let extension = path.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    let is_document = ["docx", "odt", "pages"].contains(&extension.as_str());
    Err(match bytes.as_slice() {
        [] => Unreadable::Empty,
        [b'%', b'P', b'D', b'F', ..] => Unreadable::OtherFormat("a PDF"),
        _ if is_document || bytes.starts_with(b"{\\rtf") => {
            Unreadable::OtherFormat("a word processor's document")
        }
        [b'P', b'K', 3, 4, ..] | [0x1f, 0x8b, ..] | [b'7', b'z', 0xbc, ..] => Unreadable::Archive,
        _ if size as u64 > limit => Unreadable::TooLarge,
        _ => {
            let text = sanitize::decode(&bytes);
            if !text.trim_end_matches('\0').contains('\0') {
                return Ok(text);
            }
            Unreadable::OtherFormat("not a text file")
        }
    })
}
