//! The scripts that find certificates and keys on a node, without printing a key.

use super::MAX_PEM_BYTES;
use crate::logic::script::Script;

/// The most certificates, and the most keys, that are taken from one folder.
const MAX_FILES: usize = 32;

/// The PEM files in one folder, by name.
#[derive(Debug, PartialEq, Eq)]
pub struct Listing {
    /// An absolute path.
    pub folder: String,
    pub certificates: Vec<String>,
    pub keys: Vec<String>,
}

impl Listing {
    /// A relative `folder` is in the home of `user`.
    pub fn script(user: &str, folder: &str) -> Script {
        Script::builder()
            .var("user", user)
            .var("folder", folder)
            .var("max_bytes", MAX_PEM_BYTES)
            .include(include_str!("pem_files/list.sh"))
            .build()
    }

    /// `None` if the node has no such folder.
    pub fn parse(output: &str) -> Option<Self> {
        let folder = output.lines().next()?.strip_prefix("folder ")?.to_owned();
        let names = |kind: &str| {
            let names = output.lines().filter_map(|line| line.strip_prefix(kind));
            names.filter(|name| !name.contains('/')).take(MAX_FILES).map(str::to_owned).collect()
        };
        Some(Self { folder, certificates: names("certificate "), keys: names("key ") })
    }

    pub fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.folder)
    }
}

/// Whether a private key belongs to a certificate. The best answer is the greatest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum KeyMatch {
    No,
    /// The key has a passphrase.
    Encrypted,
    /// The node would need openssl to tell.
    Unknown,
    Yes,
}

impl KeyMatch {
    /// Compares the key at `path` with parts of public keys, in hex.
    pub fn script(path: &str, public_parts: &[&str]) -> Script {
        Script::builder()
            .var("file", path)
            .var("max_bytes", MAX_PEM_BYTES)
            .args(public_parts)
            .include(include_str!("pem_files/match_key.sh"))
            .build()
    }

    pub fn parse(output: &str, public_part: &str) -> Self {
        let answers = output.lines().map(|line| match line {
            "encrypted" => Self::Encrypted,
            "unknown" => Self::Unknown,
            _ if line == public_part => Self::Yes,
            _ => Self::No,
        });
        answers.max().unwrap_or(Self::No)
    }
}
