//! Parses real-world PEM files, with byte order marks, Windows line endings or bag attributes.
//!
//! Certificates and keys are decoded but not validated.

use std::cell::Cell;

use openssl::{
    pkey::{PKey, Private},
    x509::X509,
};
use zeroize::Zeroizing;

use super::cost;
use crate::{base::sanitize, cluster::Secret};

/// Why etcd could not read a certificate or key file. Messages follow "the CA file ", "the
/// certificate file " or "the key file ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadPem {
    /// The file has no block of the expected type.
    #[error("contains no {wanted}; look for a line -----BEGIN {label}-----")]
    None {
        /// "certificate" or "private key".
        wanted: &'static str,
        /// The label of the PEM block.
        label: &'static str,
    },
    /// The file is binary DER. Go reads only PEM.
    #[error(
        "is DER, but etcd needs PEM; convert it with `openssl x509 -inform der -in OLD -out NEW`"
    )]
    Der,
    /// The file is UTF-16, which some Windows editors write.
    #[error("is UTF-16 text; save it as ASCII or UTF-8")]
    Utf16,
    /// A block that does not decode.
    #[error("contains a damaged {wanted}; copy it again, from BEGIN to END")]
    Damaged {
        /// "certificate" or "private key".
        wanted: &'static str,
    },
    /// The key has a passphrase, which nobody can enter when etcd starts.
    #[error(
        "has a passphrase, which etcd cannot ask for; remove it with `openssl pkey -in OLD -out \
         NEW`"
    )]
    Encrypted,
}

/// Normalizes PEM for etcd and for here-documents. Removes the byte order mark, ends every line
/// with `\n`, and drops lines that are not printable ASCII, which can only be comments.
#[must_use]
pub fn normalize(bytes: &[u8]) -> Vec<u8> {
    let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
    // Allocate once: growing the buffer would leave part of a key in freed memory.
    let mut clean = Vec::with_capacity(text.len() + 2);
    // Encryption headers must be followed by a blank line (RFC 1421, 4.4).
    let mut in_headers = false;
    for line in text.split(|b| matches!(b, b'\n' | b'\r')) {
        let line = line.trim_ascii_end();
        if in_headers && !line.is_empty() && !line.contains(&b':') {
            clean.push(b'\n');
            in_headers = false;
        }
        in_headers |= line.starts_with(b"DEK-Info:");
        if !line.is_empty() && line.iter().all(|b| matches!(b, b' '..=b'~')) {
            clean.extend_from_slice(line);
            clean.push(b'\n');
        }
    }
    clean
}

/// Parses all certificates in file order. The result is never empty.
///
/// # Errors
/// If there is none, or one cannot be decoded.
pub fn certificates(bytes: &[u8]) -> Result<Vec<X509>, BadPem> {
    let wanted = "certificate";
    if sanitize::is_utf16(bytes) {
        return Err(BadPem::Utf16);
    }
    match X509::stack_from_pem(&normalize(bytes)) {
        Ok(certs) if !certs.is_empty() => Ok(certs),
        Err(_) => Err(BadPem::Damaged { wanted }),
        // OpenSSL returns an empty stack for a file without PEM blocks.
        Ok(_) if X509::from_der(bytes).is_ok() => Err(BadPem::Der),
        Ok(_) if memchr::memmem::find(bytes, b"BEGIN CERTIFICATE-").is_some() => {
            Err(BadPem::Damaged { wanted })
        }
        Ok(_) => Err(BadPem::None { wanted, label: "CERTIFICATE" }),
    }
}

/// Parses the first PKCS#1, PKCS#8 or SEC1 private key, skipping anything before it.
///
/// # Errors
/// If there is none, it cannot be decoded, or it has a passphrase.
pub fn private_key(bytes: &Secret) -> Result<PKey<Private>, BadPem> {
    if sanitize::is_utf16(bytes.reveal()) {
        return Err(BadPem::Utf16);
    }
    let text = Zeroizing::new(normalize(bytes.reveal()));
    if cost::too_high_in_pem(&text) {
        return Err(BadPem::Encrypted);
    }
    let needs_passphrase = Cell::new(false);
    // Without a callback, OpenSSL would prompt on the terminal.
    let key = PKey::private_key_from_pem_callback(&text, |_| {
        needs_passphrase.set(true);
        Ok(0)
    });
    let contains = |label: &[u8]| text.windows(label.len()).any(|part| part == label);
    match key {
        Ok(key) => Ok(key),
        Err(_) if needs_passphrase.get() => Err(BadPem::Encrypted),
        Err(_) if contains(b"PRIVATE KEY-----") => Err(BadPem::Damaged { wanted: "private key" }),
        Err(_) if PKey::private_key_from_der(bytes.reveal()).is_ok() => Err(BadPem::Der),
        Err(_) => Err(BadPem::None { wanted: "private key", label: "PRIVATE KEY" }),
    }
}

/// Whether `key` belongs to a certificate in `chain`.
pub(crate) fn is_key_of(key: &Secret, chain: &[u8]) -> bool {
    let (Ok(key), Ok(chain)) = (private_key(key), certificates(chain)) else {
        return false;
    };
    chain.iter().any(|cert| cert.public_key().is_ok_and(|public| public.public_eq(&key)))
}

#[cfg(test)]
mod tests {
    use openssl::symm::Cipher;

    use super::*;

    #[test]
    fn normalize_strips_editor_artifacts() {
        let cases: [(&[u8], &[u8]); 5] = [
            (b"\xef\xbb\xbfa\r\nb\r\n", b"a\nb\n"),
            (b"a\nb", b"a\nb\n"),
            (b"a\n\n  \nb  \n", b"a\nb\n"),
            ("friendlyName: Jürgen\na\n".as_bytes(), b"a\n"),
            (b"a\x1b[2Jb\nc", b"c\n"),
        ];
        for (from, to) in cases {
            assert_eq!(normalize(from), to);
        }
    }

    #[test]
    fn invalid_keys_are_classified_without_a_prompt() {
        let key = PKey::generate_ed25519().unwrap();
        let encrypted = key.private_key_to_pem_pkcs8_passphrase(Cipher::aes_256_cbc(), b"x");
        let valid = String::from_utf8(key.private_key_to_pem_pkcs8().unwrap()).unwrap();
        let cases = [
            (encrypted.unwrap(), BadPem::Encrypted),
            (key.private_key_to_der().unwrap(), BadPem::Der),
            (valid.replacen("MC4", "M", 1).into(), BadPem::Damaged { wanted: "private key" }),
            (valid.encode_utf16().flat_map(u16::to_le_bytes).collect(), BadPem::Utf16),
            (b"hello".to_vec(), BadPem::None { wanted: "private key", label: "PRIVATE KEY" }),
            (Vec::new(), BadPem::None { wanted: "private key", label: "PRIVATE KEY" }),
        ];
        for (bytes, want) in cases {
            assert_eq!(private_key(&Secret::new(bytes)).unwrap_err(), want);
        }
        assert!(private_key(&Secret::from(valid)).is_ok());
    }
}
