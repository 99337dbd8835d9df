//! Loads a local CA from its certificate and the key file next to it.

use std::{
    io,
    path::{Path, PathBuf},
};

use openssl::{
    asn1::Asn1Time,
    pkey::{PKey, Private},
    x509::X509,
};

use super::{
    files::read,
    issue::{Authority, IssueError},
    pem::{self, BadPem},
};
use crate::cluster::Secret;

/// The CA cannot issue certificates. Messages follow "failed to issue the certificates: ".
#[derive(Debug, thiserror::Error)]
pub enum BadAuthority {
    /// A file cannot be read.
    #[error("{}: {source}", .path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    /// A file is not usable PEM.
    #[error("{} {source}", .path.display())]
    Pem { path: PathBuf, source: BadPem },
    /// The CA's key is not on this computer, as is usual when another team runs the CA.
    #[error("the key of the CA {} is not on this computer; {}", .ca.display(), describe_key_file(.key))]
    NoKey {
        /// The CA certificate.
        ca: PathBuf,
        /// The expected path of the key.
        key: PathBuf,
    },
    /// An existing certificate and key cannot be reused.
    #[error("{} exists, but {problem}; move it, or choose another folder", .path.display())]
    BadPair {
        /// The certificate.
        path: PathBuf,
        /// The reason, as a clause.
        problem: String,
    },
    /// The CA has expired, so any certificate it signed would be expired too.
    #[error("the CA {} has expired", .0.display())]
    Expired(PathBuf),
    #[error(transparent)]
    Issue(#[from] IssueError),
}

/// After a change of CA, a pull brings the new certificate, and leaves the previous key.
#[expect(clippy::disallowed_methods, reason = "checks whether the file exists")]
fn describe_key_file(key: &Path) -> String {
    if key.exists() {
        format!("{} is the key of another CA, such as the previous one", key.display())
    } else {
        format!("it would be {}", key.display())
    }
}

/// Returns the default path of a CA's key: `ca-key.pem` for `ca.pem`.
#[must_use]
pub fn key_beside(ca: &Path) -> PathBuf {
    let name = ca.file_stem().unwrap_or_default().to_string_lossy();
    ca.with_file_name(format!("{name}-key.pem"))
}

/// Covers the naming conventions of quorate, of the lab, of `openssl` and kubeadm, and of easy-rsa.
fn candidate_key_paths(ca: &Path) -> [PathBuf; 4] {
    let easy_rsa = ca.with_file_name("private").join("ca.key");
    [key_beside(ca), ca.with_file_name("ca-key.pem"), ca.with_extension("key"), easy_rsa]
}

impl Authority {
    /// Reads a CA and the key next to it. From a bundle, picks the certificate that matches the
    /// key.
    ///
    /// # Errors
    /// If a file is missing or unusable, or the CA has expired.
    pub fn read(ca: &Path, now_unix: i64) -> Result<Self, BadAuthority> {
        let certs = read(ca).map_err(|source| unreadable(ca.to_owned(), source))?;
        let certs = pem::certificates(&certs)
            .map_err(|source| BadAuthority::Pem { path: ca.to_owned(), source })?;

        let keys = candidate_key_paths(ca);
        for path in &keys {
            let key = match read(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                key => Secret::new(key.map_err(|source| unreadable(path.clone(), source))?),
            };
            let key = pem::private_key(&key)
                .map_err(|source| BadAuthority::Pem { path: path.clone(), source })?;

            // The key may belong to another CA in the same directory.
            let Some(cert) = certs.iter().find(|cert| matches_key(cert, &key)) else { continue };
            let now = Asn1Time::from_unix(now_unix).map_err(IssueError::from)?;
            if *cert.not_after() < *now {
                return Err(BadAuthority::Expired(ca.to_owned()));
            }
            return Ok(Self::from_parts(cert.clone(), key));
        }

        let [key, ..] = keys;
        Err(BadAuthority::NoKey { ca: ca.to_owned(), key })
    }
}

fn matches_key(cert: &X509, key: &PKey<Private>) -> bool {
    cert.public_key().is_ok_and(|public| public.public_eq(key))
}

pub(super) fn unreadable(path: PathBuf, source: io::Error) -> BadAuthority {
    BadAuthority::Unreadable { path, source }
}
