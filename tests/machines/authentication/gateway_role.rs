//! Clusters whose JSON gateway has a role, and the nodes' certificate for the user root.

use std::fs;

use crate::support::{
    access::{PAGE, advised_commands, commands, shell},
    etcd_clients::{EtcdClients, Program},
    lab::Lab,
    run::RunOutput,
    scenario::{N1, N2, N3, Scenario},
};

const FOUND: &str = "Applications can access data without a password";
const REPAIR: &str = "Take the role from the gateway";
const KEY: &str = "/other/key";

/// The fixture's cluster, with scheduled backups and the files for Patroni.
fn prepare(lab: &Lab) -> (Scenario<'_>, Scenario<'_>) {
    let mut cluster = Scenario::prepared(lab);
    cluster.backup = Some("schedule = \"yearly\"".to_owned());
    let folder = cluster.copy_with_certificates();
    folder.run(&["up"]).assert_exit(0);
    connect(&folder, "patroni").assert_exit(0);
    (cluster, folder)
}

fn connect(folder: &Scenario<'_>, kind: &str) -> RunOutput {
    folder.run(&["connect", kind, "--into", &folder.parent().join(kind).display().to_string()])
}

fn patroni<'a>(folder: &Scenario<'a>) -> EtcdClients<'a> {
    let file = |name: &str| folder.parent().join("patroni").join(name);
    let pair = ["patroni-etcd-client.crt", "patroni-etcd-client.key"].map(file);
    EtcdClients::new(folder.lab(), &file("ca.crt"), Some(pair))
}

#[track_caller]
fn assert_open(folder: &Scenario<'_>) -> RunOutput {
    assert_eq!(patroni(folder).with_access_to(KEY), [Program::Python]);
    let check = folder.run(&["check"]);
    check.assert_exit(4).assert_prints(FOUND);
    check
}

#[track_caller]
fn assert_closed(folder: &Scenario<'_>) {
    assert_eq!(patroni(folder).with_access_to(KEY), []);
    let check = folder.run(&["check"]);
    check.assert_healthy();
    assert!(!check.output().contains("gateway"), "{}", check.output());
    folder.assert_backups_work(&[N1, N2, N3]);
}

pub(crate) fn it_is_found_and_the_advice_removes_it_without_a_restart(lab: &Lab) {
    let (cluster, folder) = prepare(lab);
    folder.follow_old_manual(&["kubernetes"]);
    let pids = cluster.pids();
    let advice = advised_commands(&assert_open(&folder), "etcdctl user delete");
    for kind in ["patroni", "prometheus"] {
        let run = connect(&folder, kind);
        assert_eq!(advised_commands(run.assert_exit(4), "opens keys without a password"), advice);
    }
    // The manual and the changelog have the same steps.
    let general =
        |step: &String| step.replace("practice", "icc-etcd/").replace("kubernetes", "COMMON-NAME");
    assert_eq!(advice.iter().map(general).collect::<Vec<_>>(), commands(PAGE, REPAIR));
    let changelog = crate::shared::commands::text("CHANGELOG.md");
    for step in advice.iter().map(general) {
        assert!(changelog.contains(&step.replace("icc-etcd/", "CLUSTER")), "{step}");
    }

    folder.follow(&advice);
    assert_closed(&folder);
    assert_eq!(cluster.pids(), pids);
    // Debian's packages are older than the fix, unless they have got a patch.
    let is_reported =
        connect(&folder, "patroni").assert_exit(0).output().contains("CVE-2026-33343");
    assert_eq!(is_reported, patroni(&folder).writes_nested(KEY));

    // A role that does not cover the key which quorate reads.
    folder.follow(&["etcdctl user add kubernetes", "etcdctl user grant-role kubernetes patroni"]);
    connect(&folder, "patroni").assert_exit(4).assert_prints("etcdctl user delete kubernetes");
    let check = folder.run(&["check"]);
    folder.follow(&advised_commands(check.assert_exit(4), "etcdctl user delete"));
    folder.run(&["check"]).assert_healthy();
}

pub(crate) fn a_client_ca_waits_until_the_nodes_can_stay_root(lab: &Lab) {
    let (cluster, mut folder) = prepare(lab);
    folder.run(&["connect", "patroni", "--forget"]).assert_exit(0);
    folder.follow_old_manual(&["kubernetes"]);
    folder.add_line("tls", "client_ca = \"client-ca.pem\"");
    folder.issue_missing();
    let before = cluster.fingerprints(&cluster.nodes);
    let up = folder.run(&["up"]);
    up.assert_exit(3).assert_prints("The nodes would lose their root access to etcd");
    assert_eq!(cluster.fingerprints(&cluster.nodes), before);
    folder.follow(&advised_commands(&up, "--root-user"));
    fs::remove_dir_all(folder.parent().join("patroni")).expect("the old files");
    connect(&folder, "patroni").assert_exit(0);
    assert_closed(&folder);

    // The gateway is now the operator.
    folder.follow(&["etcdctl user add operator", "etcdctl user grant-role operator root"]);
    folder.follow(&advised_commands(&assert_open(&folder), "etcdctl user delete operator"));
    assert_closed(&folder);
}

pub(crate) fn a_gateway_that_keeps_its_former_name_is_found(lab: &Lab) {
    let (cluster, mut folder) = prepare(lab);
    folder.follow_old_manual(&["kubernetes"]);
    // Each member gets a pair under its own name.
    folder.edit("\"kubernetes", "\"{member}");
    folder.issue_missing();
    let (pids, up) = (cluster.pids(), folder.run(&["up"]));
    up.assert_exit(3).assert_prints("The nodes log in as the user kubernetes");
    folder.follow(&advised_commands(&up, "--root-user"));
    folder.follow(&advised_commands(&assert_open(&folder), "etcdctl user delete kubernetes"));
    assert_closed(&folder);
    assert_eq!(cluster.pids(), pids);
}

pub(crate) fn the_nodes_stay_root_through_new_cas_and_a_copy_without_the_pair(lab: &Lab) {
    let (cluster, mut folder) = prepare(lab);
    folder.follow(&commands(PAGE, "Give an application a user and a prefix"));
    folder.run(&["connect", "patroni", "--forget"]).assert_exit(0);

    shell(&folder.path(""), "rm root-user.pem root-user-key.pem");
    let up = folder.run(&["up"]);
    up.assert_exit(3).assert_prints("--copy-keys");
    folder.run(&["check", "--copy-keys"]).assert_prints("Copied root-user-key.pem");
    folder.run(&["check"]).assert_healthy();

    for renewal in [&["certs", "renew"][..], &["certs", "renew", "--new-ca"]] {
        folder.run(renewal).assert_exit(0);
        folder.run(&["up"]).assert_exit(0);
        folder.assert_backups_work(&cluster.nodes);
    }

    folder.add_line("tls", "client_ca = \"client-ca.pem\"");
    // The root user gets a certificate from the clients' CA, too.
    folder.issue_missing();
    folder.run(&["up"]).assert_exit(0);
    folder.assert_backups_work(&cluster.nodes);
    fs::remove_dir_all(folder.parent().join("patroni")).expect("the old files");
    connect(&folder, "patroni").assert_exit(0);
    assert_closed(&folder);

    folder.run(&["reset", "--confirm", "practice"]).assert_exit(0);
    lab.run_on(N1, "test ! -e /etc/etcd/root-user-key.pem\n");
}
