//! The local paths of a cluster's certificates and keys.

use std::path::{Path, PathBuf};

use super::MemberName;

/// The local paths of a cluster's TLS files.
///
/// `cert` and `key` can contain `{member}`, which gives each member its own pair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsPaths {
    /// The CA certificate, or a bundle of several.
    pub ca: PathBuf,
    /// The members' certificate, leaf first.
    pub cert: PathBuf,
    /// The private key for `cert`.
    pub key: PathBuf,
}

impl TlsPaths {
    /// The certificate path, with `{member}` expanded.
    #[must_use]
    pub fn cert_of(&self, member: &MemberName) -> PathBuf {
        expand_member(&self.cert, member)
    }

    /// The private key path, with `{member}` expanded.
    #[must_use]
    pub fn key_of(&self, member: &MemberName) -> PathBuf {
        expand_member(&self.key, member)
    }

    /// Resolves relative paths against `folder`.
    #[must_use]
    pub fn under(&self, folder: &Path) -> Self {
        let [ca, cert, key] = [&self.ca, &self.cert, &self.key].map(|path| folder.join(path));
        Self { ca, cert, key }
    }

    /// Whether each member has its own pair. In the original lab, all members share one.
    #[must_use]
    pub fn per_member(&self) -> bool {
        [&self.cert, &self.key].iter().any(|p| p.to_string_lossy().contains("{member}"))
    }
}

fn expand_member(path: &Path, member: &MemberName) -> PathBuf {
    PathBuf::from(path.to_string_lossy().replace("{member}", member.as_str()))
}
