//! Which CAs a file has, and which of them have signed a certificate.

use std::collections::BTreeSet;

use openssl::{
    asn1::Asn1Time,
    x509::{X509, X509VerifyResult},
};

use super::{describe, pem};

pub(crate) fn signs(ca: &X509, certificate: &X509) -> bool {
    ca.issued(certificate) == X509VerifyResult::OK
        && ca.public_key().and_then(|key| certificate.verify(&key)).is_ok_and(|valid| valid)
}

/// Whether one of the CAs has signed a certificate of the chain.
pub(crate) fn is_signed(chain: &[X509], cas: &[X509]) -> bool {
    chain.iter().any(|certificate| cas.iter().any(|ca| ca == certificate || signs(ca, certificate)))
}

/// Whether an intermediate CA, in the chain or among the `cas`, has signed the chain's first certificate.
pub(crate) fn has_intermediate(chain: &[X509], cas: &[X509]) -> bool {
    let Some((leaf, rest)) = chain.split_first() else { return false };
    rest.iter().chain(cas).any(|ca| !describe::self_issued(ca) && signs(ca, leaf))
}

/// Each certificate of a bundle as PEM in one spelling, so that equal ones compare equal.
pub(crate) fn cas(bundle: &[u8]) -> BTreeSet<String> {
    encode(pem::certificates(bundle).unwrap_or_default())
}

/// Whether every certificate of the bundle is among these CAs.
pub(crate) fn includes(cas: &[X509], bundle: &[u8]) -> bool {
    pem::certificates(bundle).unwrap_or_default().iter().all(|ca| cas.contains(ca))
}

/// Those of [`cas`] that have not expired.
pub(crate) fn unexpired_cas(bundle: &[u8], now_unix: i64) -> BTreeSet<String> {
    let mut cas = pem::certificates(bundle).unwrap_or_default();
    if let Ok(now) = Asn1Time::from_unix(now_unix) {
        cas.retain(|ca| ca.not_after() > now);
    }
    encode(cas)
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

/// The name of a root CA that a bundle lacks: it has an intermediate, but not that one's signer.
pub(crate) fn missing_root(cas: &[X509]) -> Option<String> {
    let has_signer =
        |ca: &&X509| describe::self_issued(ca) || cas.iter().any(|root| signs(root, ca));
    cas.iter().find(|ca| !has_signer(ca)).map(describe::issuer)
}

/// Completes a bundle for a client that accepts only a chain up to a root. `earlier` is the client's
/// present bundle, to which the user may have appended the missing CAs.
///
/// Also returns the name of a root that neither has.
pub(crate) fn with_roots(bundle: &[u8], earlier: &[u8]) -> (Vec<u8>, Option<String>) {
    let [mut cas, mut others] =
        [bundle, earlier].map(|pem| pem::certificates(pem).unwrap_or_default());
    let mut complete = bundle.to_vec();
    while missing_root(&cas).is_some() {
        let is_next = |other: &X509| !cas.contains(other) && cas.iter().any(|ca| signs(other, ca));
        let Some(index) = others.iter().position(is_next) else { break };
        let next = others.swap_remove(index);
        let Ok(pem) = next.to_pem() else { continue };
        if !complete.ends_with(b"\n") {
            complete.push(b'\n');
        }
        complete.extend(pem);
        cas.push(next);
    }
    (complete, missing_root(&cas))
}
