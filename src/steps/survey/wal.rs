//! Whose an etcd data directory is, read from the first bytes of its log: a stopped member cannot
//! be asked.

use crate::cluster::{ClusterId, MemberId};

/// Holds where a data directory has nobody's data: an etcd that was turned away at its start leaves
/// no log, no snapshot and an empty database of four pages. `dir` is quoted.
#[must_use]
pub fn nobodys(dir: &str) -> String {
    format!(
        "[ ! -e {dir}/member/wal ] && ! ls {dir}/member/snap/*.snap >/dev/null 2>&1 && \
         [ \"$(stat -c %s {dir}/member/snap/db 2>/dev/null || echo 0)\" -le 16384 ]"
    )
}

/// Whose log it is, from the first 256 bytes of its first file in hexadecimal.
#[must_use]
pub fn owner(hex: &str) -> Option<(MemberId, ClusterId)> {
    let digits = |at: usize| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok();
    let bytes: Vec<u8> = (0..hex.len() / 2).map_while(|i| digits(i * 2)).collect();
    let mut log = Log(&bytes);
    let (_, data) = log.by_ref().find(|(kind, _)| *kind == METADATA)?;
    let ids = protobuf(data);
    Some((MemberId(number(&ids, 1)?), ClusterId(number(&ids, 2)?)))
}

/// Whether clients have ever written to the cluster, from the beginning of a member's log. `None`:
/// that does not show, because the log goes on.
///
/// A cluster that was never ready has only members and elections in it.
#[must_use]
pub fn written_to(bytes: &[u8]) -> Option<bool> {
    let mut log = Log(bytes);
    if log.by_ref().filter(|(kind, _)| *kind == ENTRY).any(|(_, entry)| by_client(entry)) {
        return Some(true);
    }
    // After the last record the file is empty: it is made with its full size.
    log.0.iter().take(8).all(|byte| *byte == 0).then_some(false).filter(|_| log.0.len() >= 8)
}

/// Types of records (etcd `server/storage/wal/wal.go`).
const METADATA: u64 = 1;
const ENTRY: u64 = 2;

/// Frames of an 8-byte little-endian length (its top byte tells the padding) and a protobuf record
/// `{1: type, 3: data}` (etcd `server/storage/wal/{encoder,wal}.go`). Ends at the first that is not
/// whole.
struct Log<'a>(&'a [u8]);

