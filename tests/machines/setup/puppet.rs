//! `plan --as puppet`, applied by Debian's Puppet on bare machines.

use std::{fs::File, thread};

use crate::support::{
    lab::{Lab, wait_until},
    mirror::private_mirror,
    releases::{VERSION, releases},
    scenario::Scenario,
};

/// The exit codes of `puppet apply --detailed-exitcodes`.
const UNCHANGED: i32 = 0;
const CHANGED: i32 = 2;
const FAILED: i32 = 4;
const NODE: &str = "icc-etcd-1";

fn export(lab: &Lab, file: &Scenario<'_>) -> String {
    let plan = lab.quorate(&["plan", file.save(), "--as", "puppet"]);
    let manifest = plan.assert_exit(0).stdout.clone();
    assert!(lab.key_lines().iter().all(|line| !manifest.contains(line)), "it contains a key");
    lab.run_on_all(&format!("cat >/srv/etcd.pp <<'MANIFEST'\n{manifest}MANIFEST\n"));
    manifest
}

/// Follows the instructions in the manifest's header.
fn copy_files(lab: &Lab, manifest: &str) {
    for line in manifest.lines().filter_map(|line| line.strip_prefix("#   ")) {
        let (source, target) = line.split_once(" to ").expect("a source");
        let (node, path) = target.split_once(':').expect("a node");
        let mut ssh = lab.ssh(node);
        ssh.arg(format!("install -D -m 0600 /dev/stdin {path}"))
            .stdin(File::open(source).expect(source));
        assert!(ssh.status().expect("ssh").success());
    }
}

#[track_caller]
fn apply(lab: &Lab, node: &str, expected: i32) -> String {
    let output =
        lab.try_run_on(node, "puppet apply --detailed-exitcodes --color=false /srv/etcd.pp 2>&1\n");
    let log = String::from_utf8_lossy(&output.stdout).into_owned();
    assert_eq!(output.status.code(), Some(expected), "{node}: {log}");
    log
}

fn assert_sets_up_the_planned_cluster(lab: &Lab, file: &Scenario<'_>) {
    let plan = lab.quorate(&["plan", file.save()]);
    // The first machine does not wait for the others.
    apply(lab, NODE, CHANGED);
    thread::scope(|scope| {
        for node in lab.nodes().into_iter().filter(|node| *node != NODE) {
            scope.spawn(move || apply(lab, node, CHANGED));
        }
    });
    wait_until("the cluster is healthy", || lab.quorate(&["status", file.save()]).code == 0);
    let members = lab.run_on(NODE, "etcdctl member list\n");
    assert_eq!(members.lines().count(), 3, "{members}");
    for member in members.lines() {
        plan.assert_prints(member.split(',').next().expect("an ID"));
    }
    file.run(&["check"]).assert_healthy();
    apply(lab, NODE, UNCHANGED);
    file.assert_no_changes();
}

pub(crate) fn the_manifest_sets_up_the_package_and_never_resets_a_member(lab: &Lab) {
    let file = Scenario::file_only(lab, 3);
    let manifest = export(lab, &file);
    assert!(apply(lab, NODE, FAILED).contains("kubernetes-key.pem is missing"));
    copy_files(lab, &manifest);
    assert_sets_up_the_planned_cluster(lab, &file);
    lab.quorate(&["plan", file.save(), "--as", "puppet"])
        .assert_exit(3)
        .assert_prints("already exists");

    lab.run_on(NODE, "echo ETCD_SNAPSHOT_COUNT=7777 >>/etc/default/etcd\n");
    apply(lab, NODE, UNCHANGED);
    lab.run_on(NODE, "grep -x 'ETCD_INITIAL_CLUSTER_STATE=\"existing\"' /etc/default/etcd\n");
    lab.run_on(NODE, "systemctl stop etcd; rm /etc/default/etcd\n");
    assert!(apply(lab, NODE, FAILED).contains("but no settings"));
    lab.run_on(NODE, "[ ! -e /etc/default/etcd ]\n");
}

pub(crate) fn the_manifest_sets_up_a_release(lab: &Lab) {
    let mut file = Scenario::file_only(lab, 3);
    (file.version, file.settings) = (Some(VERSION), "snapshot-count = 7777");
    copy_files(lab, &export(lab, &file));
    assert_sets_up_the_planned_cluster(lab, &file);
    assert!(lab.run_on(NODE, "etcd --version\n").contains(VERSION));
}

pub(crate) fn the_manifest_reads_a_mirrors_login_from_the_node(lab: &Lab) {
    const LOGIN_FILE: &str = "/root/etcd-mirror-login";
    const SETTING_FILE: &str = "/root/etcd-discovery-password";
    const AFTER_FILE: &str = "/etc/quorate-backup.after";
    const AFTER: &str = "echo sesame >/root/got; cp -t /srv";
    let mirror = private_mirror(lab.own_address(), releases(), "jo:sesame");
    let mut file = Scenario::file_only(lab, 3);
    file.add_line(
        "etcd",
        &format!("version = \"{VERSION}\"\nsource = \"http://jo:sesame@{mirror}/v{VERSION}\"\n"),
    );
    file.settings = "discovery-password = 'open sesame'";
    file.backup = Some(format!("schedule = 'yearly'\nafter = '{AFTER}'"));
    let manifest = export(lab, &file);
    assert!(manifest.contains(&format!("# {SETTING_FILE}")));
    assert!(manifest.contains(&format!("# {AFTER_FILE}")));
    assert!(manifest.contains(&format!("# {LOGIN_FILE}")) && !manifest.contains("sesame"));
    let note = lab.quorate(&["plan", file.save(), "--as", "puppet"]).stderr;
    assert!(note.contains(LOGIN_FILE), "{note}");

    copy_files(lab, &manifest);
    assert!(apply(lab, NODE, CHANGED | FAILED).contains(&format!("password to {SETTING_FILE}")));
    lab.run_on_all(&format!("echo open sesame >{SETTING_FILE}\n"));
    assert!(apply(lab, NODE, CHANGED | FAILED).contains(&format!("USER:PASSWORD to {LOGIN_FILE}")));
    lab.run_on_all(&format!("echo jo:sesame >{LOGIN_FILE}\n"));
    assert!(apply(lab, NODE, CHANGED | FAILED).contains(&format!("'after' to {AFTER_FILE}")));
    lab.run_on_all(&format!("echo '{AFTER}' >{AFTER_FILE}\n"));
    assert_sets_up_the_planned_cluster(lab, &file);
    lab.run_on(
        NODE,
        "systemctl start quorate-backup && grep -x sesame /root/got && ls /srv/*.db\n",
    );
    lab.run_on_all("[ \"$(stat -c %a /etc/default/etcd)\" = 600 ]\n");
}
