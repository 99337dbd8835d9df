//! The scripts that find certificates and keys on a node, without printing a key.

use std::{collections::BTreeMap, path::Path};

use super::{
    MAX_PEM_BYTES,
    inspect::{CLIENTS_CA, PEER_CA, PEER_CERT, SERVER_CERT},
};
use crate::logic::script::Script;

/// The most certificates, and the most keys, that are taken from one folder.
const MAX_FILES: usize = 32;

/// The PEM files in one folder, by name.
#[derive(Debug, Default, PartialEq, Eq)]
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
        path(&self.folder, name)
    }

    /// Adds files that may be in other folders, or have unusual names.
    pub fn add(&mut self, files: &ConfiguredFiles) {
        let prefix = format!("{}/", self.folder);
        for (names, paths) in
            [(&mut self.certificates, &files.certificates), (&mut self.keys, &files.keys)]
        {
            for path in paths {
                let name = path.strip_prefix(&prefix).unwrap_or(path).to_owned();
                if !names.contains(&name) {
                    names.push(name);
                }
            }
        }
    }
}

/// The path of a listed file. The name of one outside the `folder` is its path.
pub fn path(folder: &str, name: &str) -> String {
    Path::new(folder).join(name).display().to_string()
}

/// The PEM files that the settings of a node's etcd name by absolute paths.
#[derive(Debug, Default)]
pub struct ConfiguredFiles {
    /// The member's own come before those of the CAs.
    pub certificates: Vec<String>,
    keys: Vec<String>,
}

impl ConfiguredFiles {
    /// `settings` are keyed by variable name.
    pub fn new(settings: &BTreeMap<String, String>) -> Self {
        let paths = |variables: &[&str]| {
            let values = variables.iter().filter_map(|variable| settings.get(*variable));
            values.filter(|path| path.starts_with('/')).cloned().collect()
        };
        Self {
            certificates: paths(&[PEER_CERT.0, SERVER_CERT.0, PEER_CA.0, CLIENTS_CA.0]),
            keys: paths(&["ETCD_PEER_KEY_FILE", "ETCD_KEY_FILE"]),
        }
    }

    /// The folder of the member's certificate.
    pub fn folder(&self) -> Option<&str> {
        Path::new(self.certificates.first()?).parent()?.to_str()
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
