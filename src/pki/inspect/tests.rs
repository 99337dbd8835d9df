//! Generates realistic bundles and checks the results of inspecting them.

use openssl::{
    asn1::{Asn1Integer, Asn1Time},
    bn::BigNum,
    ec::{EcGroup, EcKey},
    hash::MessageDigest,
    nid::Nid,
    rsa::Rsa,
    symm::Cipher,
    x509::{
        X509Name,
        extension::{BasicConstraints, ExtendedKeyUsage, SubjectAlternativeName},
    },
};

use super::*;
use crate::{
    cluster::file::tests::lab,
    pki::{
        Authority, Subject,
        inspect::Verdict::{Ok, Warning, Wrong},
    },
};

const NOW: i64 = 1_795_000_000;
const DAY: i64 = 86_400;

/// The parameters of a test certificate. Each case overrides the fields it tests.
struct CertSpec<'a> {
    name: &'a str,
    issuer: Option<&'a TestCert>,
    ca: Option<bool>,
    dns: &'a [&'a str],
    ips: &'a [&'a str],
    usage: &'a [&'a str],
    days: (i64, i64),
    key: PKey<Private>,
    hash: MessageDigest,
}

/// The case name, the certificate, the expected problems, and part of the first message.
type Case<'a> = (&'a str, CertSpec<'a>, &'a [(Check, Verdict)], &'a str);

struct TestCert {
    cert: X509,
    key: PKey<Private>,
}

fn ec(curve: Nid) -> PKey<Private> {
    PKey::from_ec_key(EcKey::generate(&EcGroup::from_curve_name(curve).unwrap()).unwrap()).unwrap()
}

fn rsa(bits: u32) -> PKey<Private> {
    PKey::from_rsa(Rsa::generate(bits).unwrap()).unwrap()
}

fn valid_leaf(issuer: &TestCert) -> CertSpec<'_> {
    CertSpec {
        name: "icc-etcd-4",
        issuer: Some(issuer),
        ca: Some(false),
        dns: &["icc-etcd-4", "localhost"],
        ips: &["141.22.30.35", "127.0.0.1"],
        usage: &["serverAuth", "clientAuth"],
        days: (-1, 364),
        key: ec(Nid::X9_62_PRIME256V1),
        hash: MessageDigest::sha256(),
    }
}

fn root(name: &str) -> CertSpec<'_> {
    CertSpec {
        name,
        issuer: None,
        ca: Some(true),
        dns: &[],
        ips: &[],
        usage: &[],
        days: (-10, 3650),
        key: ec(Nid::X9_62_PRIME256V1),
        hash: MessageDigest::sha256(),
    }
}

impl CertSpec<'_> {
    fn build(self) -> TestCert {
        let mut name = X509Name::builder().unwrap();
        name.append_entry_by_nid(Nid::COMMONNAME, self.name).unwrap();
        let name = name.build();

        let mut cert = X509::builder().unwrap();
        let serial = Asn1Integer::from_bn(&BigNum::from_u32(7).unwrap()).unwrap();
        let at = |days: i64| Asn1Time::from_unix(NOW + days * DAY).unwrap();
        cert.set_version(2).unwrap();
        cert.set_serial_number(&serial).unwrap();
        cert.set_subject_name(&name).unwrap();
        cert.set_issuer_name(self.issuer.map_or(&*name, |i| i.cert.subject_name())).unwrap();
        cert.set_pubkey(&self.key).unwrap();
        cert.set_not_before(&at(self.days.0)).unwrap();
        cert.set_not_after(&at(self.days.1)).unwrap();

        if let Some(ca) = self.ca {
            let mut basic = BasicConstraints::new();
            // Non-critical, as in old CAs.
            let basic = if ca { basic.ca() } else { &mut basic };
            cert.append_extension(basic.build().unwrap()).unwrap();
        }
        if !self.usage.is_empty() {
            let mut usage = ExtendedKeyUsage::new();
            self.usage.iter().for_each(|name| {
                usage.other(name);
            });
            cert.append_extension(usage.build().unwrap()).unwrap();
        }
        if !(self.dns.is_empty() && self.ips.is_empty()) {
            let mut names = SubjectAlternativeName::new();
            self.dns.iter().for_each(|dns| {
                names.dns(dns);
            });
            self.ips.iter().for_each(|ip| {
                names.ip(ip);
            });
            let names = names.build(&cert.x509v3_context(None, None)).unwrap();
            cert.append_extension(names).unwrap();
        }

        let key = self.issuer.map_or(&self.key, |issuer| &issuer.key);
        cert.sign(key, self.hash).unwrap();
        TestCert { cert: cert.build(), key: self.key }
    }
}

