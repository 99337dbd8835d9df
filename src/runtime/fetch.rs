//! Fetches certificates and keys from the nodes. Changes no node.
//!
//! Certificates are public, and are read at once. A key leaves its node only in `key_of`, which
//! needs the user's consent.

pub mod installed;
#[warn(clippy::disallowed_methods)] // pure
pub mod offer;
pub mod search;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeMap;

use zeroize::Zeroizing;

use crate::{
    cluster::{Login, Member, MemberName, Secret},
    logic::{script::Script, survey},
    pki::{Set, pem},
    runtime::{
        engine::{Connector, Node, NodeError},
        ssh::Received,
    },
};

/// An RSA key of 16,384 bits has 13 KB.
const MAX_KEY_BYTES: usize = 64 << 10;

/// PEM, by the file name that it gets on this computer.
pub type Certificates = BTreeMap<String, Vec<u8>>;

/// A private key that is still on its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteKey {
    pub member: Member,
    /// As the user or etcd's settings name it.
    pub path: String,
    /// Where the node finds it, which differs in a container.
    pub(crate) source: String,
    /// The local file names of the certificate and the key.
    pub(crate) files: [String; 2],
}

#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    #[error("{}: {}", .0.node, .0.failure)]
    Node(#[from] NodeError),
    #[error("{path} on {member} is not the key of that member's certificate")]
    WrongKey { member: MemberName, path: String },
}

pub fn without_keys(certificates: &Certificates) -> Set {
    certificates.iter().fold(Set::default(), |set, (name, pem)| set.with(name, pem.clone()))
}

/// Copies the `keys` from their nodes into memory. `login` applies unless a member overrides it.
///
/// # Errors
/// If a node cannot be reached, or a key does not belong to its certificate.
pub fn with_keys(
    certificates: &Certificates,
    keys: &[RemoteKey],
    connector: &dyn Connector,
    login: &Login,
) -> Result<Set, FetchError> {
    let mut set = without_keys(certificates);
    for RemoteKey { member, path, source, files: [certificate_name, key_name] } in keys {
        let member = Member { login: member.login.or(login), ..member.clone() };
        let certificate = certificates.get(certificate_name).map_or(&[][..], Vec::as_slice);
        let Some(key) = key_of(certificate, &member, source, connector)? else {
            return Err(FetchError::WrongKey { member: member.name, path: path.clone() });
        };
        set = set.with_key(key_name, key);
    }
    Ok(set)
}

/// The key at `path` on the member's node; `None` unless it belongs to the `certificate`.
fn key_of(
    certificate: &[u8],
    member: &Member,
    path: &str,
    connector: &dyn Connector,
) -> Result<Option<Secret>, NodeError> {
    let key = download_key(&mut Node::connect(connector, member)?, path)?;
    Ok(pem::is_key_of(&key, certificate).then_some(key))
}

fn download_key(node: &mut Node, path: &str) -> Result<Secret, NodeError> {
    // A plan compares quorate's own files by digest, so the text around such a key has to stay.
    let script = if installed::OWN_PATHS.iter().any(|(_, [_, key])| *key == path) {
        Script::new(format!("head -c {MAX_KEY_BYTES} {path}\n"))
    } else {
        survey::read_pem(path, "PRIVATE KEY")
    };

    // Allocate once: growing the buffer would leave part of the key in freed memory.
    let mut bytes = Zeroizing::new(Vec::with_capacity(MAX_KEY_BYTES));
    node.download(&script, &mut |received| {
        let Received::Data(part) = received else { return true };
        let fits = bytes.len() + part.len() <= MAX_KEY_BYTES;
        if fits {
            bytes.extend(part);
        }
        fits
    })?;
    Ok(Secret::new(pem::normalize(&bytes)))
}
