//! `recover` is the last resort: never while a quorum has its data, or may still have it.

use crate::support::{
    firewall::Firewall,
    lab::{Lab, NODES, wait_until},
    releases::VERSION,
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

pub(crate) fn damaged_members_get_one_finding_whose_advice_works(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.version, cluster.settings) = (Some(VERSION), FREQUENT_SNAPSHOTS);
    cluster.run(&["up"]).assert_exit(0);
    let keys = || lab.run_on(N1, "etcdctl get --prefix k\n");

    cut_power(&cluster, &[N1, N2]);
    assert_recover_is_advised(&cluster);
    cluster.run(&["recover"]).assert_exit(0).assert_prints("the data of icc-etcd-3");
    assert_eq!(keys(), "k\n30");

    recover_from_a_database(&cluster);
}

pub(crate) fn with_all_members_damaged_the_newest_database_continues(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.settings = FREQUENT_SNAPSHOTS;
    cluster.run(&["up"]).assert_exit(0);
    recover_from_a_database(&cluster);
}

/// etcd refuses a database that is older than its last Raft snapshot.
const FREQUENT_SNAPSHOTS: &str = "snapshot-count = 10";

fn recover_from_a_database(cluster: &Scenario<'_>) {
    cut_power(cluster, &[N1, N3, N2]);
    assert_recover_is_advised(cluster);
    let recover = cluster.run(&["recover"]);
    recover.assert_exit(0).assert_prints("the database of icc-etcd-2, so the latest writes may be");
    assert_eq!(cluster.lab().run_on(N1, "etcdctl get k\n"), format!("k\n{N2}"));
    cluster.assert_healthy(cluster.client());
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
}

/// Kills all members, and starts them again. The `damaged` ones have databases from before the last
/// writes, each newer than the previous one's.
fn cut_power(cluster: &Scenario<'_>, damaged: &[&str]) {
    let (lab, db) = (cluster.lab(), "/var/lib/etcd/member/snap/db");
    for node in damaged {
        cluster.await_serving(&cluster.nodes);
        let copy = format!("systemctl stop etcd; cp {db} /srv/db; systemctl start etcd");
        lab.run_on(node, &format!("set -e; etcdctl put k {node}; {copy}\n"));
    }
    cluster.await_serving(&cluster.nodes);
    lab.run_on(N3, "seq 30 | xargs -n 1 etcdctl put k\n");
    cluster.await_serving(&cluster.nodes);
    cluster.on(&cluster.nodes, "systemctl kill -s KILL etcd; systemctl stop etcd\n");
    cluster.on(damaged, &format!("cp /srv/db {db}\n"));
    cluster.on(&cluster.nodes, "systemctl start --no-block etcd\n");
    let result = "systemctl show etcd -p Result --value\n";
    for node in damaged {
        wait_until("etcd refuses its data", || lab.run_on(node, result).trim() != "success");
    }
}

fn assert_recover_is_advised(cluster: &Scenario<'_>) {
    for command in ["up", "check"] {
        let run = cluster.run(&[command]);
        let output = run.assert_prints("quorate recover").output();
        assert!(!output.contains("--move-aside") && !output.contains("no data"), "{output}");
        assert!(output.contains("is damaged, so the cluster cannot regain"), "{output}");
    }
}

/// A killed etcd has not saved that its last write was committed, although its database has it.
pub(crate) fn recover_gives_the_last_write_to_all_members(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    // A snapshot flushes the database.
    lab.run_on(N1, "etcdctl put last yes; etcdctl snapshot save /var/tmp/flushed.db\n");
    cluster.on(&cluster.nodes, "systemctl kill -s KILL etcd; systemctl stop etcd\n");
    cluster.on(&[N2, N3], "rm -r /var/lib/etcd/member\n");
    cluster.run(&["recover"]).assert_exit(0);
    assert_eq!(cluster.on(&cluster.nodes, "etcdctl get last --print-value-only\n"), ["yes"; 3]);
}
