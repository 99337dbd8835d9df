//! Recovers certificates and keys from other text: quoted mail, chat, JSON, YAML or bare base64.
//!
//! Buffers are allocated once, because growing one would leave part of a key in freed memory.

use openssl::base64::decode_block;
use zeroize::Zeroizing;

use super::{cost, parse::SEQUENCE};
use crate::{base::sanitize, cluster::Secret};

/// The line width of PEM (RFC 7468, 2).
const PEM_WIDTH: usize = 64;
/// Shorter runs of base64 characters are ordinary words; longer ones have not been wrapped.
const WRAP_WIDTHS: std::ops::RangeInclusive<usize> = 40..=120;
/// Word processors turn runs of hyphens into dashes.
const DASHES: [char; 3] = ['-', '–', '—'];

/// Returns each item as a well-formed PEM block, or as DER.
pub(super) fn extract(raw: &[u8]) -> Vec<Secret> {
    let text = unescape(&Zeroizing::new(sanitize::decode_lossy(raw).0));
    let (mut items, outside) = split_blocks(&text);
    for bytes in outside.into_iter().flat_map(decode_base64_runs) {
        if bytes.first() == Some(&SEQUENCE) {
            let len = cost::split_element(&bytes).map(|element| bytes.len() - element.rest.len());
            // Random base64 can start with this tag too, but its length will not match.
            let len = len.filter(|len| *len > bytes.len() / 2);
            items.extend(len.map(|len| Secret::new(bytes[..len].to_vec())));
        } else {
            items.extend(split_blocks(&Zeroizing::new(sanitize::decode_lossy(&bytes).0)).0);
        }
    }
    items
}

/// Resolves the backslash escapes that JSON encoders apply to PEM.
fn unescape(text: &str) -> Zeroizing<String> {
    let mut plain = Zeroizing::new(String::with_capacity(text.len()));
    let mut parts = text.split('\\');
    plain.extend(parts.next());
    for part in parts {
        let code =
            part.strip_prefix("u00").and_then(|hex| u8::from_str_radix(hex.get(..2)?, 16).ok());
        let (ch, len) = match code {
            Some(code) => (Some(char::from(code)), "u002B".len()),
            None if part.starts_with(['n', 'r', 't']) => (Some('\n'), 1),
            None => (None, 0),
        };
        plain.extend(ch);
        plain.push_str(&part[len..]);
    }
    plain
}

/// Returns the rebuilt PEM blocks, and the text around them.
fn split_blocks(text: &str) -> (Vec<Secret>, Vec<&str>) {
    let mut parts = text.split("BEGIN ");
    let mut blocks = Vec::new();
    let mut outside = vec![parts.next().unwrap_or_default()];
    for part in parts {
        let is_label = |label: &str| {
            label.bytes().all(|b| b.is_ascii_uppercase() || b.is_ascii_digit() || b == b' ')
        };
        let Some((label, rest)) = part.split_once(DASHES).filter(|(label, _)| is_label(label))
        else {
            outside.push(part);
            continue;
        };
        // Keep an unterminated block, so that it is reported as damaged.
        let (body, after) = rest.split_once(&format!("END {label}")).unwrap_or((rest, ""));
        blocks.push(rebuild_block(label, body));
        outside.push(after);
    }
    (blocks, outside)
}

/// Removes quoting and rewraps the lines. A `#` stays, so a commented-out block stays unusable.
fn rebuild_block(label: &str, body: &str) -> Secret {
    let mut pem = String::with_capacity(2 * (body.len() + label.len() + PEM_WIDTH));
    pem.extend(["-----BEGIN ", label, "-----\n"]);
    let mut column = 0;
    for line in body.split(['\n', '\r']) {
        if let Some(start) = line.find("Proc-Type:").or_else(|| line.find("DEK-Info:")) {
            pem.extend([&line[start..], "\n"]);
            continue;
        }
        for ch in line.chars().filter(|c| is_base64(*c) || matches!(c, '=' | '#')) {
            pem.push(ch);
            column += 1;
            if column % PEM_WIDTH == 0 {
                pem.push('\n');
            }
        }
    }
    pem.extend(["\n-----END ", label, "-----\n"]);
    pem.into()
}

fn is_base64(ch: char) -> bool {
    ch.is_ascii_alphanumeric() || matches!(ch, '+' | '/')
}

