//! The clusters of the popular installers open, and keep every way to connect through a takeover.

use std::fs;

use quorate::runtime::ssh::https::Request;

use crate::{
    shared::session::Session,
    support::{
        foreign::{AS_CLIENT, Foreign, PASSWORD, http_get},
        lab::Lab,
        releases::{PREVIOUS, VERSION},
        scenario::{N1, Scenario},
    },
};

fn read_at(url: &str, flags: &str) -> String {
    format!("/srv/dist/etcdctl --endpoints {url} {flags} get key")
}

/// Whether the JSON gateway of each member answers the request, for a certificate with a common name.
fn gateway_answers(lab: &Lab, path: &str, body: &str) -> Vec<bool> {
    let cluster = Scenario::file_only(lab, 3);
    let request =
        Request { method: "POST", path: format!("/v3/{path}"), body: Some(body.to_owned()) };
    cluster.nodes.iter().map(|node| cluster.send(node, &request).is_some()).collect()
}

fn assert_taken_over(cluster: &Foreign<'_>, flags: &str, ways_in: &[String]) {
    let flags = format!("{} {flags}", cluster.endpoints("https", 2379));
    cluster.start_writing(&flags);
    cluster.assert_ways_in(ways_in);
    cluster.assert_opens();
    cluster.take_over();
    cluster.await_writes();
    cluster.assert_no_write_is_lost(&flags);
    cluster.assert_ways_in(ways_in);
}

