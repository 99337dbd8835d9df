//! A download server that fails, or is slow.

use std::net::Ipv4Addr;

use crate::support::{
    application::install_packages_on,
    lab::Lab,
    mirror::{Reply, bad_mirror},
    releases::{VERSION, releases},
    scenario::{N2, N3, Scenario},
};

pub(crate) fn each_downloader_tries_again(lab: &Lab) {
    for (node, downloader) in [(N2, "curl"), (N3, "wget")] {
        lab.run_on(node, "dpkg -r --force-depends curl wget\n");
        install_packages_on(lab, node, &[downloader]);
        lab.run_on(node, "rm /usr/lib/apt/apt-helper\n");
    }
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.version = Some(VERSION);
    cluster.mirror = Some(bad_mirror(lab.own_address(), releases(), |_| Reply::Unavailable));
    cluster.refuses(&["up"]).assert_prints("The server or the connection has failed");

    // Preflight makes the first requests. The download then begins with the checksums, and repeats
    // only the request that has failed.
    cluster.mirror = Some(bad_mirror(lab.own_address(), releases(), |earlier| match earlier {
        0 | 3 => Reply::Unavailable,
        4 => Reply::Broken,
        5.. => Reply::Slow(8),
        _ => Reply::Whole,
    }));
    let up = cluster.run(&["up"]);
    let output = up.assert_exit(0).output();
    assert!(!output.contains("this computer uploads it"), "{output}");
    for node in [N2, N3] {
        let count =
            |text| output.lines().filter(|line| line.contains(node) && line.contains(text)).count();
        assert!(count("trying again") == 2 && count("downloading etcd: ") > 0, "{output}");
    }
}

pub(crate) fn a_slow_download_on_this_computer_keeps_the_lock(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 1);
    cluster.version = Some(VERSION);
    // On a node, this address is the node's own.
    cluster.mirror =
        Some(bad_mirror(Ipv4Addr::LOCALHOST.into(), releases(), |earlier| match earlier {
            0 => Reply::Unavailable,
            2 => Reply::Broken,
            _ => Reply::Slow(75),
        }));
    let up = cluster.run(&["up"]);
    let output = up.assert_exit(0).assert_prints("this computer is downloading etcd: ").output();
    assert!(!output.contains("lost the connection"), "{output}");
}
