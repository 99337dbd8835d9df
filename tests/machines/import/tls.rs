//! A cluster without TLS ends with TLS and all its keys, or serves as before.

use std::{fs, path::PathBuf, process::Command};

use quorate::logic::script::Step;
use rustix::process::Signal;

use crate::support::{
    background::BackgroundRun,
    foreign::{AS_CLIENT, AS_MEMBER, Foreign, PASSWORD},
    lab::Lab,
    releases::{PREVIOUS, VERSION, releases},
    run::is_task_end,
    scenario::{N1, N3},
};

const ENABLE: [&str; 5] = ["enable-tls", "prod", "--plain", "--confirm", "prod"];
const OWN_PLACES: &str = include_str!("layouts/own_places.sh");

#[track_caller]
fn assert_has_tls(cluster: &Foreign<'_>, login: &str) {
    cluster.assert_is_managed(login);
    cluster.lab.run_on_all(
        "ls -d /var/lib/etcd/aside.before-tls.*/member /etc/systemd/system/etcd.service.2*\n",
    );
}

/// A copy of the imported folder, which has no certificates yet.
fn copy_for_a_colleague(cluster: &Foreign<'_>) -> PathBuf {
    let copy = cluster.dir().with_file_name("colleague");
    let copied = Command::new("cp").arg("-a").args([&cluster.dir(), &copy]).status();
    assert!(copied.expect("cp starts").success());
    copy
}

pub(crate) fn after_a_failure_the_old_cluster_serves_and_then_it_gets_tls(lab: &Lab) {
    let (cluster, plain) = Foreign::without_tls(lab);
    cluster.assert_opens();
    let colleague = copy_for_a_colleague(&cluster);
    let before = cluster.pids();
    cluster
        .quorate(&["enable-tls", "prod"])
        .assert_exit(3)
        .assert_prints("Outage")
        .assert_prints("https://");
    let up = cluster.quorate(&["up", "prod", "--plain", "--yes"]);
    up.assert_exit(3).assert_prints("quorate enable-tls prod");
    assert_eq!(up.output().matches("quorate explain").count(), 1, "{}", up.output());
    assert_eq!(cluster.pids(), before);

    // Only the new etcd is affected, and no rehearsal notices.
    let drop_in = "/run/systemd/system/etcd.service.d";
    lab.run_on(N3, &format!(
        "mkdir -p {drop_in}; printf '[Service]\\nExecStartPre=/bin/sh -c \"! test -e /etc/default/etcd\"\\n' >{drop_in}/a.conf\n"
    ));
    cluster
        .quorate(&ENABLE)
        .assert_exit(1)
        .assert_prints(N3)
        .assert_prints("The old cluster is up again");
    cluster.await_health(&plain);
    cluster.await_writes();
    cluster.quorate(&["status", "prod"]).assert_exit(0);

    lab.run_on(N3, &format!("rm -r {drop_in}\n"));
    cluster.quorate(&ENABLE).assert_exit(0);
    assert_has_tls(&cluster, "");
    cluster.quorate(&ENABLE).assert_exit(0).assert_prints("already has TLS");

    let (pids, folder) = (cluster.pids(), colleague.display().to_string());
    for command in [&["enable-tls", &folder, "--confirm", "prod"][..], &["up", &folder, "--yes"]] {
        cluster.quorate(command).assert_exit(3).assert_prints("this folder is out of date");
    }
    let status = cluster.quorate(&["status", &folder]);
    status.assert_prints("this folder is out of date");
    assert!(status.code != 0 && !status.output().contains("enable-tls"), "{}", status.output());
    assert!(!colleague.join("ca.pem").exists() && cluster.pids() == pids);
}

pub(crate) fn a_killed_run_is_rolled_back_and_passwords_survive(lab: &Lab) {
    let (mut cluster, plain) = Foreign::without_tls(lab);
    let login = format!("--user 'root:{PASSWORD}'");
    cluster.etcdctl(&format!("{plain} user add root --new-user-password '{PASSWORD}'"));
    cluster.etcdctl(&format!("{plain} auth enable"));
    cluster.env = vec![("ETCDCTL_USER", format!("root:{PASSWORD}"))];
    cluster.import().assert_exit(0);

    let mut command = cluster.command(&["enable-tls", "prod", "--json", "--confirm", "prod"]);
    let mut run = BackgroundRun::spawn(&mut command);
    run.wait_for_event("the members have stopped", |event| {
        is_task_end(event, Step::Configure, "fetch-data")
    });
    // Another operator must not roll back a run that is still alive.
    run.signal(Signal::STOP);
    let other = tempfile::tempdir().expect("a folder");
    let file = cluster.dir().join("cluster.toml").display().to_string();
    let mut second = cluster.command(&["enable-tls", &file, "--plain", "--confirm", "prod"]);
    let second = second.env("QUORATE_STATE", other.path()).output().expect("quorate starts");
    run.kill();
    let message =
        [&second.stdout, &second.stderr].map(|text| String::from_utf8_lossy(text)).concat();
    assert!(second.status.code() == Some(3) && message.contains("node-in-use"), "{message}");
    for command in [
        &["up", "prod", "--plain", "--yes"][..],
        &["check", "prod", "--plain"],
        &["status", "prod"],
    ] {
        let run = cluster.quorate(command);
        run.assert_prints("The move to TLS is unfinished").assert_prints("quorate enable-tls prod");
        assert!(run.code != 0 && !run.output().contains("quorate up"), "{}", run.output());
    }
    cluster.quorate(&ENABLE).assert_exit(1).assert_prints("The old cluster is up again");
    cluster.await_health(&format!("{plain} {login}"));

    cluster.quorate(&ENABLE).assert_exit(0);
    assert_has_tls(&cluster, &login);
    assert!(
        !lab.try_run_on(N1, &format!("/srv/dist/etcdctl {plain} {login} get key\n"))
            .status
            .success()
    );
}