impl TestCert {
    fn pem(&self) -> Vec<u8> {
        self.cert.to_pem().unwrap()
    }

    fn key(&self) -> Secret {
        Secret::new(self.key.private_key_to_pem_pkcs8().unwrap())
    }
}

/// The PEM files that a company CA typically sends.
pub(in crate::pki) struct CompanyChain {
    pub(in crate::pki) root: Vec<u8>,
    pub(in crate::pki) intermediate: Vec<u8>,
    pub(in crate::pki) leaf: Vec<u8>,
    pub(in crate::pki) key: Secret,
}

pub(in crate::pki) fn with_an_intermediate() -> CompanyChain {
    let top = root("Company Root").build();
    let intermediate =
        CertSpec { ca: Some(true), dns: &[], ips: &[], usage: &[], ..valid_leaf(&top) };
    let intermediate = CertSpec { name: "Company Issuing CA", ..intermediate }.build();
    let leaf = valid_leaf(&intermediate).build();
    CompanyChain {
        root: top.pem(),
        intermediate: intermediate.pem(),
        leaf: leaf.pem(),
        key: leaf.key(),
    }
}

fn need() -> Need {
    Need {
        name: "icc-etcd-4".parse().unwrap(),
        address: "141.22.30.35".parse().unwrap(),
        soon_days: SOON,
    }
}

fn inspect_pem(ca: &[u8], cert: &[u8], key: &Secret) -> Vec<Requirement> {
    Bundle::read(ca, cert, key).unwrap().inspect(&need(), NOW)
}

/// Asserts that the problems are exactly `want`, and that the first contains `message`.
fn assert_problems(what: &str, rows: &[Requirement], want: &[(Check, Verdict)], message: &str) {
    let bad: Vec<_> =
        rows.iter().filter(|r| r.verdict != Ok).map(|r| (r.check, r.verdict)).collect();
    assert_eq!(bad, want, "{what}: {rows:#?}");
    let first = rows.iter().find(|r| r.verdict != Ok).map_or("", |r| r.message.as_str());
    assert!(first.contains(message), "{what}: {first}");
    assert!(rows.iter().all(|r| (r.verdict == Ok) == r.remedy.is_none()), "{what}");
}

#[test]
fn a_certificate_with_the_subject_of_its_ca_is_told_to_change_its_name() {
    let ca = root("etcd").build();
    let leaf = CertSpec { name: "etcd", ..valid_leaf(&ca) }.build();
    let rows = inspect_pem(&ca.pem(), &leaf.pem(), &leaf.key());
    assert_problems("equal", &rows, &[(Check::Chain, Wrong)], "the same subject as its CA, etcd");

    let renamed = valid_leaf(&ca).build();
    assert_problems("renamed", &inspect_pem(&ca.pem(), &renamed.pem(), &renamed.key()), &[], "");
}

