//! Extracts certificates and keys from mixed PEM, DER, PKCS#7 or PKCS#12, regardless of file name.
//!
//! Parsing does not validate. It tries the given passphrases and never prompts.

use std::cell::Cell;

use openssl::{
    base64::decode_block,
    pkcs7::Pkcs7,
    pkcs12::Pkcs12,
    pkey::{PKey, Private},
    provider::Provider,
    stack::StackRef,
    x509::X509,
};
use zeroize::Zeroizing;

use super::{cost, embedded, pem};
use crate::{base::sanitize, cluster::Secret};

/// Every supported DER format starts with this tag (X.690, 8.9).
pub(super) const SEQUENCE: u8 = 0x30;

/// The certificates and keys in one file.
#[derive(Default)]
pub struct Contents {
    /// Certificates, in the file's order.
    pub certs: Vec<X509>,
    /// Decrypted private keys.
    pub keys: Vec<PKey<Private>>,
    /// Whether the file has encrypted content that none of the passphrases opens.
    pub locked: bool,
    /// Why part of the file is unusable, as a clause that follows the file name.
    pub trouble: Option<String>,
    /// Whether the file is unencrypted PEM, which etcd can read directly.
    pub plain: bool,
}

impl Contents {
    /// Whether the file is unrelated to certificates.
    #[must_use]
    pub fn nothing(&self) -> bool {
        self.certs.is_empty() && self.keys.is_empty() && !self.locked && self.trouble.is_none()
    }

    fn item_count(&self) -> usize {
        self.certs.len() + self.keys.len() + usize::from(self.locked)
    }
}

/// Whether a file that starts with `head` could contain certificates or keys.
#[must_use]
pub fn may_hold(head: &[u8]) -> bool {
    head.first() == Some(&SEQUENCE)
        || is_archive(head)
        || sanitize::is_unmarked_utf16(head)
        || contains(head, b"-----BEGIN ")
        || !embedded::extract(head).is_empty()
}

/// Recognizes zip, gzip, 7z and RAR by their signatures.
fn is_archive(raw: &[u8]) -> bool {
    let signatures: [&[u8]; 4] = [b"PK\x03\x04", b"\x1f\x8b", b"7z\xbc\xaf", b"Rar!"];
    signatures.iter().any(|signature| raw.starts_with(signature))
}

/// Names the format of a file that etcd cannot read but `certs sort` can convert.
pub(crate) fn foreign_format(raw: &[u8]) -> Option<&'static str> {
    let text = Zeroizing::new(pem::normalize(raw));
    let is_begin = |line: &[u8]| line.starts_with(b"-----BEGIN ") && !contains(line, b"-----END ");
    let lines = || text.split(|b| *b == b'\n');
    let is_marker = |line: &[u8]| contains(line, b"-----BEGIN ") || contains(line, b"-----END ");

    if lines().any(|line| is_marker(line) && line.contains(&b'`')) {
        Some("in a code fence")
    } else if lines().any(is_begin) {
        let is_bundle = |block: &&[u8]| pkcs7_in_pem(block).is_some();
        let blocks = pem_blocks(&text);
        blocks.iter().all(is_bundle).then_some("a PKCS#7 bundle")
    } else if Pkcs12::from_der(raw).is_ok() {
        Some("PKCS#12")
    } else if !parse_der(raw, &[]).nothing() {
        Some("DER")
    } else {
        (!embedded::extract(raw).is_empty()).then_some("quoted, indented or encoded")
    }
}

