//! `cluster.known_hosts`, next to the cluster file: the host keys that a team has accepted.
//!
//! The format is OpenSSH's. The comment of each line names the machine's member, so that the line
//! can be found again without a login.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

use itertools::Itertools;
use ssh_key::{PublicKey, known_hosts::Entry};

use super::matches;
use crate::{
    base::{
        atomic_file,
        input_file::{self, FileKind},
    },
    cluster::MemberName,
};

const HEADER: &str = "# quorate writes this file. Keep it beside the cluster file, also in version control:\n\
                      # it has the SSH host keys that your team has accepted.\n";
/// No member can have this name.
const JUMP_HOST: &str = "(jump-host)";

/// A machine whose key belongs in the file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Machine {
    Node(MemberName),
    /// The cluster file's jump host. Those in `~/.ssh/config` are each user's own affair.
    JumpHost,
}

impl Machine {
    fn comment(&self) -> &str {
        match self {
            Self::Node(name) => name.as_str(),
            Self::JumpHost => JUMP_HOST,
        }
    }
}

/// The key of a machine that quorate has logged in to, so it was known or accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VerifiedKey {
    /// The host name in `known_hosts` format.
    pub(in crate::runtime::ssh) host: String,
    pub(in crate::runtime::ssh) key: PublicKey,
}

/// A cluster's machines. One that was not reached has no key, and keeps its line in the file.
pub type MachineKeys = BTreeMap<Machine, Option<VerifiedKey>>;

/// Returns the file's path: `prod.known_hosts` for `prod.toml`.
pub fn path(cluster_file: &Path) -> PathBuf {
    cluster_file.with_extension("known_hosts")
}

/// Makes the file list exactly these machines. It is written only if that changes it.
///
/// # Errors
/// If the file cannot be read or written.
pub fn update(cluster_file: &Path, machines: &MachineKeys) -> io::Result<()> {
    let path = path(cluster_file);
    let old = match input_file::read(&path, FileKind::KNOWN_HOSTS) {
        Err(error) if error.kind() == ErrorKind::NotFound => HEADER.to_owned(),
        bytes => String::from_utf8_lossy(&bytes?).into_owned(),
    };
    let new = updated(&old, machines).map_err(io::Error::other)?;
    // git may have converted the line endings.
    if new.lines().eq(old.lines()) { Ok(()) } else { atomic_file::write(&path, new.as_bytes()) }
}

/// Removes the file, if there is one.
///
/// # Errors
/// If the folder cannot be written.
pub fn remove(cluster_file: &Path) -> io::Result<()> {
    match fs::remove_file(path(cluster_file)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

fn updated(old: &str, machines: &MachineKeys) -> ssh_key::Result<String> {
    let mut lines = BTreeSet::new();
    for (machine, verified) in machines {
        let Some(VerifiedKey { host, key }) = verified else { continue };
        let key = PublicKey::new(key.key_data().clone(), machine.comment());
        lines.insert(format!("{host} {}", key.to_openssh()?));
    }

    let is_unreached = |entry: &Entry| {
        let comment = entry.public_key().comment().to_string();
        machines.iter().any(|(machine, key)| key.is_none() && machine.comment() == comment)
    };
    let has_new_key = |entry: &Entry| {
        machines.values().flatten().any(|verified| matches(entry.host_patterns(), &verified.host))
    };
    // Only a user adds a line with a marker, such as `@revoked`.
    let stays =
        |entry: Entry| entry.marker().is_some() || (is_unreached(&entry) && !has_new_key(&entry));
    let old = old.lines().map(|line| line.split_ascii_whitespace().join(" "));
    lines.extend(old.filter(|line| !line.starts_with('#') && line.parse().is_ok_and(stays)));

    Ok(lines.iter().fold(HEADER.to_owned(), |text, line| text + line + "\n"))
}

#[cfg(test)]
mod tests {
    use ssh_key::public::{Ed25519PublicKey, KeyData};

    use super::*;
    use crate::runtime::ssh::host_keys::{KnownHosts, Verdict};

    fn key(number: u8) -> PublicKey {
        KeyData::Ed25519(Ed25519PublicKey([number; 32])).into()
    }

    fn line(host: &str, number: u8, comment: &str) -> String {
        format!("{host} {} {comment}\n", key(number).to_openssh().unwrap().trim_end())
    }

    fn node(name: &str, verified: Option<(&str, u8)>) -> (Machine, Option<VerifiedKey>) {
        let verified =
            verified.map(|(host, number)| VerifiedKey { host: host.to_owned(), key: key(number) });
        (Machine::Node(name.parse().unwrap()), verified)
    }

    #[test]
    fn a_key_stays_until_its_machine_leaves_or_is_replaced() {
        let [unreached, jump, revoked] =
            [line("a", 1, "n1"), line("j", 7, JUMP_HOST), line("@revoked *", 8, "stolen")];
        let [replaced, left, overtaken] =
            [line("b", 2, "n2"), line("c", 3, "n3"), line("d", 4, "n4")];
        let old = format!("{unreached}{replaced}{left}{overtaken}{jump}{revoked}<<<<<<< HEAD\n");
        let machines = MachineKeys::from([
            node("n1", None),
            node("n2", Some(("b", 5))),
            node("n4", None),
            node("n5", Some(("d", 6))),
            (Machine::JumpHost, None),
        ]);

        let [n2, n5] = [line("b", 5, "n2"), line("d", 6, "n5")];
        let expected = format!("{HEADER}{revoked}{unreached}{n2}{n5}{jump}");
        assert_eq!(updated(&old, &machines).unwrap(), expected);
    }

    #[test]
    fn the_first_version_of_the_file_keeps_its_keys() {
        let stored = include_str!("../../../../tests/fixtures/0.10-dev/cluster.known_hosts");
        let machines = [node("n1", None), node("n2", None), (Machine::JumpHost, None)].into();
        assert!(updated(stored, &machines).unwrap().lines().skip(2).eq(stored.lines().skip(2)));
    }

    #[test]
    fn the_file_is_a_known_hosts_file_and_is_written_only_for_a_change() {
        let dir = tempfile::tempdir().unwrap();
        let cluster_file = dir.path().join("prod.toml");
        let file = dir.path().join("prod.known_hosts");
        update(&cluster_file, &[node("n1", None)].into()).unwrap();
        assert!(!file.exists());

        let machines = [node("n1", Some(("[a]:2222", 1)))].into();
        update(&cluster_file, &machines).unwrap();
        let known = KnownHosts::read(std::slice::from_ref(&file)).unwrap();
        assert!(matches!(known.verdict("[a]:2222", &key(1)), Verdict::Known(_)));

        let converted = fs::read_to_string(&file).unwrap().replace('\n', "\r\n");
        fs::write(&file, &converted).unwrap();
        update(&cluster_file, &machines).unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), converted);

        remove(&cluster_file).unwrap();
        assert!(!file.exists());
        remove(&cluster_file).unwrap();
    }
}
