//! Which CAs a file has, and which of them have signed a certificate.

use std::collections::BTreeSet;

use openssl::x509::{X509, X509VerifyResult};

use super::pem;

pub(crate) fn signs(ca: &X509, certificate: &X509) -> bool {
    ca.issued(certificate) == X509VerifyResult::OK
        && ca.public_key().and_then(|key| certificate.verify(&key)).is_ok_and(|valid| valid)
}

/// Whether one of the CAs has signed a certificate of the chain.
pub(crate) fn is_signed(chain: &[X509], cas: &[X509]) -> bool {
    chain.iter().any(|certificate| cas.iter().any(|ca| ca == certificate || signs(ca, certificate)))
}

/// Each certificate of a bundle as PEM in one spelling, so that equal ones compare equal.
pub(crate) fn cas(bundle: &[u8]) -> BTreeSet<String> {
    encode(pem::certificates(bundle).unwrap_or_default())
}

/// Those of [`cas`] that have signed a certificate of the chain.
pub(crate) fn signers(bundle: &[u8], chain: &[u8]) -> BTreeSet<String> {
    let [mut cas, chain] = [bundle, chain].map(|pem| pem::certificates(pem).unwrap_or_default());
    cas.retain(|ca| is_signed(&chain, std::slice::from_ref(ca)));
    encode(cas)
}

fn encode(cas: Vec<X509>) -> BTreeSet<String> {
    cas.into_iter().filter_map(|ca| String::from_utf8(ca.to_pem().ok()?).ok()).collect()
}
