//! "Agree" includes the data.

use std::{
    fs,
    io::{Seek, Write},
    process::Command,
    thread,
};

use quorate::runtime::ssh::https::Request;
use serde_json::Value;

use crate::support::{
    lab::{Lab, wait_until},
    scenario::{N1, N2, N3, Scenario},
};

const REJOIN: &str = "quorate up practice --move-aside icc-etcd-3";

pub(crate) fn promise_9_a_member_with_other_data_is_named_and_joins_again(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let rejoin = || cluster.run_sparing(&[N1, N2], &["up", "--move-aside", N3]);
    let check = cluster.run(&["check"]).output();
    assert!(!check.contains("could not be compared"), "{check}");
    cluster.run_sparing(&cluster.nodes, &["up", "--move-aside", N3]).assert_exit(0);

    lab.run_on(
        N3,
        "set -e; etcdctl put k AAAA1000; systemctl stop etcd\n\
         sed -i s/AAAA1000/AAAA9000/g /var/lib/etcd/member/snap/db; systemctl start etcd\n",
    );
    cluster.await_serving(&cluster.nodes);
    for command in ["check", "up"] {
        let run = cluster.run_sparing(&cluster.nodes, &[command]);
        run.assert_exit(1).assert_prints("The data of icc-etcd-3 differs").assert_prints(REJOIN);
    }
    cluster.refuses(&["up", "--move-aside", N1]).assert_prints(REJOIN);
    rejoin().assert_exit(0);
    assert_eq!(lab.run_on(N3, "etcdctl get k --print-value-only\n"), "AAAA1000");
    lab.run_on(N3, "grep -q AAAA9000 /var/lib/etcd.2*/member/snap/db\n");

    // A snapshot that is restored on one node becomes a cluster of its own.
    lab.run_on(
        N3,
        "set -e; etcdctl snapshot save /srv/db; systemctl stop etcd\n\
         etcdctl snapshot restore /srv/db --data-dir /srv/new; rm -r /var/lib/etcd/member\n\
         mv /srv/new/member /var/lib/etcd; chown -R etcd: /var/lib/etcd; systemctl start etcd\n",
    );
    cluster.await_serving(&cluster.nodes);
    cluster.run(&["status"]).assert_exit(4).assert_prints("icc-etcd-3 runs a separate cluster");
    let check = cluster.run(&["check"]);
    check.assert_exit(1).assert_prints(REJOIN);
    assert_eq!(
        check.stdout.matches("    to fix ").count(),
        1 + load_warnings(&check.stdout),
        "{}",
        check.stdout
    );
    rejoin().assert_exit(0);
    cluster.assert_hashes_agree();
    cluster.assert_healthy(client);
}

/// Two members return to a copy of their data, as after a VM snapshot.
pub(crate) fn a_member_with_writes_that_the_others_lost_can_be_the_one_to_keep(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    // A leader that stops in order hands over, which begins a new term.
    let (start, crash) =
        ("systemctl start etcd\n", "systemctl kill -s KILL etcd; systemctl stop etcd\n");
    let term = || cluster.status(N1)["raftTerm"].as_str().and_then(|term| term.parse::<u64>().ok());
    let next_term = term().expect("a term") + 1;
    cluster.on(&cluster.nodes, &format!("{crash}cp -a /var/lib/etcd/member /srv\n"));
    // Raft takes the two histories for one only if both are in the same term. A split vote skips one.
    let go_back = |nodes: &[&'static str]| {
        wait_until("the first election succeeds", || {
            cluster.on(
                nodes,
                &format!("{crash}rm -r /var/lib/etcd/member; cp -a /srv/member /var/lib/etcd\n"),
            );
            cluster.on(nodes, start);
            term() == Some(next_term)
        });
    };
    go_back(&cluster.nodes);
    lab.run_on(N3, &format!("for n in $(seq 10); do etcdctl put only/$n v; done\n{crash}"));
    go_back(&[N1, N2]);
    // The log outgrows that of the third member, but the revision does not.
    lab.run_on(N1, "etcdctl put other v; for n in $(seq 30); do etcdctl lease grant 600; done\n");
    lab.run_on(N3, start);
    cluster.await_serving(&cluster.nodes);

    for command in ["check", "up"] {
        let run = cluster.run_sparing(&cluster.nodes, &[command]);
        run.assert_prints("has more revisions").assert_prints("quorate restore FILE practice");
        assert!(!run.output().contains("--move-aside"), "{}", run.output());
    }
    lab.run_on(N3, "etcdctl snapshot save $(hostname).db\n");
    let file = lab.state().join("kept.db");
    fs::write(&file, lab.try_run_on(N3, "cat $(hostname).db\n").stdout).expect("a copy");
    cluster.run(&["restore", &file.display().to_string(), "--confirm", "practice"]).assert_exit(0);
    assert_eq!(lab.run_on(N1, "etcdctl get only/10 --print-value-only\n"), "v");
    cluster.assert_hashes_agree();
}