#[test]
fn issued_certificates_pass_all_eight_checks() {
    let authority = Authority::new("Lab CA", NOW, 3650).unwrap();
    let subject = Subject {
        common_name: "kubernetes".to_owned(),
        dns: lab().members.iter().map(|m| m.name.to_string()).chain(["localhost".into()]).collect(),
        ips: vec!["141.22.30.35".parse().unwrap(), "127.0.0.1".parse().unwrap()],
    };
    let pair = authority.issue(&subject, NOW, 365).unwrap();
    let rows = inspect_pem(&authority.cert_pem().unwrap(), &pair.cert_pem, &pair.key_pem);
    assert_problems("issued", &rows, &[], "");
    assert_eq!(rows.len(), 8);
    assert_eq!(rows[2].brief, "365 d");
    assert_eq!(rows[7].brief, "P-256");
    // This CA's path length of 0 rules out a missing intermediate.
    let other = Authority::new("Other CA", NOW, 3650).unwrap().cert_pem().unwrap();
    let rows = inspect_pem(&other, &pair.cert_pem, &pair.key_pem);
    assert_problems("other CA", &rows, &[(Check::Chain, Wrong)], "signed by the wrong CA: Lab CA");
}

#[test]
fn each_leaf_fault_fails_only_its_own_checks() {
    use Check::{Address, Client, Dates, Loopback, Server, Strength};
    let ca = root("Lab CA").build();
    let cases: [Case<'_>; 18] = [
        ("good", valid_leaf(&ca), &[], ""),
        ("rsa", CertSpec { key: rsa(2048), ..valid_leaf(&ca) }, &[], ""),
        ("p-384", CertSpec { key: ec(Nid::SECP384R1), ..valid_leaf(&ca) }, &[], ""),
        (
            "ed25519",
            CertSpec { key: PKey::generate_ed25519().unwrap(), ..valid_leaf(&ca) },
            &[],
            "",
        ),
        ("no usage", CertSpec { usage: &[], ..valid_leaf(&ca) }, &[], ""),
        ("any usage", CertSpec { usage: &["anyExtendedKeyUsage"], ..valid_leaf(&ca) }, &[], ""),
        (
            "server only",
            CertSpec { usage: &["serverAuth"], ..valid_leaf(&ca) },
            &[(Client, Wrong)],
            "lacks Client",
        ),
        (
            "client only",
            CertSpec { usage: &["clientAuth"], ..valid_leaf(&ca) },
            &[(Server, Wrong)],
            "lacks Server",
        ),
        (
            "no names",
            CertSpec { dns: &[], ips: &[], ..valid_leaf(&ca) },
            &[(Address, Wrong), (Loopback, Warning)],
            "valid for nothing, not for 141.22.30.35",
        ),
        (
            "other address",
            CertSpec { dns: &["icc-etcd-4.icc.example"], ips: &["10.9.9.9"], ..valid_leaf(&ca) },
            &[(Address, Wrong), (Loopback, Warning)],
            "valid for icc-etcd-4.icc.example, 10.9.9.9, not for 141.22.30.35",
        ),
        (
            "address as name",
            CertSpec {
                dns: &["141.22.30.35", "localhost"],
                ips: &["127.0.0.1"],
                ..valid_leaf(&ca)
            },
            &[(Address, Wrong)],
            "as a DNS name",
        ),
        (
            "wildcard",
            CertSpec { dns: &["*.example.org", "localhost"], ..valid_leaf(&ca) },
            &[(Address, Warning)],
            "not for icc-etcd-4",
        ),
        (
            "no loopback",
            CertSpec { dns: &["icc-etcd-4"], ips: &["141.22.30.35"], ..valid_leaf(&ca) },
            &[(Loopback, Warning)],
            "localhost and 127.0.0.1",
        ),
        (
            "expired",
            CertSpec { days: (-20, -1), ..valid_leaf(&ca) },
            &[(Dates, Wrong)],
            "expired at",
        ),
        (
            "future",
            CertSpec { days: (1, 20), ..valid_leaf(&ca) },
            &[(Dates, Wrong)],
            "valid only from",
        ),
        (
            "soon",
            CertSpec { days: (-1, 12), ..valid_leaf(&ca) },
            &[(Dates, Warning)],
            "expires in 12 days",
        ),
        (
            "rsa 1024",
            CertSpec { key: rsa(1024), ..valid_leaf(&ca) },
            &[(Strength, Wrong)],
            "1024 bits",
        ),
        (
            "sha-1",
            CertSpec { hash: MessageDigest::sha1(), ..valid_leaf(&ca) },
            &[(Strength, Wrong)],
            "which etcd rejects",
        ),
    ];

    for (what, spec, want, message) in cases {
        let issued = spec.build();
        assert_problems(what, &inspect_pem(&ca.pem(), &issued.pem(), &issued.key()), want, message);
    }
}

