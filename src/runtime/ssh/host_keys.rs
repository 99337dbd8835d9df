//! Verifies host keys. Reads and updates `known_hosts` as OpenSSH does (sshd(8),
//! `SSH_KNOWN_HOSTS FILE FORMAT`).
//!
//! Supports multiple names, wildcards, negation, hashed names, `[host]:port` and revoked keys.
//! Lines that cannot be parsed are skipped.

pub mod shared;
pub mod trust;

use std::{
    collections::BTreeSet,
    fs,
    io::{self, ErrorKind, Read, Seek, SeekFrom, Write},
    os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt},
    path::{Path, PathBuf},
    sync::{Mutex, MutexGuard, PoisonError},
};

use crate::base::input_file::{self, FileKind};
use itertools::Itertools;
use openssl::{hash::MessageDigest, pkey::PKey, sign::Signer};
use ssh_key::{
    HashAlg, PublicKey,
    known_hosts::{Entry, HostPatterns, Marker},
};
use wildmatch::WildMatch;

/// The location of an entry, displayed as `file:line`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntryLocation {
    pub file: PathBuf,
    /// The 1-based line number.
    pub line: usize,
}

impl std::fmt::Display for EntryLocation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.file.display(), self.line)
    }
}

/// The result of looking up a host key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The key matches this entry.
    Known(EntryLocation),
    /// The host has no entry.
    Unknown,
    /// The host has a different key on record, with this fingerprint: the machine was replaced, or
    /// the connection is intercepted. As in ssh, a key of another type counts as different (OpenSSH
    /// `hostfile.c`).
    Changed(EntryLocation, String),
    /// This entry revokes the key.
    Revoked(EntryLocation),
}

/// The lines of all `known_hosts` files, the user's own first.
#[derive(Debug)]
pub struct KnownHosts(Vec<(EntryLocation, Entry)>);

/// A `known_hosts` file exists but cannot be read, so no key can be verified.
#[derive(Debug, thiserror::Error)]
#[error("{} cannot be read: {source}", file.display())]
pub struct ReadError {
    pub file: PathBuf,
    pub source: io::Error,
}

/// Host key algorithms in order of preference. Certificates are left out, because libssh2 does not
/// verify them.
const ALGORITHMS: [&str; 6] = [
    "ssh-ed25519",
    "ecdsa-sha2-nistp256",
    "ecdsa-sha2-nistp384",
    "ecdsa-sha2-nistp521",
    "rsa-sha2-512",
    "rsa-sha2-256",
];

/// The value of `UserKnownHostsFile` with which ssh remembers no key.
pub const NO_FILE: &str = "/dev/null";
/// The file beside the cluster file that has the keys which ssh's settings would discard.
pub const FALLBACK_FILE: &str = "known_hosts";

/// The name a host has in `known_hosts`.
pub fn name(host: &str, port: u16) -> String {
    let host = host.to_ascii_lowercase();
    if port == 22 { host } else { format!("[{host}]:{port}") }
}

/// `SHA256:` and base64, as `ssh-keygen -l` prints it.
pub fn fingerprint(key: &PublicKey) -> String {
    key.fingerprint(HashAlg::Sha256).to_string()
}

/// The command that prints a machine's fingerprint on its console. `key_type` is such as `ssh-ed25519`.
pub fn fingerprint_command(key_type: &str) -> String {
    let kind = ["ecdsa", "rsa"].into_iter().find(|kind| key_type.contains(kind));
    format!("ssh-keygen -lf /etc/ssh/ssh_host_{}_key.pub", kind.unwrap_or("ed25519"))
}

impl KnownHosts {
    /// Reads the files. A missing one counts as empty.
    ///
    /// # Errors
    /// If a file exists but cannot be read.
    pub fn read(files: &[PathBuf]) -> Result<Self, ReadError> {
        let mut all = Vec::new();
        for file in files {
            match input_file::read(file, FileKind::KNOWN_HOSTS) {
                Ok(bytes) => all.extend(entries(file, &bytes)),
                Err(e) if e.kind() == ErrorKind::NotFound => {}
                Err(source) => return Err(ReadError { file: file.clone(), source }),
            }
        }
        Ok(Self(all))
    }

