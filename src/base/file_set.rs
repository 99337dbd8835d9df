//! Replaces several files together, such as certificates and their keys, even if quorate is killed.
//!
//! Each new file is first written beside its target, and a list in the folder names them all. Renaming
//! that list commits the set. [`finish`] then completes an interrupted replacement, or removes the
//! staged files of one that was not committed. Each target is always either the old or the new file.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, ErrorKind, Write},
    os::unix::fs::{MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
};

use rustix::fs::{FlockOperation, flock};

use crate::base::{
    atomic_file::{sync, sync_parent},
    input_file::{self, FileKind},
    units::{TimeStyle, local_time},
};

/// Lists the files that are being staged, one name in each line.
const STAGING: &str = ".quorate-staging";
/// The same list, once all of its files are staged.
const COMMITTED: &str = ".quorate-replacing";
/// Ends the name of a staged file. A `.gitignore` that covers a key's dated copies covers it too.
const STAGED_SUFFIX: &str = ".quorate-new";

pub(crate) struct NewFile<'a> {
    /// Relative to the folder.
    pub name: &'a str,
    pub content: &'a [u8],
    /// The mode before the umask applies.
    pub mode: u32,
}

/// The files that a replacement has changed.
#[derive(Default)]
pub(crate) struct Replaced {
    pub written: Vec<PathBuf>,
    /// The dated name of each old file, and its former name.
    renamed: Vec<(PathBuf, PathBuf)>,
}

#[derive(Debug, thiserror::Error)]
#[error("{}: {source}", .path.display())]
pub(crate) struct FileError {
    pub path: PathBuf,
    pub source: io::Error,
}

type Result<T> = std::result::Result<T, FileError>;

fn at(path: &Path) -> impl Fn(io::Error) -> FileError {
    |source| FileError { path: path.to_owned(), source }
}

/// Writes all `files`, and keeps those in the way under a dated name. On failure, the old ones are back.
pub(crate) fn replace(folder: &Path, files: &[NewFile<'_>]) -> Result<Replaced> {
    let mut replaced = Replaced::default();
    if files.is_empty() {
        return Ok(replaced);
    }
    try_finish(folder)?;
    let list = create(&folder.join(STAGING), 0o644).map_err(at(folder))?;
    lock(&list);

    let targets: Vec<_> = files.iter().map(|file| folder.join(file.name)).collect();
    let result = stage(folder, &list, files).and_then(|()| put_in_place(&targets, &mut replaced));
    if result.is_err() {
        // The error that matters is the first one.
        let _ = fs::rename(folder.join(COMMITTED), folder.join(STAGING));
        replaced.roll_back();
    }

    if let Err(error) = finish_locked(folder) {
        tracing::warn!(%error, "failed to remove the list of new files");
    }
    result.map(|()| replaced)
}

/// Ends a replacement in `folder` that was interrupted. Call it before reading the files. A failure is
/// left to [`replace`] to report, because a read-only folder can still be of use.
pub(crate) fn finish(folder: &Path) {
    if let Err(error) = try_finish(folder) {
        tracing::warn!(%error, "failed to finish replacing files");
    }
}

fn try_finish(folder: &Path) -> Result<()> {
    let lists = [STAGING, COMMITTED].map(|name| folder.join(name));
    while let Some(path) = lists.iter().find(|path| exists(path)) {
        let list = match OpenOptions::new().write(true).open(path) {
            Err(_) if !exists(path) => continue,
            list => list.map_err(at(path))?,
        };

        // A replacement that was still running has removed its list by now.
        lock(&list);
        let inode = list.metadata().map_err(at(path))?.ino();
        if lists.iter().any(|path| path.metadata().is_ok_and(|list| list.ino() == inode)) {
            return finish_locked(folder);
        }
    }
    Ok(())
}

/// Waits while another process has the list. Some network file systems have no locks.
fn lock(list: &File) {
    let _ = flock(list, FlockOperation::LockExclusive);
}

fn stage(folder: &Path, list: &File, files: &[NewFile<'_>]) -> Result<()> {
    let names: String = files.iter().flat_map(|file| [file.name, "\n"]).collect();
    fill(list, names.as_bytes()).map_err(at(folder))?;

    for file in files {
        let target = folder.join(file.name);
        let new = create(&staged(&target), file.mode);
        new.and_then(|new| fill(&new, file.content)).map_err(at(&target))?;
        sync_parent(&target);
    }

    let committed = folder.join(COMMITTED);
    fs::rename(folder.join(STAGING), &committed).map_err(at(folder))?;
    sync_parent(&committed);
    Ok(())
}

fn create(path: &Path, mode: u32) -> io::Result<File> {
    OpenOptions::new().write(true).create_new(true).mode(mode).open(path)
}

fn fill(mut file: &File, content: &[u8]) -> io::Result<()> {
    file.write_all(content)?;
    sync(file)
}

/// A target without a staged file is in place already.
fn put_in_place(targets: &[PathBuf], replaced: &mut Replaced) -> Result<()> {
    for target in targets.iter().filter(|target| exists(&staged(target))) {
        if exists(target) {
            let dated = dated_path(target).map_err(at(target))?;
            // Some file systems have no hard links.
            let kept = fs::hard_link(target, &dated).or_else(|_| fs::rename(target, &dated));
            kept.map_err(at(target))?;
            replaced.renamed.push((dated, target.clone()));
        }

        fs::rename(staged(target), target).map_err(at(target))?;
        replaced.written.push(target.clone());
    }

    for target in &replaced.written {
        sync_parent(target);
    }
    Ok(())
}

fn finish_locked(folder: &Path) -> Result<()> {
    if let Some(targets) = read_list(folder, COMMITTED)? {
        put_in_place(&targets, &mut Replaced::default())?;
        remove(&folder.join(COMMITTED))?;
    }

    if let Some(targets) = read_list(folder, STAGING)? {
        targets.iter().try_for_each(|target| remove(&staged(target)))?;
        remove(&folder.join(STAGING))?;
    }
    Ok(())
}

fn read_list(folder: &Path, name: &str) -> Result<Option<Vec<PathBuf>>> {
    let path = folder.join(name);
    if !exists(&path) {
        return Ok(None);
    }

    let text = input_file::read_text(&path, FileKind::METADATA).map_err(at(&path))?;
    Ok(Some(text.lines().filter(|name| !name.is_empty()).map(|name| folder.join(name)).collect()))
}

fn remove(path: &Path) -> Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(at(path)(error)),
        _ => Ok(()),
    }
}

