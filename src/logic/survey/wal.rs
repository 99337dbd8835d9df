//! Parses the start of etcd's write-ahead log (WAL), to identify the data of a stopped member.

use crate::{
    base::protobuf::{Field, decode_message},
    cluster::{ClusterId, MemberId},
    logic::plan::Content,
};

/// Defines `has_no_data DIR`, which succeeds if `DIR` has no member's data. An etcd that was
/// rejected at startup leaves no WAL, no snapshot and an empty four-page database.
///
/// etcd 3.6 adds a fifth page, and grows the file to 16 MB. bbolt stores the number of pages at
/// byte 56. A member's database can have five pages too, but it has the bucket `members`.
pub const HAS_NO_DATA: &str = include_str!("has_no_data.sh");

/// Parses the member and cluster IDs from the hex-encoded first 256 bytes of the WAL.
pub fn owner(hex: &str) -> Option<(MemberId, ClusterId)> {
    let bytes = decode_hex(hex);
    let mut log = Records(&bytes);
    let (_, data) = log.by_ref().find(|(kind, _)| *kind == METADATA)?;
    let ids = decode_message(data);
    Some((MemberId(number_field(&ids, 1)?), ClusterId(number_field(&ids, 2)?)))
}

/// Decodes up to the first character that is not a hex digit.
pub(super) fn decode_hex(hex: &str) -> Vec<u8> {
    let digits = |offset: usize| u8::from_str_radix(hex.get(offset..offset + 2)?, 16).ok();
    (0..hex.len() / 2).map_while(|i| digits(i * 2)).collect()
}

/// What a member has stored, judging by the start of its WAL.
pub(super) fn content(bytes: &[u8]) -> Content {
    // The entries `{2: term}` that list the first members have term 1. Any other is a leader's.
    let is_from_leader =
        |(kind, data)| kind == ENTRY && number_field(&decode_message(data), 2) > Some(1);
    match has_client_writes(bytes) {
        Some(true) => Content::Written,
        Some(false) if Records(bytes).any(is_from_leader) => Content::Empty,
        Some(false) if Records(bytes).any(|(kind, _)| kind == METADATA) => Content::NeverQuorate,
        _ => Content::Unreadable,
    }
}

/// Whether a client has ever written to the cluster, judging by the start of the WAL. Returns
/// `None` if `bytes` has no client write but ends before the log does.
///
/// The log of a cluster that was never ready contains only membership changes and elections.
pub fn has_client_writes(bytes: &[u8]) -> Option<bool> {
    let mut log = Records(bytes);
    let shows_writes = |(kind, data)| match kind {
        ENTRY => is_client_write(data),
        // A restored member has all its keys in a snapshot `{1: index}`, and none in its log.
        SNAPSHOT => number_field(&decode_message(data), 1).is_some_and(|index| index > 0),
        _ => false,
    };
    if log.by_ref().any(shows_writes) {
        return Some(true);
    }
    // WAL files are preallocated, so zeros follow the last record.
    log.0.starts_with(&[0; 8]).then_some(false)
}

/// Record types (etcd `server/storage/wal/wal.go`).
const METADATA: u64 = 1;
const ENTRY: u64 = 2;
const SNAPSHOT: u64 = 5;

/// Iterates over WAL records, stopping at the first incomplete one. Each frame is an 8-byte
/// little-endian length, whose top byte encodes the padding, and a protobuf record `{1: type, 3:
/// data}` (etcd `server/storage/wal/{encoder,wal}.go`).
struct Records<'a>(&'a [u8]);

impl<'a> Iterator for Records<'a> {
    type Item = (u64, &'a [u8]);

    fn next(&mut self) -> Option<Self::Item> {
        let (head, tail) = self.0.split_first_chunk::<8>()?;
        let field = u64::from_le_bytes(*head);
        let len = usize::try_from(field & 0x00ff_ffff_ffff_ffff).ok().filter(|len| *len > 0)?;
        let padding = if field >> 63 == 1 { usize::try_from(field >> 56 & 0x7).ok()? } else { 0 };
        let record = decode_message(tail.get(..len)?);
        self.0 = tail.get(len + padding..)?;
        Some((number_field(&record, 1)?, bytes_field(&record, 3).unwrap_or_default()))
    }
}

/// Whether an entry `{1: type, 4: data}` is a client write. Internal entries are membership
/// changes, empty entries, or requests `{2: "PUT", 3: "/0/…"}`, which have dedicated fields since
/// 3.6 (etcd `api/etcdserverpb/raft_internal.proto`).
fn is_client_write(entry: &[u8]) -> bool {
    /// The request's ID and header, cluster version, member attributes, downgrade; and the
    /// questions about alarms, authentication, users and roles, which go through the log too.
    const INTERNAL_FIELDS: [u64; 11] = [1, 100, 1300, 1301, 1302, 10, 1013, 1102, 1106, 1107, 1202];
    let entry = decode_message(entry);
    // Since 3.7, fields with the value 0 are omitted.
    if number_field(&entry, 1).unwrap_or_default() != 0 {
        return false;
    }

    let request = decode_message(bytes_field(&entry, 4).unwrap_or_default());
    let is_internal = |request: &[(u64, Field<'_>)]| {
        // Before 3.5, a health check is a quorum read of the v2 API.
        bytes_field(request, 2) == Some(b"QGET".as_slice())
            || bytes_field(request, 3).is_some_and(|p| p.starts_with(b"/0/"))
    };
    let wrapped = bytes_field(&request, 2).map_or_default(decode_message);
    !is_internal(&request)
        && !is_internal(&wrapped)
        && request.iter().any(|(tag, _)| !INTERNAL_FIELDS.contains(tag))
}

fn number_field(fields: &[(u64, Field<'_>)], tag: u64) -> Option<u64> {
    fields.iter().find_map(|field| match field {
        (t, Field::Number(n)) if *t == tag => Some(*n),
        _ => None,
    })
}

fn bytes_field<'a>(fields: &[(u64, Field<'a>)], tag: u64) -> Option<&'a [u8]> {
    fields.iter().find_map(|field| match field {
        (t, Field::Bytes(bytes)) if *t == tag => Some(*bytes),
        _ => None,
    })
}

