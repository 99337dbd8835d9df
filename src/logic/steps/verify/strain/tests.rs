//! The lines and pressures were recorded from etcd 3.4 under a CPU quota, and under a disk limit.

use super::*;

const CALM: &str = "uptime 900\ncpu avg10=0.18 avg60=0.31 avg300=0.11 total=777485\n";
const STARVED: &str = "uptime 900\ncpu avg10=43.33 avg60=22.87 avg300=5.33 total=17513099\n";
const STARVED_EARLIER: &str = "uptime 900\ncpu avg10=0.00 avg60=2.00 avg300=3.10 total=17513099\n";
const SLOW_SYNC: &str = "log 9 sync duration of 2.998304896s, expected less than 1s\n";
const TIMEOUT_TO_N2: &str = "log 20 failed to read 4f21a9efa6dd48ec on stream Message \
                             (read tcp 10.0.0.1:50634->10.0.0.2:2380: i/o timeout)\n";

/// The IDs of the findings for two members, with n1's metrics.
fn diagnose(outputs: [&str; 2], metrics: &str) -> Vec<String> {
    let names: [MemberName; 2] = ["n1", "n2"].map(|name| name.parse().unwrap());
    let nodes = outputs.map(|output| NodeOverload::parse(output).unwrap());
    let metrics = OverloadMetrics::parse(metrics);
    let members = [1_u8, 2].map(|n| InspectedMember {
        name: &names[usize::from(n) - 1],
        ip: [10, 0, 0, n].into(),
        id: Some(MemberId(n.into())),
        node: &nodes[usize::from(n) - 1],
        metrics: (n == 1).then_some(&metrics),
    });
    let found = machine_findings(&members).into_iter().chain(network_finding(&members));
    found.map(|found| found.finding().id).collect()
}

#[test]
fn the_kernel_decides_what_the_log_lines_mean() {
    let complains = &format!("{CALM}{TIMEOUT_TO_N2}");
    let waits_for_disk = "io avg10=90.00 avg60=30.00 avg300=7.00 total=1\n";
    let cases: [(&str, String, &[&str]); 10] = [
        (CALM, CALM.to_owned(), &[]),
        (complains, CALM.to_owned(), &["slow-network"]),
        (complains, format!("{STARVED}{SLOW_SYNC}"), &["starved-cpu"]),
        (complains, STARVED.to_owned(), &["starved-cpu"]),
        (CALM, STARVED.to_owned(), &[]),
        (complains, format!("{CALM}{SLOW_SYNC}"), &["disk-stalls"]),
        (CALM, format!("{STARVED_EARLIER}{waits_for_disk}{SLOW_SYNC}"), &["disk-stalls"]),
        (CALM, format!("{STARVED_EARLIER}{SLOW_SYNC}"), &["slow-machine"]),
        (CALM, format!("uptime 900\n{SLOW_SYNC}"), &["slow-machine"]),
        // n2 was off when the connection timed out.
        (complains, "uptime 15\n".to_owned(), &[]),
    ];
    for (first, second, expected) in cases {
        assert_eq!(diagnose([first, &second], ""), expected, "{first}---\n{second}");
    }
    assert_eq!(NodeOverload::parse(""), None);
}

#[test]
fn a_network_is_slow_if_most_round_trips_are() {
    let metrics = |fast: u32| {
        let name = "etcd_network_peer_round_trip_time_seconds";
        format!(
            "{name}_bucket{{To=\"2\",le=\"0.2048\"}} {fast}\n{name}_bucket{{To=\"2\",le=\"+Inf\"}} 10\n\
             {name}_count{{To=\"2\"}} 10\n"
        )
    };
    assert_eq!(diagnose([CALM, CALM], &metrics(4)), ["slow-network"]);
    assert!(OverloadMetrics::parse(&metrics(4)).show_overload(0));
    assert_eq!(diagnose([CALM, CALM], &metrics(5)), [""; 0]);
    assert!(!OverloadMetrics::parse(&metrics(5)).show_overload(0));
}

#[test]
fn old_incidents_cost_no_login() {
    let metrics = OverloadMetrics::parse(
        "etcd_server_leader_changes_seen_total 3\nprocess_start_time_seconds 1.0e+03\n",
    );
    assert!(metrics.show_overload(1000 + 7199));
    assert!(!metrics.show_overload(1000 + 7200));
}