    pub fn has_key(&self, name: &str) -> bool {
        self.key_types(name).next().is_some()
    }

    /// The host key algorithms to request, known ones first. All are listed, so that a changed key
    /// is reported as such instead of failing the negotiation.
    pub fn preference(&self, name: &str) -> String {
        let known: BTreeSet<String> = self.key_types(name).collect();
        // `known_hosts` lists an RSA key as ssh-rsa, whichever hash it signs with.
        let is_known = |algorithm: &&str| {
            known.contains(*algorithm)
                || (algorithm.starts_with("rsa") && known.contains("ssh-rsa"))
        };
        let (mut first, rest): (Vec<_>, Vec<_>) = ALGORITHMS.into_iter().partition(is_known);
        first.extend(rest);
        first.join(",")
    }

    /// Checks the `key` that the host `name` presented.
    pub fn verdict(&self, name: &str, key: &PublicKey) -> Verdict {
        let verdict = self.exact_verdict(name, key);
        if verdict != Verdict::Unknown {
            return verdict;
        }
        // Like ssh, fall back to the name without its port, where a mismatch proves nothing
        // (OpenSSH `sshconnect.c`).
        let bare = name.strip_prefix('[').and_then(|rest| rest.rsplit_once("]:"));
        match bare.map(|(host, _)| self.exact_verdict(host, key)) {
            Some(known @ Verdict::Known(_)) => known,
            _ => Verdict::Unknown,
        }
    }

    fn exact_verdict(&self, name: &str, key: &PublicKey) -> Verdict {
        let same = |entry: &Entry| entry.public_key().key_data() == key.key_data();
        let host_entries = || self.0.iter().filter(|(_, e)| matches(e.host_patterns(), name));
        if let Some((location, _)) =
            host_entries().find(|(_, e)| e.marker() == Some(&Marker::Revoked) && same(e))
        {
            return Verdict::Revoked(location.clone());
        }

        let unmarked = || host_entries().filter(|(_, e)| e.marker().is_none());
        if let Some((location, _)) = unmarked().find(|(_, e)| same(e)) {
            return Verdict::Known(location.clone());
        }

        // Prefer to report an entry of the same key type.
        let same_type =
            |(_, e): &&(EntryLocation, Entry)| e.public_key().algorithm() == key.algorithm();
        match unmarked().find(same_type).or_else(|| unmarked().next()) {
            Some((location, entry)) => {
                Verdict::Changed(location.clone(), fingerprint(entry.public_key()))
            }
            None => Verdict::Unknown,
        }
    }

    /// The first `@cert-authority` entry for the host, with which ssh would accept its certificate.
    pub fn authority(&self, name: &str) -> Option<&EntryLocation> {
        let mut host_entries = self.0.iter().filter(|(_, e)| matches(e.host_patterns(), name));
        host_entries.find(|(_, e)| e.marker() == Some(&Marker::CertAuthority)).map(|(at, _)| at)
    }

    fn key_types(&self, name: &str) -> impl Iterator<Item = String> {
        let host_entries = self.0.iter().filter(move |(_, e)| matches(e.host_patterns(), name));
        host_entries
            .filter(|(_, e)| e.marker().is_none())
            .map(|(_, e)| e.public_key().algorithm().to_string())
    }
}

fn entries<'a>(
    file: &'a Path,
    bytes: &'a [u8],
) -> impl Iterator<Item = (EntryLocation, Entry)> + 'a {
    bytes.split(|&b| b == b'\n').zip(1..).filter_map(move |(line, number)| {
        // Any number of spaces and tabs can separate fields, and a comment can contain any bytes.
        let text = String::from_utf8_lossy(line);
        let text = text.split_ascii_whitespace().join(" ");
        if text.starts_with('#') {
            return None;
        }
        let entry = text.parse().ok()?;
        Some((EntryLocation { file: file.to_owned(), line: number }, entry))
    })
}

