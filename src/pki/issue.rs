//! Creates a certificate authority and issues certificates.
//!
//! All keys are EC P-256, which is fast to generate, strong, and supported by every etcd version.
//! Randomness is the only input that is not a parameter.

use std::net::IpAddr;

use openssl::{
    asn1::{Asn1Integer, Asn1Time, Asn1TimeRef},
    bn::{BigNum, MsbOption},
    ec::{EcGroup, EcKey},
    error::ErrorStack,
    hash::MessageDigest,
    nid::Nid,
    pkey::{HasPublic, Id, PKey, PKeyRef, Private, Public},
    x509::{
        X509, X509Builder, X509Extension, X509Name,
        extension::{
            AuthorityKeyIdentifier, BasicConstraints, ExtendedKeyUsage, KeyUsage,
            SubjectAlternativeName, SubjectKeyIdentifier,
        },
    },
};

use super::Validity;
use crate::cluster::Secret;

/// `notBefore` is backdated so that a node with a slightly slow clock accepts the certificate.
const BACKDATE_SECS: i64 = 5 * 60;
/// Keeps a random serial number positive and within 20 bytes (RFC 5280, 4.1.2.2).
const SERIAL_BITS: i32 = 127;

/// An OpenSSL failure. The message follows "failed to issue certificates: ".
#[derive(Debug, thiserror::Error)]
#[error("a certificate or key cannot be processed ({})", reason(.0))]
pub struct IssueError(#[from] ErrorStack);

/// OpenSSL's own text also has error codes, and the names of its source files.
fn reason(stack: &ErrorStack) -> &'static str {
    stack.errors().iter().find_map(openssl::error::Error::reason).unwrap_or("no reason given")
}

/// A CA certificate and its signing key.
pub struct Authority {
    cert: X509,
    key: PKey<Private>,
}

/// The names that a certificate is issued for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subject {
    /// At most 64 characters. etcd ignores it.
    pub common_name: String,
    /// DNS subject alternative names.
    pub dns: Vec<String>,
    /// IP subject alternative names.
    pub ips: Vec<IpAddr>,
}

impl Subject {
    pub(super) fn alt_names(&self) -> SubjectAlternativeName {
        let mut names = SubjectAlternativeName::new();
        for dns in &self.dns {
            names.dns(dns);
        }
        for ip in &self.ips {
            names.ip(&ip.to_string());
        }
        names
    }
}

/// A certificate and its private key.
pub struct Pair {
    /// The certificate, followed by any intermediates.
    pub cert_pem: Vec<u8>,
    /// The private key, PKCS#8.
    pub key_pem: Secret,
}

impl Authority {
    /// Creates a root CA that is valid for `days` from `now`, in Unix seconds.
    ///
    /// # Errors
    /// If OpenSSL fails, for example on a common name longer than 64 characters.
    pub fn new(common_name: &str, now: i64, days: u32) -> Result<Self, IssueError> {
        let key = new_key()?;
        let name = x509_name(Nid::COMMONNAME, common_name)?;
        let mut cert = base_builder(&name, &key, now, &*expiry(now, days)?)?;
        cert.set_issuer_name(&name)?;
        cert.append_extension(BasicConstraints::new().critical().ca().pathlen(0).build()?)?;
        let usage = KeyUsage::new().critical().key_cert_sign().crl_sign().build()?;
        cert.append_extension(usage)?;
        let id = SubjectKeyIdentifier::new().build(&cert.x509v3_context(None, None))?;
        cert.append_extension(id)?;
        let id =
            AuthorityKeyIdentifier::new().keyid(true).build(&cert.x509v3_context(None, None))?;
        cert.append_extension(id)?;
        cert.sign(&key, MessageDigest::sha256())?;
        Ok(Self { cert: cert.build(), key })
    }

    /// Returns the CA certificate, which every member needs.
    ///
    /// # Errors
    /// If OpenSSL cannot encode it.
    pub fn cert_pem(&self) -> Result<Vec<u8>, IssueError> {
        Ok(self.cert.to_pem()?)
    }

    /// Returns the CA's key as PKCS#8. The key stays on the user's computer; no node needs it.
    ///
    /// # Errors
    /// If OpenSSL cannot encode it.
    pub fn key_pem(&self) -> Result<Secret, IssueError> {
        Ok(Secret::new(self.key.private_key_to_pem_pkcs8()?))
    }

    /// `key` must match `cert`.
    pub(super) fn from_parts(cert: X509, key: PKey<Private>) -> Self {
        Self { cert, key }
    }

