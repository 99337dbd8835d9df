//! `status` does not take "could not ask" for "down".

use std::fs;

use crate::practice::support::{
    firewall::Firewall,
    lab::{Lab, wait_until},
    members::Members,
    releases::{VERSION, releases},
};

pub(crate) fn a_firewall_authentication_or_a_disabled_gateway_is_no_outage(lab: &Lab) {
    let file = Members::first(lab, 3);
    let source = releases().join(format!("v{VERSION}"));
    file.set_etcd_options(&format!("version = \"{VERSION}\"\nsource = \"{}\"\n", source.display()));
    file.up(lab, &[]).assert_exit(0);
    let status = || lab.quorate(&["status", file.file()]);
    let without_login = || {
        let [known, aside] = ["known_hosts", "aside"].map(|name| lab.dir().join(name));
        fs::rename(&known, &aside).expect("the host keys");
        let status = status();
        fs::rename(&aside, &known).expect("the host keys");
        status
    };

    let reject = |node| Firewall::new(lab, node, &["tcp dport 2379 reject"]);
    let firewalls: Vec<_> = lab.nodes().into_iter().map(reject).collect();
    status()
        .assert_exit(0)
        .assert_prints("All three members are up")
        .assert_prints("cannot be reached from this computer");
    drop(firewalls);

    lab.run_on(
        "icc-etcd-3",
        "echo ETCD_ENABLE_GRPC_GATEWAY=false >>/etc/default/etcd; systemctl restart etcd\n",
    );
    wait_until("it serves", || lab.try_run_on("icc-etcd-3", "etcdctl get key\n").status.success());
    status().assert_exit(0).assert_prints("All three members are up");

    lab.run_on(
        "icc-etcd-1",
        "etcdctl user add root:pw && etcdctl user grant-role root root && etcdctl auth enable\n",
    );
    status()
        .assert_exit(0)
        .assert_prints("All three members are up")
        .assert_prints("Authentication is enabled");
    without_login().assert_exit(3).assert_prints("etcd answers");

    lab.run_on_all("systemctl stop etcd\n");
    status().assert_exit(1).assert_prints("none of three members is up");
    without_login().assert_exit(1).assert_prints("none of three members is up");
}