pub(crate) fn kubespray(lab: &Lab) {
    let cluster = Foreign::start(lab, VERSION, "", include_str!("layouts/kubespray.sh"));
    let ways_in = [
        read_at("https://$ip:2379", AS_CLIENT),
        "export $(grep ^ETCDCTL /etc/etcd.env); /usr/local/bin/etcdctl get key".to_owned(),
        http_get("$ip", 2381, "/metrics"),
        http_get("127.0.0.1", 2381, "/health"),
    ];
    assert_taken_over(&cluster, AS_CLIENT, &ways_in);
    assert_eq!(gateway_answers(lab, "kv/range", r#"{"key":"aw=="}"#), [true; 3]);
}

pub(crate) fn autobase(lab: &Lab) {
    let cluster =
        Foreign::start(lab, PREVIOUS, "scheme=https", include_str!("layouts/autobase.sh"));
    let server_flags = "--cacert /etc/etcd/tls/ca.crt --cert /etc/etcd/tls/server.crt --key /etc/etcd/tls/server.key";
    assert_taken_over(&cluster, AS_CLIENT, &[read_at("https://127.0.0.1:2379", server_flags)]);
    assert_eq!(gateway_answers(lab, "kv/range", r#"{"key":"aw=="}"#), [true; 3]);
}

pub(crate) fn pigsty_with_its_password(lab: &Lab) {
    let mut cluster = Foreign::start(lab, VERSION, "", include_str!("layouts/pigsty.sh"));
    let flags = format!("{} {AS_CLIENT}", cluster.endpoints("https", 2379));
    cluster.await_health(&flags);
    cluster.etcdctl(&format!("{flags} user add root --new-user-password '{PASSWORD}'"));
    cluster.etcdctl(&format!("{flags} auth enable"));
    let body = format!(r#"{{"name":"root","password":"{PASSWORD}"}}"#);
    assert_eq!(gateway_answers(lab, "auth/authenticate", &body), [true; 3]);

    cluster
        .import()
        .assert_exit(3)
        .assert_prints("authentication is on")
        .assert_prints("ETCDCTL_USER");
    cluster.env = vec![("ETCDCTL_USER", "root:wrong".to_owned())];
    cluster.import().assert_exit(3).assert_prints("rejects the user or password");
    cluster.env =
        vec![("ETCDCTL_USER", "root".to_owned()), ("ETCDCTL_PASSWORD", PASSWORD.to_owned())];
    // The test's own clients take the password from a file, so any command line with it is quorate's.
    let with_password = "ETCDCTL_USER=root:$(cat /etc/etcd/etcd.pass) /srv/dist/etcdctl \"$@\"";
    lab.run_on_all(&format!(
        "cd /srv/dist; mv etcdctl real; printf '#!/bin/sh\\n%s\\n' '{}' >etcdctl; chmod +x etcdctl\n\
         (until [ -e /srv/stop ]; do grep -laFf /etc/etcd/etcd.pass /proc/[0-9]*/cmdline >>/srv/leaks; \
         sleep 0.05; done) </dev/null >/dev/null 2>&1 &\n",
        with_password.replace("/etcdctl", "/real")
    ));
    let ways_in = [
        read_at("https://127.0.0.1:2379", AS_CLIENT),
        "bash -lc 'etcdctl put key value'".to_owned(),
    ];
    assert_taken_over(&cluster, AS_CLIENT, &ways_in);
    assert_eq!(gateway_answers(lab, "auth/authenticate", &body), [true; 3]);
    cluster.quorate(&["restart", "prod", "--plain", "--yes"]).assert_exit(0);
    assert_eq!(gateway_answers(lab, "auth/authenticate", &body), [true; 3]);
    lab.run_on_all("touch /srv/stop; ! grep . /srv/leaks\n");

    let file = cluster.dir().join("cluster.toml");
    let text = fs::read_to_string(&file).expect("the file");
    fs::write(&file, text.replace("schedule = \"none\"", "schedule = \"daily\"")).expect("a file");
    cluster.quorate(&["plan", "prod", "--live"]).assert_exit(3).assert_prints("cannot log in");
    fs::write(&file, text).expect("a file");
    cluster.env.clear();
    for command in ["status", "check", "backup"] {
        let run = cluster.quorate(&[command, "prod", "--plain"]);
        run.assert_prints("authentication is on");
        assert!(run.code != 0 && !run.output().contains("is down"), "{}", run.output());
    }
    let mut session = Session::open(lab, &["status", "prod"], (80, 24));
    session.answer("User (Enter for root)", "\r");
    session.wait_for("Password for root");
    session.wait_for_silence();
    session.press(&format!("{PASSWORD}\r"));
    session.wait_for("✓ prod");
    assert!(!session.raw_text().contains(PASSWORD));
    cluster.assert_password_is_not_stored();
}

pub(crate) fn etcds_sample_file_with_a_log_file(lab: &Lab) {
    let layout = include_str!("layouts/sample_yaml.sh");
    let cluster = Foreign::start(lab, VERSION, "data_dir=/srv/etcd/data", layout);
    let ways_in = [read_at("https://$ip:2379", AS_CLIENT), read_at("http://127.0.0.1:2379", "")];
    assert_taken_over(&cluster, AS_CLIENT, &ways_in);
    let text = fs::read_to_string(cluster.dir().join("cluster.toml")).expect("the file");
    assert!(text.contains("pre-vote = true") && !text.contains("proxy"), "{text}");
    // As logrotate does.
    lab.run_on(N1, "rm /var/log/etcd.log; systemctl restart etcd; grep -q . /var/log/etcd.log\n");
}

pub(crate) fn debians_package_with_its_own_settings_in_the_wizard(lab: &Lab) {
    let cluster = Foreign::start(lab, PREVIOUS, "", include_str!("layouts/debian.sh"));
    let flags = format!("{} {AS_CLIENT}", cluster.endpoints("https", 2379));
    cluster.start_writing(&flags);
    cluster.assert_opens();
    let mut session = Session::open(lab, &[], (80, 24));
    session.wait_for("3 of 3 up");
    session.answer("▸ prod", "\r");
    session.wait_longer("▸ Take over", 12);
    session.press("\r");
    session.wait_longer("▸ Run all steps", 12);
    session.press("\r");
    session.answer("Change these machines now?", "\x1b[B\r");
    session.wait_longer("Your cluster is up.", 24);
    session.press("q");
    session.wait_for_exit();
    let pids = cluster.pids();
    cluster.quorate(&["up", "prod", "--plain", "--yes"]).assert_exit(0);
    assert_eq!(cluster.pids(), pids);
    cluster.await_writes();
    cluster.assert_no_write_is_lost(&flags);
    cluster.assert_ways_in(&[read_at("https://127.0.0.1:2379", AS_CLIENT)]);
}

pub(crate) fn kubeadms_pod_opens_and_is_refused_before_any_change(lab: &Lab) {
    let cluster =
        Foreign::start(lab, VERSION, "data=/srv/pod-data", include_str!("layouts/kubeadm.sh"));
    cluster.await_health(&format!("{} {AS_CLIENT}", cluster.endpoints("https", 2379)));
    cluster.assert_opens();
    let before = (cluster.pids(), lab.fingerprints());
    cluster.quorate(&["up", "prod", "--plain", "--yes"]).assert_exit(3).assert_prints("static pod");
    assert_eq!((cluster.pids(), lab.fingerprints()), before);
}
