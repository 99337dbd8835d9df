//! A change that cannot work is refused or rolled back, and every member keeps serving.

use crate::support::{
    background::{BackgroundRun, REHEARSAL},
    lab::{Lab, wait_until},
    scenario::{PORT_IN_USE, SETTING, Scenario, VARIABLE},
    unit_log::{self, HELD, HOLD, UnitLog},
};

pub(crate) fn settings_that_etcd_rejects_or_does_not_know_are_refused(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    for (settings, name) in [
        ("quota-backend-bytes = \"8GB\"", "quota-backend-bytes"),
        ("quota-backend-byte = 8589934592", "quota-backend-byte"),
        ("heartbeat-interval = 500", "--election-timeout"),
    ] {
        cluster.settings = settings;
        cluster.refuses(&["up"]).assert_prints(name);
    }
    // Only a rehearsal finds a value that etcd reads after it has opened its data.
    cluster.settings = "auth-token = \"none\"";
    cluster
        .run_sparing(&cluster.nodes, &["up"])
        .assert_exit(1)
        .assert_prints("invalid auth options");
    cluster.assert_healthy(client);
}

pub(crate) fn promise_13_a_setting_that_fails_on_the_node_is_rolled_back(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let (pids, files) = (cluster.pids(), cluster.files());
    cluster.settings = PORT_IN_USE;
    let up = cluster.run(&["up"]);
    assert_eq!(cluster.files(), files, "{}", up.output());
    up.assert_exit(1).assert_prints("already in use").assert_prints("rolled back");
    let restarted = cluster.pids().iter().zip(&pids).filter(|(now, old)| now != old).count();
    assert_eq!(restarted, 1, "{}", up.output());
    cluster.assert_healthy(client);
    cluster.settings = "";
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0);
}

pub(crate) fn promise_12_a_member_that_freezes_after_the_plan_stops_the_change(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    // The leader is last in the plan.
    let frozen = cluster.leader();
    let before = cluster.fingerprints(&cluster.nodes);
    cluster.settings = SETTING;
    let mut up = BackgroundRun::up(lab, cluster.save(), &[]);
    assert!(up.wait_until(|tasks| tasks.iter().any(|t| t.task == REHEARSAL)), "{}", up.output());
    up.suspend_during(|| drop(lab.run_on(frozen, "systemctl kill -s STOP etcd\n")));
    let up = up.finish();
    lab.run_on(frozen, "systemctl kill -s CONT etcd\n");
    up.assert_exit(1).assert_prints("quorum");
    assert_eq!(cluster.fingerprints(&cluster.nodes), before, "{}", up.output());
    cluster.assert_healthy(client);
}

pub(crate) fn after_a_kill_during_a_switch_the_next_run_rolls_back_or_finishes(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let nodes = cluster.nodes.clone();
    unit_log::install(&cluster, &nodes);
    let client = cluster.client();
    for (interrupted, next, changed) in [(PORT_IN_USE, "", 0), (SETTING, SETTING, 3)] {
        cluster.settings = interrupted;
        cluster.on(&nodes, &format!(": >{HOLD}\n"));
        let mut up = BackgroundRun::up(lab, cluster.save(), &[]);
        assert!(up.wait_until(|tasks| !tasks.is_empty()), "{}", up.output());
        wait_until("a member is between stop and start", || {
            cluster.on(&nodes, &format!("ls {HELD} || :\n")).iter().any(|path| path == HELD)
        });
        up.kill();
        cluster.on(&nodes, &format!("rm -f {HOLD} {HELD}\n"));
        cluster.settings = next;
        cluster.run(&["up"]).assert_exit(0);
        assert_eq!(cluster.running_with(VARIABLE), changed);
    }
    let log = UnitLog::read(&cluster, &nodes);
    assert!(log.has_restart_of_all() && log.unsafe_stop(None, &[]).is_none(), "{:?}", log.entries);
    cluster.restart_all();
    cluster.assert_healthy(client);
}
