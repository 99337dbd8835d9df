//! `status` does not take "could not ask" for "down".

use std::fs;

use crate::practice::support::{
    firewall::Firewall,
    lab::{Lab, until},
    members::Members,
    releases::{VERSION, releases},
};

pub(crate) fn a_firewall_authentication_or_a_disabled_gateway_is_no_outage(lab: &Lab) {
    let file = Members::first(lab, 3);
    let source = releases().join(format!("v{VERSION}"));
    file.set(&format!("version = \"{VERSION}\"\nsource = \"{}\"\n", source.display()));
    file.up(lab, &[]).exits(0);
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
    status().exits(0).says("All three members are up").says("cannot be reached from this computer");
    drop(firewalls);

    lab.on(
        "icc-etcd-3",
        "echo ETCD_ENABLE_GRPC_GATEWAY=false >>/etc/default/etcd; systemctl restart etcd\n",
    );
    until("it serves", || lab.tries("icc-etcd-3", "etcdctl get key\n").status.success());
    status().exits(0).says("All three members are up");

    lab.on(
        "icc-etcd-1",
        "etcdctl user add root:pw && etcdctl user grant-role root root && etcdctl auth enable\n",
    );
    status().exits(0).says("All three members are up").says("Authentication is enabled");
    without_login().exits(3).says("etcd answers");

    lab.on_all("systemctl stop etcd\n");
    status().exits(1).says("none of three members is up");
    without_login().exits(1).says("none of three members is up");
}