    /// Issues a key and a certificate for both server and client use.
    ///
    /// # Errors
    /// If OpenSSL refuses the names.
    pub fn issue(
        &self,
        subject: &Subject,
        now: i64,
        validity: impl Into<Validity>,
    ) -> Result<Pair, IssueError> {
        self.sign(subject, member_usage()?, now, validity)
    }

    /// Like [`Self::issue`], for an existing public key.
    pub(super) fn issue_for_key(
        &self,
        subject: &Subject,
        key: &PKeyRef<Public>,
        now: i64,
        validity: impl Into<Validity>,
    ) -> Result<Vec<u8>, IssueError> {
        self.certify(
            &x509_name(Nid::COMMONNAME, &subject.common_name)?,
            subject,
            key,
            member_usage()?,
            now,
            validity,
        )
    }

    /// Issues a key and a client-only certificate, for which etcd needs no alternative names.
    ///
    /// # Errors
    /// If OpenSSL refuses the name.
    pub fn issue_client(
        &self,
        common_name: &str,
        now: i64,
        validity: impl Into<Validity>,
    ) -> Result<Pair, IssueError> {
        let subject = Subject { common_name: common_name.to_owned(), ..Subject::default() };
        self.sign(&subject, ExtendedKeyUsage::new().client_auth().build()?, now, validity)
    }

    /// Like [`Self::issue_client`], without a common name. The subject has only the `unit`.
    pub(crate) fn issue_anonymous(
        &self,
        unit: &str,
        now: i64,
        validity: impl Into<Validity>,
    ) -> Result<Pair, IssueError> {
        let key = new_key()?;
        let usage = ExtendedKeyUsage::new().client_auth().build()?;
        let name = x509_name(Nid::ORGANIZATIONALUNITNAME, &format!("{unit:.64}"))?;
        let cert_pem = self.certify(&name, &Subject::default(), &key, usage, now, validity)?;
        Ok(Pair { cert_pem, key_pem: Secret::new(key.private_key_to_pem_pkcs8()?) })
    }

    fn sign(
        &self,
        subject: &Subject,
        usage: X509Extension,
        now: i64,
        validity: impl Into<Validity>,
    ) -> Result<Pair, IssueError> {
        let key = new_key()?;
        let name = x509_name(Nid::COMMONNAME, &subject.common_name)?;
        let cert_pem = self.certify(&name, subject, &key, usage, now, validity)?;
        Ok(Pair { cert_pem, key_pem: Secret::new(key.private_key_to_pem_pkcs8()?) })
    }

    fn certify<T: HasPublic>(
        &self,
        name: &X509Name,
        subject: &Subject,
        key: &PKeyRef<T>,
        usage: X509Extension,
        now: i64,
        validity: impl Into<Validity>,
    ) -> Result<Vec<u8>, IssueError> {
        let requested_end = match validity.into() {
            Validity::AsLongAsCa => None,
            Validity::Days(days) => Some(expiry(now, days)?),
        };
        let ca_end = self.cert.not_after();
        let end = requested_end.as_deref().filter(|end| *end < ca_end).unwrap_or(ca_end);
        let mut cert = base_builder(name, key, now, end)?;
        cert.set_issuer_name(self.cert.subject_name())?;

        cert.append_extension(BasicConstraints::new().critical().build()?)?;
        cert.append_extension(KeyUsage::new().critical().digital_signature().build()?)?;
        cert.append_extension(usage)?;
        if !subject.dns.is_empty() || !subject.ips.is_empty() {
            let names = subject.alt_names().build(&cert.x509v3_context(Some(&self.cert), None))?;
            cert.append_extension(names)?;
        }

        let id = SubjectKeyIdentifier::new().build(&cert.x509v3_context(None, None))?;
        cert.append_extension(id)?;
        // A version 1 CA, as `openssl x509 -req -signkey` makes it, has no key identifier.
        if self.cert.subject_key_id().is_some() {
            let context = cert.x509v3_context(Some(&self.cert), None);
            let id = AuthorityKeyIdentifier::new().keyid(true).build(&context)?;
            cert.append_extension(id)?;
        }

        // Ed25519 has its own hash.
        let has_own_hash = self.key.id() == Id::ED25519;
        cert.sign(
            &self.key,
            if has_own_hash { MessageDigest::null() } else { MessageDigest::sha256() },
        )?;
        Ok(cert.build().to_pem()?)
    }
}

/// Whether `ca` has the shape that quorate gives its own CAs. A company's root has an organization
/// in its name, or allows intermediates.
pub(crate) fn is_own_ca(ca: &X509) -> bool {
    let key = ca.public_key().and_then(|key| key.ec_key());
    super::describe::self_issued(ca)
        && ca.pathlen() == Some(0)
        && ca.subject_name().entries().count() == 1
        && super::describe::subject(ca).ends_with(" CA")
        && key.is_ok_and(|key| key.group().curve_name() == Some(Nid::X9_62_PRIME256V1))
}