pub(crate) fn a_colleague_who_rolls_the_move_back_gets_no_ca(lab: &Lab) {
    let (cluster, plain) = Foreign::without_tls(lab);
    cluster.import().assert_exit(0);
    let colleague = copy_for_a_colleague(&cluster);
    let mut command = cluster.command(&["enable-tls", "prod", "--json", "--confirm", "prod"]);
    let mut run = BackgroundRun::spawn(&mut command);
    run.wait_for_event("the members have stopped", |event| {
        is_task_end(event, Step::Configure, "fetch-data")
    });
    run.kill();

    let folder = colleague.display().to_string();
    let settled = cluster.quorate(&["enable-tls", &folder, "--plain", "--confirm", "prod"]);
    settled.assert_exit(1).assert_prints("The old cluster is up again");
    cluster.await_health(&plain);
    assert!(!colleague.join("ca.pem").exists());
}

pub(crate) fn an_upgrade_after_the_move_does_what_it_planned_and_names_the_old_programs(lab: &Lab) {
    let (cluster, _) = Foreign::without_tls(lab);
    cluster.import().assert_exit(0);
    cluster.quorate(&ENABLE).assert_exit(0);
    let file = cluster.dir().join("cluster.toml");
    let source = releases().join(format!("v{VERSION}"));
    let upgraded = format!("version = \"{VERSION}\"\nsource = \"{}\"", source.display());
    let text = fs::read_to_string(&file).expect("the file");
    fs::write(&file, text.replace(&format!("version = \"{PREVIOUS}\""), &upgraded))
        .expect("a file");

    let up = cluster.quorate(&["up", "prod", "--plain", "--yes"]);
    up.assert_exit(0).assert_prints("Change 1 of 4");
    assert!(!up.output().contains("Change 5"), "{}", up.output());
    up.assert_prints("/usr/local/bin/etcd");
    cluster.assert_is_managed("");
}

pub(crate) fn a_wal_dir_named_folders_and_host_names_move_to_tls(lab: &Lab) {
    let cluster = Foreign::start(lab, PREVIOUS, "tls=none", OWN_PLACES);
    cluster.start_writing(&cluster.endpoints("http", 2379));
    cluster.import().assert_exit(0);
    // An application gets its files ahead of the outage.
    let [dir, into] = [cluster.dir(), cluster.dir().join("pg")].map(|p| p.display().to_string());
    let connect = ["connect", "patroni", "prod", "--into", &into];
    cluster.quorate(&connect).assert_exit(3).assert_prints("quorate certs issue");
    cluster.quorate(&["certs", "issue", "prod", "--into", &dir]).assert_exit(0);
    cluster.quorate(&[&connect[..], &["--offline"]].concat()).assert_exit(0);
    cluster.quorate(&ENABLE).assert_exit(0).assert_prints("--offline");
    cluster.quorate(&connect).assert_exit(0).assert_prints("Patroni keeps its certificate");
    cluster.assert_is_managed("");
    let members =
        cluster.etcdctl(&format!("--endpoints https://db2.lab.test:2379 {AS_MEMBER} member list"));
    assert!(members.contains("https://db3.lab.test:2379"), "{members}");
    lab.run_on_all("ls /var/lib/etcd/member/wal/*.wal && ! systemctl is-enabled kv\n");
}

pub(crate) fn certificates_that_the_peers_made_themselves_are_replaced(lab: &Lab) {
    let cluster = Foreign::start(lab, PREVIOUS, "tls=auto", OWN_PLACES);
    cluster.start_writing(&format!("{} {AS_CLIENT}", cluster.endpoints("https", 2379)));
    cluster.import().assert_exit(0);
    let up = cluster.quorate(&["up", "prod", "--plain", "--yes"]);
    up.assert_exit(3).assert_prints("quorate enable-tls prod");
    cluster.quorate(&ENABLE).assert_exit(0);
    // The clients keep their certificates.
    cluster.await_writes();
    cluster.assert_is_managed("");
    lab.run_on_all("! grep -i auto.tls /etc/default/etcd\n");
}

pub(crate) fn a_takeover_moves_a_wal_dir_and_a_named_folder_and_back_if_it_fails(lab: &Lab) {
    let cluster = Foreign::start(lab, PREVIOUS, "tls=ca", OWN_PLACES);
    let flags = format!("{} {AS_CLIENT}", cluster.endpoints("https", 2379));
    cluster.start_writing(&flags);
    cluster.import().assert_exit(0);
    let drop_in = "/run/systemd/system/etcd.service.d";
    lab.run_on_all(&format!(
        "mkdir -p {drop_in}; printf '[Service]\\nExecStartPre=/bin/false\\n' >{drop_in}/a.conf\n"
    ));
    let consents = lab.nodes().into_iter().flat_map(|node| ["--move-aside", node]);
    let up: Vec<_> = ["up", "prod", "--plain", "--yes"].into_iter().chain(consents).collect();
    cluster
        .quorate(&up)
        .assert_exit(1)
        .assert_prints("wal-dir /srv/wal/log")
        .assert_prints("was rolled back");
    cluster.await_health(&flags);
    lab.run_on_all(
        "ls /srv/wal/log/*.wal /srv/kv/*.etcd/member/snap/db && systemctl is-enabled kv\n",
    );

    lab.run_on_all(&format!("rm -r {drop_in}; systemctl daemon-reload\n"));
    cluster.take_over();
    cluster.await_writes();
    cluster.assert_is_managed("");
    lab.run_on_all("ls /var/lib/etcd/member/wal/*.wal && ! ls /srv/wal/log/*.wal && ! systemctl is-enabled kv\n");
}
