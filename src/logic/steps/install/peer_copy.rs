//! Helps a node that cannot reach its mirror by copying from a peer, the donor: either etcd's
//! packages, or an apt configuration file that is identical on all other nodes.
//!
//! [`query_script`] returns a read-only script for the donor, whose output is parsed into a
//! [`PeerCopy`]. Only packages whose SHA-256 is in the donor's apt lists are copied.

mod tasks;

use std::path::PathBuf;

pub use self::tasks::{copy_file, receive_packages, send_packages};
use crate::{
    cluster::{Digest, MemberName, url_login},
    logic::{
        script::{LocalFile, Script},
        steps::install::remedy::Remedy,
    },
};

const MAX_FILE_BYTES: usize = 64 << 10;
const MAX_DEB_BYTES: usize = 200 << 20;

/// The item that a node needs from a peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MissingItem {
    Packages,
    /// A file that is identical on all other nodes.
    File {
        path: String,
        /// A prefix of the file's SHA-256, in hex.
        sum: String,
    },
}

/// Packages or a file that a donor can provide.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PeerCopy {
    Packages {
        from: MemberName,
        debs: Vec<Deb>,
    },
    File {
        from: MemberName,
        /// The same path on both nodes.
        path: String,
        /// User and group, such as `root:root`.
        owner: String,
        /// In octal, such as `644`.
        mode: String,
        content: LocalFile,
    },
}

/// A package's entry in the donor's apt lists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deb {
    pub package: String,
    /// The Debian version, such as `3.4.23-4+b4`.
    pub version: String,
    /// The package file, named as in apt's cache: `etcd-server_3.4.23-4+b4_amd64.deb`.
    pub content: LocalFile,
}

/// Lists etcd's packages on the donor. That includes pipexec, which etcd depends on only in Debian
/// 11.
const LIST_PACKAGES: &str = include_str!("peer_copy/list_packages.sh");

/// Returns a read-only script that checks whether a peer has the missing item.
pub fn query_script(missing: &MissingItem) -> Script {
    match missing {
        MissingItem::Packages => Script::new(LIST_PACKAGES),
        MissingItem::File { path, .. } => Script::builder()
            .var("file", path)
            .var("max_bytes", MAX_FILE_BYTES)
            .include(include_str!("peer_copy/offer_file.sh"))
            .build(),
    }
}

/// Parses the output of [`query_script`] into the copy and, for a file, its content in base64.
/// Returns `None` if the output is incomplete or invalid.
pub fn parse_offer(
    missing: &MissingItem,
    from: &MemberName,
    output: &str,
) -> Option<(PeerCopy, String)> {
    let lines: Vec<_> = output.strip_suffix("whole").map(str::trim_end)?.lines().collect();
    let from = from.clone();
    match missing {
        MissingItem::Packages => {
            let debs = lines.iter().map(|line| parse_deb(line)).collect::<Option<Vec<_>>>()?;
            let has_package = |name| debs.iter().any(|deb| deb.package == name);
            let is_complete = has_package("etcd-server") && has_package("etcd-client");
            is_complete.then_some((PeerCopy::Packages { from, debs }, String::new()))
        }
        MissingItem::File { path, sum } => parse_file_offer(from, path, sum, &lines),
    }
}

/// Parses `file OWNER MODE BYTES DIGEST -`, followed by the content. The digest must begin with
/// `sum`.
fn parse_file_offer(
    from: MemberName,
    path: &str,
    sum: &str,
    lines: &[&str],
) -> Option<(PeerCopy, String)> {
    let (head, content) = lines.split_first()?;
    let fields: Vec<_> = head.split_whitespace().collect();
    let ["file", owner, mode, bytes, digest, "-"] = fields.as_slice() else { return None };

    let digest = Digest::read(digest).filter(|digest| digest.as_str().starts_with(sum))?;
    let bytes = bytes.parse().ok().filter(|bytes| *bytes <= MAX_FILE_BYTES)?;
    let is_octal = mode.bytes().all(|b| matches!(b, b'0'..=b'7'));
    if !is_safe_word(owner) || !is_octal || !is_apt_config(path) {
        return None;
    }

    let name = path.rsplit('/').next()?.to_owned();
    let copy = PeerCopy::File {
        from,
        path: path.to_owned(),
        owner: (*owner).to_owned(),
        mode: (*mode).to_owned(),
        content: LocalFile { path: PathBuf::from(path), name, bytes, digest },
    };
    Some((copy, content.concat()))
}

fn parse_deb(line: &str) -> Option<Deb> {
    let fields: Vec<_> = line.split(' ').collect();
    let ["deb", package, version, arch, bytes, digest] = fields.as_slice() else { return None };
    if ![package, version, arch].into_iter().all(|word| is_safe_word(word)) {
        return None;
    }
    // apt escapes the colon after an epoch in its cache file names.
    let name = format!("{package}_{version}_{arch}.deb").replace(':', "%3a");
    let content = LocalFile {
        path: PathBuf::from(format!("{}/{name}", tasks::CACHE)),
        name,
        bytes: bytes.parse().ok().filter(|bytes| *bytes <= MAX_DEB_BYTES)?,
        digest: Digest::read(digest)?,
    };
    Some(Deb { package: (*package).to_owned(), version: (*version).to_owned(), content })
}

/// Whether a word is safe to use unquoted in a script and as a path component.
fn is_safe_word(word: &str) -> bool {
    let first = word.bytes().next().is_some_and(|b| b.is_ascii_alphanumeric());
    first && word.bytes().all(|b| b.is_ascii_alphanumeric() || b".+-~:_".contains(&b))
}

/// Whether `path` is one of apt's configuration files (apt.conf(5)).
pub fn is_apt_config(path: &str) -> bool {
    path == "/etc/apt/apt.conf"
        || path.strip_prefix("/etc/apt/apt.conf.d/").is_some_and(is_safe_word)
}

impl PeerCopy {
    /// The member to copy from.
    pub fn donor(&self) -> &MemberName {
        match self {
            Self::Packages { from, .. } | Self::File { from, .. } => from,
        }
    }

    /// The remedy to offer to the user. `text` is the file's sanitized content.
    pub fn remedy(&self, text: &[String]) -> Remedy {
        match self {
            Self::Packages { from, debs } => {
                let bytes = debs.iter().map(|deb| deb.content.bytes as u64).sum();
                Remedy::Packages { from: from.clone(), bytes }
            }
            Self::File { from, path, owner, mode, .. } => Remedy::File {
                from: from.clone(),
                path: path.clone(),
                owner: format!("{owner} {mode}"),
                lines: text.iter().map(|line| redact_credentials(line)).collect(),
            },
        }
    }
}

/// Hides the user name and password in each proxy URL of a line.
fn redact_credentials(line: &str) -> String {
    let is_delimiter = |c: char| c.is_whitespace() || matches!(c, '"' | '\'' | ';');
    line.split_inclusive(is_delimiter).map(url_login::hide_unchecked).collect()
}

#[cfg(test)]
mod tests;
