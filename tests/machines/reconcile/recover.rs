//! `recover` is the last resort: never while a quorum has its data, or may still have it.

use crate::machines::support::{
    firewall::Firewall,
    lab::{Lab, NODES},
    scenario::{N1, N2, N3, Scenario},
};

pub(crate) fn a_crashed_cluster_whose_file_has_grown_is_started_not_recovered(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    cluster.on(&cluster.nodes, "systemctl kill -s KILL etcd; systemctl stop etcd\n");
    // The members are now a minority of the file.
    cluster.nodes = lab.nodes();
    cluster.refuses(&["recover"]).assert_prints("quorate up");
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_healthy(client);
}

pub(crate) fn machines_that_are_declared_gone_are_not_needed(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    // Only writes that have reached the survivor can be kept.
    cluster.client().finish(lab, N1);
    let keys = || lab.run_on(N1, "etcdctl get writes/ --prefix --keys-only\n");
    let before = keys();
    lab.power_off(N2);
    lab.power_off(N3);
    cluster.run_sparing(&[N1], &["recover"]).assert_exit(3).assert_prints("--gone");
    cluster.nodes = vec![N1];
    cluster.run(&["recover", "--gone", N2, "--gone", N3]).assert_exit(0);
    assert_eq!(keys(), before);
    cluster.assert_healthy(cluster.client());
}

pub(crate) fn a_majority_that_is_only_cut_off_is_not_replaced_unasked(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let cuts = [(N2, N3), (N3, N2)].map(|(node, peer)| {
        Firewall::new(lab, node, &[&format!("ip saddr != {} drop", lab.address(peer))])
    });
    cluster.nodes = vec![N1, NODES[3], NODES[4]];
    cluster.refuses(&["recover"]).assert_prints(N2).assert_prints(N3).assert_prints("--gone");
    drop(cuts);
    cluster.nodes = vec![N1, N2, N3];
    cluster.assert_healthy(client);
}
