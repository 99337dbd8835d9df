//! Nobody can write any more, although all machines run: `up` ends that, too.

use std::{fs, net::IpAddr, path::Path};

use openssl::{
    asn1::Asn1Time,
    hash::MessageDigest,
    pkey::PKey,
    x509::{
        X509, X509Builder,
        extension::{ExtendedKeyUsage, SubjectAlternativeName},
    },
};

use crate::support::{
    expiry::expire_ca,
    lab::{Lab, wait_until},
    scenario::{N1, Scenario},
};

const ETCDCTL: &str = ". /etc/profile.d/etcdctl.sh; etcdctl";

fn can_write(lab: &Lab) -> bool {
    lab.try_run_on("icc-etcd-1", &format!("{ETCDCTL} put key value\n")).status.success()
}

pub(crate) fn a_full_database_gets_a_larger_quota(lab: &Lab) {
    let mut three = Scenario::file_only(lab, 3);
    three.settings = "quota-backend-bytes = 8388608";
    three.run(&["up"]).assert_exit(0);
    let fill = format!(
        "{ETCDCTL} version >/dev/null\n\
         for n in $(seq 20); do head -c 1000000 /dev/zero | tr '\\0' x | etcdctl put big-$n || exit 0; done\n\
         exit 1\n"
    );
    lab.run_on("icc-etcd-1", &fill);
    assert!(!can_write(lab));
    three.run(&["check"]).assert_exit(1).assert_prints("is full");
    three.run(&["up"]).assert_exit(1).assert_prints("quota-backend-bytes");
    assert!(!can_write(lab), "the same quota would soon be reached again");

    three.settings = "quota-backend-bytes = 268435456";
    three.run(&["up"]).assert_exit(0);
    assert!(can_write(lab));
    three.assert_no_changes();
    three.reset();
}

/// A certificate like that one, which has just expired.
fn expired(ca: &X509, ca_key: &[u8], like: &X509) -> Vec<u8> {
    let ca_key = PKey::private_key_from_pem(ca_key).expect("the CA's key");
    let now = jiff::Timestamp::now().as_second();
    let at = |unix: i64| Asn1Time::from_unix(unix).expect("a time");
    let mut names = SubjectAlternativeName::new();
    for name in like.subject_alt_names().expect("names") {
        if let Some(bytes) = name.ipaddress() {
            let ip = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
            let ip = ip.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from));
            names.ip(&ip.expect("an address").to_string());
        }
    }
    let mut new = X509Builder::new().expect("a certificate");
    new.set_version(2).expect("its version");
    new.set_serial_number(like.serial_number()).expect("its number");
    new.set_subject_name(like.subject_name()).expect("its name");
    new.set_issuer_name(ca.subject_name()).expect("its issuer");
    new.set_pubkey(&like.public_key().expect("its key")).expect("its key");
    new.set_not_before(&at(now - 3600)).expect("its first second");
    new.set_not_after(&at(now - 1)).expect("its last second");
    let names = names.build(&new.x509v3_context(Some(ca), None)).expect("its addresses");
    new.append_extension(names).expect("its addresses");
    let usage = ExtendedKeyUsage::new().server_auth().client_auth().build().expect("its uses");
    new.append_extension(usage).expect("its uses");
    new.sign(&ca_key, MessageDigest::sha256()).expect("a signature");
    new.build().to_pem().expect("its text")
}

pub(crate) fn expired_certificates_are_renewed(lab: &Lab) {
    let mut three = Scenario::file_only(lab, 3);
    let read = |folder: &Path, name: &str| fs::read(folder.join(name)).expect("a file");
    let x509 = |pem: &[u8]| X509::from_pem(pem).expect("a certificate");
    let good = three.issue(&[]);
    three.certificates = good.path().into();
    three.run(&["up"]).assert_exit(0);
    assert!(can_write(lab));
    let (ca, like) = (read(lab.dir(), "ca.pem"), read(good.path(), "kubernetes.pem"));
    let old = expired(&x509(&ca), &read(lab.dir(), "ca-key.pem"), &x509(&like));
    let folder = tempfile::TempDir::new().expect("a directory");
    for name in ["ca.pem", "kubernetes-key.pem"] {
        fs::copy(good.path().join(name), folder.path().join(name)).expect("a copy");
    }
    fs::write(folder.path().join("kubernetes.pem"), &old).expect("a certificate");
    three.certificates = folder.path().into();
    // As if the year were over. Connections that are open go on. After a restart, nobody finds anybody.
    let old = String::from_utf8(old).expect("text");
    lab.run_on_all(&format!(
        "cat >/etc/etcd/kubernetes.pem <<'END'\n{old}END\nsystemctl restart --no-block etcd\n"
    ));
    wait_until("nobody can write", || !can_write(lab));
    three.run(&["check"]).assert_prints("expired");
    three.certificates = good.path().into();
    three.run(&["up"]).assert_exit(0);
    assert!(can_write(lab));
    three.assert_no_changes();
}

pub(crate) fn an_expired_ca_is_named_and_its_advice_brings_the_cluster_back(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    lab.run_on(N1, "etcdctl put kept yes\n");
    let _folder = expire_ca(&mut cluster);
    cluster.run(&["status"]).assert_exit(1).assert_prints("The CA has expired");
    cluster.refuses(&["up"]).assert_prints("The CA has expired");
    let check = cluster.run(&["check"]);
    check
        .assert_prints("The CA has expired")
        .assert_prints("quorate certs renew practice --new-ca");

    cluster.run(&["certs", "renew", "--new-ca"]).assert_exit(0);
    cluster.run(&["up"]).assert_exit(0);
    assert_eq!(lab.run_on(N1, "etcdctl get kept --print-value-only\n").trim(), "yes");
    cluster.assert_no_changes();
    cluster.run(&["status"]).assert_exit(0);
}

/// They all get other addresses at once, and later the old ones again.
pub(crate) fn machines_that_have_all_moved_find_each_other_again(lab: &Lab) {
    let mut three = Scenario::prepared(lab);
    let nodes: Vec<_> = (1..=3).map(|n| format!("icc-etcd-{n}")).collect();
    let ids = format!("{ETCDCTL} member list | cut -d, -f1,3 | sort\n");
    let before = lab.run_on("icc-etcd-1", &ids);
    let old: Vec<_> = nodes.iter().map(|node| lab.address(node)).collect();
    let new: Vec<_> = nodes.iter().map(|node| lab.other_address(node)).collect();
    let move_all = |from: &[String], to: &[String]| {
        for ((node, from), to) in nodes.iter().zip(from).zip(to) {
            lab.change_address(node, from, to);
        }
    };
    move_all(&old, &new);
    three.moved.clone_from(&three.nodes);
    let certificates = three.issue(&[]);
    three.certificates = certificates.path().into();
    three
        .run(&["up", "--accept-new-host-keys"])
        .assert_exit(0)
        .assert_prints("its old address back");
    three.assert_no_changes();

    move_all(&new, &old);
    three.moved.clear();
    three.certificates = lab.dir().into();
    three.run(&["up"]).assert_exit(0);
    assert_eq!(lab.run_on("icc-etcd-1", &ids), before, "the same members");
}
