//! `quorate defrag`.

use crate::support::{
    background::BackgroundRun,
    lab::Lab,
    scenario::{N1, Scenario},
};

pub(crate) fn a_database_full_of_history_takes_writes_again(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.settings = "quota-backend-bytes = 16777216";
    cluster.run(&["up"]).assert_exit(0);
    let (pids, client, leader) = (cluster.pids(), cluster.client(), cluster.leader());
    let mut defrag = BackgroundRun::start(lab, &["defrag"], cluster.save());
    defrag.finish().assert_exit(0);
    let order = defrag.tasks.iter().filter(|start| start.task == "configure.defragment");
    let order: Vec<_> = order.map(|start| start.node.as_str()).collect();
    assert_eq!(order, [cluster.others(leader), vec![leader]].concat());
    cluster.assert_healthy(client);

    lab.run_on(N1, "while head -c 1000000 /dev/zero | etcdctl put history; do :; done\n");
    let keys = || lab.run_on(N1, "etcdctl get '' --from-key --keys-only | grep -v ^quorate/\n");
    let before = keys();
    cluster.run(&["check"]).assert_exit(1).assert_prints("quorate defrag practice --compact");
    cluster.run(&["backup"]).assert_exit(0).assert_prints("NOSPACE");
    cluster.run(&["defrag", "--compact"]).assert_exit(0).assert_prints("Old revisions");
    assert_eq!(keys(), before);
    let sizes = cluster.on(&cluster.nodes, "stat -c %s /var/lib/etcd/member/snap/db\n");
    assert!(sizes.iter().all(|size| size.parse::<u64>().is_ok_and(|n| n < 4 << 20)), "{sizes:?}");
    cluster.assert_healthy(cluster.client());
    assert_eq!(cluster.pids(), pids, "no member was restarted");
}

pub(crate) fn a_defragmentation_names_the_member_that_blocks_it(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let (leader, history) = (cluster.leader(), r#"{"key":"aw==","revision":2}"#);
    let frozen = cluster.others(leader)[0];
    lab.run_on(frozen, "etcdctl put k 1; etcdctl put k 2; systemctl kill -s STOP etcd\n");
    let refusal = cluster.refuses(&["defrag", "--compact"]);
    refusal.assert_prints(&format!("Repair {frozen} first"));
    refusal.assert_prints("`quorate defrag practice --compact` again");
    assert!(cluster.post(leader, "kv/range", history).is_some(), "nothing was compacted");
    lab.run_on(frozen, "systemctl kill -s CONT etcd\n");
    cluster.await_serving(&cluster.nodes);
    // A disk with less than the 300 MB that a setup needs has room for this database.
    lab.run_on(
        frozen,
        "set -e; systemctl stop etcd; cd /var/lib; mv etcd/member /srv\n\
         mount -t tmpfs -o size=400m,mode=700,uid=etcd,gid=etcd tmpfs etcd; mv /srv/member etcd\n\
         systemctl start etcd\n",
    );
    cluster.run(&["defrag", "--compact"]).assert_exit(0);
}
