//! "Agree" includes the data.

use crate::support::{
    lab::Lab,
    scenario::{N1, N2, N3, Scenario},
};

const REJOIN: &str = "quorate up practice --move-aside icc-etcd-3";

pub(crate) fn promise_9_a_member_with_other_data_is_named_and_joins_again(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let rejoin = || cluster.run_sparing(&[N1, N2], &["up", "--move-aside", N3]);
    let check = cluster.run(&["check"]).output();
    assert!(!check.contains("could not be compared"), "{check}");
    cluster.run_sparing(&cluster.nodes, &["up", "--move-aside", N3]).assert_exit(0);

    lab.run_on(
        N3,
        "set -e; etcdctl put k AAAA1000; systemctl stop etcd\n\
         sed -i s/AAAA1000/AAAA9000/g /var/lib/etcd/member/snap/db; systemctl start etcd\n",
    );
    cluster.await_serving(&cluster.nodes);
    for command in ["check", "up"] {
        let run = cluster.run_sparing(&cluster.nodes, &[command]);
        run.assert_exit(1).assert_prints("The data of icc-etcd-3 differs").assert_prints(REJOIN);
    }
    cluster.refuses(&["up", "--move-aside", N1]).assert_prints(REJOIN);
    rejoin().assert_exit(0);
    assert_eq!(lab.run_on(N3, "etcdctl get k --print-value-only\n"), "AAAA1000");
    lab.run_on(N3, "grep -q AAAA9000 /var/lib/etcd.2*/member/snap/db\n");

    // A snapshot that is restored on one node becomes a cluster of its own.
    lab.run_on(
        N3,
        "set -e; etcdctl snapshot save /srv/db; systemctl stop etcd\n\
         etcdctl snapshot restore /srv/db --data-dir /srv/new; rm -r /var/lib/etcd/member\n\
         mv /srv/new/member /var/lib/etcd; chown -R etcd: /var/lib/etcd; systemctl start etcd\n",
    );
    cluster.await_serving(&cluster.nodes);
    cluster.run(&["status"]).assert_exit(4).assert_prints("icc-etcd-3 runs a separate cluster");
    let check = cluster.run(&["check"]);
    check.assert_exit(1).assert_prints(REJOIN);
    assert_eq!(check.stdout.matches("    to fix ").count(), 1, "{}", check.stdout);
    rejoin().assert_exit(0);
    cluster.assert_hashes_agree();
    cluster.assert_healthy(client);
}
