//! Issues and writes a set of CA, certificate and key files, with the lab's file names.

use std::{
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    path::{Path, PathBuf},
};

use itertools::Itertools;
use zeroize::Zeroizing;

use super::{
    Validity, files,
    issue::{Authority, IssueError, Pair, Subject},
};
use crate::{
    base::file_set::{self, FileError, NewFile, Replaced},
    cluster::{Cluster, Member, Secret},
};

/// Whether members share one certificate, as in the lab, or each get their own, as etcd recommends
/// (op-guide/security.md).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pairs {
    /// `kubernetes.pem` and `kubernetes-key.pem`, the same on all nodes.
    Shared,
    /// `MEMBER.pem` and `MEMBER-key.pem`.
    PerMember,
}

/// Certificate and key files, ready to be written.
#[derive(Clone, Default)]
pub struct Set {
    pub(super) public: Vec<(String, Vec<u8>)>,
    pub(super) private: Vec<(String, Secret)>,
}

/// A set cannot be written. Messages follow "failed to write certificates: ".
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// The file already exists, and may be the only copy of a key.
    #[error("{} already exists and was not overwritten; move it, or choose another folder", .0.display())]
    Exists(PathBuf),
    #[error("{}: {source}", .path.display())]
    Io { path: PathBuf, source: io::Error },
}

/// Issues a new CA and member certificates, valid from `now` in Unix seconds.
///
/// Each certificate covers its members' names and addresses, `localhost`, `127.0.0.1` and `::1`.
/// Peers connect by address, and etcdctl on a node connects over loopback.
///
/// # Errors
/// If OpenSSL fails.
pub fn issue_for(
    cluster: &Cluster,
    pairs: Pairs,
    now: i64,
    validity: impl Into<Validity>,
) -> Result<Set, IssueError> {
    let validity = validity.into();
    let authority = Authority::new(&format!("{} CA", cluster.name), now, validity.of_new_ca())?;
    let mut set = Set {
        public: vec![("ca.pem".to_owned(), authority.cert_pem()?)],
        private: vec![("ca-key.pem".to_owned(), authority.key_pem()?)],
    };
    match pairs {
        Pairs::Shared => {
            let all: Vec<_> = cluster.members.iter().collect();
            set.add("kubernetes", authority.issue(&subject("kubernetes", &all), now, validity)?);
        }
        Pairs::PerMember => {
            for member in &cluster.members {
                let name = member.name.as_str();
                set.add(name, authority.issue(&subject(name, &[member]), now, validity)?);
            }
        }
    }
    Ok(set)
}

/// Returns a subject that covers `members` and loopback.
pub(super) fn subject(common_name: &str, members: &[&Member]) -> Subject {
    let mut subject = Subject { common_name: common_name.to_owned(), ..Subject::default() };
    for member in members {
        subject.dns.push(member.name.to_string());
        subject.ips.push(member.address.ip());
    }
    subject.dns.push("localhost".to_owned());
    subject.ips.extend([IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()]);
    subject
}

/// Formats the subject alternative names in `openssl` syntax.
pub(super) fn format_alt_names(subject: &Subject) -> String {
    let dns = subject.dns.iter().map(|dns| format!("DNS:{dns}"));
    let ips = subject.ips.iter().map(|ip| format!("IP:{ip}"));
    dns.chain(ips).join(", ")
}

impl Set {
    pub(super) fn add(&mut self, name: &str, pair: Pair) {
        self.public.push((format!("{name}.pem"), pair.cert_pem));
        self.private.push((format!("{name}-key.pem"), pair.key_pem));
    }

    /// Adds a world-readable file.
    #[must_use]
    pub fn with(mut self, name: &str, content: impl Into<Vec<u8>>) -> Self {
        self.public.push((name.to_owned(), content.into()));
        self
    }

    /// Adds a file that only its owner can read.
    pub(crate) fn with_key(mut self, name: &str, key: Secret) -> Self {
        self.private.push((name.to_owned(), key));
        self
    }

