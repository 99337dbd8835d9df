//! `quorate connect` with etcdctl as the application, and the members' extra names.

use std::{
    fs,
    process::{Command, Output},
};

use tempfile::TempDir;

use crate::support::{
    application::Files,
    firewall::Firewall,
    lab::{Lab, wait_until},
    releases::{VERSION, archive},
    scenario::{N1, N2, Scenario},
};

/// Runs a script on this computer, with etcdctl from a release, after sourcing the written file.
pub(crate) fn with_etcdctl(files: &Files<'_>, script: &str) -> Output {
    let dir = TempDir::new().expect("a directory");
    let script = format!(
        "set -e; tar -xzf \"$1\" --strip-components 1\n\
         PATH=$PWD:$PATH; . \"$2\"/etcdctl.env\n{script}"
    );
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, "sh"]).arg(archive(VERSION)).arg(files.folder());
    shell.current_dir(&dir).output().expect("a shell")
}

pub(crate) fn etcdctl_works_from_its_file_and_a_down_member_leaves_no_folder(lab: &Lab) {
    let (cluster, files) = (Scenario::prepared(lab), Files::new("etcdctl"));
    files
        .connect(&cluster, &["--days", "9"])
        .assert_exit(4)
        .assert_prints("all three members served a read");
    cluster
        .run(&["status"])
        .assert_exit(4)
        .assert_prints("The client certificate of etcdctl expires in");
    cluster.run(&["connect", "etcdctl"]).assert_exit(0).assert_prints("Renewed");
    cluster.run(&["status"]).assert_exit(0);
    let output = with_etcdctl(&files, "etcdctl endpoint health >&2; etcdctl put greeting hello\n");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(lab.run_on(N1, "etcdctl get greeting --print-value-only\n"), "hello");

    lab.run_on(N2, "systemctl stop etcd\n");
    let files = Files::new("patroni");
    let refused = files.connect(&cluster, &[]);
    refused.assert_exit(3).assert_prints("icc-etcd-2: nothing accepts connections on port 2379");
    assert!(!files.folder().exists());
    files.connect(&cluster, &["--offline"]).assert_exit(0);
}

pub(crate) fn an_extra_name_is_planned_and_reaches_the_certificates_without_a_restart(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let folder = cluster.renew_certificates();
    cluster.run(&["up"]).assert_exit(0);
    let file = cluster.save();
    let text = fs::read_to_string(file).expect("the cluster file");
    fs::write(file, text.replace("[tls]\n", "[tls]\nextra_names = ['lb.test']\n")).expect("a file");
    let quorate = |args: &[&str]| lab.quorate(&[args, &[file, "--plain"]].concat());
    let is_served = || {
        let by_name = |node: &&str| {
            let script = format!(
                "sed -i '/lb.test/d' /etc/hosts; echo '{} lb.test' >>/etc/hosts; cd /etc/etcd\n\
                 /usr/bin/etcdctl --cacert ca.pem --cert kubernetes.pem --key kubernetes-key.pem \
                 --endpoints https://lb.test:2379 --command-timeout 2s endpoint health\n",
                lab.address(node)
            );
            lab.try_run_on(N1, &script).status.success()
        };
        cluster.nodes.iter().map(by_name).collect::<Vec<_>>()
    };
    let pids = lab.run_on_all("pgrep -x etcd\n");
    assert_eq!(is_served(), [false; 3]);
    quorate(&["check"])
        .assert_exit(4)
        .assert_prints("lack names that the cluster file lists: lb.test");

    let [key, elsewhere] = ["ca-key.pem", "elsewhere"].map(|name| folder.path().join(name));
    fs::rename(&key, &elsewhere).expect("the CA's key");
    quorate(&["up", "--yes"]).assert_prints("quorate certs request");
    fs::rename(&elsewhere, &key).expect("the CA's key");

    let certificate = || fs::read(folder.path().join("kubernetes.pem")).expect("a certificate");
    let before = certificate();
    quorate(&["plan", "--live"]).assert_exit(0).assert_prints("new names lb.test");
    quorate(&["up"]).assert_exit(3).assert_prints("new names lb.test");
    assert_eq!(certificate(), before, "nothing is written before the plan is approved");
    quorate(&["up", "--yes"]).assert_exit(0);
    assert_eq!(is_served(), [true; 3]);
    assert_eq!(lab.run_on_all("pgrep -x etcd\n"), pids);
    quorate(&["check"]).assert_exit(0);

    let into = folder.path().join("apisix");
    quorate(&["connect", "apisix", "--into", &into.display().to_string()]).assert_exit(0);
    let settings = fs::read_to_string(into.join("apisix-etcd.yaml")).expect("the settings");
    assert!(settings.contains("sni: \"lb.test\""), "{settings}");
}

pub(crate) fn with_authentication_each_kind_is_told_what_it_still_needs(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    lab.run_on(N1, "set -e; etcdctl user add root:secret; etcdctl user grant-role root root; etcdctl auth enable\n");
    for (kind, advice) in [
        ("patroni", "Add an etcd user and its password"),
        ("apisix", "Add an etcd user and its password"),
        ("k3s", "The etcd user k3s must exist"),
        ("prometheus", "all three members served metrics"),
    ] {
        Files::new(kind).connect(&cluster, &[]).assert_exit(0).assert_prints(advice);
    }
    let files = Files::new("etcdctl");
    files.connect(&cluster, &["--name", "root"]).assert_exit(0);
    let output = with_etcdctl(&files, "etcdctl user list\n");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "root\n", "{output:?}");
}

pub(crate) fn behind_a_firewall_the_test_goes_over_ssh(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let this_computer = lab.run_on(N1, "echo \"${SSH_CLIENT%% *}\"\n");
    let rule = format!("ip saddr {this_computer} tcp dport 2379 drop");
    let _firewalls: Vec<_> =
        cluster.nodes.iter().map(|node| Firewall::new(lab, node, &[&rule])).collect();
    let run = Files::new("patroni").connect(&cluster, &[]);
    run.assert_exit(0)
        .assert_prints("all three members served a read")
        .assert_prints("asked over SSH");
}

pub(crate) fn without_the_gateway_only_its_clients_are_refused(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    lab.run_on(
        N2,
        "echo ETCD_ENABLE_GRPC_GATEWAY=false >>/etc/default/etcd; systemctl restart etcd\n",
    );
    wait_until("it serves", || lab.try_run_on(N2, "etcdctl get key\n").status.success());
    let refused = Files::new("patroni").connect(&cluster, &[]);
    refused.assert_exit(3).assert_prints("icc-etcd-2: its JSON gateway does not work");
    Files::new("k3s").connect(&cluster, &[]).assert_exit(0);
}
