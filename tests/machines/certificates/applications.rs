//! Connected applications while the cluster changes. etcdctl stands for all of them.

use std::{fs, process::Command};

use serde_json::Value;

use crate::{
    connect::clients::with_etcdctl,
    support::{
        application::Files,
        lab::Lab,
        scenario::{N1, N2, N3, Scenario},
    },
};

/// Whether every member in the settings serves a new connection.
fn is_served(files: &Files<'_>) -> bool {
    with_etcdctl(files, "etcdctl endpoint health --command-timeout 3s\n").status.success()
}

/// A copy of the files as they are now.
fn copy_of(files: &Files<'_>) -> Files<'static> {
    let copy = Files::new("etcdctl");
    let status = Command::new("cp").arg("-a").args([files.folder(), copy.folder()]).status();
    assert!(status.is_ok_and(|status| status.success()));
    // The folders differ only in the name of their parent.
    let parent = |files: &Files<'_>| files.folder().with_file_name("").display().to_string();
    let settings = copy.folder().join("etcdctl.env");
    let text = fs::read_to_string(&settings).expect("the settings");
    fs::write(&settings, text.replace(&parent(files), &parent(&copy))).expect("a file");
    copy
}

pub(crate) fn a_new_ca_locks_no_application_out_if_the_advice_is_followed(lab: &Lab) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("etcdctl"));
    let _folder = cluster.renew_certificates();
    files.connect(&cluster, &[]).assert_exit(0);
    let renewed = cluster.run(&["certs", "renew", "--new-ca"]);
    renewed.assert_prints("let etcdctl trust the new CA: quorate connect etcdctl");
    cluster.run(&["connect", "etcdctl"]).assert_exit(0).assert_prints("ca.crt now has both");
    assert!(is_served(&files));

    let up = cluster.run(&["up"]);
    up.assert_exit(0).assert_prints("etcdctl still has a certificate from the old CA");
    assert!(is_served(&files) && !up.output().contains("locks out"), "{}", up.output());
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0);
    cluster.run(&["status"]).assert_exit(4).assert_prints("etcdctl: needs a new certificate");

    let old = copy_of(&files);
    cluster.run(&["connect", "etcdctl"]).assert_exit(0).assert_prints("drops the old CA");
    assert!(is_served(&files) && is_served(&old));
    cluster.run(&["up"]).assert_exit(0);
    assert!(is_served(&files) && !is_served(&old));
    cluster.run(&["status"]).assert_exit(0).assert_prints("etcdctl: up to date");
}

pub(crate) fn the_plan_and_status_name_an_application_that_is_left_behind(lab: &Lab) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("etcdctl"));
    let _folder = cluster.renew_certificates();
    files.connect(&cluster, &["--name", "jo"]).assert_exit(0);
    cluster.run(&["certs", "renew", "--new-ca"]).assert_exit(0);
    cluster.run(&["status"]).assert_prints("etcdctl (jo) does not have the new CA");
    let plan = cluster.run(&["plan", "--live"]);
    plan.assert_prints("This plan locks out etcdctl (jo)").assert_prints("--name jo`");
    cluster.run(&["up"]).assert_exit(0).assert_prints("etcdctl (jo) is locked out");
    assert!(!is_served(&files));
    cluster.run(&["check"]).assert_exit(4).assert_prints("etcdctl (jo) is locked out");
    let status = cluster.run(&["status", "--json"]);
    let json: Value = serde_json::from_str(&status.assert_exit(4).stdout).expect("JSON");
    assert_eq!(json["applications"][0]["state"], "locked out");
    cluster.run(&["connect", "etcdctl", "--name", "jo"]).assert_exit(0);
    assert!(is_served(&files));
    cluster.run(&["status"]).assert_exit(0);

    cluster.nodes = vec![N1, N2];
    let removal = cluster.run(&["up", "--remove", N3]);
    removal.assert_exit(0).assert_prints("makes the settings of etcdctl (jo) out of date");
    cluster.run(&["status"]).assert_exit(4).assert_prints("etcdctl (jo): out of date");
    cluster.run(&["connect", "etcdctl", "--name", "jo"]).assert_exit(0);
    assert!(is_served(&files));
    cluster.run(&["status"]).assert_exit(0);
}

pub(crate) fn an_application_moves_to_a_separate_client_ca_with_no_outage(lab: &Lab) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("etcdctl"));
    let folder = cluster.renew_certificates();
    files.connect(&cluster, &[]).assert_exit(0);
    let (file, folder) = (cluster.save(), folder.path().display().to_string());
    let text = fs::read_to_string(file).expect("the cluster file");
    let tls = format!("[tls]\nclient_ca = '{folder}/client-ca.pem'\n");
    fs::write(file, text.replace("[tls]\n", &tls)).expect("a file");
    let quorate = |args: &[&str]| lab.quorate(&[args, &[file, "--plain", "--yes"]].concat());
    quorate(&["certs", "issue", "--into", &folder]).assert_prints("quorate connect etcdctl");
    quorate(&["plan", "--live"]).assert_prints("This plan locks out etcdctl");
    let old = copy_of(&files);
    for command in [&["connect", "etcdctl"][..], &["up"], &["connect", "etcdctl"]] {
        quorate(command).assert_exit(0);
        assert!(is_served(&files) && is_served(&old), "after {command:?}");
    }
    quorate(&["up"]).assert_exit(0);
    assert!(is_served(&files) && !is_served(&old));
    quorate(&["status"]).assert_exit(0);
}
