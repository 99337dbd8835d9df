//! The directory of the practice machines: its layout, ownership and locking.

use std::{
    fs::{self, File},
    net::Ipv4Addr,
    os::unix::fs::{MetadataExt, PermissionsExt, chown},
    path::{Path, PathBuf},
};

use rustix::fs::{FlockOperation, flock};
use serde::{Deserialize, Serialize};

use super::{
    error::{Error, PathContext},
    mounts, namespace,
};
use crate::{
    base::atomic_file,
    cluster::{Digest, MemberName, Release, Token},
    logic::student::Student,
};

/// Marks a directory as managed by quorate, and stores the owner's user ID.
const MARKER: &str = ".quorate-practice";
/// Marks a directory whose machines run in a user namespace.
const ROOTLESS_MARKER: &str = ".quorate-practice-rootless";
const IMAGES: &str = "image";
const SETTINGS: &str = "machines.json";

/// The settings that the machines were created with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Settings {
    pub(super) release: Release,
    pub(super) machines: usize,
    pub(super) subnet: Ipv4Addr,
    pub(super) token: Token,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) student: Option<Student>,
    /// The names that a course gave the machines; empty for the default ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) names: Vec<MemberName>,
    /// The folder of that course.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) course: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_sample: bool,
}

/// The practice directory. A value from [`LabDir::acquire`] keeps it locked until dropped.
#[derive(Debug)]
pub(super) struct LabDir {
    dir: PathBuf,
    owner: u32,
    lock: Option<File>,
}

impl Drop for LabDir {
    /// Closing the file is not enough: a child that another thread is just starting has a copy of it.
    fn drop(&mut self) {
        if let Some(lock) = &self.lock {
            let _ = flock(lock, FlockOperation::Unlock);
        }
    }
}

impl LabDir {
    /// Locks the directory exclusively. Returns `None` if it is missing and `create` is false.
    pub(super) fn acquire(dir: &Path, create: bool) -> Result<Option<Self>, Error> {
        validate_path(dir)?;
        if create {
            fs::create_dir_all(dir).with_path(dir)?;
        } else if !dir.exists() || is_empty_volume(dir) {
            return Ok(None);
        }

        // Mounts and processes are matched by this path, so it must be the one the kernel reports.
        let dir = dir.canonicalize().with_path(dir)?;
        validate_path(&dir)?;

        let lock = lock(&dir)?;
        let owner = match Self::open(&dir) {
            Some(existing) => existing.owner,
            None => claim(&dir)?,
        };
        let lab_dir = Self { dir, owner, lock: Some(lock) };
        lab_dir.ensure_callers()?;
        Ok(Some(lab_dir))
    }

    /// Opens the directory for reading, without a lock. Returns `None` if quorate does not manage
    /// it.
    pub(super) fn open(dir: &Path) -> Option<Self> {
        let dir = dir.canonicalize().ok()?;
        let owner = fs::read_to_string(dir.join(MARKER)).ok()?.trim().parse().ok()?;
        Some(Self { dir, owner, lock: None })
    }

    /// Rejects another user's machines. Root can manage any, except those in a user namespace.
    pub(super) fn ensure_callers(&self) -> Result<(), Error> {
        let dir = self.dir.clone();
        let uid = self.owner;
        if self.is_rootless() && !super::needs_root() && namespace::owner().is_none() {
            return Err(Error::BuiltWithoutRoot { dir, uid });
        }
        if [0, uid].contains(&caller_uid()) {
            Ok(())
        } else {
            Err(Error::OwnedByOtherUser { dir, uid })
        }
    }

    pub(super) fn owner(&self) -> u32 {
        self.owner
    }

    pub(super) fn is_rootless(&self) -> bool {
        self.file(ROOTLESS_MARKER).exists()
    }

    /// The canonical path.
    pub(super) fn dir(&self) -> &Path {
        &self.dir
    }

    pub(super) fn images(&self) -> PathBuf {
        self.dir.join(IMAGES)
    }

    /// The directory of a release's finished image.
    pub(super) fn image(&self, release: Release) -> PathBuf {
        self.images().join(release.code_name())
    }

    pub(super) fn machines(&self) -> PathBuf {
        self.dir.join("machines")
    }

