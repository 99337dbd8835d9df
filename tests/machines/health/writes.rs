//! Members that serve reads are not healthy unless writes complete too.

use crate::support::{
    disk::Disks,
    lab::{Lab, wait_until},
    run::RunOutput,
    scenario::Scenario,
};

#[track_caller]
fn assert_no_writes(run: &RunOutput) -> &RunOutput {
    let output = run.assert_exit(1).output();
    assert!(!output.contains("members are up") && !output.contains(" is up"), "{output}");
    run
}

pub(crate) fn an_idle_cluster_whose_disks_hang_is_not_healthy(lab: &Lab) {
    let disks = Disks::install(lab);
    let cluster = Scenario::prepared(lab);
    wait_until("the cluster is healthy", || cluster.run(&["status"]).code == 0);
    let status = disks.while_hanging(&cluster.nodes, || cluster.run(&["status"]));
    assert_no_writes(&status).assert_prints("No writes");
}
