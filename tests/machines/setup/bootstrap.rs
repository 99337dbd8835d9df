//! From nothing to a healthy cluster, and once more.

use std::{
    fs,
    process::Stdio,
    time::{Duration, Instant},
};

use quorate::logic::record::TaskOutcome;

use crate::{
    speed,
    support::{
        lab::{Lab, NODES, program},
        run::{RunOutput, task_outcomes},
    },
};

/// What a person must read at the end of a bootstrap: the table, and each proof by its name.
fn proved(ran: &RunOutput) {
    ran.assert_exit(0).assert_prints("| STATUS  |");
    for node in NODES {
        ran.assert_prints(&format!("| started | {node} | https://198.18."));
    }
    ran.assert_prints("leader icc-etcd-")
        .assert_prints("raft term ")
        .assert_prints("etcd 3.")
        .assert_prints("database ");
    ran.assert_prints("slowest response ").assert_prints("99% of disk writes within ");
    ran.assert_prints("member IDs: 5 of 5 as planned");
    ran.assert_prints("cluster ID: 5 of 5 as planned, ");
    ran.assert_prints("member lists: 5 of 5 complete");
    ran.assert_prints("linearizable reads: 5 of 5 succeeded");
    ran.assert_prints("connections: 20 of 20 work");
    ran.assert_prints("no restart during the check: 5 of 5");
    ran.assert_prints("test value: written through icc-etcd-1, read through icc-etcd-4");
    ran.assert_prints("practice is healthy");
}

/// The README's first command.
pub(crate) fn from_nothing_one_command_ends_with_the_table(lab: &Lab) {
    let ran = lab.practice(&["--plain", "--yes"]);
    proved(&ran);
    println!("from nothing to a healthy cluster: {:?}", ran.elapsed);
}

pub(crate) fn up_then_practice_ends_with_the_table(lab: &Lab) {
    let up = lab.practice(&["up", "--yes"]);
    up.assert_exit(0).assert_prints("icc-etcd-5  198.18.");
    let ran = lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    proved(&ran);
    println!("{}: machines {:?}, cluster {:?}", lab.release(), up.elapsed, ran.elapsed);
}

pub(crate) fn promise_2_probe_change_probe_a_second_run_changes_nothing(lab: &Lab) {
    let before = lab.fingerprints();
    let ran = lab.quorate(&["up", &lab.file(), "--json", "--yes"]);
    let tasks = task_outcomes(&ran.assert_exit(0).events());
    assert!(tasks.len() > lab.nodes().len() * 10, "{tasks:?}");
    for (task, outcome) in tasks {
        assert_eq!(outcome, TaskOutcome::Unchanged, "{task}");
    }
    assert_eq!(lab.fingerprints(), before);
}

pub(crate) fn promise_8_the_run_log_equals_the_json_output(lab: &Lab) {
    let ran = lab.quorate(&["up", &lab.file(), "--json", "--yes"]);
    let logs = fs::read_dir(lab.state().join("runs/practice")).expect("logs").flatten();
    let logs = logs.filter(|file| file.path().extension().is_some_and(|end| end == "ndjson"));
    let newest = logs.max_by_key(|log| log.metadata().and_then(|m| m.modified()).ok());
    let log = fs::read_to_string(newest.expect("a log").path()).expect("a log");
    assert_eq!(log, ran.assert_exit(0).stdout);
}

/// At most 1.5 s; on a computer that is busy with other things, a small multiple of what five
/// `ssh NODE true` at once take there and then.
pub(crate) fn a_second_run_is_quick(lab: &Lab) {
    let took = (0..3)
        .map(|_| {
            let ran = lab.quorate(&["up", &lab.file(), "--plain", "--quiet", "--yes"]);
            let began = Instant::now();
            ran.assert_exit(0);
            let all = NODES.map(|node| lab.ssh(node).arg("true").stdout(Stdio::null()).spawn());
            for child in all {
                assert!(child.expect("ssh").wait().expect("its end").success());
            }
            (ran.elapsed, began.elapsed())
        })
        .min();
    let (up, ssh) = took.expect("a measure");
    println!("up again: {up:?}, while five times ssh true takes {ssh:?}");
    speed::record_time("`up` again", up, Duration::from_millis(1_500).max(ssh * 4));
}

pub(crate) fn etcdctl_just_works_for_root_in_a_login_shell(lab: &Lab) {
    let table = lab.quorate(&["members", &lab.file()]);
    let table = table.assert_exit(0).stdout.trim();
    for node in lab.nodes() {
        let shell = lab.ssh(node).arg("bash -lc 'etcdctl member list -w table'").output();
        let shell = shell.expect("ssh");
        assert!(shell.status.success(), "{node}: {shell:?}");
        // quorate's own table is etcdctl's to the character.
        assert_eq!(String::from_utf8_lossy(&shell.stdout).trim(), table, "{node}");
    }
}

/// Once the image is there, no network is needed but the machines' own.
pub(crate) fn without_any_network_one_command_ends_with_the_table(lab: &Lab) {
    lab.practice(&["stop"]).assert_exit(0);
    let ran = lab.practice_offline();
    ran.assert_exit(0).assert_prints("healthy");
    assert_eq!(ran.stdout.matches("| started |").count(), 3, "{}", ran.stdout);
    let status = lab.practice(&["status"]);
    assert_eq!(status.stdout.matches("stopped").count(), 3, "{}", status.stdout);
}

pub(crate) fn a_setup_finishes_after_its_pipe_has_closed(lab: &Lab) {
    for line in ["up -y", "check"] {
        let script = format!(r#"set -o pipefail; "$0" {line} "$1" | head -n 1"#);
        let mut shell = lab.isolated_command();
        shell.args(["bash", "-c", &script]).arg(program()).arg(lab.file());
        let output = shell.output().expect("bash starts");
        assert!(output.status.success() && output.stderr.is_empty(), "{line}: {output:?}");
    }
}