/// Decodes each long run of base64, wrapped or not. A result can have extra bytes at its end.
fn decode_base64_runs(text: &str) -> Vec<Zeroizing<Vec<u8>>> {
    let mut words = text.split(|c| !is_base64(c)).filter(|word| !word.is_empty()).peekable();
    let mut decoded = Vec::new();
    while let Some(first) = words.find(|word| word.len() >= *WRAP_WIDTHS.start()) {
        let mut lines = vec![first];
        if WRAP_WIDTHS.contains(&first.len()) {
            lines.extend(std::iter::from_fn(|| words.next_if(|word| word.len() == first.len())));
            lines.extend(words.next_if(|word| word.len() < first.len()));
        }
        // Pad with zero bits, which is valid at any length.
        let len: usize = lines.iter().map(|line| line.len()).sum();
        lines.push(&"AAA"[..len.next_multiple_of(4) - len]);
        decoded.extend(decode_block(&Zeroizing::new(lines.concat())).ok().map(Zeroizing::new));
    }
    decoded
}

#[cfg(test)]
mod tests {
    use openssl::{base64::encode_block, pkey::PKey, symm::Cipher, x509::X509};

    use super::*;
    use crate::pki::{
        Authority,
        parse::{foreign_format, may_hold, parse},
    };

    fn cert_and_key() -> [String; 2] {
        let ca = Authority::new("Lab CA", 1_795_000_000, 30).unwrap();
        [ca.cert_pem().unwrap(), ca.key_pem().unwrap().reveal().to_vec()]
            .map(|pem| String::from_utf8(pem).unwrap())
    }

    fn prefixed(prefix: &str, pem: &str) -> String {
        pem.lines().map(|line| format!("{prefix}{line}\r\n")).collect()
    }

    fn variants(pem: &str) -> Vec<Vec<u8>> {
        let body: Vec<_> = pem.lines().filter(|line| !line.starts_with('-')).collect();
        let json = serde_json::json!({ "cert": pem }).to_string();
        let texts = [
            format!("Jo wrote:\n{}Thanks", prefixed("> ", pem)),
            prefixed("    ", pem),
            prefixed(">>\u{a0}", pem),
            body.join("\n"),
            format!("CERT={}\nNEXT=1", body.concat()),
            json.replace('/', "\\/").replace('+', "\\u002B"),
            json,
            format!("data: {{tls.crt: {}}}", encode_block(pem.as_bytes())),
            format!("```{}```", pem.replace('\n', " ")),
            pem.replace('\n', " "),
            pem.replace("-----", "—–"),
        ];
        let utf16 = format!("\u{feff}{pem}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        texts.into_iter().map(String::into_bytes).chain([utf16]).collect()
    }

    #[test]
    fn wrapped_certificates_and_keys_are_read_but_never_used_in_place() {
        let [cert, key] = cert_and_key();
        let expected = X509::from_pem(cert.as_bytes()).unwrap();
        for (cert, key) in variants(&cert).into_iter().zip(variants(&key)) {
            let [cert, key] = [cert, key].map(|bytes| {
                let text = sanitize::decode_lossy(&bytes).0;
                assert!(may_hold(&bytes) && foreign_format(&bytes).is_some(), "{text}");
                let contents = parse(&Secret::new(bytes), &[]);
                assert!(!contents.nothing() && !contents.plain, "{text}");
                assert_eq!(contents.trouble, None, "{text}");
                contents
            });
            assert_eq!(cert.certs, std::slice::from_ref(&expected));
            assert!(expected.public_key().unwrap().public_eq(&key.keys[0]));
        }
    }

    #[test]
    fn a_quoted_key_keeps_its_passphrase() {
        let key = PKey::private_key_from_pem(cert_and_key()[1].as_bytes()).unwrap();
        let pem = key.ec_key().unwrap().private_key_to_pem_passphrase(Cipher::aes_256_cbc(), b"x");
        let quoted = Secret::from(prefixed("> ", &String::from_utf8(pem.unwrap()).unwrap()));
        assert!(parse(&quoted, &[]).locked);
        assert_eq!(parse(&quoted, &["x".to_owned().into()]).keys.len(), 1);
    }

    #[test]
    fn a_commented_out_certificate_stays_out_of_its_bundle() {
        let ([old, _], [new, _]) = (cert_and_key(), cert_and_key());
        let contents = parse(&format!("{}{new}", prefixed("# ", &old)).into(), &[]);
        assert_eq!((contents.certs.len(), contents.plain, contents.trouble), (1, true, None));
    }

    #[test]
    fn archives_and_truncated_blocks_are_reported() {
        let [cert, _] = cert_and_key();
        for (text, message) in [
            ("PK\x03\x04".to_owned(), "unpack it first"),
            (prefixed("> ", &cert[..200]), "damaged certificate"),
        ] {
            assert!(may_hold(text.as_bytes()));
            assert!(parse(&text.into(), &[]).trouble.unwrap().contains(message));
        }
    }
}