    pub(super) fn machine(&self, name: &MemberName) -> PathBuf {
        self.machines().join(name.as_str())
    }

    /// The path of a user-facing file, such as `cluster.toml`, a key or a certificate.
    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// Six hexadecimal digits that keep the interface, machine and cgroup names of two directories
    /// distinct. Short because an interface name is limited to 15 characters (IFNAMSIZ).
    pub(super) fn tag(&self) -> String {
        Digest::of(self.dir.as_os_str().as_encoded_bytes()).as_str().chars().take(6).collect()
    }

    /// Loads the saved settings, if machines have been created here.
    pub(super) fn settings(&self) -> Option<Settings> {
        let text = fs::read_to_string(self.file(SETTINGS)).ok()?;
        serde_json::from_str(&text).ok()
    }

    pub(super) fn save_settings(&self, settings: &Settings) -> Result<(), Error> {
        let path = self.file(SETTINGS);
        let text = serde_json::to_string_pretty(settings)
            .map_err(|e| Error::File { path: path.clone(), source: e.into() })?;
        self.write(SETTINGS, text.as_bytes(), 0o644)
    }

    /// Writes a file atomically with the given mode, and gives it to the directory's owner.
    pub(super) fn write(&self, name: &str, content: &[u8], mode: u32) -> Result<(), Error> {
        let path = self.file(name);
        write_atomic(&path, content, mode)?;
        self.chown_to_owner(&path)
    }

    /// Gives a file to the user who ran sudo. In a user namespace, root's files are the user's.
    pub(super) fn chown_to_owner(&self, path: &Path) -> Result<(), Error> {
        if self.is_rootless() {
            return Ok(());
        }
        chown(path, Some(self.owner), None).with_path(path)
    }

    /// Removes the directory recursively. All processes and mounts in it must be gone first. If it is
    /// a mount point itself, as a container's volume is, it stays, and is empty.
    pub(super) fn remove(self) -> Result<(), Error> {
        // Remove the markers last, so that an interrupted delete can be retried.
        self.remove_all_but(&[MARKER, ROOTLESS_MARKER])?;
        if !mounts::is_mount_point(&self.dir) {
            return remove(&self.dir);
        }
        remove(&self.file(ROOTLESS_MARKER))?;
        remove(&self.file(MARKER))
    }

    /// Removes the disks, the keys and the cluster's files. The settings stay until new ones are
    /// saved, so that an interrupted call can be repeated.
    pub(super) fn remove_machines(&self) -> Result<(), Error> {
        self.remove_all_but(&[MARKER, ROOTLESS_MARKER, IMAGES, SETTINGS])
    }

    fn remove_all_but(&self, kept: &[&str]) -> Result<(), Error> {
        if let Some(mount) = mounts::under(&self.dir).iter().find(|m| m.point != self.dir) {
            return Err(Error::Mounted(mount.point.clone()));
        }

        for entry in fs::read_dir(&self.dir).with_path(&self.dir)?.flatten() {
            if !kept.iter().any(|name| entry.file_name() == *name) {
                remove(&entry.path())?;
            }
        }
        Ok(())
    }
}

/// Whether `dir` is as [`LabDir::remove`] leaves a mount point.
fn is_empty_volume(dir: &Path) -> bool {
    mounts::is_mount_point(dir) && fs::read_dir(dir).is_ok_and(|mut files| files.next().is_none())
}

