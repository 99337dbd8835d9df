//! Formats a certificate's names and fingerprints for display.

use std::net::IpAddr;

use itertools::Itertools;
use openssl::{
    hash::MessageDigest,
    nid::Nid,
    x509::{X509, X509NameRef},
};

use crate::base::sanitize;

/// Longer names are truncated. A DNS name has at most 253 characters.
const MAX_NAME_CHARS: usize = 253;
/// The maximum number of names read from one certificate.
const MAX_NAMES: usize = 1000;

/// The names and addresses that a certificate is valid for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    /// DNS names.
    pub dns: Vec<String>,
    /// IP addresses.
    pub ips: Vec<IpAddr>,
}

/// The subject's common name, or all its parts if it has none.
#[must_use]
pub fn subject(cert: &X509) -> String {
    in_words(cert.subject_name())
}

/// Of several common names, Go uses the last (`FillFromRDNSequence` in `crypto/x509/pkix`).
pub(crate) fn common_name(cert: &X509) -> Option<String> {
    let entry = cert.subject_name().entries_by_nid(Nid::COMMONNAME).last()?;
    String::from_utf8(entry.data().as_slice().to_vec()).ok()
}

/// The issuer's common name, or all its parts if it has none.
#[must_use]
pub fn issuer(cert: &X509) -> String {
    in_words(cert.issuer_name())
}

fn in_words(name: &X509NameRef) -> String {
    let common_names = name.entries_by_nid(Nid::COMMONNAME);
    let common = common_names.map(|entry| printable(entry.data().as_slice())).join(", ");
    if !common.is_empty() {
        return common;
    }

    let mut parts = name.entries().map(|entry| {
        let key = entry.object().nid().short_name().unwrap_or("?");
        format!("{key}={}", printable(entry.data().as_slice()))
    });
    let all = parts.join(", ");
    if all.is_empty() { "(no name)".to_owned() } else { all }
}

/// Names in certificates are untrusted text.
fn printable(bytes: &[u8]) -> String {
    sanitize::truncated_line(&String::from_utf8_lossy(bytes), MAX_NAME_CHARS)
}

/// Whether the subject is also the issuer, as in a root certificate.
#[must_use]
pub fn self_issued(cert: &X509) -> bool {
    same(cert.subject_name(), cert.issuer_name())
}

/// Whether two names are the same.
#[must_use]
pub fn same(one: &X509NameRef, other: &X509NameRef) -> bool {
    one.try_cmp(other).is_ok_and(std::cmp::Ordering::is_eq)
}

/// The SHA-256 fingerprint, as `openssl x509 -fingerprint -sha256` prints it.
#[must_use]
pub fn fingerprint(cert: &X509) -> String {
    let digest = cert.digest(MessageDigest::sha256());
    digest.iter().flat_map(|bytes| bytes.iter()).map(|byte| format!("{byte:02X}")).join(":")
}

/// The start of the fingerprint: enough to tell two CAs with the same name apart.
#[must_use]
pub fn short_fingerprint(cert: &X509) -> String {
    fingerprint(cert).chars().take(11).collect()
}

/// The subject alternative names. etcd ignores the common name when it verifies a host
/// (Go since 1.15).
#[must_use]
pub fn names(cert: &X509) -> Names {
    let mut names = Names::default();
    for name in cert.subject_alt_names().iter().flatten().take(MAX_NAMES) {
        if let Some(dns) = name.dnsname() {
            names.dns.push(printable(dns.as_bytes()));
        }
        names.ips.extend(name.ipaddress().and_then(address));
    }
    names
}

fn address(bytes: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()
}
