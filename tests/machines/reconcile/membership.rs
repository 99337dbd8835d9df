//! Members join, are replaced and leave, and no acknowledged write is lost. These tests run beside
//! others; `changes` also measures how long writes pause, and so runs alone.

use crate::support::{
    lab::{Lab, NODES},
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
