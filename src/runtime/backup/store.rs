//! The folder of backups on this computer: each snapshot, and a metadata file beside it.

use std::{
    fs::{self, DirBuilder, File},
    io::{self, BufWriter, Write},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use tempfile::NamedTempFile;

use super::{
    checksum::Verifier,
    error::BackupError,
    metadata::{Metadata, changed_ns},
    snapshot_file,
};
use crate::{
    base::{
        atomic_file, platform,
        units::{TimeStyle, utc_time},
    },
    cluster::Digest,
    logic::steps::backup::snapshot::SnapshotContent,
    pki::gitignore,
};

const PARTIAL_PREFIX: &str = ".quorate-partial-";
const WRITEBACK_BYTES: u64 = 8 << 20;

pub fn default_dir(cluster_file: &Path) -> PathBuf {
    cluster_file.with_file_name("backups")
}

/// A snapshot that is being received. It is deleted unless it is verified and kept.
pub(super) struct PartialFile {
    dir: PathBuf,
    file: BufWriter<NamedTempFile>,
    verifier: Verifier,
    pub(super) bytes: u64,
}

impl PartialFile {
    pub(super) fn create(dir: &Path, needed: u64) -> Result<Self, BackupError> {
        let io_error = BackupError::io(dir);
        DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(&io_error)?;
        remove_abandoned(dir);

        // Some network file systems report no size.
        let disk = rustix::fs::statvfs(dir).ok().filter(|disk| disk.f_blocks > 0);
        if let Some(free) = disk
            .map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize))
            .filter(|free| *free < needed)
        {
            return Err(BackupError::NoSpace { dir: dir.to_owned(), free, needed });
        }

        gitignore::append(dir, "etcd snapshots, which contain every secret", ["*.db"])
            .map_err(&io_error)?;
        let file = tempfile::Builder::new()
            .prefix(PARTIAL_PREFIX)
            .suffix(".db")
            .tempfile_in(dir)
            .map_err(&io_error)?;
        // Where locks are unsupported, nothing is ever taken for abandoned.
        let _ = file.as_file().lock();
        let file = BufWriter::with_capacity(1 << 18, file);
        Ok(Self { dir: dir.to_owned(), file, verifier: Verifier::default(), bytes: 0 })
    }

    pub(super) fn append(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        let before = self.bytes;
        self.bytes += bytes.len() as u64;
        if before / WRITEBACK_BYTES != self.bytes / WRITEBACK_BYTES {
            platform::CURRENT.start_writeback(self.file.get_ref().as_file());
        }
        self.verifier
            .write_all(bytes)
            .and_then(|()| self.file.write_all(bytes))
            .map_err(BackupError::io(&self.dir))
    }

    /// Verifies the snapshot, and names it after its metadata. Never replaces a file.
    pub(super) fn keep(
        self,
        describe: impl FnOnce(Digest, SnapshotContent) -> Result<Metadata, BackupError>,
    ) -> Result<(PathBuf, Metadata), BackupError> {
        let io_error = BackupError::io(&self.dir);
        let file = self.file.into_inner().map_err(|error| io_error(error.into_error()))?;
        let (digest, content) =
            snapshot_file::inspect(file.as_file(), self.bytes, self.verifier)
                .map_err(|problem| BackupError::Invalid { path: "the snapshot".into(), problem })?;
        let mut metadata = describe(digest, content)?;

        let time = jiff::Timestamp::from_second(metadata.taken_unix)
            .map_err(|e| io_error(io::Error::other(e)))?;
        let stem = format!("{}_{}", metadata.cluster, utc_time(time, TimeStyle::BackupName));
        let path = unused_path(&self.dir, &stem);
        crate::base::atomic_file::sync(file.as_file()).map_err(&io_error)?;
        atomic_file::persist_new(file, &path).map_err(&io_error)?;

        metadata.verified_ctime_ns = fs::metadata(&path).ok().as_ref().map(changed_ns);
        let json = serde_json::to_string_pretty(&metadata).map_err(|e| io_error(e.into()))? + "\n";
        atomic_file::write_with_mode(&path.with_extension("json"), json.as_bytes(), 0o600)
            .map_err(&io_error)?;
        Ok((path, metadata))
    }
}

/// Deletes the partial files of downloads that were killed.
fn remove_abandoned(dir: &Path) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(PARTIAL_PREFIX)
            && File::open(entry.path()).is_ok_and(|file| file.try_lock().is_ok())
        {
            let _ = fs::remove_file(entry.path());
        }
    }
}

/// `STEM.db` in `dir`, with a number if that name is taken.
fn unused_path(dir: &Path, stem: &str) -> PathBuf {
    let mut path = dir.join(format!("{stem}.db"));
    let mut number = 1;
    while path.symlink_metadata().is_ok() {
        number += 1;
        path.set_file_name(format!("{stem}_{number}.db"));
    }
    path
}
