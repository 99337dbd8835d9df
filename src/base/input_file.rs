//! Opens the files that a user names. Each kind has a size limit, and no read waits for a named pipe.
//!
//! An error's message is a clause that follows the file's name.

use std::{
    fs::File,
    io::{self, ErrorKind, Read},
    os::unix::fs::{FileExt, FileTypeExt, OpenOptionsExt},
    path::{Path, PathBuf},
};

use rustix::fs::OFlags;

use crate::base::sanitize::{self, Comments};

/// The magic number of bbolt, etcd's database format, and its offset in the file.
pub(crate) const BOLT_MAGIC: u32 = 0xED0C_DAED;
pub(crate) const BOLT_MAGIC_OFFSET: u64 = 16;

/// Opening a pipe would wait for its writer.
const FLAGS: OFlags = OFlags::NONBLOCK;

const KIB: u64 = 1 << 10;
const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

/// Resolves links and `..`. A path that leads nowhere stays as it is.
pub(crate) fn real_path(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// What a file is expected to be. `docs/commands.md` lists the limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FileKind {
    /// With its article.
    noun: &'static str,
    pub(crate) max_bytes: u64,
    comments: Comments,
}

impl FileKind {
    pub(crate) const COURSE: Self = Self::new("a course's file", 64 * KIB);
    pub(crate) const CLUSTER: Self = Self::new("a cluster file", MIB).with(Comments::Toml);
    pub(crate) const METADATA: Self = Self::new("a metadata file", MIB);
    /// `cluster.lock` or `cluster.clients`.
    pub(crate) const TOML_METADATA: Self = Self::METADATA.with(Comments::Toml);
    /// The backup command, or a release's checksums, which have the same comments.
    pub(crate) const SHELL_METADATA: Self = Self::METADATA.with(Comments::Shell);
    pub(crate) const CERTIFICATE: Self = Self::new("a certificate or key", MIB);
    pub(crate) const SSH_KEY: Self = Self::new("an SSH key", MIB);
    pub(crate) const CAPTIONS: Self = Self::new("a file with captions", MIB).with(Comments::Toml);
    pub(crate) const REPORT: Self = Self::new("a report", 8 * MIB);
    pub(crate) const PLAN: Self = Self::new("a saved plan", 8 * MIB);
    pub(crate) const KNOWN_HOSTS: Self = Self::new("a known_hosts file", 256 * MIB);
    pub(crate) const SSH_CONFIG: Self = Self::new("an SSH configuration", 256 * MIB);
    pub(crate) const RELEASE: Self = Self::new("a release's archive", 256 * MIB);
    pub(crate) const RUN_LOG: Self = Self::new("a run log", 4 * GIB);
    pub(crate) const SNAPSHOT: Self = Self::new("a snapshot", 256 * GIB);

    const fn new(noun: &'static str, max_bytes: u64) -> Self {
        Self { noun, max_bytes, comments: Comments::None }
    }

    const fn with(self, comments: Comments) -> Self {
        Self { comments, ..self }
    }

    fn check_size(self, bytes: u64) -> io::Result<()> {
        if bytes <= self.max_bytes {
            return Ok(());
        }

        let limit = match self.max_bytes {
            GIB.. => format!("{} GiB", self.max_bytes / GIB),
            MIB.. => format!("{} MiB", self.max_bytes / MIB),
            _ => format!("{} KiB", self.max_bytes / KIB),
        };
        let message = format!("it is too large for {}; the limit is {limit}", self.noun);
        Err(io::Error::new(ErrorKind::FileTooLarge, message))
    }
}

/// Opens a file that is read piece by piece.
pub(crate) fn open(path: &Path, kind: FileKind) -> io::Result<File> {
    let file = if is_shell_pipe(path) { File::open(path)? } else { open_regular(path)? };
    if kind != FileKind::SNAPSHOT && has_bolt_magic(&file) {
        return Err(io::Error::other(format!("it is an etcd snapshot, not {}", kind.noun)));
    }
    kind.check_size(file.metadata()?.len())?;
    Ok(file)
}

/// Opens a file that is read more than once, or at any offset.
pub(crate) fn open_seekable(path: &Path, kind: FileKind) -> io::Result<File> {
    if is_shell_pipe(path) {
        let message = format!("it is a pipe, and {} has to be a file; save it first", kind.noun);
        return Err(io::Error::other(message));
    }
    open(path, kind)
}

pub(crate) fn read(path: &Path, kind: FileKind) -> io::Result<Vec<u8>> {
    // A file can grow, and those in /proc do not state their size.
    let bytes = read_at_most(open(path, kind)?, kind.max_bytes + 1)?;
    kind.check_size(bytes.len() as u64)?;
    Ok(bytes)
}

/// Reads a text file in UTF-8, or in UTF-16 with a byte order mark.
pub(crate) fn read_text(path: &Path, kind: FileKind) -> io::Result<String> {
    sanitize::decode(&read(path, kind)?, kind.comments).map_err(io::Error::other)
}

/// The first bytes of a file of any size, which show its format.
pub(crate) fn read_start(path: &Path, bytes: u64) -> io::Result<Vec<u8>> {
    read_at_most(open_regular(path)?, bytes)
}

/// Whether the file begins like a snapshot, or like a copy of etcd's database.
pub(crate) fn is_snapshot(path: &Path) -> bool {
    open_regular(path).is_ok_and(|file| has_bolt_magic(&file))
}

/// Whether `path` comes from `<(…)` or `|`. Such a pipe already has its writer.
fn is_shell_pipe(path: &Path) -> bool {
    let is_inherited =
        ["/dev/fd", "/dev/stdin", "/proc/self/fd"].iter().any(|dir| path.starts_with(dir));
    is_inherited && path.metadata().is_ok_and(|metadata| metadata.file_type().is_fifo())
}

fn open_regular(path: &Path) -> io::Result<File> {
    let file = File::options().read(true).custom_flags(FLAGS.bits().cast_signed()).open(path)?;

    let metadata = file.metadata()?;
    if metadata.is_dir() {
        return Err(ErrorKind::IsADirectory.into());
    }
    // SSH configurations use /dev/null as an empty file.
    if !metadata.is_file() && path != Path::new("/dev/null") {
        return Err(io::Error::other("it is a pipe or a device, not a file"));
    }
    Ok(file)
}

fn read_at_most(file: File, limit: u64) -> io::Result<Vec<u8>> {
    // Allocate once: growing the buffer would leave part of a key in freed memory.
    let capacity = usize::try_from(file.metadata()?.len().min(limit)).unwrap_or_default() + 2;
    let mut bytes = Vec::with_capacity(capacity);
    file.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn has_bolt_magic(file: &File) -> bool {
    let mut magic = [0; 4];
    file.read_exact_at(&mut magic, BOLT_MAGIC_OFFSET).is_ok()
        && [BOLT_MAGIC.to_le_bytes(), BOLT_MAGIC.to_be_bytes()].contains(&magic)
}
