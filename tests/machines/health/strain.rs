//! A slow disk, a starved CPU and a bad network cause the same timeouts, but get different findings.

use crate::support::{
    disk::Disks,
    firewall::Firewall,
    lab::{Lab, wait_until},
    scenario::Scenario,
};

const CPU: &str = "is short of CPU time";
const DISK: &str = "etcd has lately waited over a second";
const NETWORK: &str = "has lately lost or delayed packets";

/// Leaves etcd only the idle time of one CPU, and keeps that CPU busy.
const STARVE: &str = "set -e; pid=$(pgrep -x etcd); cpu=$(taskset -cp $pid | sed 's/.*[ ,-]//')\n\
    taskset -acp $cpu $pid; chrt --all-tasks --idle -p 0 $pid\n\
    [ ! -e /proc/$pid/autogroup ] || echo 19 >/proc/$pid/autogroup\n\
    systemd-run -u busy -p CPUWeight=10000 taskset -c $cpu sh -c 'while :; do :; done'\n";

/// Asserts that `status` and `check` name the cause on `node`, and neither of the other two.
#[track_caller]
fn assert_named(cluster: &Scenario<'_>, node: &str, cause: &str) {
    for command in ["status", "check"] {
        let output = cluster.run(&[command]).output();
        let names = |cause| output.lines().any(|line| line.contains(cause) && line.contains(node));
        assert_eq!(
            [CPU, DISK, NETWORK].map(names),
            [CPU, DISK, NETWORK].map(|c| c == cause),
            "{output}"
        );
    }
}

fn has_logged(lab: &Lab, node: &str, pattern: &str) -> bool {
    lab.try_run_on(node, &format!("journalctl -b -u etcd | grep -qE '{pattern}'\n"))
        .status
        .success()
}

pub(crate) fn a_bad_network_and_a_starved_cpu_are_told_apart(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let node = cluster.others(cluster.leader())[0];
    let rules =
        cluster.others(node).into_iter().map(|n| format!("ip saddr {} drop", lab.address(n)));
    let rules: Vec<_> = rules.collect();
    let firewall = Firewall::new(lab, node, &rules.iter().map(String::as_str).collect::<Vec<_>>());
    wait_until("status names the network", || cluster.run(&["status"]).output().contains(NETWORK));
    drop(firewall);
    wait_until("the member is back", || cluster.run(&["check"]).code == 0);
    assert_named(&cluster, node, NETWORK);

    lab.run_on(node, STARVE);
    wait_until("status names the CPU", || cluster.run(&["status"]).output().contains(CPU));
    assert_named(&cluster, node, CPU);
}

pub(crate) fn a_slow_disk_is_named(lab: &Lab) {
    let disks = Disks::install(lab);
    let cluster = Scenario::prepared(lab);
    wait_until("the cluster is healthy", || cluster.run(&["status"]).code == 0);
    let leader = cluster.leader();
    let node = cluster.others(leader)[0];
    let status = disks.while_hanging(&[node], || {
        cluster.post(leader, "kv/put", r#"{"key":"aw=="}"#).expect("a write");
        cluster.run(&["status"])
    });
    status.assert_exit(4);
    wait_until("etcd logs the wait", || has_logged(lab, node, "slow fdatasync|sync duration"));
    assert_named(&cluster, node, DISK);
}
