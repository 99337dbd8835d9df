//! The files of `quorate connect`, written without the members.

use std::fs;

use assert_cmd::assert::OutputAssertExt;
use openssl::{
    asn1::Asn1Time,
    hash::MessageDigest,
    pkey::PKey,
    stack::Stack,
    x509::{
        X509, X509StoreContext, X509StoreContextRef,
        extension::{BasicConstraints, KeyUsage},
        store::X509StoreBuilder,
    },
};
use quorate::pki::Authority;
use tempfile::TempDir;

use super::{certificate, cluster_folder, quorate};

/// Has a root sign the cluster's CA, which makes that an intermediate. Returns the root as PEM.
fn make_intermediate(dir: &TempDir) -> Vec<u8> {
    // Only its name and key are used, because quorate's own CAs may not sign other CAs.
    let company = Authority::new("Company Root", jiff::Timestamp::now().as_second(), 1).unwrap();
    let key = PKey::private_key_from_pem(company.key_pem().unwrap().reveal()).unwrap();
    let company = X509::from_pem(&company.cert_pem().unwrap()).unwrap();

    let sign = |ca: &X509| {
        let mut new = X509::builder().unwrap();
        new.set_version(2).unwrap();
        new.set_serial_number(ca.serial_number()).unwrap();
        new.set_subject_name(ca.subject_name()).unwrap();
        new.set_issuer_name(company.subject_name()).unwrap();
        new.set_pubkey(&ca.public_key().unwrap()).unwrap();
        new.set_not_before(ca.not_before()).unwrap();
        new.set_not_after(&Asn1Time::days_from_now(3000).unwrap()).unwrap();
        new.append_extension(BasicConstraints::new().critical().ca().build().unwrap()).unwrap();
        new.append_extension(KeyUsage::new().key_cert_sign().build().unwrap()).unwrap();
        new.sign(&key, MessageDigest::sha256()).unwrap();
        new.build().to_pem().unwrap()
    };

    // Some CAs deliver their files without a final newline.
    let intermediate = sign(&certificate(dir, "ca.pem"));
    fs::write(dir.path().join("ca.pem"), intermediate.trim_ascii_end()).unwrap();
    sign(&company)
}

/// Whether OpenSSL, with its default flags, accepts the members' certificate with this CA file.
fn openssl_accepts(dir: &TempDir, ca_file: &str) -> bool {
    let mut store = X509StoreBuilder::new().unwrap();
    for ca in X509::stack_from_pem(&fs::read(dir.path().join(ca_file)).unwrap()).unwrap() {
        store.add_cert(ca).unwrap();
    }
    let (member, chain) = (certificate(dir, "kubernetes.pem"), Stack::new().unwrap());
    let mut context = X509StoreContext::new().unwrap();
    context.init(&store.build(), &member, &chain, X509StoreContextRef::verify_cert).unwrap()
}

#[test]
fn a_client_that_uses_openssl_gets_files_that_it_accepts_or_the_name_of_the_missing_root() {
    for kind in ["apisix", "patroni"] {
        let dir = cluster_folder();
        let connect = || quorate(&dir, &format!("connect {kind} --offline --into app")).assert();
        connect().success();
        assert!(openssl_accepts(&dir, "app/ca.crt"), "{kind}");

        fs::remove_dir_all(dir.path().join("app")).unwrap();
        let root = make_intermediate(&dir);
        let incomplete = connect().code(4);
        let notes = String::from_utf8_lossy(&incomplete.get_output().stderr);
        assert!(notes.contains("Append the certificate of Company Root to ca.crt"), "{notes}");
        assert!(!openssl_accepts(&dir, "app/ca.crt"), "{kind}");

        let file = dir.path().join("app/ca.crt");
        fs::write(&file, [fs::read(&file).unwrap(), b"\n".to_vec(), root].concat()).unwrap();
        connect().success();
        assert!(openssl_accepts(&dir, "app/ca.crt"), "{kind}");
    }
}

#[test]
fn a_client_that_is_written_in_go_needs_no_root() {
    let dir = cluster_folder();
    make_intermediate(&dir);
    for kind in ["k3s", "prometheus", "etcdctl"] {
        quorate(&dir, &format!("connect {kind} --offline")).assert().success();
    }
}

#[test]
fn an_unknown_application_is_led_to_its_three_files_and_the_urls() {
    let dir = cluster_folder();
    let tip = |line: &str| {
        let refused = quorate(&dir, line).assert().code(2);
        let message = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
        message.lines().find_map(|line| Some(line.split_once("URLs: quorate ")?.1.to_owned()))
    };
    for line in ["connect patrony", "connect kube", "connect patroni --days 0", "connect"] {
        assert_eq!(tip(line), None, "{line}");
    }
    assert_eq!(tip("connect milvus --name search").unwrap(), "connect etcdctl --name search");

    let connected = quorate(&dir, &tip("connect Milvus --offline").unwrap()).assert().success();
    let text = String::from_utf8_lossy(&connected.get_output().stdout);
    let after = |role: &str| text.split_once(role).unwrap().1.split_whitespace();
    for (role, label) in [
        ("  CA certificate ", "CERTIFICATE"),
        ("  certificate ", "CERTIFICATE"),
        ("  private key ", "PRIVATE KEY"),
    ] {
        let file = dir.path().join("etcdctl-milvus").join(after(role).next().unwrap());
        assert!(fs::read_to_string(file).unwrap().contains(label), "{role}: {text}");
    }
    let urls = after("client URLs").take_while(|word| word.starts_with("https://"));
    assert_eq!(urls.count(), 5, "{text}");
}