/// Parses a file, trying each passphrase on any encrypted content.
#[must_use]
pub fn parse(bytes: &Secret, passphrases: &[Secret]) -> Contents {
    let raw = bytes.reveal();
    if is_archive(raw) {
        let trouble = Some("is an archive; unpack it first".to_owned());
        return Contents { trouble, ..Contents::default() };
    }

    if sanitize::is_unmarked_utf16(raw) {
        return Contents { trouble: Some(pem::BadPem::Utf16.to_string()), ..Contents::default() };
    }

    let direct = parse_pem_or_der(raw, passphrases);
    let items = embedded::extract(raw);
    if items.len() <= direct.item_count() {
        return direct;
    }

    let mut recovered = Contents::default();
    for item in items {
        let contents = parse_pem_or_der(item.reveal(), passphrases);
        recovered.certs.extend(contents.certs);
        recovered.keys.extend(contents.keys);
        recovered.locked |= contents.locked;
        recovered.trouble = recovered.trouble.or(contents.trouble);
    }

    if direct.nothing() || recovered.item_count() > direct.item_count() {
        recovered
    } else {
        direct
    }
}

fn parse_pem_or_der(raw: &[u8], passphrases: &[Secret]) -> Contents {
    if contains(raw, b"-----BEGIN ") {
        parse_pem(raw, passphrases)
    } else {
        parse_der(raw, passphrases)
    }
}

fn contains(text: &[u8], label: &[u8]) -> bool {
    text.windows(label.len()).any(|part| part == label)
}

fn parse_pem(raw: &[u8], passphrases: &[Secret]) -> Contents {
    let text = Zeroizing::new(pem::normalize(raw));
    let mut contents = Contents { plain: true, ..Contents::default() };
    for block in pem_blocks(&text) {
        let label = block.split(|b| *b == b'\n').next().unwrap_or_default();
        if contains(label, b"PRIVATE KEY") {
            add_pem_key(&mut contents, block, passphrases);
        } else if contains(label, b"CERTIFICATE REQUEST") {
            // Skip signing requests, whose label would match the next branch.
        } else if let Some(bundle) = pkcs7_in_pem(block) {
            contents.certs.extend(pkcs7_certs(&bundle));
            contents.plain = false;
        } else if contains(label, b"PKCS7") || contains(label, b" CMS-") {
            mark_damaged(&mut contents, "PKCS#7 bundle");
        } else if contains(label, b"CERTIFICATE") {
            match X509::from_pem(block) {
                Ok(cert) => contents.certs.push(cert),
                Err(_) => mark_damaged(&mut contents, "certificate"),
            }
        }
    }
    contents
}

fn add_pem_key(contents: &mut Contents, block: &[u8], passphrases: &[Secret]) {
    if cost::too_high_in_pem(block) {
        contents.plain = false;
        contents.trouble = Some(cost::TOO_COSTLY_MESSAGE.to_owned());
        return;
    }

    match parse_pem_key(block, passphrases) {
        ParsedKey::Decoded { key, was_encrypted } => {
            contents.keys.push(key);
            contents.plain &= !was_encrypted;
        }
        ParsedKey::Locked => {
            contents.locked = true;
            contents.plain = false;
        }
        ParsedKey::Damaged => mark_damaged(contents, "private key"),
    }
}

/// Reads a PKCS#7 bundle under any of its labels: `PKCS7`, `CMS`, or `CERTIFICATE` (RFC 7468, 8).
fn pkcs7_in_pem(block: &[u8]) -> Option<Pkcs7> {
    let mut lines = std::str::from_utf8(block).ok()?.lines();
    lines.next().filter(|label| !label.contains("KEY"))?;
    let body: String = lines.take_while(|line| !line.starts_with("-----")).collect();
    Pkcs7::from_der(&decode_block(&body).ok()?).ok()
}

fn mark_damaged(contents: &mut Contents, what: &str) {
    contents.plain = false;
    contents.trouble = Some(format!("contains a damaged {what}; copy it again, from BEGIN to END"));
}