fn staged(target: &Path) -> PathBuf {
    let mut path = target.as_os_str().to_owned();
    path.push(STAGED_SUFFIX);
    path.into()
}

fn exists(path: &Path) -> bool {
    path.symlink_metadata().is_ok()
}

/// An unused name for an old file: its own, with the time added.
pub(crate) fn dated_path(path: &Path) -> io::Result<PathBuf> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let now = jiff::ZonedDateTime::now();
    let date = local_time(now.timestamp(), now.offset(), TimeStyle::FileSuffix);

    let suffixes = (1..100).map(|n| if n == 1 { String::new() } else { format!("-{n}") });
    let mut paths = suffixes.map(|suffix| path.with_file_name(format!("{name}.{date}{suffix}")));
    paths
        .find(|path| !exists(path))
        .ok_or_else(|| io::Error::other("too many files of that name and second"))
}

impl Replaced {
    /// The dated names of the old files.
    pub(crate) fn moved_aside(&self) -> Vec<PathBuf> {
        self.renamed.iter().map(|(dated, _)| dated.clone()).collect()
    }

    /// Deletes the new files, which must not be in use yet, and restores the old ones.
    pub(crate) fn roll_back(&self) {
        let has_old = |path: &PathBuf| self.renamed.iter().any(|(_, former)| former == path);
        let removed = self.written.iter().filter(|path| !has_old(path)).map(|path| remove(path));
        // Renaming a file to another of its own names does nothing.
        let restored = self.renamed.iter().map(|(dated, path)| {
            fs::rename(dated, path).map_err(at(path)).and_then(|()| remove(dated))
        });
        for error in removed.chain(restored).filter_map(Result::err) {
            tracing::warn!(%error, "failed to restore a file");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_files<const N: usize>(names: [&str; N]) -> [NewFile<'_>; N] {
        names.map(|name| NewFile { name, content: b"new", mode: 0o600 })
    }

    fn names_in(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).unwrap();
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
    }

    #[test]
    fn a_failure_and_a_rollback_leave_only_the_old_files() {
        let dir = tempfile::tempdir().unwrap();
        let old = dir.path().join("a");
        fs::write(&old, "old").unwrap();

        assert!(replace(dir.path(), &new_files(["a", "missing/b"])).is_err());
        assert_eq!(names_in(dir.path()), ["a"]);

        let replaced = replace(dir.path(), &new_files(["a", "b"])).unwrap();
        assert_eq!(fs::read(&old).unwrap(), b"new");
        assert_eq!(fs::read(&replaced.moved_aside()[0]).unwrap(), b"old");

        replaced.roll_back();
        assert_eq!(names_in(dir.path()), ["a"]);
        assert_eq!(fs::read(&old).unwrap(), b"old");
    }

    #[test]
    fn an_interrupted_replacement_is_finished_only_if_it_was_committed() {
        for (list, expected) in [(STAGING, "old"), (COMMITTED, "new")] {
            let dir = tempfile::tempdir().unwrap();
            let target = dir.path().join("a");
            fs::write(&target, "old").unwrap();
            let list_file = create(&dir.path().join(STAGING), 0o644).unwrap();
            stage(dir.path(), &list_file, &new_files(["a"])).unwrap();
            fs::rename(dir.path().join(COMMITTED), dir.path().join(list)).unwrap();

            finish(dir.path());
            assert_eq!(fs::read_to_string(&target).unwrap(), expected);
            assert!(names_in(dir.path()).iter().all(|name| !name.contains("quorate")));
        }
    }
}
