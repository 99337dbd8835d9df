//! Machines on the other side of an ocean.

use std::{fs, net::SocketAddr, time::Duration};

use crate::{
    shared::link::Link,
    speed,
    support::lab::{Lab, NODES},
};

/// How long a byte takes there and back.
const ROUND_TRIP: Duration = Duration::from_millis(100);
/// Logging in alone takes 11.
const ROUND_TRIPS: u32 = 32;

pub(crate) fn a_check_from_far_away_passes(lab: &Lab) {
    let check = |file: &str| {
        let ran = lab.quorate(&["check", file, "--plain"]);
        ran.assert_exit(0);
        ran.elapsed
    };
    speed::record_quickest("time added by the latency", ROUND_TRIP * ROUND_TRIPS, || {
        let near = check(&lab.file());
        let far = check(&far_away(lab));
        println!("check: {near:?}; with {ROUND_TRIP:?} to each machine and back: {far:?}");
        far.saturating_sub(near)
    });
}

/// The cluster file, with a slow link to each machine.
fn far_away(lab: &Lab) -> String {
    let read = |name: &str| fs::read_to_string(lab.dir().join(name)).expect("a file of the lab");
    let (mut cluster, known) = (read("cluster.toml"), read("known_hosts"));
    let mut known_there = String::new();
    for node in NODES {
        let address = lab.address(node);
        let there = SocketAddr::new(address.parse().expect("an address"), 22);
        let here = Link { delay: ROUND_TRIP / 2, ..Link::default() }.to(there);
        let (ip, port) = (here.ip(), here.port());
        let line = format!("address = \"{address}\"\n");
        let linked = format!("{line}ssh_host = \"{ip}\"\nssh_port = {port}\n");
        cluster = cluster.replace(&line, &linked);
        let key = known.lines().filter_map(|line| line.split_once(' '));
        let key = key.filter(|(names, _)| names.split(',').any(|name| name == address));
        known_there.extend(key.map(|(_, key)| format!("[{ip}]:{port} {key}\n")));
    }
    // Outside the practice machines' folder, the file would ask for the default backups.
    cluster.push_str("\n[backup]\nschedule = \"none\"\n");

    let dir = lab.state().join("far-away");
    fs::create_dir_all(&dir).expect("a folder");
    fs::write(dir.join("known_hosts"), known_there).expect("the keys");
    let known = lab.dir().join("known_hosts").display().to_string();
    let cluster = cluster.replace(&known, &dir.join("known_hosts").display().to_string());
    let file = dir.join("cluster.toml");
    fs::write(&file, cluster).expect("the cluster file");
    file.display().to_string()
}