/// Splits `text` into blocks, including their BEGIN and END lines.
fn pem_blocks(text: &[u8]) -> Vec<&[u8]> {
    let mut blocks = Vec::new();
    let mut block_start = None;
    let mut offset = 0;
    for line in text.split_inclusive(|b| *b == b'\n') {
        let end = offset + line.len();
        if line.starts_with(b"-----BEGIN ") {
            block_start = Some(offset);
        } else if line.starts_with(b"-----END ")
            && let Some(start) = block_start.take()
        {
            blocks.extend(text.get(start..end));
        }
        offset = end;
    }
    // Keep an unterminated block, so that it is reported as damaged instead of ignored.
    blocks.extend(block_start.and_then(|start| text.get(start..)));
    blocks
}

enum ParsedKey {
    Decoded { key: PKey<Private>, was_encrypted: bool },
    Locked,
    Damaged,
}

fn parse_pem_key(block: &[u8], passphrases: &[Secret]) -> ParsedKey {
    let needs_passphrase = Cell::new(false);
    // Without a callback, OpenSSL would prompt on the terminal.
    let key = PKey::private_key_from_pem_callback(block, |_| {
        needs_passphrase.set(true);
        Ok(0)
    });
    match key {
        Ok(key) => ParsedKey::Decoded { key, was_encrypted: false },
        Err(_) if !needs_passphrase.get() => ParsedKey::Damaged,
        Err(_) => passphrases
            .iter()
            .find_map(|p| PKey::private_key_from_pem_passphrase(block, p.reveal()).ok())
            .map_or(ParsedKey::Locked, |key| ParsedKey::Decoded { key, was_encrypted: true }),
    }
}

fn parse_der(raw: &[u8], passphrases: &[Secret]) -> Contents {
    let mut contents = Contents::default();
    if raw.first() != Some(&SEQUENCE) {
        return contents;
    }
    if let Ok(cert) = X509::from_der(raw) {
        contents.certs.push(cert);
    } else if cost::too_high(raw) {
        contents.trouble = Some(cost::TOO_COSTLY_MESSAGE.to_owned());
    } else if let Ok(store) = Pkcs12::from_der(raw) {
        parse_pkcs12(&store, passphrases, &mut contents);
    } else if let Ok(bundle) = Pkcs7::from_der(raw) {
        contents.certs = pkcs7_certs(&bundle);
    } else if let Ok(key) = PKey::private_key_from_der(raw) {
        contents.keys.push(key);
    } else if let Some(key) = passphrases
        .iter()
        .find_map(|p| PKey::private_key_from_pkcs8_passphrase(raw, p.reveal()).ok())
    {
        contents.keys.push(key);
    }
    contents
}

fn pkcs7_certs(bundle: &Pkcs7) -> Vec<X509> {
    let certs = bundle.signed().and_then(|signed| signed.certificates());
    certs.into_iter().flat_map(StackRef::iter).map(ToOwned::to_owned).collect()
}

/// Tries the empty passphrase first, because many stores have none.
fn parse_pkcs12(store: &Pkcs12, passphrases: &[Secret], contents: &mut Contents) {
    let texts = passphrases.iter().filter_map(|p| std::str::from_utf8(p.reveal()).ok());
    for passphrase in std::iter::once("").chain(texts) {
        // Windows and old OpenSSL versions export with RC2, which needs the legacy provider.
        let opened = store.parse2(passphrase).or_else(|error| {
            let _legacy = Provider::try_load(None, "legacy", true)?;
            store.parse2(passphrase).map_err(|_| error)
        });
        match opened {
            Ok(parsed) => {
                contents.certs.extend(parsed.cert);
                contents.certs.extend(parsed.ca.iter().flatten().map(ToOwned::to_owned));
                contents.keys.extend(parsed.pkey);
                return;
            }
            Err(error) if error.errors().iter().any(|e| e.reason() == Some("unsupported")) => {
                contents.trouble = Some(
                    "is encrypted with RC2, which quorate cannot read; convert it with `openssl \
                     pkcs12 -legacy -in OLD -nodes -out NEW`"
                        .to_owned(),
                );
                return;
            }
            Err(_) => {}
        }
    }
    contents.locked = true;
}
