//! The archives of an upstream release in a folder on this computer.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use crate::{
    cluster::{Digest, EtcdVersion},
    steps::{LocalFile, install::tarball},
};

/// Why an archive cannot be used. Reads on from "failed to read the release: ".
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// It cannot be read.
    #[error("{}: {error}", path.display())]
    Unreadable {
        /// Where it is.
        path: PathBuf,
        /// What the system says.
        error: io::Error,
    },
    /// It is not what `SHA256SUMS` beside it says.
    #[error(
        "{} is damaged: its SHA-256 is {is}, but SHA256SUMS beside it says {wanted}. Download it \
         again",
        path.display()
    )]
    Damaged {
        /// Where it is.
        path: PathBuf,
        /// What it is.
        is: Digest,
        /// What it should be.
        wanted: String,
    },
}

/// The archives of that version, by architecture. One that is missing is a matter of the nodes that
/// need it.
pub(crate) fn read(
    folder: &Path,
    version: EtcdVersion,
) -> Result<BTreeMap<String, LocalFile>, ArchiveError> {
    let sums = fs::read_to_string(folder.join("SHA256SUMS")).unwrap_or_default();
    let mut found = BTreeMap::new();
    for (arch, _) in tarball::ARCHITECTURES {
        let name = tarball::archive(version, arch);
        let path = folder.join(&name);
        let content = match fs::read(&path) {
            Ok(content) => content,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(ArchiveError::Unreadable { path, error }),
        };
        let (bytes, digest) = (content.len(), Digest::of(&content));
        if let Some(wanted) = tarball::checksum(&sums, &name)
            && wanted != digest.as_str()
        {
            return Err(ArchiveError::Damaged { path, is: digest, wanted: wanted.to_owned() });
        }
        found.insert(arch.to_owned(), LocalFile { path, name, bytes, digest });
    }
    Ok(found)
}
