//! A cluster without TLS ends with TLS and all its keys, or serves as before.

use std::{fs, process::Stdio};

use crate::machines::support::{
    foreign::{Foreign, PASSWORD},
    lab::{Lab, wait_until},
    releases::PREVIOUS,
    scenario::{N1, N3},
};

const ENABLE: [&str; 5] = ["enable-tls", "prod", "--plain", "--confirm", "prod"];
const WITH_TLS: &str =
    "--cacert /etc/etcd/ca.pem --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem";

fn plain_cluster(lab: &Lab) -> (Foreign<'_>, String) {
    let cluster = Foreign::start(lab, PREVIOUS, "scheme=http", include_str!("layouts/autobase.sh"));
    let flags = cluster.endpoints("http", 2379);
    cluster.start_writing(&flags);
    (cluster, flags)
}

#[track_caller]
fn assert_has_tls(cluster: &Foreign<'_>, login: &str) {
    cluster.assert_no_write_is_lost(&format!(
        "{} {WITH_TLS} {login}",
        cluster.endpoints("https", 2379)
    ));
    let pids = cluster.pids();
    cluster.quorate(&["up", "prod", "--plain", "--yes"]).assert_exit(0);
    assert_eq!(cluster.pids(), pids);
    cluster.lab.run_on_all(
        "ls -d /var/lib/etcd/aside.before-tls.*/member /etc/systemd/system/etcd.service.2*\n",
    );
}

pub(crate) fn after_a_failure_the_old_cluster_serves_and_then_it_gets_tls(lab: &Lab) {
    let (cluster, plain) = plain_cluster(lab);
    cluster.assert_opens();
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
        .assert_prints("The old cluster serves again");
    cluster.await_health(&plain);
    cluster.await_writes();
    cluster.quorate(&["status", "prod"]).assert_exit(0);

    lab.run_on(N3, &format!("rm -r {drop_in}\n"));
    cluster.quorate(&ENABLE).assert_exit(0);
    assert_has_tls(&cluster, "");
    cluster.quorate(&ENABLE).assert_exit(0).assert_prints("already has TLS");
}

pub(crate) fn a_killed_run_is_rolled_back_and_passwords_survive(lab: &Lab) {
    let (mut cluster, plain) = plain_cluster(lab);
    let login = format!("--user 'root:{PASSWORD}'");
    cluster.etcdctl(&format!("{plain} user add root --new-user-password '{PASSWORD}'"));
    cluster.etcdctl(&format!("{plain} auth enable"));
    cluster.env = vec![("ETCDCTL_USER", format!("root:{PASSWORD}"))];
    cluster.import().assert_exit(0);

    let log = tempfile::NamedTempFile::new().expect("a file");
    let mut command = cluster.command(&ENABLE);
    command.stdout(Stdio::null()).stderr(log.reopen().expect("the file"));
    let mut child = command.spawn().expect("quorate starts");
    wait_until("the members have stopped", || {
        fs::read_to_string(log.path()).is_ok_and(|text| text.contains("4 of 5"))
    });
    // Another operator must not roll back a run that is still alive.
    let pid = rustix::process::Pid::from_child(&child);
    rustix::process::kill_process(pid, rustix::process::Signal::STOP).expect("a signal");
    let other = tempfile::tempdir().expect("a folder");
    let file = cluster.dir().join("cluster.toml").display().to_string();
    let mut second = cluster.command(&["enable-tls", &file, "--plain", "--confirm", "prod"]);
    let second = second.env("QUORATE_STATE", other.path()).output().expect("quorate starts");
    child.kill().and_then(|()| child.wait()).expect("its end");
    let message = String::from_utf8_lossy(&second.stderr);
    assert!(second.status.code() == Some(3) && message.contains("node-in-use"), "{message}");
    cluster
        .quorate(&["up", "prod", "--plain", "--yes"])
        .assert_exit(3)
        .assert_prints("The move to TLS is unfinished");
    cluster.quorate(&ENABLE).assert_exit(1).assert_prints("The old cluster serves again");
    cluster.await_health(&format!("{plain} {login}"));

    cluster.quorate(&ENABLE).assert_exit(0);
    assert_has_tls(&cluster, &login);
    assert!(
        !lab.try_run_on(N1, &format!("/srv/dist/etcdctl {plain} {login} get key\n"))
            .status
            .success()
    );
}
