//! A folder that is behind the cluster undoes nothing without `--accept-older-file`.

use std::fs;

use crate::support::{
    lab::Lab,
    scenario::{ACCEPT_OLDER_FILE, SETTING, Scenario, VARIABLE},
};

pub(crate) fn an_unedited_copy_does_not_undo_a_change(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    cluster.run(&["up"]).assert_exit(0);
    let copy = cluster.copy();
    cluster.settings = SETTING;
    cluster.run(&["up"]).assert_exit(0);

    copy.refuses(&["up"]).assert_prints(ACCEPT_OLDER_FILE);
    // The cluster's name leads to the folder of the latest run.
    cluster.run(&["check"]);
    let advice = format!("quorate up {} {ACCEPT_OLDER_FILE}", copy.save());
    copy.run(&["plan", "--live"]).assert_exit(3).assert_prints(&advice);
    cluster.settings = "snapshot-count = 7777";
    let plan = cluster.run_sparing(&cluster.nodes, &["plan", "--live"]);
    plan.assert_exit(0).assert_prints("snapshot-count 5000 → 7777");

    copy.run(&["up", ACCEPT_OLDER_FILE]).assert_exit(0);
    assert_eq!(cluster.running_with(VARIABLE), 0);
    cluster.assert_healthy(client);
}

pub(crate) fn an_edited_copy_does_not_bring_back_retired_certificates(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let (mut copy, ca) = (cluster.copy(), cluster.new_ca());
    ca.path().clone_into(&mut cluster.certificates);
    cluster.run(&["up"]).assert_exit(0);

    copy.settings = SETTING;
    let refusal = copy.refuses(&["up"]);
    refusal
        .assert_prints("quorate up practice --accept-older-file")
        .assert_prints("undo a change: CA");
    let certificate = refusal.stdout.lines().find(|line| line.contains("change: certificate"));
    assert_eq!(certificate.map(|line| line.matches("(expires 20").count()), Some(2));
    // No other command lets the folder catch up.
    copy.run(&["defrag"]).assert_exit(0);
    copy.refuses(&["up"]);
    fs::remove_file(copy.lock()).expect("cluster.lock");
    copy.refuses(&["up"]).assert_prints(ACCEPT_OLDER_FILE);
    cluster.await_serving(&cluster.nodes);
}

pub(crate) fn a_pipeline_that_never_commits_its_lock_moves_forward(lab: &Lab) {
    let committed = Scenario::prepared(lab);
    let checkout = |settings| {
        let mut folder = committed.copy();
        folder.settings = settings;
        folder
    };
    for settings in ["snapshot-count = 7777", SETTING, "snapshot-count = 5000\nmax-wals = 9"] {
        checkout(settings).run(&["up"]).assert_exit(0);
    }
    assert_eq!(committed.running_with("ETCD_MAX_WALS=9"), 3);
    // A job for an older commit runs late.
    checkout(SETTING).refuses(&["up"]).assert_prints("max-wals 9 → default");
}
