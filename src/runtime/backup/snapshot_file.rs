//! Verifies a snapshot file, and reads the state that it stores.

use std::{
    fs::{self, File},
    io::{self, BufReader},
    os::unix::fs::FileExt,
    path::Path,
};

use serde::Deserialize;

use super::{
    checksum::{CHECKSUM_BYTES, Verifier},
    error::BackupError,
    metadata::Metadata,
};
use crate::{
    base::{
        bolt::Database,
        input_file::{self, FileKind},
        sanitize,
    },
    cluster::{Digest, MemberId},
    logic::{
        script::LocalFile,
        steps::backup::snapshot::{
            Alarm, Snapshot, SnapshotContent, SnapshotMember, is_database_copy,
        },
        survey::authentication::Authentication,
    },
};

/// The first bytes of files that users pass instead of a snapshot, with advice.
const OTHER_FORMATS: [(&[u8], &str); 6] = [
    (b"\x1f\x8b", "is compressed with gzip; unpack it first"),
    (b"\x28\xb5\x2f\xfd", "is compressed with zstd; unpack it first"),
    (b"\xfd7zXZ", "is compressed with xz; unpack it first"),
    (b"PK\x03\x04", "is a zip archive; unpack it first"),
    (b"age-encryption", "is encrypted with age; decrypt it first"),
    (b"{", "is JSON; name the .db file beside it"),
];

/// Verifies any snapshot that `etcdctl snapshot save` made, or a copy of `member/snap/db`.
///
/// # Errors
/// If the file is unreadable, damaged, or not a snapshot.
pub fn open(path: &Path) -> Result<Snapshot, BackupError> {
    let invalid = |problem: String| BackupError::Invalid { path: path.to_owned(), problem };
    let stat = fs::metadata(path).map_err(BackupError::io(path))?;
    if !stat.is_file() {
        return Err(invalid(
            "is not a file; name a snapshot, as `quorate backup CLUSTER --list` shows them"
                .to_owned(),
        ));
    }

    let file = input_file::open(path, FileKind::SNAPSHOT).map_err(BackupError::io(path))?;
    let database = database(&file, stat.len()).map_err(invalid)?;
    let verifier = hash(&file).map_err(BackupError::io(path))?;
    let (digest, content) = inspect(&file, stat.len(), verifier).map_err(invalid)?;

    let metadata = Metadata::read(path).filter(|metadata| metadata.sha256 == digest);
    Ok(Snapshot {
        file: LocalFile {
            path: path.to_owned(),
            name: "the snapshot".to_owned(),
            bytes: usize::try_from(stat.len()).map_err(|_| invalid("is too large".to_owned()))?,
            digest,
        },
        content,
        authentication: Authentication::read(&database),
        cluster: metadata.as_ref().and_then(|metadata| metadata.cluster_id),
        taken_unix: metadata.map(|metadata| metadata.taken_unix),
    })
}

/// The digest that [`open`] would find; `None` if the file does not match its own checksum.
pub(super) fn digest(path: &Path) -> io::Result<Option<Digest>> {
    let file = input_file::open(path, FileKind::SNAPSHOT)?;
    let verifier = hash(&file)?;
    let is_copy = is_database_copy(file.metadata()?.len());
    Ok(if is_copy { Some(verifier.finish_without_checksum()) } else { verifier.finish() })
}

fn hash(file: &File) -> io::Result<Verifier> {
    let mut verifier = Verifier::default();
    io::copy(&mut BufReader::with_capacity(1 << 18, file), &mut verifier)?;
    Ok(verifier)
}

/// Judges a file whose bytes have passed through `verifier`. The error follows the file's name.
pub(super) fn inspect(
    file: &File,
    bytes: u64,
    verifier: Verifier,
) -> Result<(Digest, SnapshotContent), String> {
    let database = database(file, bytes)?;
    let digest = if is_database_copy(bytes) {
        database.check_pages().map_err(|page| {
            format!("is damaged: page {page} of its database is invalid; use another member's copy, or a backup")
        })?;
        verifier.finish_without_checksum()
    } else {
        verifier.finish().ok_or("is damaged: it does not match its SHA-256; use another backup")?
    };
    Ok((digest, content(&database).ok_or("has no readable etcd database; use another backup")?))
}

