//! Atomic, synced file writes: readers see the old contents or the new, even after a crash.

use std::{
    fs::{File, OpenOptions, Permissions},
    io::{self, ErrorKind, Write},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    path::Path,
};

use rustix::{fs::fsync, io::Errno};
use tempfile::{Builder, NamedTempFile};

/// The mode of a new file before the umask applies, as in [`File::create`].
const DEFAULT_MODE: u32 = 0o666;

/// Creates or replaces a file. A symbolic link at `path` is replaced, not followed.
pub(crate) fn write(path: &Path, contents: &[u8]) -> io::Result<()> {
    write_temp(path, contents, None)?.persist(path)?;
    sync_parent(path);
    Ok(())
}

/// Like [`write()`], but sets exactly `mode`, regardless of the umask.
pub(crate) fn write_with_mode(path: &Path, contents: &[u8], mode: u32) -> io::Result<()> {
    write_temp(path, contents, Some(mode))?.persist(path)?;
    sync_parent(path);
    Ok(())
}

/// Like [`write()`], but the file has to exist, and keeps its mode.
pub(crate) fn rewrite(path: &Path, contents: &[u8]) -> io::Result<()> {
    write_with_mode(path, contents, path.metadata()?.permissions().mode() & 0o777)
}

/// Creates a file, or fails with [`ErrorKind::AlreadyExists`].
pub(crate) fn write_new(path: &Path, contents: &[u8]) -> io::Result<()> {
    if path.symlink_metadata().is_ok() {
        return Err(Errno::EXIST.into());
    }
    persist_new(write_temp(path, contents, None)?, path)
}

/// Gives a synced temporary file its name, which the caller has found to be free.
pub(crate) fn persist_new(temp: NamedTempFile, path: &Path) -> io::Result<()> {
    if let Err(failure) = temp.persist_noclobber(path) {
        if failure.error.kind() == ErrorKind::AlreadyExists {
            return Err(failure.error);
        }
        // Some file systems have neither RENAME_NOREPLACE nor hard links. Rely on the caller's check.
        failure.file.persist(path)?;
    }
    sync_parent(path);
    Ok(())
}

/// Writes and syncs a hidden file next to `path`, because a rename cannot cross file systems.
fn write_temp(path: &Path, contents: &[u8], mode: Option<u32>) -> io::Result<NamedTempFile> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true).mode(mode.unwrap_or(DEFAULT_MODE));
    // A dotfile keeps its name as the prefix: `practice` recognizes a leftover marker by it.
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let prefix = format!(".{}.", name.trim_start_matches('.'));
    // Unlike `tempfile_in`, `make_in` keeps the random file name out of error messages.
    let temp = Builder::new().prefix(&prefix).make_in(parent(path), |path| options.open(path))?;

    let mut file = temp.as_file();
    if let Some(mode) = mode {
        // The umask may have cleared some bits.
        file.set_permissions(Permissions::from_mode(mode))?;
    }
    file.write_all(contents)?;
    sync(file)?;
    Ok(temp)
}

/// Writes the file to its disk.
///
/// # Errors
/// If the file system reports that the data may not be there.
pub(crate) fn sync(file: &File) -> io::Result<()> {
    or_fsync(file.sync_all(), file)
}

/// On macOS, `sync_all` is `F_FULLFSYNC`, which most network shares do not support.
fn or_fsync(full_sync: io::Result<()>, file: &File) -> io::Result<()> {
    let unsupported = [Errno::NOTSUP, Errno::OPNOTSUPP, Errno::NOTTY, Errno::INVAL].map(Some);
    match full_sync {
        Err(error) if unsupported.contains(&Errno::from_io_error(&error)) => Ok(fsync(file)?),
        result => result,
    }
}

/// Makes a rename durable. Best effort, since not every directory can be opened or synced.
pub(super) fn sync_parent(path: &Path) {
    let _ = File::open(parent(path)).and_then(|dir| sync(&dir));
}

fn parent(path: &Path) -> &Path {
    path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::symlink};

    use super::*;

    #[test]
    fn a_share_without_a_full_sync_gets_an_ordinary_one() {
        let file = tempfile::tempfile().unwrap();
        assert!(or_fsync(Err(Errno::NOTSUP.into()), &file).is_ok());
        assert!(or_fsync(Err(Errno::IO.into()), &file).is_err());
    }

    fn mode_of(path: &Path) -> u32 {
        path.metadata().unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn replaces_a_file_without_disturbing_its_readers() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        write(&path, b"old").unwrap();
        let reader = File::open(&path).unwrap();
        write(&path, b"new").unwrap();
        assert_eq!(io::read_to_string(reader).unwrap(), "old");
        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
    }

    #[test]
    fn the_umask_applies_unless_a_mode_is_given() {
        let dir = tempfile::tempdir().unwrap();
        let [path, reference] = ["file", "reference"].map(|name| dir.path().join(name));
        fs::write(&reference, "").unwrap();
        write(&path, b"").unwrap();
        assert_eq!(mode_of(&path), mode_of(&reference));
        for mode in [0o600, 0o777] {
            write_with_mode(&path, b"", mode).unwrap();
            assert_eq!(mode_of(&path), mode);
        }
    }

    #[test]
    fn write_new_keeps_existing_files_and_dangling_links() {
        let dir = tempfile::tempdir().unwrap();
        let [file, link] = ["file", "link"].map(|name| dir.path().join(name));
        write_new(&file, b"old").unwrap();
        symlink("missing", &link).unwrap();
        for path in [&file, &link] {
            assert_eq!(write_new(path, b"new").unwrap_err().kind(), ErrorKind::AlreadyExists);
        }
        assert_eq!(fs::read(&file).unwrap(), b"old");
        assert!(link.is_symlink());
    }

    #[test]
    fn a_temporary_file_is_hidden_and_named_after_its_target() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["file", ".file"] {
            let temp = write_temp(&dir.path().join(name), b"", None).unwrap();
            assert!(temp.path().file_name().unwrap().to_str().unwrap().starts_with(".file."));
        }
    }

    #[test]
    fn a_failed_write_neither_names_nor_leaves_a_temporary_file() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("directory")).unwrap();
        for name in ["directory", "missing/file"] {
            let error = write(&dir.path().join(name), b"").unwrap_err();
            assert!(!error.to_string().contains('/'), "{error}");
        }
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
    }
}
