//! Checks a folder on this computer that etcd releases come from.

use std::path::PathBuf;

use super::{Result, user_files::parse_path};
use crate::{
    cluster::{Etcd, etcd::Source},
    logic::steps::install::tarball::{ARCHITECTURES, archive_name},
};

#[derive(Debug, thiserror::Error)]
#[error("there is no folder {} with releases of etcd on this computer", .0.display())]
pub(crate) struct NoReleaseFolder(PathBuf);

/// Makes a local release folder absolute, and checks that it exists.
pub(crate) fn resolve_source(source: Source) -> Result<Source> {
    let Source::Folder(path) = source else { return Ok(source) };
    match parse_path(&path.to_string_lossy()).canonicalize() {
        Ok(folder) if folder.is_dir() => Ok(Source::Folder(folder)),
        _ => Err(NoReleaseFolder(path).into()),
    }
}

/// The usual name of the release's archive, if the release comes from a folder that has none.
pub(crate) fn missing_archive(etcd: &Etcd) -> Option<String> {
    let (Source::Folder(folder), Some(version)) = (&etcd.source, etcd.version) else { return None };
    let names = ARCHITECTURES.map(|(arch, _)| archive_name(version, arch));
    if names.iter().any(|name| folder.join(name).is_file()) {
        return None;
    }
    names.into_iter().next()
}

/// The release folder's subfolder `vX.Y.Z`, if the archive is only there.
pub(crate) fn version_subfolder(etcd: &Etcd) -> Option<Source> {
    let (Source::Folder(folder), Some(version)) = (&etcd.source, etcd.version) else { return None };
    let below = Etcd { source: Source::Folder(folder.join(format!("v{version}"))), ..etcd.clone() };
    (missing_archive(etcd).is_some() && missing_archive(&below).is_none()).then_some(below.source)
}
