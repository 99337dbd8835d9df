//! Members that serve reads are not healthy unless writes complete too.

use serde_json::Value;

use crate::support::{
    disk::Disks,
    lab::{Lab, wait_until},
    releases::PREVIOUS,
    run::RunOutput,
    scenario::{N1, N3, Scenario},
    verdict::assert_agreement,
};

const BEHIND: &str = "the Raft log is behind the database";

#[track_caller]
fn assert_no_writes(run: &RunOutput) -> &RunOutput {
    let output = run.assert_exit(1).output();
    assert!(!output.contains("members are up") && !output.contains(" is up"), "{output}");
    run
}

/// Removes the setting wal-dir from members that still have the settings of their first start, as
/// those of most installers do. Returns the script that puts it back.
fn remove_wal_dir(cluster: &Scenario<'_>, nodes: &[&str]) -> &'static str {
    let entry = |node: &&str| format!("{node}=https://{}:2380", cluster.lab().address(node));
    let members = cluster.nodes.iter().map(entry).collect::<Vec<_>>().join(",");
    cluster.on(nodes, "systemctl stop etcd\n");
    let script = format!(
        "mv /var/lib/etcd/member/wal /var/lib/etcd/wal\n\
         printf '%s\\n' ETCD_INITIAL_CLUSTER={members} ETCD_INITIAL_CLUSTER_STATE=new >>/etc/default/etcd\n\
         systemctl start --no-block etcd\n"
    );
    cluster.on(nodes, &script);
    "echo ETCD_WAL_DIR=/var/lib/etcd/wal >>/etc/default/etcd; systemctl reset-failed etcd; systemctl restart etcd\n"
}

/// Leaves the members with an empty log over their database, and asserts that quorate says so.
fn lose_all_logs(cluster: &Scenario<'_>) -> &'static str {
    // Each request uses up one of the entries that etcd skips.
    for _ in 0..300 {
        cluster.post(N1, "kv/put", r#"{"key":"aw==","value":"dg=="}"#).expect("a write");
    }
    let put_back = remove_wal_dir(cluster, &cluster.nodes);
    cluster.await_serving(&cluster.nodes);
    assert_no_writes(&cluster.run(&["status"])).assert_prints("No writes").assert_prints(BEHIND);
    assert_no_writes(&cluster.run(&["check"])).assert_prints(BEHIND);
    put_back
}

#[track_caller]
fn assert_repaired(cluster: &Scenario<'_>) {
    cluster.await_serving(&cluster.nodes);
    assert_eq!(cluster.lab().run_on(N3, "etcdctl put new 1 && etcdctl get k\n"), "OK\nk\nv");
    let revision = cluster.revision();
    cluster.run(&["status"]).assert_exit(0).assert_prints("All three members are up");
    assert_eq!(cluster.revision(), revision, "status has written");
}

pub(crate) fn a_log_behind_the_database_is_named_and_a_restore_repairs_it(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    lose_all_logs(&cluster);
    let backup = lab.quorate(&["backup", cluster.save(), "--json"]);
    let backup: Value = serde_json::from_str(&backup.assert_exit(0).stdout).expect("JSON");
    let path = backup["backup"]["path"].as_str().expect("a path");
    cluster.run(&["restore", path, "--confirm", "practice"]).assert_exit(0);
    assert_repaired(&cluster);
}

pub(crate) fn a_log_behind_the_database_is_named_and_the_old_wal_dir_repairs_it(lab: &Lab) {
    let cluster = Scenario::release(lab, 3, PREVIOUS);
    let put_back = lose_all_logs(&cluster);
    cluster.on(&cluster.nodes, "systemctl stop etcd\n");
    cluster.on(&cluster.nodes, put_back);
    assert_repaired(&cluster);
}

pub(crate) fn one_member_without_its_log_is_not_said_to_have_lost_its_data(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    lab.run_on(N1, "etcdctl put k v\n");
    let put_back = remove_wal_dir(&cluster, &[N3]);
    wait_until("etcd has failed", || {
        lab.try_run_on(N3, "systemctl is-failed etcd\n").status.success()
    });
    cluster.run(&["status"]).assert_exit(4).assert_prints("etcd has its database, but no Raft log");
    let check = cluster.run(&["check"]);
    check.assert_exit(1).assert_prints("its Raft log is missing").assert_prints("wal-dir was");
    assert!(!check.output().contains("data is gone"), "{}", check.output());
    assert_agreement(lab, cluster.save());
    lab.run_on(N3, put_back);
    assert_repaired(&cluster);
}

pub(crate) fn an_idle_cluster_whose_disks_hang_is_not_healthy(lab: &Lab) {
    let disks = Disks::install(lab);
    let cluster = Scenario::prepared(lab);
    wait_until("the cluster is healthy", || cluster.run(&["status"]).code == 0);
    let status = disks.while_hanging(&cluster.nodes, || cluster.run(&["status"]));
    assert_no_writes(&status).assert_prints("No writes");
}
