//! Classifies a directory of certificates by content, never by file name. Matches keys to
//! certificates and certificates to members, and builds each chain to its root.

mod match_members;
#[cfg(test)]
mod tests;

use openssl::{
    pkey::{PKey, Private},
    x509::X509,
};

pub use self::match_members::{Column, Facts, Serves};
use super::{
    describe,
    parse::{Contents, parse},
};
use crate::cluster::Secret;

/// An input file for [`Sorted::of`].
pub struct File {
    /// The path relative to the directory.
    pub name: String,
    pub bytes: Secret,
    /// Whether users other than the owner can read the file.
    pub open_to_others: bool,
}

/// The number of certificates and keys of each kind. Duplicates count once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Self-issued CA certificates.
    pub roots: usize,
    /// Intermediate CA certificates.
    pub between: usize,
    /// Certificates that cannot sign others.
    pub leaves: usize,
    pub keys: usize,
}

/// A directory's certificates and keys, grouped by kind.
#[derive(Default)]
pub struct Sorted {
    roots: Vec<X509>,
    intermediates: Vec<X509>,
    leaves: Vec<X509>,
    keys: Vec<PKey<Private>>,
    files: Vec<(String, Contents)>,
    /// Files that need a passphrase.
    pub locked: Vec<String>,
    /// Unusable or insecure files: each name, with a clause that describes the problem.
    pub troubles: Vec<(String, String)>,
}

impl Sorted {
    /// Classifies `files`, trying each passphrase on any encrypted content.
    #[must_use]
    pub fn of(files: &[File], passphrases: &[Secret]) -> Self {
        let mut sorted = Self::default();
        for file in files {
            let contents = parse(&file.bytes, passphrases);
            if !contents.nothing() {
                sorted.note_troubles(file, &contents);
                sorted.add(file, contents);
            }
        }
        sorted
    }

    fn note_troubles(&mut self, file: &File, contents: &Contents) {
        if contents.locked {
            self.locked.push(file.name.clone());
        }
        if let Some(trouble) = &contents.trouble {
            self.troubles.push((file.name.clone(), trouble.clone()));
        }
        if file.open_to_others && !contents.keys.is_empty() {
            let message = "contains a private key that others can read; run chmod 600 on it";
            self.troubles.push((file.name.clone(), message.to_owned()));
        }
    }

    fn add(&mut self, file: &File, contents: Contents) {
        for cert in &contents.certs {
            let kind = match (is_ca(cert), describe::self_issued(cert)) {
                (true, true) => &mut self.roots,
                (true, false) => &mut self.intermediates,
                (false, _) => &mut self.leaves,
            };
            if !kind.iter().any(|seen| same_cert(seen, cert)) {
                kind.push(cert.clone());
            }
        }

        for key in &contents.keys {
            if !self.has_key(key) {
                self.keys.push(key.clone());
            }
        }
        self.files.push((file.name.clone(), contents));
    }

    fn has_key(&self, key: &PKey<Private>) -> bool {
        self.keys.iter().any(|seen| seen.public_eq(key))
    }

    /// Adds keys from `elsewhere` for certificates that lack one. Returns the names of the files
    /// used.
    pub fn take_keys(&mut self, elsewhere: &[File]) -> Vec<String> {
        let mut taken = Vec::new();
        for file in elsewhere {
            let mut contents = parse(&file.bytes, &[]);
            contents.certs.clear();
            contents.keys.retain(|key| {
                let matches_key =
                    |leaf: &X509| leaf.public_key().is_ok_and(|public| public.public_eq(key));
                self.leaves.iter().any(matches_key) && !self.has_key(key)
            });
            if !contents.keys.is_empty() {
                self.keys.extend(contents.keys.iter().cloned());
                self.files.push((file.name.clone(), contents));
                taken.push(file.name.clone());
            }
        }
        taken
    }

    #[must_use]
    pub fn counts(&self) -> Counts {
        Counts {
            roots: self.roots.len(),
            between: self.intermediates.len(),
            leaves: self.leaves.len(),
            keys: self.keys.len(),
        }
    }

    /// Whether the files include a root CA with its key, named as quorate names those that it creates.
    #[must_use]
    pub fn has_own_root(&self) -> bool {
        let has_own_name =
            |root| describe::common_name(root).is_some_and(|name| name.ends_with(" CA"));
        self.roots.iter().any(|root| has_own_name(root) && self.key_of(root).is_some())
    }

    fn key_of(&self, leaf: &X509) -> Option<&PKey<Private>> {
        let public = leaf.public_key().ok()?;
        self.keys.iter().find(|key| public.public_eq(key))
    }

    /// Returns the intermediates from `leaf` upward, and their root if it is present.
    fn build_chain(&self, leaf: &X509) -> (Vec<X509>, Option<X509>) {
        let mut intermediates: Vec<X509> = Vec::new();
        loop {
            let top = intermediates.last().unwrap_or(leaf);
            if let Some(root) = self.roots.iter().find(|root| is_signed_by(top, root)) {
                return (intermediates, Some(root.clone()));
            }
            // If an intermediate was renewed, prefer the one that expires last.
            let next = self
                .intermediates
                .iter()
                .filter(|ca| {
                    is_signed_by(top, ca) && !intermediates.iter().any(|seen| same_cert(seen, ca))
                })
                .max_by(|a, b| compare_times(a.not_after(), b.not_after()));
            match next {
                Some(ca) => intermediates.push(ca.clone()),
                None => return (intermediates, None),
            }
        }
    }
}

fn compare_times(
    a: &openssl::asn1::Asn1TimeRef,
    b: &openssl::asn1::Asn1TimeRef,
) -> std::cmp::Ordering {
    a.compare(b).unwrap_or(std::cmp::Ordering::Equal)
}

fn same_cert(one: &X509, other: &X509) -> bool {
    one.to_der().ok() == other.to_der().ok()
}

fn is_signed_by(cert: &X509, issuer: &X509) -> bool {
    describe::same(issuer.subject_name(), cert.issuer_name())
        && issuer.public_key().is_ok_and(|key| cert.verify(&key).unwrap_or(false))
}

/// Whether `cert` has `CA:TRUE`, or is an X.509 version 1 root, which predates that extension.
pub(crate) fn is_ca(cert: &X509) -> bool {
    let text = cert.to_text().unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    // A subject cannot forge these lines, because OpenSSL escapes newlines in names.
    let mut after = text.lines().skip_while(|l| !l.trim().starts_with("X509v3 Basic Constraints"));
    match (after.next(), after.next()) {
        (Some(_), Some(constraints)) => constraints.trim().starts_with("CA:TRUE"),
        _ => describe::self_issued(cert) && describe::names(cert) == describe::Names::default(),
    }
}