/// A member uses one certificate as both server and client. So does etcd's gateway on the client
/// port.
fn member_usage() -> Result<X509Extension, ErrorStack> {
    ExtendedKeyUsage::new().server_auth().client_auth().build()
}

/// Sets the fields common to all certificates. The caller adds issuer, extensions and signature.
fn base_builder<T: HasPublic>(
    subject: &X509Name,
    key: &PKeyRef<T>,
    now: i64,
    end: &Asn1TimeRef,
) -> Result<X509Builder, ErrorStack> {
    let mut serial = BigNum::new()?;
    serial.rand(SERIAL_BITS, MsbOption::MAYBE_ZERO, false)?;
    let mut cert = X509::builder()?;
    // 2 means version 3.
    cert.set_version(2)?;
    cert.set_serial_number(&*Asn1Integer::from_bn(&serial)?)?;
    cert.set_subject_name(subject)?;
    cert.set_pubkey(key)?;
    cert.set_not_before(&*Asn1Time::from_unix(now - BACKDATE_SECS)?)?;
    cert.set_not_after(end)?;
    Ok(cert)
}

fn new_key() -> Result<PKey<Private>, ErrorStack> {
    let group = EcGroup::from_curve_name(Nid::X9_62_PRIME256V1)?;
    PKey::from_ec_key(EcKey::generate(&group)?)
}

fn x509_name(field: Nid, text: &str) -> Result<X509Name, ErrorStack> {
    let mut name = X509Name::builder()?;
    name.append_entry_by_nid(field, text)?;
    Ok(name.build())
}

fn expiry(now: i64, days: u32) -> Result<Asn1Time, ErrorStack> {
    Asn1Time::from_unix(now + i64::from(days) * 24 * 60 * 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: i64 = 1_795_000_000;

    fn authority() -> Authority {
        Authority::new("Lab CA", NOW, 3650).unwrap()
    }

    fn minimal_subject() -> Subject {
        Subject { common_name: "n1".to_owned(), ..Subject::default() }
    }

    fn text_of(pem: &[u8]) -> String {
        String::from_utf8(X509::from_pem(pem).unwrap().to_text().unwrap()).unwrap()
    }

    #[test]
    fn certificates_have_only_the_usages_etcd_needs() {
        let subject = Subject {
            common_name: "icc-etcd-1".to_owned(),
            dns: vec!["localhost".to_owned()],
            ips: vec!["::1".parse().unwrap(), "198.18.30.32".parse().unwrap()],
        };
        let leaf = text_of(&authority().issue(&subject, NOW, 365).unwrap().cert_pem);
        for part in [
            "Version: 3 (0x2)",
            "CA:FALSE",
            "X509v3 Key Usage: critical\n                Digital Signature\n",
            "TLS Web Server Authentication, TLS Web Client Authentication\n",
            "DNS:localhost, IP Address:0:0:0:0:0:0:0:1, IP Address:198.18.30.32\n",
            "X509v3 Authority Key Identifier",
            "NIST CURVE: P-256",
        ] {
            assert!(leaf.contains(part), "{part}\n{leaf}");
        }
        let root = text_of(&authority().cert_pem().unwrap());
        assert!(root.contains("critical\n                CA:TRUE, pathlen:0\n"), "{root}");
        assert!(root.contains("Certificate Sign, CRL Sign\n"), "{root}");
    }

    #[test]
    fn by_default_a_certificate_ends_with_its_ca() {
        let later = NOW + 100 * 86_400;
        let member = authority().issue(&minimal_subject(), later, Validity::default());
        let client = authority().issue_client("operator", later, Validity::default());
        for pair in [member, client] {
            let cert = X509::from_pem(&pair.unwrap().cert_pem).unwrap();
            assert_eq!(*cert.not_after(), *authority().cert.not_after());
        }
    }

    #[test]
    fn validity_is_backdated_and_capped_by_the_ca() {
        let cert = |days| {
            let pair = authority().issue(&minimal_subject(), NOW, days).unwrap();
            X509::from_pem(&pair.cert_pem).unwrap()
        };
        let at = |unix| Asn1Time::from_unix(unix).unwrap();
        assert_eq!(*cert(10).not_before(), *at(NOW - 300));
        assert_eq!(*cert(10).not_after(), *at(NOW + 10 * 86_400));
        assert_eq!(*cert(9999).not_after(), *at(NOW + 3650 * 86_400));
        assert_ne!(
            cert(1).serial_number().to_bn().unwrap(),
            cert(1).serial_number().to_bn().unwrap()
        );
    }
}
