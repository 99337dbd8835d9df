//! Finds and reads the files that students have handed in, as a learning platform's download unpacks.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
};

use walkdir::WalkDir;

use super::{Result, recordings::RecordingError};
use crate::base::{
    input_file::{self, FileKind},
    sanitize::{self, Comments, NotText},
};

/// Enough for the signature of each format that is recognized.
const SIGNATURE_BYTES: u64 = 8;

/// Why a file has no text to verify.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unreadable {
    #[error("failed to read it: {0}")]
    Io(#[from] io::Error),
    #[error(transparent)]
    NotText(#[from] NotText),
    #[error("an empty file")]
    Empty,
    #[error("an archive; unpack it first")]
    Archive,
    #[error("{0}; ask for the Markdown file that quorate has saved")]
    OtherFormat(&'static str),
}

pub(crate) struct Submission {
    pub(crate) path: PathBuf,
    pub(crate) text: Result<String, Unreadable>,
}

/// Why a file or a folder is not read.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(crate) enum SkipReason {
    #[error("left by a file manager")]
    System,
    #[error("hidden")]
    Hidden,
    #[error("an editor's backup")]
    Backup,
    #[error("CSV or JSON, such as a table of marks")]
    Table,
    #[error("an empty folder")]
    EmptyFolder,
}

/// Everything in some paths or below them, once. A link to a folder counts as a file.
#[derive(Default)]
pub(crate) struct Listing {
    roots: Vec<PathBuf>,
    /// The files, and the folders that cannot be listed.
    found: Vec<(PathBuf, Option<io::Error>)>,
    pub(crate) skipped: Vec<(PathBuf, SkipReason)>,
}

impl Listing {
    pub(crate) fn of(roots: &[PathBuf]) -> Self {
        let mut listing = Self { roots: roots.to_vec(), ..Self::default() };
        for root in roots {
            listing.walk(root);
        }

        let mut seen = BTreeSet::new();
        listing.found.retain(|(path, _)| seen.insert(location(path)));
        listing.skipped.retain(|(path, _)| seen.insert(location(path)));
        listing
    }

    /// Reads each file when its turn comes.
    pub(crate) fn read(self) -> Result<impl Iterator<Item = Submission>> {
        if self.found.is_empty() {
            let names: Vec<_> = self.roots.iter().map(|path| path.display().to_string()).collect();
            return Err(RecordingError::NoSubmissions(names.join(", ")).into());
        }
        Ok(self.found.into_iter().map(|(path, error)| Submission {
            text: error.map_or_else(|| read(&path), |error| Err(error.into())),
            path,
        }))
    }

    fn walk(&mut self, root: &Path) {
        let mut entries = WalkDir::new(root).sort_by_file_name().into_iter();
        while let Some(entry) = entries.next() {
            let entry = match entry {
                Ok(entry) => entry,
                Err(error) => {
                    let path = error.path().unwrap_or(root).to_owned();
                    let error = error.into_io_error().unwrap_or_else(|| io::Error::other("a loop"));
                    self.found.push((path, Some(error)));
                    continue;
                }
            };

            let is_root = entry.depth() == 0;
            let is_folder = entry.file_type().is_dir() || (is_root && root.is_dir());
            if !is_root && let Some(reason) = skip_reason(&entry.file_name().to_string_lossy()) {
                if is_folder {
                    entries.skip_current_dir();
                }
                self.skipped.push((entry.path().to_owned(), reason));
            } else if !is_folder {
                self.found.push((entry.into_path(), None));
            } else if fs::read_dir(entry.path()).is_ok_and(|mut files| files.next().is_none()) {
                self.skipped.push((entry.into_path(), SkipReason::EmptyFolder));
            }
        }
    }
}

/// Resolves only the folder, because a link to another student's file is a submission of its own.
fn location(path: &Path) -> PathBuf {
    let path = Path::new(".").join(path);
    let folder = path.parent().and_then(|folder| folder.canonicalize().ok());
    let resolved = folder.zip(path.file_name()).map(|(folder, name)| folder.join(name));
    resolved.unwrap_or(path)
}

fn skip_reason(name: &str) -> Option<SkipReason> {
    let name = name.to_lowercase();
    let ends_with = |ends: &[&str]| ends.iter().any(|end| name.ends_with(end));

    if ends_with(&["__macosx", ".ds_store", "thumbs.db", "desktop.ini", "zone.identifier"]) {
        Some(SkipReason::System)
    } else if name.starts_with("~$") || ends_with(&["~", "#", ".bak", ".swp"]) {
        Some(SkipReason::Backup)
    } else if name.starts_with('.') {
        Some(SkipReason::Hidden)
    } else if ends_with(&[".csv", ".json"]) {
        Some(SkipReason::Table)
    } else {
        None
    }
}

/// Reads a text file, or says what else it is.
pub(crate) fn read(path: &Path) -> Result<String, Unreadable> {
    let bytes = input_file::read_start(path, SIGNATURE_BYTES)?;
    let extension = path.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    let is_document = ["docx", "odt", "pages"].contains(&extension.as_str());

    Err(match bytes.as_slice() {
        [] => Unreadable::Empty,
        [b'%', b'P', b'D', b'F', ..] => Unreadable::OtherFormat("a PDF"),
        _ if is_document || bytes.starts_with(b"{\\rtf") => {
            Unreadable::OtherFormat("a word processor's document")
        }
        [b'P', b'K', 3, 4, ..] | [0x1f, 0x8b, ..] | [b'7', b'z', 0xbc, ..] => Unreadable::Archive,
        _ if ["tar", "xz", "bz2", "zst", "rar"].contains(&extension.as_str()) => {
            Unreadable::Archive
        }
        _ => {
            let bytes = input_file::read(path, FileKind::REPORT)?;
            let has_zeros =
                bytes.iter().rev().skip_while(|byte| **byte == 0).any(|byte| *byte == 0);
            if !has_zeros || sanitize::is_utf16(&bytes) {
                let text = sanitize::decode(&bytes, Comments::None)?;
                // Some editors for the Mac can end lines with only a carriage return.
                return Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") });
            }
            Unreadable::OtherFormat("not a text file")
        }
    })
}
