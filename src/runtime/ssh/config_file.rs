//! Reads ssh's configuration files, for the few questions that `ssh -G` does not answer.

use std::{
    fs,
    os::unix::fs::FileTypeExt,
    path::{Path, PathBuf},
};

use wildmatch::WildMatch;

use super::ssh_config::expand_tilde;
use crate::base::{
    input_file::{self, FileKind},
    sanitize::decode_lossy,
};

/// Ends an `Include` that includes itself.
const MAX_DEPTH: usize = 3;

pub(super) struct ConfigFile {
    pub(super) path: PathBuf,
    /// The base of a relative `Include`, which is the outermost file's folder.
    folder: PathBuf,
    depth: usize,
    /// Empty if the file cannot be read.
    text: String,
}

impl ConfigFile {
    pub(super) fn read(path: &Path) -> Self {
        Self::read_nested(path.to_owned(), path.with_file_name(""), 0)
    }

    fn read_nested(path: PathBuf, folder: PathBuf, depth: usize) -> Self {
        let bytes = input_file::read(&path, FileKind::SSH_CONFIG).unwrap_or_default();
        Self { text: decode_lossy(&bytes).0, path, folder, depth }
    }

    /// Each line's keyword in lower case, and its arguments.
    pub(super) fn lines(&self) -> impl Iterator<Item = (String, impl Iterator<Item = &str>)> {
        self.text.lines().filter_map(|line| {
            let mut words = line.split([' ', '\t', '=', '"']).filter(|word| !word.is_empty());
            Some((words.next()?.to_ascii_lowercase(), words))
        })
    }

    /// The files that an argument of `Include` names. Only the file name can have wildcards.
    pub(super) fn included(&self, pattern: &str) -> Vec<Self> {
        if self.depth == MAX_DEPTH {
            return Vec::new();
        }
        let paths = matching_paths(&self.folder.join(expand_tilde(pattern))).unwrap_or_default();
        let read = |path| Self::read_nested(path, self.folder.clone(), self.depth + 1);
        paths.into_iter().map(read).collect()
    }

    /// This file or an included one, if it is a named pipe. ssh would wait for its writer.
    pub(super) fn find_pipe(&self) -> Option<PathBuf> {
        if self.path.metadata().is_ok_and(|stat| stat.file_type().is_fifo()) {
            return Some(self.path.clone());
        }
        let includes = self.lines().filter(|(keyword, _)| keyword == "include");
        let patterns = includes.flat_map(|(_, patterns)| patterns);
        patterns.flat_map(|pattern| self.included(pattern)).find_map(|file| file.find_pipe())
    }
}

fn matching_paths(pattern: &Path) -> Option<Vec<PathBuf>> {
    let name = WildMatch::new(&pattern.file_name()?.to_string_lossy());
    let entries = fs::read_dir(pattern.parent()?).ok()?.flatten();
    let matches = entries.filter(|entry| name.matches(&entry.file_name().to_string_lossy()));
    let mut paths: Vec<_> = matches.map(|entry| entry.path()).collect();
    paths.sort();
    Some(paths)
}
