//! Reads and inspects a member's local CA, certificate and key files.

use std::{
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
};

use rustix::fs::{Mode, OFlags, open};

use super::{BadBundle, Bundle, Need, Requirement};
use crate::cluster::{Member, Secret, TlsPaths};

/// The maximum size of a certificate or key file, in bytes.
pub const LONGEST: u64 = 1 << 20;

/// Reads a certificate or key file. The read is bounded, and never blocks on a pipe.
///
/// # Errors
/// If the path is unreadable, is not a regular file, or is larger than [`LONGEST`].
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    let flags = OFlags::RDONLY | OFlags::CLOEXEC | OFlags::NONBLOCK;
    let file = File::from(open(path, flags, Mode::empty())?);
    let metadata = file.metadata()?;
    if metadata.is_dir() {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    if !metadata.is_file() {
        return Err(io::Error::other("it is a pipe or a device, not a file"));
    }
    // Allocate once: growing the buffer would leave part of a key in freed memory.
    let capacity = usize::try_from(metadata.len().min(LONGEST)).unwrap_or_default() + 2;
    let mut bytes = Vec::with_capacity(capacity);
    file.take(LONGEST + 1).read_to_end(&mut bytes)?;
    if bytes.len() > usize::try_from(LONGEST).unwrap_or(usize::MAX) {
        return Err(io::Error::other("it is longer than any certificate"));
    }
    Ok(bytes)
}

/// A member's files cannot be inspected. Messages follow "failed to read the certificates: ".
#[derive(Debug, thiserror::Error)]
pub enum BadFiles {
    /// A file is missing or unreadable.
    #[error("{}: {source}", .path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    /// A file has invalid contents.
    #[error(transparent)]
    Bundle(#[from] BadBundle),
}

/// Checks a member's files against all of etcd's requirements. `now_unix` is the node's time in
/// Unix seconds.
///
/// # Errors
/// Returns the error of the first unusable file.
pub fn inspect_files(
    tls: &TlsPaths,
    member: &Member,
    now_unix: i64,
) -> Result<Vec<Requirement>, BadFiles> {
    let content =
        |path: PathBuf| read(&path).map_err(|source| BadFiles::Unreadable { path, source });
    let (ca, cert) = (content(tls.ca.clone())?, content(tls.cert_of(&member.name))?);
    let key = Secret::new(content(tls.key_of(&member.name))?);
    let need = Need::member(member.name.clone(), member.address.ip());
    Ok(Bundle::read(&ca, &cert, &key)?.inspect(&need, now_unix))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn pipes_devices_and_huge_files_are_rejected() {
        let dir = tempfile::tempdir().unwrap();
        let path_of = |name: &str| dir.path().join(name);
        rustix::fs::mknodat(
            rustix::fs::CWD,
            path_of("pipe"),
            rustix::fs::FileType::Fifo,
            Mode::RUSR | Mode::WUSR,
            0,
        )
        .unwrap();
        File::create(path_of("huge")).unwrap().set_len(3 << 30).unwrap();
        fs::write(path_of("fine"), "x").unwrap();
        let error_for = |path: &Path| read(path).unwrap_err().to_string();
        assert!(error_for(&path_of("pipe")).contains("a pipe or a device"));
        assert!(error_for(Path::new("/dev/zero")).contains("a pipe or a device"));
        assert!(error_for(&path_of("huge")).contains("longer than any certificate"));
        assert_eq!(read(&path_of("fine")).unwrap(), b"x");
    }
}