    /// Drops the files that already exist in `dir` with identical contents.
    #[must_use]
    pub fn missing_in(mut self, dir: &Path) -> Self {
        self.public.retain(|(name, pem)| !file_matches(dir, name, pem));
        self.private.retain(|(name, key)| !file_matches(dir, name, key.reveal()));
        self
    }

    /// The names of all files.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        let private = self.private.iter().map(|(name, _)| name.as_str());
        self.public.iter().map(|(name, _)| name.as_str()).chain(private)
    }

    /// The content that the file at `path` would get, if the set were written to `dir`.
    pub(crate) fn content_at(&self, dir: &Path, path: &Path) -> Option<&[u8]> {
        let public = self.public.iter().map(|(name, pem)| (name, pem.as_slice()));
        let private = self.private.iter().map(|(name, key)| (name, key.reveal()));
        public.chain(private).find(|(name, _)| dir.join(name) == path).map(|(_, pem)| pem)
    }

    /// The names of the private key files.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.private.iter().map(|(name, _)| name.as_str())
    }

    /// Whether every file already exists in `dir` with identical contents.
    #[must_use]
    pub fn is_in(&self, dir: &Path) -> bool {
        let public = self.public.iter().map(|(name, pem)| (name, pem.as_slice()));
        let private = self.private.iter().map(|(name, key)| (name, key.reveal()));
        public.chain(private).all(|(name, pem)| file_matches(dir, name, pem))
    }

    /// Writes all files to `dir`, or none, and creates keys with mode 0600.
    ///
    /// # Errors
    /// If a file cannot be written, or already exists.
    pub fn write_set(&self, dir: &Path) -> Result<Vec<PathBuf>, WriteError> {
        file_set::finish(dir);
        let mut paths = self.names().map(|name| dir.join(name));
        if let Some(path) = paths.find(|path| path.symlink_metadata().is_ok()) {
            return Err(WriteError::Exists(path));
        }
        Ok(self.replace_in(dir)?.written)
    }

    /// Like [`Self::write_set`], but the files that are in the way get a dated name.
    pub(crate) fn replace_in(&self, dir: &Path) -> Result<Replaced, WriteError> {
        let public =
            self.public.iter().map(|(name, content)| NewFile { name, content, mode: 0o644 });
        let private = self.private.iter();
        let private =
            private.map(|(name, key)| NewFile { name, content: key.reveal(), mode: 0o600 });
        file_set::replace(dir, &public.chain(private).collect::<Vec<_>>())
            .map_err(|FileError { path, source }| WriteError::Io { path, source })
    }
}

fn file_matches(dir: &Path, name: &str, pem: &[u8]) -> bool {
    files::read(&dir.join(name)).is_ok_and(|existing| Zeroizing::new(existing).as_slice() == pem)
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;
    use crate::cluster::file::tests::lab;

    const NOW: i64 = 1_795_000_000;

    #[test]
    fn files_have_the_labs_names_and_keys_are_private() {
        let dir = tempfile::tempdir().unwrap();
        let set = issue_for(&lab(), Pairs::Shared, NOW, 365).unwrap();
        set.write_set(dir.path()).unwrap();
        for (name, mode) in [
            ("ca.pem", 0o644),
            ("ca-key.pem", 0o600),
            ("kubernetes.pem", 0o644),
            ("kubernetes-key.pem", 0o600),
        ] {
            let found = fs::metadata(dir.path().join(name)).unwrap().permissions().mode();
            assert_eq!(found & 0o777 & !mode, 0, "{name} {found:o}");
        }
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 4);
    }

    #[test]
    fn an_existing_file_prevents_all_writes() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("ca-key.pem"), "the only copy").unwrap();
        let set = issue_for(&lab(), Pairs::PerMember, NOW, 365).unwrap();
        let error = set.write_set(dir.path()).unwrap_err();
        assert!(error.to_string().contains("ca-key.pem already exists"), "{error}");
        assert_eq!(fs::read(dir.path().join("ca-key.pem")).unwrap(), b"the only copy");
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }
}