/// Machines that share a disk and two cores can get these warnings at any time.
fn load_warnings(output: &str) -> usize {
    ["writes to the log takes longer than", "is short of CPU time", "waited over a second for one"]
        .iter()
        .map(|warning| output.matches(warning).count())
        .sum()
}

pub(crate) fn a_nearly_full_database_is_a_warning_and_a_metric(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.settings = "quota-backend-bytes = 16777216";
    cluster.run(&["up"]).assert_exit(0);
    wait_until("the database is nearly full", || {
        lab.run_on(N1, "for n in 1 2 3; do head -c 300000 /dev/zero | etcdctl put k; done\n");
        cluster.run(&["status"]).code == 4
    });
    for command in ["status", "check"] {
        let run = cluster.run(&[command]);
        run.assert_exit(4).assert_prints("% of its quota");
        run.assert_prints("quorate defrag practice --compact");
    }
    let metrics = cluster.run(&["status", "--prometheus"]);
    metrics.assert_exit(0).assert_prints("quorate_failures_tolerated{cluster=\"practice\"} 1\n");
    metrics.assert_prints("_quota_bytes{cluster=\"practice\",member=\"icc-etcd-3\"} 16777216\n");
    assert_promtool_accepts(&metrics.stdout);

    cluster.run(&["defrag", "--compact"]).assert_exit(0);
    cluster.run(&["status"]).assert_exit(0);
}

pub(crate) fn a_backup_over_the_quota_is_refused_before_any_member_stops(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    lab.run_on(N1, "for n in $(seq 34); do head -c 500000 /dev/zero | etcdctl put k$n; done\n");
    let backup = lab.quorate(&["backup", cluster.save(), "--json"]);
    let backup: Value = serde_json::from_str(&backup.assert_exit(0).stdout).expect("JSON");
    let path = backup["backup"]["path"].as_str().expect("a path");
    let restore = ["restore", path, "--confirm", "practice"];
    cluster.settings = "quota-backend-bytes = 16777216";
    let refusal = cluster.refuses(&restore);
    cluster.settings = "quota-backend-bytes = 67108864";
    refusal.assert_prints("16777216").assert_prints(cluster.settings);
    cluster.run(&restore).assert_exit(0);
}

fn assert_promtool_accepts(metrics: &str) {
    let mut input = tempfile::tempfile().expect("a file");
    input.write_all(metrics.as_bytes()).and_then(|()| input.rewind()).expect("the metrics");
    let mut promtool = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/promtool"));
    let output = promtool.args(["check", "metrics"]).stdin(input).output().expect("promtool");
    assert!(output.status.success(), "{output:?}");
}

/// Overwrites one key 10,000 times, over twenty connections.
fn write_long_history(cluster: &Scenario<'_>) {
    let (path, body) = ("/v3/kv/put".to_owned(), r#"{"key":"aw==","value":"dg=="}"#.to_owned());
    let (put, leader) = (&Request { method: "POST", path, body: Some(body) }, cluster.leader());
    thread::scope(|scope| {
        for mut connection in (0..20).map(|_| cluster.connect(leader).expect("a connection")) {
            scope.spawn(move || {
                (0..500).for_each(|_| assert_eq!(connection.send(put).expect("a put").status, 200));
            });
        }
    });
}

pub(crate) fn a_long_history_that_was_never_compacted_is_noted(lab: &Lab) {
    const LINE: &str = "auto-compaction-retention = \"1\"";
    let mut cluster = Scenario::prepared(lab);
    let assert_silent = |cluster: &Scenario<'_>| {
        let output = cluster.run(&["check"]).assert_exit(0).output();
        assert!(!output.contains("never compacted"), "{output}");
    };
    assert_silent(&cluster);
    write_long_history(&cluster);
    cluster.run(&["check"]).assert_exit(0).assert_prints("was never compacted").assert_prints(LINE);
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");

    // The first automatic compaction is an hour away.
    cluster.settings = LINE;
    cluster.run(&["up"]).assert_exit(0);
    assert_silent(&cluster);

    // A client compacts, as Kubernetes does.
    lab.run_on(N1, "etcdctl compact --physical 100\n");
    cluster.settings = "";
    cluster.run(&["up"]).assert_exit(0);
    assert_silent(&cluster);
}
