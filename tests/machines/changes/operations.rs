//! Each operation does what its name says, and nothing else.

use crate::support::{
    lab::Lab,
    releases::PREVIOUS,
    scenario::{SETTING, Scenario},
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
