//! With one or two members, every restart pauses writes. The plan says so, and `--yes` agrees.

use crate::support::{
    lab::Lab,
    releases::{PREVIOUS, VERSION},
    scenario::{SETTING, Scenario, VARIABLE},
};

pub(crate) fn one_member_is_changed_after_a_warning(lab: &Lab) {
    change_everything(lab, 1);
}

pub(crate) fn two_members_are_changed_after_a_warning(lab: &Lab) {
    change_everything(lab, 2);
}

fn change_everything(lab: &Lab, members: usize) {
    let mut cluster = Scenario::release(lab, members, PREVIOUS);
    let ca = cluster.new_ca();
    ca.path().clone_into(&mut cluster.certificates);
    let client = cluster.client();
    cluster.run(&["up"]).assert_exit(0).assert_prints("pause");
    cluster.await_serving(&cluster.nodes);

    let pids = cluster.pids();
    let unconfirmed = lab.quorate(&["restart", cluster.save(), "--plain"]);
    assert_ne!(unconfirmed.assert_prints("pause").code, 0);
    assert_eq!(cluster.pids(), pids);
    cluster.run(&["restart"]).assert_exit(0).assert_prints("pause");
    assert!(cluster.pids().iter().zip(&pids).all(|(now, old)| now != old));

    (cluster.version, cluster.settings) = (Some(VERSION), SETTING);
    cluster.run(&["up"]).assert_exit(0).assert_prints("pause");
    cluster.assert_version(VERSION);
    assert_eq!(cluster.running_with(VARIABLE), members);
    cluster.assert_healthy(client);
}
