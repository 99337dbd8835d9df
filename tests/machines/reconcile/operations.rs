//! Each operation does what its name says, and one that was killed is reported.

use crate::support::{
    background::{BackgroundRun, SWITCH},
    backup::Backup,
    lab::{Lab, NODES, wait_until},
    releases::PREVIOUS,
    scenario::{N1, N2, N3, SETTING, Scenario},
};

const PENDING: &str = "has changes that this command does not apply";

pub(crate) fn only_up_starts_an_upgrade_or_a_change_of_ca(lab: &Lab) {
    let (unchanged, mut cluster) = (Scenario::prepared(lab), Scenario::prepared(lab));
    let (ca, client) = (cluster.new_ca(), cluster.client());
    ca.path().clone_into(&mut cluster.certificates);
    (cluster.version, cluster.settings) = (Some(PREVIOUS), SETTING);
    let defrag = cluster.run_sparing(&cluster.nodes, &["defrag"]);
    defrag.assert_exit(0).assert_prints(PENDING).assert_prints("snapshot-count default → 5000");

    cluster.settings = "";
    let (pids, tls) =
        (cluster.pids(), || unchanged.on(&unchanged.nodes, "cat /etc/etcd/*.pem | cksum\n"));
    let before = tls();
    let restart = cluster.run(&["restart"]);
    restart.assert_exit(0).assert_prints(PENDING).assert_prints("etcd 3.4.23 → 3.5");
    assert!(cluster.pids().iter().zip(pids).all(|(new, old)| *new != old), "all have restarted");
    assert_eq!(tls(), before);
    unchanged.assert_version("3.4.23");
    unchanged.assert_healthy(client);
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

pub(crate) fn a_killed_restore_is_reported_and_leaves_nothing_behind(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    let restore = backup.restore_command();
    let staged = || cluster.on(&cluster.nodes, "ls /var/lib/etcd | grep aside || :\n");
    // Until it can record the restore, no node replaces its data.
    let obstacle = "/var/lib/quorate-node/restored.new";
    cluster.on(&cluster.nodes, &format!("mkdir -p {obstacle}\n"));
    cluster.run_sparing(&cluster.nodes, &restore).assert_exit(1);
    cluster.on(&cluster.nodes, &format!("rmdir {obstacle}\n"));
    assert_eq!(staged(), ["aside.restoring"; 3]);
    let up = cluster.run_sparing(&cluster.nodes, &["up"]);
    up.assert_exit(0).assert_prints("aside.restoring is left from an interrupted run");
    assert_eq!(staged(), [""; 3]);

    let mut run = BackgroundRun::start(lab, &restore, cluster.save());
    run.await_task("start.ready", 3);
    run.kill();
    cluster.await_serving(&cluster.nodes);
    Backup::write_later_key(&cluster);
    for command in ["status", "check"] {
        cluster.run(&[command]).assert_exit(4).assert_prints("A restore is unfinished");
    }
    let second = cluster.run(&restore);
    second.assert_exit(0).assert_prints("does not replace the data").assert_prints("once more");
    assert!(!second.output().contains("Restored revision"), "{}", second.output());
    cluster.run(&["status"]).assert_exit(0);
    cluster.run(&restore).assert_exit(0);
    backup.assert_restored(&cluster);
}

/// The file has grown, so the restored members have a quorum without two of the old ones.
pub(crate) fn an_interrupted_restore_stops_the_old_cluster_that_still_serves(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    cluster.nodes = lab.nodes();
    let obstacle = "/var/lib/quorate-node/restored.new";
    cluster.on(&[N2, N3], &format!("mkdir -p {obstacle}\n"));
    cluster.run(&backup.restore_command()).assert_exit(1);
    cluster.on(&[N2, N3], &format!("rmdir {obstacle}\n"));
    // Someone starts the restored members by hand, with the settings of an old one.
    let settings = lab.run_on(N1, "cat /etc/default/etcd\n");
    let tls = lab.run_on(N1, "tar -cC /etc etcd | base64\n");
    for node in [N1, NODES[3], NODES[4]] {
        let node_settings =
            settings.replace(N1, node).replace(&lab.address(N1), &lab.address(node));
        lab.run_on(
            node,
            &format!(
                "echo '{tls}' | base64 -d | tar -xC /etc; echo '{node_settings}' >/etc/default/etcd\n\
             systemctl daemon-reload; systemctl start --no-block etcd\n"
            ),
        );
    }
    cluster.await_serving(&cluster.nodes);
    let runs = cluster.run_as_advised(&backup.restore_command());
    let last = runs.last().expect("a run");
    last.assert_exit(0).assert_prints("Stop the old cluster on icc-etcd-2, icc-etcd-3");
    backup.assert_restored(&cluster);
}

pub(crate) fn a_killed_upgrade_is_reported(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.version = Some(PREVIOUS);
    let mut up = BackgroundRun::up(lab, cluster.save(), &[]);
    up.await_task("start.applied", 1);
    up.kill();
    assert_eq!(up.tasks.iter().filter(|start| start.task == SWITCH).count(), 1);
    cluster.await_serving(&cluster.nodes);
    for command in ["status", "check"] {
        cluster.run(&[command]).assert_exit(4).assert_prints("An upgrade is unfinished");
    }
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["status"]).assert_exit(0);
}

pub(crate) fn a_member_that_leaves_is_disabled_if_its_machine_answers(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.backup = Some(String::new());
    cluster.run(&["up"]).assert_exit(0);
    let (on, off) = (NODES[3], NODES[4]);
    lab.power_off(off);
    cluster.nodes.truncate(3);
    let up = cluster.run(&["up", "--remove", on, "--remove", off]);
    for node in [on, off] {
        up.assert_exit(0)
            .assert_prints(&format!("{node} has left the cluster, but still has a TLS key"));
    }
    assert_eq!(up.stdout.matches("could not disable").count(), 1, "{}", up.stdout);
    let units = "etcd quorate-backup.timer";
    let states = format!("systemctl is-enabled {units}; systemctl is-active {units} || :\n");
    wait_until("both are off", || {
        lab.run_on(on, &states)
            .split_whitespace()
            .eq(["disabled", "disabled", "inactive", "inactive"])
    });
    lab.run_on(on, "ls /var/lib/etcd/member/wal\n");
}