/// The checks that need no pass over the whole file.
fn database(file: &File, bytes: u64) -> Result<Database<'_>, String> {
    let database = Database::open(file).ok_or_else(|| describe_unreadable(file).to_owned())?;

    let checksum = if is_database_copy(bytes) { 0 } else { CHECKSUM_BYTES as u64 };
    let expected = database.bytes.saturating_add(checksum);
    if bytes < expected {
        return Err(format!(
            "is truncated: it has {bytes} of {expected} bytes; copy it again, or use another backup"
        ));
    }
    Ok(database)
}

/// Why `file` does not open as a database, and what to do.
fn describe_unreadable(file: &File) -> &'static str {
    if Database::has_magic(file) {
        return "is damaged: its database has no valid meta page; use another backup";
    }

    let mut head = [0; 16];
    let _ = file.read_at(&mut head, 0);
    match OTHER_FORMATS.iter().find(|(magic, _)| head.starts_with(magic)) {
        Some((_, advice)) => advice,
        None => {
            "is not an etcd snapshot; use a file from `quorate backup` or `etcdctl snapshot save`"
        }
    }
}

/// An entry of the bucket `members`.
#[derive(Deserialize)]
struct StoredMember {
    id: u64,
    #[serde(default)]
    name: String,
    #[serde(rename = "peerURLs")]
    peer_urls: Option<Vec<String>>,
}

/// The buckets are defined in etcd's `server/storage/schema/bucket.go`.
fn content(database: &Database<'_>) -> Option<SnapshotContent> {
    let version = database.get("cluster", "clusterVersion");
    Some(SnapshotContent {
        revision: revision(database)?,
        version: version.and_then(|bytes| String::from_utf8(bytes).ok()?.parse().ok()),
        members: members(database)?,
        alarms: alarms(database)?.collect(),
    })
}

fn revision(database: &Database<'_>) -> Option<u64> {
    let last_key = database.last_entries(database.bucket("key")?, 1)?.pop().map(|entry| entry.key);
    // Compaction removes the last key if that was a deletion.
    let revisions = last_key.into_iter().chain(database.get("meta", "finishedCompactRev"));
    let revision =
        revisions.filter_map(|key| Some(u64::from_be_bytes(*key.first_chunk()?))).fold(1, u64::max);
    Some(revision)
}

fn members(database: &Database<'_>) -> Option<Vec<SnapshotMember>> {
    let clean = |text: &String| sanitize::line(text.as_bytes());
    let mut members = Vec::new();
    for entry in database.entries(database.bucket("members")?)? {
        let member: StoredMember = serde_json::from_slice(&database.value(&entry)?).ok()?;
        let peer_urls = member.peer_urls.iter().flatten().map(clean).collect();
        members.push(SnapshotMember {
            id: MemberId(member.id),
            name: clean(&member.name),
            peer_urls,
        });
    }
    members.sort_by(|a, b| a.name.cmp(&b.name));
    Some(members)
}

