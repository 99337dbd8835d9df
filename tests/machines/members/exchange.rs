//! Members join, are replaced and leave, and no acknowledged write is lost.
//! `changes::while_writing` also measures how long writes pause.

use crate::support::{
    lab::{Lab, NODES, wait_until},
    scenario::{N2, Scenario},
};

pub(crate) fn a_member_joins_and_the_leader_leaves_without_losing_a_write(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    cluster.nodes.push(NODES[3]);
    cluster.run(&["up"]).assert_exit(0);
    let leader = cluster.leader();
    cluster.nodes = cluster.others(leader);
    cluster.run(&["up", "--remove", leader]).assert_exit(0);
    cluster.assert_healthy(client);
    cluster.assert_hashes_agree();
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
}

pub(crate) fn a_machine_is_replaced_without_losing_a_write(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    lab.practice(&["new", N2, "--yes"]).assert_exit(0);
    cluster.run(&["replace", N2, "--accept-new-host-keys"]).assert_exit(0);
    cluster.assert_healthy(client);
    cluster.assert_hashes_agree();
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
}

pub(crate) fn a_member_that_leaves_is_disabled_if_its_machine_answers(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.backup = Some(String::new());
    cluster.run(&["up"]).assert_exit(0);
    let (on, off) = (NODES[3], NODES[4]);
    lab.power_off(off);
    cluster.nodes.truncate(3);
    let up = cluster.run(&["up", "--remove", on, "--remove", off]);
    up.assert_exit(0)
        .assert_prints(&format!("{on} has left the cluster, and its data stays on its disk"))
        .assert_prints(&format!("The machine of {off} may still have private keys"));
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