#[test]
fn chain_faults_are_distinguished() {
    let ca = root("Lab CA").build();
    let intermediate = CertSpec { issuer: Some(&ca), ..root("Lab Intermediate") }.build();
    let leaf = valid_leaf(&intermediate).build();
    let full_chain = [leaf.pem(), intermediate.pem()].concat();
    let chain = &[(Check::Chain, Wrong)];
    assert_problems("intermediate", &inspect_pem(&ca.pem(), &full_chain, &leaf.key()), &[], "");
    let rows = inspect_pem(&ca.pem(), &leaf.pem(), &leaf.key());
    assert_problems(
        "no intermediate",
        &rows,
        chain,
        "signed by Lab Intermediate, which is missing",
    );
    let both = [intermediate.pem(), ca.pem()].concat();
    assert_problems("in the CA file", &inspect_pem(&both, &leaf.pem(), &leaf.key()), &[], "");

    let direct = valid_leaf(&ca).build();
    let same_name_ca = root("Lab CA").build();
    let rows = inspect_pem(&same_name_ca.pem(), &direct.pem(), &direct.key());
    assert_problems("same name", &rows, chain, "another CA with the same name");
    let fingerprint = crate::pki::describe::short_fingerprint(&same_name_ca.cert);
    assert!(rows[0].message.contains(&fingerprint));

    let no_ca = CertSpec { ca: Some(false), ..root("No CA") }.build();
    let below = valid_leaf(&no_ca).build();
    let rows = inspect_pem(&no_ca.pem(), &below.pem(), &below.key());
    assert_problems("CA:FALSE", &rows, chain, "signed by No CA, which is not allowed");

    let self_signed = CertSpec { issuer: None, ..valid_leaf(&ca) }.build();
    let rows = inspect_pem(&ca.pem(), &self_signed.pem(), &self_signed.key());
    assert_problems("self-signed", &rows, chain, "signed by the wrong CA: icc-etcd-4");

    let rows = inspect_pem(&ca.pem(), &direct.pem(), &self_signed.key());
    assert_problems("other key", &rows, &[(Check::Key, Wrong)], "does not match");

    let server_only =
        CertSpec { usage: &["serverAuth"], issuer: Some(&ca), ..root("Web only") }.build();
    let under = valid_leaf(&server_only).build();
    let rows = inspect_pem(&ca.pem(), &[under.pem(), server_only.pem()].concat(), &under.key());
    assert_problems(
        "usage of the intermediate",
        &rows,
        &[(Check::Client, Wrong)],
        "Web only lacks Client",
    );
    // Go checks the usage of the CA certificate too.
    let rows = inspect_pem(&server_only.pem(), &under.pem(), &under.key());
    assert_problems("usage of the CA", &rows, &[(Check::Client, Wrong)], "Web only lacks Client");

    let old = CertSpec { hash: MessageDigest::sha1(), issuer: Some(&ca), ..root("Old CA") }.build();
    let under = valid_leaf(&old).build();
    let rows = inspect_pem(&ca.pem(), &[under.pem(), old.pem()].concat(), &under.key());
    assert_problems(
        "sha-1 below the root",
        &rows,
        &[(Check::Strength, Wrong)],
        "Old CA is signed with",
    );
    // The signature of an anchor is not checked.
    assert_problems(
        "sha-1 of the CA",
        &inspect_pem(&old.pem(), &under.pem(), &under.key()),
        &[],
        "",
    );
}

