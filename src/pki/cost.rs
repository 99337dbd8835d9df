//! Checks the key derivation cost before trying a passphrase. A file can demand billions of
//! iterations.

use openssl::base64::decode_block;
use zeroize::Zeroizing;

/// Takes seconds to compute. Real files use 2,048 to 1,000,000.
const MAX_ITERATIONS: u64 = 10_000_000;
/// The limit on ASN.1 nesting. Real files have about a dozen levels.
const MAX_DEPTH: usize = 32;
/// Worded to follow the name of a file that exceeds [`MAX_ITERATIONS`].
pub(super) const TOO_COSTLY_MESSAGE: &str =
    "would take hours to open, whatever the passphrase; export it again with fewer iterations";

const INTEGER: u8 = 0x02;
const OCTET_STRING: u8 = 0x04;
const SEQUENCE: u8 = 0x30;
const CONSTRUCTED: u8 = 0x20;

/// Whether any structure in `der` demands too many iterations. PBKDF2, scrypt and PKCS#12 all
/// encode a salt followed by their cost parameters (RFC 8018 A.2, RFC 7914 7, RFC 7292 A and C).
pub(super) fn too_high(der: &[u8]) -> bool {
    exceeds_limit(der, 0)
}

/// Applies [`too_high`] to each encrypted key in a PEM file.
pub(super) fn too_high_in_pem(text: &[u8]) -> bool {
    let text = Zeroizing::new(String::from_utf8_lossy(text).into_owned());
    let keys = text.split("-----BEGIN ENCRYPTED PRIVATE KEY-----").skip(1);
    keys.filter_map(|key| key.split("-----END").next()).any(|key| {
        let lines: String = key.split_whitespace().collect();
        decode_block(&lines).is_ok_and(|der| too_high(&der))
    })
}

fn exceeds_limit(mut der: &[u8], depth: usize) -> bool {
    let mut after_salt = false;
    while let Some(Element { tag, content, rest }) = split_element(der) {
        if tag == INTEGER && after_salt && parse_uint(content) > MAX_ITERATIONS {
            return true;
        }
        after_salt = tag == OCTET_STRING || (after_salt && tag == INTEGER);

        let wraps_sequence = tag == OCTET_STRING && content.first() == Some(&SEQUENCE);
        let is_nested = tag & CONSTRUCTED != 0 || wraps_sequence;
        if is_nested && depth < MAX_DEPTH && exceeds_limit(content, depth + 1) {
            return true;
        }
        der = rest;
    }
    false
}

/// One DER element (X.690, 8.1).
pub(super) struct Element<'a> {
    tag: u8,
    content: &'a [u8],
    /// The bytes after the element.
    pub(super) rest: &'a [u8],
}

/// Reads the first element.
pub(super) fn split_element(der: &[u8]) -> Option<Element<'_>> {
    let (&tag, rest) = der.split_first()?;
    let (&length, rest) = rest.split_first()?;
    let (length, rest) = match length {
        0..0x80 => (usize::from(length), rest),
        // Indefinite length: treat all remaining bytes as content.
        0x80 => (rest.len(), rest),
        _ => {
            let (digits, rest) = rest.split_at_checked(usize::from(length & 0x7f))?;
            (usize::try_from(parse_uint(digits)).ok()?, rest)
        }
    };
    let (content, rest) = rest.split_at(length.min(rest.len()));
    Some(Element { tag, content, rest })
}

fn parse_uint(digits: &[u8]) -> u64 {
    digits
        .iter()
        .fold(0, |number: u64, digit| number.saturating_mul(256).saturating_add(u64::from(*digit)))
}

#[cfg(test)]
pub(super) mod tests {
    use openssl::{pkcs12::Pkcs12, pkey::PKey, symm::Cipher, x509::X509};

    use super::*;
    use crate::pki::{Pairs, issue_for};

    fn tlv(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
        let content = parts.concat();
        let length = u16::try_from(content.len()).unwrap().to_be_bytes();
        [&[tag, 0x82], &length[..], &content].concat()
    }

    /// Builds a PKCS#12 store with the given MAC iteration count (RFC 7292, 4).
    pub(crate) fn store(iterations: u32) -> Vec<u8> {
        let data = [6, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 7, 1];
        let sha1 = tlv(SEQUENCE, &[&[6, 5, 0x2b, 0x0e, 3, 2, 0x1a], &[5, 0]]);
        let safe = tlv(OCTET_STRING, &[&[SEQUENCE, 0]]);
        let content = tlv(SEQUENCE, &[&data, &tlv(0xa0, &[&safe])]);
        let digest = tlv(SEQUENCE, &[&sha1, &tlv(OCTET_STRING, &[&[0; 20]])]);
        // DER integers are signed, and have a leading zero only if the sign needs it.
        let iterations = u64::from(iterations).to_be_bytes();
        let first = iterations.iter().position(|byte| *byte != 0).unwrap();
        let first = if iterations[first] < 0x80 { first } else { first - 1 };
        let iterations = tlv(INTEGER, &[&iterations[first..]]);
        let mac = tlv(SEQUENCE, &[&digest, &tlv(OCTET_STRING, &[&[1; 8]]), &iterations]);
        tlv(SEQUENCE, &[&[INTEGER, 1, 3], &content, &mac])
    }

    #[test]
    fn only_excessive_iteration_counts_are_rejected() {
        assert!(Pkcs12::from_der(&store(2048)).is_ok(), "it is such a store");
        assert!(!too_high(&store(2048)));
        assert!(too_high(&store(0x7fff_ffff)));

        let cluster = crate::cluster::file::tests::lab();
        let dir = tempfile::tempdir().unwrap();
        issue_for(&cluster, Pairs::Shared, 1_795_000_000, 9)
            .unwrap()
            .write_set(dir.path())
            .unwrap();
        let read = |name: &str| std::fs::read(dir.path().join(name)).unwrap();
        let key = PKey::private_key_from_pem(&read("kubernetes-key.pem")).unwrap();
        let cert = X509::from_pem(&read("kubernetes.pem")).unwrap();
        let typical = Pkcs12::builder().name("n").pkey(&key).cert(&cert).build2("secret").unwrap();
        assert!(!too_high(&typical.to_der().unwrap()));
        let pem = key.private_key_to_pem_pkcs8_passphrase(Cipher::aes_256_cbc(), b"secret");
        assert!(!too_high_in_pem(&pem.unwrap()));
        let pem = openssl::base64::encode_block(&store(u32::MAX));
        let pem = format!("-----BEGIN ENCRYPTED PRIVATE KEY-----\n{pem}\n-----END ENCRYPTED");
        assert!(too_high_in_pem(pem.as_bytes()));
    }
}