/// Hex-encodes the cluster ID as it appears in the first 256 bytes of every member's WAL.
pub fn cluster_id_hex(cluster: ClusterId) -> String {
    field_hex(2, cluster.0)
}

/// Like [`cluster_id_hex`], preceded by the member ID.
pub fn ids_hex(member: MemberId, cluster: ClusterId) -> String {
    field_hex(1, member.0) + &cluster_id_hex(cluster)
}

fn field_hex(field: u8, value: u64) -> String {
    base16ct::lower::encode_string(&Vec::from_iter(
        std::iter::once(field << 3).chain(encode_varint(value)),
    ))
}

fn encode_varint(mut n: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    loop {
        let low_bits = n.to_le_bytes()[0] & 0x7f;
        n >>= 7;
        if n == 0 {
            bytes.push(low_bits);
            return bytes;
        }
        bytes.push(low_bits | 0x80);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::logic::script::node_shell;

    #[test]
    fn leftovers_of_a_rejected_etcd_are_not_member_data() {
        let dir = tempfile::tempdir().unwrap();
        let member = dir.path().join("member");
        let nobodys = || {
            let text = format!("{HAS_NO_DATA}has_no_data {}", dir.path().display());
            node_shell().arg("-c").arg(text).status().unwrap().success()
        };
        fs::create_dir_all(member.join("snap")).unwrap();
        fs::write(member.join("snap/db"), vec![0; 16384]).unwrap();
        assert!(nobodys());
        // A non-empty database counts as data, even if the WAL was moved or deleted.
        fs::write(member.join("snap/db"), vec![0; 20480]).unwrap();
        assert!(!nobodys());
        for (pages, buckets, is_empty) in
            [(5_u64, "meta", true), (5, "key members meta", false), (6, "meta", false)]
        {
            let db = [&[0; 56][..], &pages.to_ne_bytes(), &[0; 16384], buckets.as_bytes()].concat();
            fs::write(member.join("snap/db"), db).unwrap();
            assert_eq!(nobodys(), is_empty, "{pages} pages with {buckets}");
        }
        fs::write(member.join("snap/db"), vec![0; 16384]).unwrap();
        fs::write(member.join("snap/1-2.snap"), "").unwrap();
        assert!(!nobodys());
        fs::remove_file(member.join("snap/1-2.snap")).unwrap();
        fs::create_dir(member.join("wal")).unwrap();
        assert!(!nobodys());
    }

    /// Each sample has three recordings of a WAL: before a quorum, with a quorum, and after a
    /// client write.
    #[test]
    fn detects_client_writes_in_each_version() {
        let samples = [
            include_str!("samples/wal-3.3.txt"),
            include_str!("samples/wal-3.4.txt"),
            include_str!("samples/wal-3.5.txt"),
            include_str!("samples/wal-3.6.txt"),
            include_str!("samples/wal-3.7.txt"),
        ];
        for sample in samples {
            let logs: Vec<_> =
                sample.lines().map(|log| openssl::base64::decode_block(log).unwrap()).collect();
            let written: Vec<_> = logs.iter().map(|log| has_client_writes(log)).collect();
            assert_eq!(written, [Some(false), Some(false), Some(true)]);
            // A truncated log is inconclusive.
            assert_eq!(has_client_writes(&logs[0][..logs[0].len() - 60]), None);
        }
        assert_eq!(has_client_writes(b""), None);
    }

    /// The standalone etcd that Debian's package starts always has these two IDs.
    #[test]
    fn reads_the_ids_of_a_lone_member() {
        let crc = [4, 0, 0, 0, 0, 0, 0, 0x84, 0x08, 0x04, 0x10, 0x00, 0, 0, 0, 0];
        let mut ids = vec![0x08];
        ids.extend(encode_varint(0x8e9e_05c5_2164_694d));
        ids.push(0x10);
        ids.extend(encode_varint(0xcdf8_1819_4e3a_8c32));
        let mut record = vec![0x08, 0x01, 0x10, 0x05, 0x1a, u8::try_from(ids.len()).unwrap()];
        record.extend(ids);
        let mut bytes = crc.to_vec();
        bytes.extend(u64::try_from(record.len()).unwrap().to_le_bytes());
        bytes.extend(record);
        let hex = base16ct::lower::encode_string(&bytes);
        let want = (MemberId(0x8e9e_05c5_2164_694d), ClusterId(0xcdf8_1819_4e3a_8c32));
        assert_eq!(owner(&hex), Some(want));
        assert!(hex.contains(&cluster_id_hex(want.1)) && hex.contains(&ids_hex(want.0, want.1)));
        for cut in 0..hex.len() {
            assert_eq!(owner(&hex[..cut]), None, "{cut}");
        }
    }
}
