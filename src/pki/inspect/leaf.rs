//! Checks a leaf certificate's key, names, usages and strength.

use std::net::{IpAddr, Ipv4Addr};

use openssl::{
    nid::Nid,
    pkey::{Id, PKey, Public},
    x509::{X509, X509ExtendedKeyUsage},
};

use super::{Bundle, CheckResult, Need, Verdict};
use crate::pki::describe;

/// OpenSSL's security level 2 and most auditors reject shorter keys.
const MIN_RSA_BITS: u32 = 2048;
const WEAK_SIGNATURES: [Nid; 3] =
    [Nid::SHA1WITHRSAENCRYPTION, Nid::MD5WITHRSAENCRYPTION, Nid::ECDSA_WITH_SHA1];

/// The result for a key whose certificate has `position` others before it in `file`, which is quoted
/// for a shell.
pub(super) fn misplaced(position: usize, file: &str) -> CheckResult {
    let (place, remedy) = if position == 1 {
        let command = format!("sed -i '1,/END CERT/{{H;d}}; $G' {file}");
        ("second".to_owned(), format!("Move the first one to the end: {command}"))
    } else {
        (format!("number {}", position + 1), "Move it to the top of the file.".to_owned())
    };
    let message = format!("your certificate is {place} in the file, but must come first");
    CheckResult::problem(Verdict::Wrong, message, remedy)
}

impl Bundle {
    /// The names and addresses that the certificate is valid for.
    pub(crate) fn names(&self) -> describe::Names {
        describe::names(&self.leaf)
    }

    /// If the key's certificate is not the first in its file: its position, and the corrected bundle.
    pub(super) fn with_leaf_first(&self) -> Option<(usize, Self)> {
        let key = self.key.as_ref()?;
        let mut chain: Vec<_> =
            [&self.leaf].into_iter().chain(&self.intermediates).cloned().collect();
        let has_key = |cert: &X509| cert.public_key().is_ok_and(|public| public.public_eq(key));
        let position = chain.iter().position(has_key).filter(|position| *position > 0)?;
        let leaf = chain.remove(position);
        Some((position, Self::of(self.roots.clone(), leaf, chain, Some(key.clone()))))
    }

    pub(super) fn check_key(&self) -> CheckResult {
        let Some(private_key) = &self.key else {
            let message = "no key matches it";
            return CheckResult::problem(
                Verdict::Wrong,
                message,
                "Add the key that was created with it, or request a new certificate.",
            );
        };
        if self.leaf.public_key().is_ok_and(|key| key.public_eq(private_key)) {
            CheckResult::ok("the key matches the certificate")
        } else {
            let message = "the key does not match the certificate";
            CheckResult::problem(
                Verdict::Wrong,
                message,
                "Use the key that was created with this certificate.",
            )
        }
    }

    pub(super) fn check_address(&self, need: &Need) -> CheckResult {
        let names = describe::names(&self.leaf);
        let Need { name, address, .. } = need;
        if names.ips.contains(address) {
            if names.dns.iter().any(|dns| matches_name(dns, name.as_str())) {
                return CheckResult::ok(format!("valid for {name} and {address}"));
            }
            let message =
                format!("valid for {address}, but not for {name}; etcd needs only the address");
            let remedy =
                format!("If clients connect by that name, issue it again with DNS:{name}.");
            return CheckResult::problem(Verdict::Warning, message, remedy);
        }

        let remedy = format!("Issue it again with the names DNS:{name} and IP:{address}.");
        if names.dns.contains(&address.to_string()) {
            let message =
                format!("{address} is listed as a DNS name; it must be an IP address entry");
            return CheckResult::problem(Verdict::Wrong, message, remedy);
        }
        let message = format!(
            "is valid for {}, not for {address}; peers connect by address and would reject it",
            format_names(&names)
        );
        CheckResult::problem(Verdict::Wrong, message, remedy).about(name.to_string())
    }

    pub(super) fn check_loopback(&self) -> CheckResult {
        let names = describe::names(&self.leaf);
        let mut missing = Vec::new();
        if !names.dns.iter().any(|name| name == "localhost") {
            missing.push("localhost");
        }
        if !names.ips.contains(&IpAddr::from(Ipv4Addr::LOCALHOST)) {
            missing.push("127.0.0.1");
        }

        if missing.is_empty() {
            return CheckResult::ok("valid for localhost and 127.0.0.1");
        }
        let message =
            format!("not valid for {}; etcd itself needs only the address", missing.join(" and "));
        CheckResult::problem(
            Verdict::Warning,
            message,
            "For local clients, and to close the peer port, issue it again with DNS:localhost and IP:127.0.0.1.",
        )
    }