impl<'a> Iterator for Log<'a> {
    type Item = (u64, &'a [u8]);

    fn next(&mut self) -> Option<Self::Item> {
        let (head, tail) = self.0.split_first_chunk::<8>()?;
        let field = u64::from_le_bytes(*head);
        let len = usize::try_from(field & 0x00ff_ffff_ffff_ffff).ok().filter(|len| *len > 0)?;
        let padding = if field >> 63 == 1 { usize::try_from(field >> 56 & 0x7).ok()? } else { 0 };
        let record = protobuf(tail.get(..len)?);
        self.0 = tail.get(len + padding..)?;
        Some((number(&record, 1)?, bytes_of(&record, 3).unwrap_or_default()))
    }
}

/// Whether an entry `{1: type, 4: data}` is a client's write. What the members write themselves is a
/// change of members, an empty entry, or a request `{2: "PUT", 3: "/0/…"}`; from 3.6 on it has
/// fields of its own (etcd `api/etcdserverpb/raft_internal.proto`).
fn by_client(entry: &[u8]) -> bool {
    /// The request's ID and header, cluster version, member attributes, downgrade.
    const OWN: [u64; 5] = [1, 100, 1300, 1301, 1302];
    let entry = protobuf(entry);
    // From 3.7 on, a field that is 0 is left out.
    if number(&entry, 1).unwrap_or_default() != 0 {
        return false;
    }
    let request = protobuf(bytes_of(&entry, 4).unwrap_or_default());
    let about_members =
        |request: &[(u64, Field<'_>)]| bytes_of(request, 3).is_some_and(|p| p.starts_with(b"/0/"));
    let wrapped = bytes_of(&request, 2).map(protobuf).unwrap_or_default();
    !about_members(&request)
        && !about_members(&wrapped)
        && request.iter().any(|(tag, _)| !OWN.contains(tag))
}

fn number(fields: &[(u64, Field<'_>)], tag: u64) -> Option<u64> {
    fields.iter().find_map(|field| match field {
        (t, Field::Number(n)) if *t == tag => Some(*n),
        _ => None,
    })
}

fn bytes_of<'a>(fields: &[(u64, Field<'a>)], tag: u64) -> Option<&'a [u8]> {
    fields.iter().find_map(|field| match field {
        (t, Field::Bytes(bytes)) if *t == tag => Some(*bytes),
        _ => None,
    })
}

/// The hexadecimal digits that the log of any member of that cluster has in its first 256 bytes.
#[must_use]
pub fn cluster_id_hex(cluster: ClusterId) -> String {
    std::iter::once(2 << 3).chain(varint_of(cluster.0)).map(|byte| format!("{byte:02x}")).collect()
}

/// The same for one of its members.
#[must_use]
pub fn ids_hex(member: MemberId, cluster: ClusterId) -> String {
    let id = std::iter::once(1 << 3).chain(varint_of(member.0));
    id.map(|byte| format!("{byte:02x}")).collect::<String>() + &cluster_id_hex(cluster)
}

fn varint_of(mut n: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    loop {
        let seven = n.to_le_bytes()[0] & 0x7f;
        n >>= 7;
        if n == 0 {
            bytes.push(seven);
            return bytes;
        }
        bytes.push(seven | 0x80);
    }
}

enum Field<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

/// The fields of a protobuf message, as far as it can be read (protobuf.dev, encoding).
fn protobuf(mut bytes: &[u8]) -> Vec<(u64, Field<'_>)> {
    let mut fields = Vec::new();
    while let Some(key) = varint(&mut bytes) {
        let field = match key & 7 {
            0 => varint(&mut bytes).map(Field::Number),
            2 => varint(&mut bytes).and_then(|len| {
                let (data, rest) = bytes.split_at_checked(usize::try_from(len).ok()?)?;
                bytes = rest;
                Some(Field::Bytes(data))
            }),
            _ => None,
        };
        let Some(field) = field else { break };
        fields.push((key >> 3, field));
    }
    fields
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        value |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use std::{fs, process::Command};

    use super::*;

    #[test]
    fn what_an_etcd_leaves_that_was_turned_away_is_nobodys_data() {
        let dir = tempfile::tempdir().unwrap();
        let member = dir.path().join("member");
        let nobodys = || {
            let text = nobodys(dir.path().to_str().unwrap());
            Command::new("sh").arg("-c").arg(text).status().unwrap().success()
        };
        fs::create_dir_all(member.join("snap")).unwrap();
        fs::write(member.join("snap/db"), vec![0; 16384]).unwrap();
        assert!(nobodys());
        // A log that is elsewhere, or was removed: the database has something in it.
        fs::write(member.join("snap/db"), vec![0; 20480]).unwrap();
        assert!(!nobodys());
        fs::write(member.join("snap/db"), vec![0; 16384]).unwrap();
        fs::write(member.join("snap/1-2.snap"), "").unwrap();
        assert!(!nobodys());
        fs::remove_file(member.join("snap/1-2.snap")).unwrap();
        fs::create_dir(member.join("wal")).unwrap();
        assert!(!nobodys());
    }

    /// Logs of a real member, in three moments: alone of three, with a quorum, and after a client's
    /// write.
    #[test]
    fn a_cluster_that_nobody_has_used_is_told_from_one_with_content() {
        let samples = [
            include_str!("../samples/wal-3.3.txt"),
            include_str!("../samples/wal-3.4.txt"),
            include_str!("../samples/wal-3.5.txt"),
            include_str!("../samples/wal-3.6.txt"),
            include_str!("../samples/wal-3.7.txt"),
        ];
        for sample in samples {
            let logs: Vec<_> =
                sample.lines().map(|log| openssl::base64::decode_block(log).unwrap()).collect();
            let written: Vec<_> = logs.iter().map(|log| written_to(log)).collect();
            assert_eq!(written, [Some(false), Some(false), Some(true)]);
            // A log that goes on may have anything in it.
            assert_eq!(written_to(&logs[0][..logs[0].len() - 60]), None);
        }
        assert_eq!(written_to(b""), None);
    }

    /// What Debian's package leaves when it has started etcd alone: every such directory has these
    /// two IDs.
    #[test]
    fn reads_the_ids_of_a_lone_member() {
        let crc = [4, 0, 0, 0, 0, 0, 0, 0x84, 0x08, 0x04, 0x10, 0x00, 0, 0, 0, 0];
        let mut ids = vec![0x08];
        ids.extend(varint_of(0x8e9e_05c5_2164_694d));
        ids.push(0x10);
        ids.extend(varint_of(0xcdf8_1819_4e3a_8c32));
        let mut record = vec![0x08, 0x01, 0x10, 0x05, 0x1a, u8::try_from(ids.len()).unwrap()];
        record.extend(ids);
        let mut bytes = crc.to_vec();
        bytes.extend(u64::try_from(record.len()).unwrap().to_le_bytes());
        bytes.extend(record);
        let hex: String = bytes.iter().map(|b| format!("{b:02x}")).collect();
        let want = (MemberId(0x8e9e_05c5_2164_694d), ClusterId(0xcdf8_1819_4e3a_8c32));
        assert_eq!(owner(&hex), Some(want));
        assert!(hex.contains(&cluster_id_hex(want.1)) && hex.contains(&ids_hex(want.0, want.1)));
        for cut in 0..hex.len() {
            assert_eq!(owner(&hex[..cut]), None, "{cut}");
        }
    }
}