fn alarms(database: &Database<'_>) -> Option<impl Iterator<Item = Alarm>> {
    // Each key is a protobuf message that ends with the alarm's type.
    let alarms = database.entries(database.bucket("alarm")?)?.into_iter().filter_map(|entry| {
        match entry.key.last() {
            Some(1) => Some(Alarm::NoSpace),
            Some(2) => Some(Alarm::Corrupt),
            _ => None,
        }
    });
    Some(alarms)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// From etcd 3.4.23, with three members. `NAME.json` beside it is version 1 of the metadata.
    const SAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/backups/practice.db");

    fn open_bytes(bytes: &[u8]) -> Result<Snapshot, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, bytes).unwrap();
        open(file.path()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_stored_backup_opens_and_agrees_with_its_metadata() {
        let snapshot = open(SAMPLE.as_ref()).unwrap();
        let stored = Metadata::read(SAMPLE.as_ref()).unwrap();
        assert_eq!(snapshot.content, stored.content);
        assert_eq!(
            (snapshot.cluster, snapshot.taken_unix),
            (stored.cluster_id, Some(stored.taken_unix))
        );
        let names: Vec<_> = snapshot.content.members.iter().map(|m| m.name.as_str()).collect();
        assert_eq!(names, ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3"]);
    }

    /// From Debian's etcd 3.4.23 for s390x. Its keys fill a tree with a branch page.
    #[test]
    fn a_big_endian_snapshot_and_its_database_open() {
        let bytes = fs::read(Path::new(SAMPLE).with_file_name("s390x.db")).unwrap();
        for bytes in [&bytes[..], &bytes[..bytes.len() - CHECKSUM_BYTES]] {
            let content = open_bytes(bytes).unwrap().content;
            let members: Vec<_> = content.members.iter().map(|m| (m.id, m.name.as_str())).collect();
            assert_eq!(members, [(MemberId(0x8e9e_05c5_2164_694d), "s390x")]);
            assert_eq!(content.revision, 8);
        }
    }

    /// `authentication.db` is from etcd 3.6.17.
    #[test]
    fn a_snapshot_shows_its_authentication_and_users() {
        let read = |name| open(&Path::new(SAMPLE).with_file_name(name)).unwrap().authentication;
        for name in ["practice.db", "s390x.db"] {
            assert_eq!(read(name), Some(Authentication { is_on: false, users: Some([].into()) }));
        }

        let state = read("authentication.db").unwrap();
        assert!(state.is_on && state.is_root("admin") && !state.is_root("patroni"));
        let users = state.users.iter().flatten();
        let users: Vec<_> =
            users.map(|(name, user)| (name.as_str(), user.has_password())).collect();
        assert_eq!(users, [("admin", true), ("k8s", false), ("patroni", true), ("root", false)]);
    }

    #[test]
    fn other_files_are_named() {
        let good = fs::read(SAMPLE).unwrap();
        for (bytes, expected) in [
            (&b""[..], "is not an etcd snapshot"),
            (b"\x1f\x8b\x08", "gzip"),
            (b"age-encryption.org/v1", "decrypt it"),
            (&good[..good.len() - 1], "is truncated"),
            (&good[..8192], "is truncated"),
        ] {
            let error = open_bytes(bytes).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }

    fn database_copy() -> Vec<u8> {
        let mut bytes = fs::read(SAMPLE).unwrap();
        bytes.truncate(bytes.len() - CHECKSUM_BYTES);
        bytes
    }

    #[test]
    fn a_copy_of_the_database_opens_like_its_snapshot() {
        let snapshot = open(SAMPLE.as_ref()).unwrap();
        let mut bytes = database_copy();
        let copy = open_bytes(&bytes).unwrap();
        assert_eq!((copy.file.digest, &copy.content), (snapshot.file.digest, &snapshot.content));
        // etcd grows its file ahead of the data.
        bytes.resize(1 << 20, 0);
        assert_eq!(open_bytes(&bytes).unwrap().content, snapshot.content);
    }

    #[test]
    fn a_copy_with_a_lost_page_is_refused_or_unaffected() {
        let good = database_copy();
        let expected = open(SAMPLE.as_ref()).unwrap().content;
        let results = (2..good.len() / 4096).map(|page| {
            let mut bytes = good.clone();
            bytes[page * 4096..][..4096].fill(0);
            open_bytes(&bytes).map(|copy| assert_eq!(copy.content, expected))
        });
        let errors: Vec<_> = results.filter_map(Result::err).collect();
        assert!(!errors.is_empty());
        assert!(errors.iter().all(|error| error.contains("is damaged: page")), "{errors:?}");
    }

    #[test]
    fn a_copy_needs_a_meta_page_that_matches_its_checksum() {
        let mut bytes = database_copy();
        for page in [0, 4096] {
            bytes[page + 64] ^= 1;
        }
        assert!(open_bytes(&bytes).unwrap_err().contains("is damaged"));
    }

    proptest! {
        #[test]
        fn any_flipped_bit_is_refused(index: prop::sample::Index, bit in 0..8) {
            let mut bytes = fs::read(SAMPLE).unwrap();
            *index.get_mut::<u8>(&mut bytes) ^= 1_u8 << bit;
            prop_assert!(open_bytes(&bytes).is_err());
        }

        /// Anyone can append a matching checksum.
        #[test]
        fn a_crafted_database_causes_no_panic(edits in prop::collection::vec((0..5_usize, 0..96_usize, any::<u8>()), 1..12)) {
            let mut bytes = database_copy();
            for (page, offset, value) in edits {
                bytes[page * 4096 + offset] = value;
            }
            drop(open_bytes(&bytes));
            bytes.extend(openssl::sha::sha256(&bytes));
            drop(open_bytes(&bytes));
        }
    }
}