    /// Like Go, requires Server or Client Authentication in every certificate up to the CA's.
    pub(super) fn check_usage(&self, role: &str, does: &str) -> CheckResult {
        match self.first_without_usage(role) {
            None => CheckResult::ok(format!("works as {}", role.to_lowercase())),
            Some(cert) => CheckResult::problem(
                Verdict::Wrong,
                format!("lacks {role} Authentication; a member {does} the others with it"),
                "Issue it again with the extended key usages Server and Client Authentication.",
            )
            .about(describe::subject(cert)),
        }
    }

    /// Like [`Self::check_usage`], for a client certificate, which never accepts connections.
    pub(super) fn check_client_usage(&self) -> CheckResult {
        match self.first_without_usage("Client") {
            None => CheckResult::ok("works as client"),
            Some(cert) => CheckResult::problem(
                Verdict::Wrong,
                format!("{} lacks Client Authentication", describe::subject(cert)),
                "Issue it again with the extended key usage Client Authentication.",
            ),
        }
    }

    fn first_without_usage(&self, role: &str) -> Option<&X509> {
        self.full_chain().into_iter().find(|cert| !allows_usage(cert, role))
    }

    pub(super) fn check_strength(&self) -> CheckResult {
        let fail = |message: String, brief: &str| {
            CheckResult::problem(
                Verdict::Wrong,
                message,
                "Issue it again with a P-256 key, signed with SHA-256.",
            )
            .brief(brief)
        };

        let Ok(key) = self.leaf.public_key() else {
            return fail("its public key cannot be read".to_owned(), "other");
        };
        let (brief, is_acceptable) = classify_key(&key);
        if !is_acceptable {
            let bits = key.bits();
            return fail(
                format!("the key ({brief}, {bits} bits) is too weak, or etcd does not support it"),
                &brief,
            );
        }

        if let Some(cert) = self.first_with_weak_signature() {
            let signature = cert.signature_algorithm().object().nid();
            let name = signature.long_name().unwrap_or("a broken hash");
            let message = format!("is signed with {name}, which etcd rejects");
            return fail(message, &brief).about(describe::subject(cert));
        }
        CheckResult::ok(format!("{brief} is strong enough")).brief(brief)
    }

    fn first_with_weak_signature(&self) -> Option<&X509> {
        // The signature of an anchor is not checked.
        let is_anchor = |cert: &X509| self.roots.contains(cert) || describe::self_issued(cert);
        let below_anchor = self.intermediates.iter().filter(|cert| !is_anchor(cert));
        std::iter::once(&self.leaf)
            .chain(below_anchor)
            .find(|cert| WEAK_SIGNATURES.contains(&cert.signature_algorithm().object().nid()))
    }
}

/// The key's type in a word, and whether it is strong enough and supported by etcd.
fn classify_key(key: &PKey<Public>) -> (String, bool) {
    match key.id() {
        Id::RSA => (format!("RSA {}", key.bits()), key.bits() >= MIN_RSA_BITS),
        Id::EC => match key.ec_key().ok().and_then(|key| key.group().curve_name()) {
            Some(Nid::X9_62_PRIME256V1) => ("P-256".to_owned(), true),
            Some(Nid::SECP384R1) => ("P-384".to_owned(), true),
            Some(Nid::SECP521R1) => ("P-521".to_owned(), true),
            _ => ("EC".to_owned(), false),
        },
        Id::ED25519 => ("Ed25519".to_owned(), true),
        _ => ("other".to_owned(), false),
    }
}

/// Ignores wildcards: they match a label before a dot, and member names have no dots.
fn matches_name(dns: &str, name: &str) -> bool {
    dns.eq_ignore_ascii_case(name)
}

fn format_names(names: &describe::Names) -> String {
    let texts: Vec<_> =
        names.dns.iter().cloned().chain(names.ips.iter().map(ToString::to_string)).collect();
    if texts.is_empty() { "nothing".to_owned() } else { texts.join(", ") }
}

/// A missing extended key usage allows every use (RFC 5280, 4.2.1.12), and so does "any".
pub(crate) fn allows_usage(cert: &X509, role: &str) -> bool {
    let Some(usage) = cert.extended_key_usage() else { return true };
    let wanted = if role == "Server" {
        X509ExtendedKeyUsage::SSL_SERVER
    } else {
        X509ExtendedKeyUsage::SSL_CLIENT
    };
    usage.intersects(wanted | X509ExtendedKeyUsage::ANYEKU)
}