#[test]
fn a_certificate_behind_its_ca_is_one_problem_that_the_remedy_fixes() {
    let ca = root("Lab CA").build();
    let leaf = valid_leaf(&ca).build();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, [ca.pem(), leaf.pem()].concat()).unwrap();
    let inspect = || inspect_pem(&ca.pem(), &std::fs::read(&file).unwrap(), &leaf.key());
    let rows = inspect();
    assert_problems("CA first", &rows, &[(Check::Key, Wrong)], "is second in the file");
    assert!(rows[1].remedy.as_ref().unwrap().ends_with(" FILE"));

    let bundle = Bundle::read(&ca.pem(), &std::fs::read(&file).unwrap(), &leaf.key()).unwrap();
    let rows = bundle.inspect_at(file.path(), &need(), NOW);
    let (_, command) = rows[1].remedy.as_ref().unwrap().split_once(": ").unwrap();
    assert!(std::process::Command::new("sh").args(["-c", command]).status().unwrap().success());
    assert_problems("reordered", &inspect(), &[], "");
}

#[test]
fn common_pem_variants_are_accepted() {
    let ca = root("Lab CA").build();
    let leaf = valid_leaf(&ca).build();
    let text = String::from_utf8(leaf.pem()).unwrap();
    let bags = "Bag Attributes\n    friendlyName: Jürgen\n";
    let certs = [
        text.replace('\n', "\r\n").into_bytes(),
        [b"\xef\xbb\xbf", text.as_bytes()].concat(),
        format!("{bags}{text}{bags}{}", String::from_utf8(leaf.key().reveal().to_vec()).unwrap())
            .into_bytes(),
        text.trim_end().as_bytes().to_vec(),
    ];
    let sec1 = Secret::new(leaf.key.ec_key().unwrap().private_key_to_pem().unwrap());
    for cert in &certs {
        assert_problems("form", &inspect_pem(&ca.pem(), cert, &sec1), &[], "");
    }
    let combined = Secret::new(certs[2].clone());
    assert_problems("key in the same file", &inspect_pem(&ca.pem(), &certs[2], &combined), &[], "");
}

#[test]
fn parse_errors_name_the_file_and_the_problem() {
    let ca = root("Lab CA").build();
    let leaf = valid_leaf(&ca).build();
    let der = leaf.cert.to_der().unwrap();
    let encrypted = leaf.key.private_key_to_pem_pkcs8_passphrase(Cipher::aes_256_cbc(), b"x");
    let encrypted = Secret::new(encrypted.unwrap());
    let error_for = |ca: &[u8], cert: &[u8], key: &Secret| {
        Bundle::read(ca, cert, key).err().unwrap().to_string()
    };
    assert!(
        error_for(b"", &leaf.pem(), &leaf.key()).starts_with("the CA file contains no certificate")
    );
    assert!(error_for(&ca.pem(), &der, &leaf.key()).starts_with("the certificate file is DER"));
    assert!(
        error_for(&ca.pem(), &leaf.pem(), &encrypted).starts_with("the key file has a passphrase")
    );
}

#[test]
fn the_earliest_expiry_in_the_chain_counts() {
    let ca = Authority::new("root", NOW, 100).unwrap();
    let subject = Subject { common_name: "a".to_owned(), dns: vec!["a".to_owned()], ips: vec![] };
    let leaf = ca.issue(&subject, NOW, 30).unwrap();
    let bundle = Bundle::read(&ca.cert_pem().unwrap(), &leaf.cert_pem, &leaf.key_pem).unwrap();
    assert_eq!(bundle.ends(), Some(NOW + 30 * 86_400));
}
