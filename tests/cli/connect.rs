//! The files of `quorate connect`, written without the members.

use std::fs;

use assert_cmd::assert::OutputAssertExt;
use openssl::{
    asn1::Asn1Time,
    hash::MessageDigest,
    pkey::PKey,
    stack::Stack,
    x509::{
        X509, X509Name, X509StoreContext,
        extension::{BasicConstraints, KeyUsage},
        store::X509StoreBuilder,
    },
};
use quorate::pki::Authority;
use tempfile::TempDir;

use super::{certificate, cluster_folder, quorate};

/// Has a root sign the cluster's CA, which makes that an intermediate. Returns the root as PEM.
fn make_intermediate(dir: &TempDir) -> Vec<u8> {
    let root = Authority::new("Company Root", jiff::Timestamp::now().as_second(), 4000).unwrap();
    let root_pem = root.cert_pem().unwrap();
    let root_key = PKey::private_key_from_pem(root.key_pem().unwrap().reveal()).unwrap();
    let issuer: X509Name = X509::from_pem(&root_pem).unwrap().subject_name().to_owned().unwrap();

    let old = certificate(dir, "ca.pem");
    let mut new = X509::builder().unwrap();
    new.set_version(2).unwrap();
    new.set_serial_number(old.serial_number()).unwrap();
    new.set_subject_name(old.subject_name()).unwrap();
    new.set_issuer_name(&issuer).unwrap();
    new.set_pubkey(&old.public_key().unwrap()).unwrap();
    new.set_not_before(old.not_before()).unwrap();
    new.set_not_after(&Asn1Time::days_from_now(3000).unwrap()).unwrap();
    new.append_extension(BasicConstraints::new().critical().ca().build().unwrap()).unwrap();
    new.append_extension(KeyUsage::new().key_cert_sign().build().unwrap()).unwrap();
    new.sign(&root_key, MessageDigest::sha256()).unwrap();

    // Some CAs deliver their files without a final newline.
    fs::write(dir.path().join("ca.pem"), new.build().to_pem().unwrap().trim_ascii_end()).unwrap();
    root_pem
}

/// Whether OpenSSL, with its default flags, accepts the members' certificate with this CA file.
fn openssl_accepts(dir: &TempDir, ca_file: &str) -> bool {
    let mut store = X509StoreBuilder::new().unwrap();
    for ca in X509::stack_from_pem(&fs::read(dir.path().join(ca_file)).unwrap()).unwrap() {
        store.add_cert(ca).unwrap();
    }
    let (member, chain) = (certificate(dir, "kubernetes.pem"), Stack::new().unwrap());
    let mut context = X509StoreContext::new().unwrap();
    context.init(&store.build(), &member, &chain, |context| context.verify_cert()).unwrap()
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
