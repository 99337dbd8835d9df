//! Checks a folder on this computer that etcd releases come from.

use std::path::PathBuf;

use super::{Result, user_files::parse_path};
use crate::{
    cluster::{Etcd, etcd::Source},
    logic::steps::install::tarball::{ARCHITECTURES, archive_name},
    runtime::engine::vault::archives,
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
    let [(usual_arch, _), ..] = ARCHITECTURES;
    archives::locate(folder, version).is_none().then(|| archive_name(version, usual_arch))
}