/// Removes a file or directory tree if it exists.
pub(super) fn remove(path: &Path) -> Result<(), Error> {
    let is_dir = path.symlink_metadata().is_ok_and(|m| m.is_dir());
    let removed = if is_dir { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    match removed {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(()),
        other => other.with_path(path),
    }
}

/// Writes a file atomically, and adds its path to any error.
pub(super) fn write_atomic(path: &Path, content: &[u8], mode: u32) -> Result<(), Error> {
    atomic_file::write_with_mode(path, content, mode).with_path(path)
}

/// Rejects relative and top-level paths, and any that need quoting in overlay options or unit
/// files.
pub(super) fn validate_path(dir: &Path) -> Result<(), Error> {
    let is_safe = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-' | '/');
    let valid = dir.is_absolute()
        && dir.components().count() > 2
        && dir.to_str().is_some_and(|t| t.chars().all(is_safe));
    if valid { Ok(()) } else { Err(Error::BadDir(dir.to_owned())) }
}

/// Locks the directory itself, so neither a delete nor `kill -9` leaves a stale lock file.
fn lock(dir: &Path) -> Result<File, Error> {
    let file = File::open(dir).with_path(dir)?;
    let inode = file.metadata().with_path(dir)?.ino();
    let busy = || Error::Busy { dir: dir.to_owned(), pid: lock_holder(inode) };
    flock(&file, FlockOperation::NonBlockingLockExclusive).map_err(|_| busy())?;
    // Another process may have deleted and recreated the directory. If so, it has the lock.
    let same = dir.metadata().is_ok_and(|m| m.ino() == inode);
    if same { Ok(file) } else { Err(busy()) }
}

/// Returns the PID that has a lock on `inode`, from /proc/locks (proc(5)).
fn lock_holder(inode: u64) -> Option<i32> {
    let locks = fs::read_to_string("/proc/locks").ok()?;
    let parse_holder = |line: &str| {
        let mut fields = line.split_whitespace().skip_while(|w| *w != "FLOCK").skip(3);
        let pid = fields.next()?.parse().ok()?;
        let locked_inode = fields.next()?.rsplit(':').next()?.parse::<u64>().ok()?;
        (locked_inode == inode).then_some(pid)
    };
    locks.lines().find_map(parse_holder)
}

/// Marks an empty directory as the caller's, and returns the caller's user ID.
fn claim(dir: &Path) -> Result<u32, Error> {
    let foreign = |e: fs::DirEntry| !e.file_name().to_string_lossy().starts_with(MARKER);
    if fs::read_dir(dir).with_path(dir)?.flatten().any(foreign) {
        return Err(Error::DirNotEmpty(dir.to_owned()));
    }
    if namespace::owner().is_some() {
        // The image's set-user-ID programs would run as this user, for anyone who can reach them.
        fs::set_permissions(dir, fs::Permissions::from_mode(0o700)).with_path(dir)?;
        write_atomic(&dir.join(ROOTLESS_MARKER), b"", 0o644)?;
    }
    let caller = caller_uid();
    write_atomic(&dir.join(MARKER), format!("{caller}\n").as_bytes(), 0o644)?;
    Ok(caller)
}

/// Returns the ID of the user behind the namespace or sudo (sudo(8), ENVIRONMENT), or else the real
/// user ID.
pub(super) fn caller_uid() -> u32 {
    let uid = rustix::process::getuid();
    let sudo = || if uid.is_root() { std::env::var("SUDO_UID").ok()?.parse().ok() } else { None };
    namespace::owner().or_else(sudo).unwrap_or(uid.as_raw())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsafe_and_top_level_paths_are_rejected() {
        for dir in ["/", "/var", "relative/dir", "/srv/my machines", "/srv/a,b", "/srv/a:b"] {
            assert!(validate_path(Path::new(dir)).is_err(), "{dir}");
        }
        assert!(validate_path(Path::new("/var/lib/quorate")).is_ok());
    }

    #[test]
    fn a_directory_with_other_files_is_left_untouched() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("thesis.tex"), "").unwrap();
        let error = LabDir::acquire(dir.path(), true).unwrap_err();
        assert!(matches!(error, Error::DirNotEmpty(_)), "{error}");
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }

    #[test]
    fn the_lock_reports_its_holder_and_is_released_on_drop() {
        let dir = tempfile::tempdir().unwrap();
        let first = LabDir::acquire(dir.path(), true).unwrap();
        let error = LabDir::acquire(dir.path(), true).unwrap_err().to_string();
        assert!(error.contains(&format!("(process {})", std::process::id())), "{error}");
        drop(first);
        assert!(LabDir::acquire(dir.path(), true).is_ok());
    }

    #[test]
    fn another_users_machines_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join(MARKER), "4711\n").unwrap();
        let result = LabDir::acquire(dir.path(), true);
        if caller_uid() != 0 {
            assert!(result.unwrap_err().to_string().contains("4711"));
        } else {
            assert_eq!(result.unwrap().unwrap().owner, 4711);
        }
    }
}
