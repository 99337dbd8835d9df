//! The archives of an upstream release in a folder on this computer.

use std::{
    collections::BTreeMap,
    io::{self, Read},
    path::{Path, PathBuf},
};

use openssl::sha::Sha256;

use crate::{
    base::input_file::{self, FileKind},
    cluster::{Digest, EtcdVersion},
    logic::{script::LocalFile, steps::install::tarball},
};

/// An unusable archive. The message follows the prefix "failed to read the release: ".
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    #[error("{}: {error}", path.display())]
    Unreadable { path: PathBuf, error: io::Error },
    /// The checksum does not match the folder's `SHA256SUMS`.
    #[error(
        "{} is damaged: its SHA-256 is {actual}, but SHA256SUMS beside it says {expected}. \
         Download it again",
        path.display()
    )]
    Damaged { path: PathBuf, actual: Digest, expected: String },
}

/// The folder that has an archive of `version`: `folder` itself, or else its subfolder `vX.Y.Z`.
pub(crate) fn locate(folder: &Path, version: EtcdVersion) -> Option<PathBuf> {
    let names = tarball::ARCHITECTURES.map(|(arch, _)| tarball::archive_name(version, arch));
    [folder.to_owned(), folder.join(format!("v{version}"))]
        .into_iter()
        .find(|folder| names.iter().any(|name| folder.join(name).is_file()))
}

/// Finds the archives of `version`, keyed by architecture. A missing archive is an error only
/// later, on the nodes that need it.
pub(crate) fn read(
    folder: &Path,
    version: EtcdVersion,
) -> Result<BTreeMap<String, LocalFile>, ArchiveError> {
    let folder = locate(folder, version).unwrap_or_else(|| folder.to_owned());
    let path = folder.join("SHA256SUMS");
    let sums = match input_file::read_text(&path, FileKind::SHELL_METADATA) {
        Ok(sums) => sums,
        Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
        Err(error) => return Err(ArchiveError::Unreadable { path, error }),
    };

    let mut archives = BTreeMap::new();
    for (arch, _) in tarball::ARCHITECTURES {
        let name = tarball::archive_name(version, arch);
        let path = folder.join(&name);
        let (bytes, digest) = match size_and_digest(&path) {
            Ok(measured) => measured,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(ArchiveError::Unreadable { path, error }),
        };

        if let Some(expected) = tarball::checksum(&sums, &name)
            && expected != digest.as_str()
        {
            return Err(ArchiveError::Damaged {
                path,
                actual: digest,
                expected: expected.to_owned(),
            });
        }
        archives.insert(arch.to_owned(), LocalFile { path, name, bytes, digest });
    }
    Ok(archives)
}

/// Reads the archive piece by piece, because the allocator would keep a buffer of its whole size.
fn size_and_digest(path: &Path) -> io::Result<(usize, Digest)> {
    let mut file = input_file::open(path, FileKind::RELEASE)?;
    let mut buffer = vec![0; 64 << 10];
    let mut hash = Sha256::new();
    let mut bytes = 0;
    loop {
        let count = file.read(&mut buffer)?;
        if count == 0 {
            return Ok((bytes, Digest::from_hash(hash.finish())));
        }
        hash.update(&buffer[..count]);
        bytes += count;
    }
}
