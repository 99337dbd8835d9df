//! Nodes without apt, on stand-ins for Rocky Linux.

use std::net::Ipv4Addr;

use crate::support::{
    backup::Backup,
    firewall::await_firewalld,
    lab::Lab,
    mirror::mirror,
    releases::{PREVIOUS, VERSION, releases},
    scenario::{N1, N2, N3, Scenario},
};

const FIREWALLD: &str = "firewall-cmd --list-all; firewall-cmd --permanent --list-all\n";

/// A cluster file that logs in as a user with sudo, and lets this computer through the firewall.
pub(crate) fn cluster_file<'a>(lab: &'a Lab, version: &'static str) -> Scenario<'a> {
    lab.run_on_all("cp -r /root/.ssh /home/rocky && chown -R rocky /home/rocky/.ssh\n");
    for node in lab.nodes() {
        await_firewalld(lab, node);
    }
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.version, cluster.ssh_user) = (Some(version), "rocky");
    cluster.firewall_clients = Some(vec![lab.own_address()]);
    cluster
}

pub(crate) fn a_clusters_whole_life_needs_no_tool_of_debians(lab: &Lab) {
    let mut cluster = cluster_file(lab, PREVIOUS);
    // A reload would drop this rule.
    lab.run_on(N1, "firewall-cmd --add-port 8080/tcp\n");
    let firewalls = lab.run_on_all(FIREWALLD);
    cluster.mirror = Some(mirror(lab.own_address(), releases()));
    cluster.nodes = vec![N1, N2];
    cluster.backup = Some("schedule = 'yearly'".to_owned());
    cluster.run(&["up"]).assert_exit(0).assert_prints("Rocky 9.6");
    let key = lab.run_on(N1, "runuser -u rocky -- sudo -i etcdctl put key value\n");
    assert_eq!(key, "OK");

    lab.run_on(N2, "firewall-cmd --reload\n");
    (cluster.nodes, cluster.version) = (vec![N1, N2, N3], Some(VERSION));
    let opens = format!("opens 2379 and 2380 to {}", lab.address(N3));
    cluster.run(&["up"]).assert_exit(0).assert_prints(&opens);
    cluster.assert_version(VERSION);
    let relabeled = lab.run_on(N1, "cat /var/log/relabeled\n");
    for path in [&format!("/opt/etcd/{VERSION}"), "/opt/etcd/current", "/etc/default/etcd"] {
        assert!(relabeled.lines().any(|line| line == path), "{path}: {relabeled}");
    }

    let scheduled = lab.run_on(N3, "systemctl start quorate-backup && ls /var/backups/etcd\n");
    assert!(scheduled.contains("_scheduled.db"), "{scheduled}");
    let backup = Backup::take(&cluster, &["--rehearse"]);
    cluster.run(&backup.restore_command()).assert_exit(0);
    backup.assert_restored(&cluster);

    lab.run_on(N3, "chmod 700 /etc/etcd; systemctl stop etcd; ! systemctl start etcd\n");
    cluster.run(&["check"]).assert_exit(1).assert_prints("its user has no access to /etc/etcd");

    cluster.run(&["reset", "--packages", "--confirm", "practice"]).assert_exit(0);
    assert_eq!(lab.run_on_all(FIREWALLD), firewalls);
    for (node, not_found) in lab.run_on_all("sort -u /var/log/not-found\n") {
        assert_eq!(not_found, "", "{node}");
    }
}

pub(crate) fn a_node_that_cannot_download_gets_the_release_from_this_computer(lab: &Lab) {
    let mut cluster = cluster_file(lab, VERSION);
    cluster.version = None;
    cluster
        .refuses(&["up"])
        .assert_prints("runs Rocky 9.6 without apt")
        .assert_prints("version = ");

    cluster.version = Some(VERSION);
    lab.run_on(N2, "mv /usr/bin/tar /root; rm /usr/bin/curl\n");
    let missing = mirror(Ipv4Addr::LOCALHOST.into(), lab.state().to_owned());
    cluster.mirror = Some(missing);
    let refusal = cluster.refuses(&["up"]);
    refusal.assert_prints("icc-etcd-2 lacks tar").assert_prints("on this computer: curl: (22)");

    // On a node, this address is the node's own.
    cluster.mirror = Some(mirror(Ipv4Addr::LOCALHOST.into(), releases()));
    lab.run_on(N2, "mv /root/tar /usr/bin\n");
    let up = cluster.run(&["up"]);
    up.assert_exit(0).assert_prints("so this computer uploads it");
    up.assert_prints("neither curl nor wget is installed");
    cluster.assert_version(VERSION);

    // A stopped member's backup compares its copy with the database.
    cluster.on(&cluster.nodes, "systemctl stop etcd\n");
    lab.quorate(&["backup", cluster.save()]).assert_exit(0);
    assert_eq!(lab.run_on(N1, "cat /var/log/not-found\n"), "");
}
