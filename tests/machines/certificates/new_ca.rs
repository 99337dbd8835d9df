//! A new CA under bad conditions.

use crate::support::{
    expiry::expire_ca,
    lab::Lab,
    scenario::{N1, N2, N3, Scenario},
};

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

pub(crate) fn a_new_ca_is_refused_while_one_of_three_machines_is_off(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let ca = cluster.new_ca();
    ca.path().clone_into(&mut cluster.certificates);
    let client = cluster.client();
    lab.power_off(N3);
    client.await_writes();
    cluster.run_sparing(&[N1, N2], &["up"]).assert_exit(3).assert_prints(N3);
    lab.up();
    lab.run_on(N3, "systemctl start etcd\n");
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_healthy(client);
}

pub(crate) fn recover_keeps_the_ca_and_leaves_the_new_one_to_up(lab: &Lab) {
    let (unchanged, mut cluster) = (Scenario::prepared(lab), Scenario::prepared(lab));
    let ca = cluster.new_ca();
    ca.path().clone_into(&mut cluster.certificates);
    lab.run_on(N1, "etcdctl put kept yes\n");
    cluster.on(&cluster.nodes, "systemctl stop etcd\n");
    cluster.on(&[N2, N3], "rm -r /var/lib/etcd/member\n");
    // Without a quorum, nothing shows that the old certificates on the empty nodes are this cluster's.
    let recover = cluster.run_as_advised(&["recover"]).pop().expect("a run");
    recover.assert_exit(1).assert_prints("certificates in the cluster file are from a new CA");
    unchanged.await_serving(&[N1]);
    cluster.continue_after(&recover).assert_exit(0);
    cluster.assert_healthy(cluster.client());
    assert_eq!(lab.run_on(N3, "etcdctl get kept --print-value-only\n"), "yes");
}