fn matches(patterns: &HostPatterns, name: &str) -> bool {
    match patterns {
        HostPatterns::Patterns(patterns) => {
            let hit = |p: &str| WildMatch::new(&p.to_ascii_lowercase()).matches(name);
            let negated = patterns.iter().filter_map(|p| p.strip_prefix('!')).any(hit);
            !negated && patterns.iter().filter(|p| !p.starts_with('!')).any(|p| hit(p))
        }
        HostPatterns::HashedName { salt, hash } => hash_name(salt, name).is_ok_and(|h| h == hash),
    }
}

/// A hashed name: HMAC-SHA1 of the name, keyed with the salt.
fn hash_name(salt: &[u8], name: &str) -> Result<Vec<u8>, openssl::error::ErrorStack> {
    let key = PKey::hmac(salt)?;
    Signer::new(MessageDigest::sha1(), &key)?.sign_oneshot_to_vec(name.as_bytes())
}

/// Hashes `name` with a fresh salt, in the format of `HashKnownHosts`.
fn hashed_host_field(name: &str) -> Result<String, openssl::error::ErrorStack> {
    // The salt is as long as the hash (OpenSSH `hostfile.c`).
    let mut salt = [0; 20];
    openssl::rand::rand_bytes(&mut salt)?;
    let base64 = openssl::base64::encode_block;
    Ok(format!("|1|{}|{}", base64(&salt), base64(&hash_name(&salt, name)?)))
}

/// Serializes writes, because several host keys can be accepted concurrently.
fn write_lock() -> MutexGuard<'static, ()> {
    static LOCK: Mutex<()> = Mutex::new(());
    LOCK.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Comments out a host's entries, except `@cert-authority` and `@revoked` lines.
///
/// # Errors
/// If the file cannot be written. It is left unchanged.
pub fn forget(file: &Path, name: &str) -> io::Result<()> {
    let _guard = write_lock();
    // Write to the target of a symbolic link, to preserve the link.
    let path = match fs::canonicalize(file) {
        Err(e) if e.kind() == ErrorKind::NotFound => return Ok(()),
        path => path?,
    };
    let bytes = input_file::read(&path, FileKind::KNOWN_HOSTS)?;

    let old = |entry: &Entry| entry.marker().is_none() && matches(entry.host_patterns(), name);
    let old: BTreeSet<_> = entries(file, &bytes)
        .filter(|(_, entry)| old(entry))
        .map(|(location, _)| location.line)
        .collect();
    let lines = bytes.split(|&b| b == b'\n').zip(1..);
    let lines = lines.map(|(line, number)| {
        let start: &[u8] = if old.contains(&number) { b"# " } else { b"" };
        [start, line].concat()
    });

    let mode = fs::metadata(&path)?.permissions().mode();
    crate::base::atomic_file::write_with_mode(&path, &lines.collect::<Vec<_>>().join(&b'\n'), mode)
}

/// Appends a host key in a single write, unless it is already known. The rest of the file is
/// unchanged. `hash` hides the name, as `HashKnownHosts` does.
///
/// # Errors
/// If the file cannot be written.
pub fn add(file: &Path, name: &str, key: &PublicKey, hash: bool) -> io::Result<()> {
    let _guard = write_lock();
    // Every connection through the same jump host tries to add its key.
    let known = KnownHosts::read(&[file.to_owned()]).map_err(io::Error::other)?;
    if matches!(known.verdict(name, key), Verdict::Known(_)) {
        return Ok(());
    }

    if let Some(folder) = file.parent() {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    }
    let mut writer =
        fs::OpenOptions::new().read(true).append(true).create(true).mode(0o600).open(file)?;

    let mut last = *b"\n";
    if writer.seek(SeekFrom::End(0))? > 0 {
        writer.seek(SeekFrom::End(-1))?;
        writer.read_exact(&mut last)?;
    }
    let start = if last == *b"\n" { "" } else { "\n" };

    let mut bare = key.clone();
    bare.set_comment("");
    let key = bare.to_openssh().map_err(io::Error::other)?;
    let name =
        if hash { hashed_host_field(name).map_err(io::Error::other)? } else { name.to_owned() };
    writer.write_all(format!("{start}{name} {}\n", key.trim_end()).as_bytes())
}

#[cfg(test)]
#[path = "host_keys/tests.rs"]
mod tests;
