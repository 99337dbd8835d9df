//! Lets a cluster's CA expire, while its members' certificates have years left.

use std::fs;

use openssl::{
    asn1::Asn1Time,
    hash::MessageDigest,
    pkey::PKey,
    x509::{X509, extension::BasicConstraints},
};
use tempfile::TempDir;

use super::{lab::wait_until, scenario::Scenario};

/// Enough for all members to restart.
const LIFETIME_SECS: i64 = 20;

/// Returns the cluster's new folder of certificates once the CA in it has expired. The members still
/// have their connections to each other.
pub(crate) fn expire_ca(cluster: &mut Scenario<'_>) -> TempDir {
    let folder = TempDir::new().expect("a directory");
    let read = |name: &str| fs::read(cluster.certificates.join(name)).expect("a file");
    for name in ["ca-key.pem", "kubernetes.pem", "kubernetes-key.pem"] {
        fs::write(folder.path().join(name), read(name)).expect("a copy");
    }
    let end = jiff::Timestamp::now().as_second() + LIFETIME_SECS;
    let ca = with_end(&read("ca.pem"), &read("ca-key.pem"), end).expect("a CA");
    fs::write(folder.path().join("ca.pem"), &ca).expect("a file");
    folder.path().clone_into(&mut cluster.certificates);
    let ca = String::from_utf8_lossy(&ca);
    let install =
        format!("cat >/etc/etcd/ca.pem <<'END'\n{ca}END\nsystemctl restart --no-block etcd\n");
    cluster.on(&cluster.nodes, &install);
    wait_until("the CA has expired", || jiff::Timestamp::now().as_second() > end);
    folder
}

fn with_end(ca: &[u8], key: &[u8], end_unix: i64) -> Result<Vec<u8>, openssl::error::ErrorStack> {
    let (old, key) = (X509::from_pem(ca)?, PKey::private_key_from_pem(key)?);
    let mut new = X509::builder()?;
    new.set_version(2)?;
    new.set_serial_number(old.serial_number())?;
    new.set_subject_name(old.subject_name())?;
    new.set_issuer_name(old.subject_name())?;
    new.set_pubkey(&key)?;
    new.set_not_before(old.not_before())?;
    new.set_not_after(&*Asn1Time::from_unix(end_unix)?)?;
    new.append_extension(BasicConstraints::new().critical().ca().build()?)?;
    new.sign(&key, MessageDigest::sha256())?;
    new.build().to_pem()
}
