//! quorate's rules in firewalld and ufw.

use std::{
    net::{SocketAddr, TcpStream},
    time::Duration,
};

use crate::{
    setup::rocky::cluster_file,
    support::{
        firewall::await_firewalld,
        lab::Lab,
        releases::VERSION,
        scenario::{N1, N2, N3, Scenario},
    },
};

/// Whether this computer can connect to a node's port.
pub(super) fn is_open(lab: &Lab, node: &str, port: u16) -> bool {
    let address = SocketAddr::new(lab.address(node).parse().expect("an address"), port);
    TcpStream::connect_timeout(&address, Duration::from_secs(2)).is_ok()
}

pub(crate) fn ufw_follows_the_members_and_keeps_other_rules(lab: &Lab) {
    // The first rule matches the same source and ports as one of quorate's.
    let users_rule = format!("ufw allow proto tcp from {} to any port 2379:2380", lab.address(N1));
    lab.run_on_all(&format!("{users_rule} && ufw allow 22/tcp && ufw --force enable\n"));
    let rules = || lab.run_on_all("ufw status\n");
    let before = rules();
    let mut cluster = Scenario::file_only(lab, 3);
    let up = cluster.run(&["up"]);
    up.assert_exit(0).assert_prints("opens etcd's ports in ufw, but only for the members");
    cluster.run(&["check"]).assert_healthy();
    cluster.run(&["status"]).assert_exit(0);
    assert!(!is_open(lab, N1, 2379));

    let mut older = cluster.copy();
    cluster.firewall_clients = Some(vec![lab.own_address()]);
    cluster.run(&["check"]).assert_exit(4).assert_prints("does not admit");
    let opens = format!("opens 2379 to {}", lab.own_address());
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints(&opens);
    lab.run_on_all("ufw reload\n");
    assert!(is_open(lab, N1, 2379) && !is_open(lab, N1, 2380));
    older.firewall_clients = Some(Vec::new());
    older.refuses(&["up"]).assert_prints("--accept-older-file");

    let client = cluster.client();
    cluster.nodes = vec![N1, N2];
    let closes = format!("closes 2379 and 2380 to {}", lab.address(N3));
    cluster.run(&["up", "--remove", N3]).assert_exit(0).assert_prints(&closes);
    cluster.assert_healthy(client);
    assert!(!rules()[N1].contains(&lab.address(N3)), "{:?}", rules());

    cluster.nodes = vec![N1, N2, N3];
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["reset", "--confirm", "practice"]).assert_exit(0);
    assert_eq!(rules(), before);
}

pub(crate) fn a_firewall_that_was_opened_by_hand_gets_no_rules_until_it_blocks(lab: &Lab) {
    let mut cluster = cluster_file(lab, VERSION);
    cluster.firewall_clients = None;
    lab.run_on_all("firewall-cmd --add-service etcd-client --add-service etcd-server\n");
    let rules =
        || lab.run_on_all("firewall-cmd --list-all-zones | grep -c 'priority=\"2379\"' || :\n");
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["restart"]).assert_exit(0);
    cluster.run(&["check"]).assert_healthy();
    assert!(rules().values().all(|count| count == "0"), "{:?}", rules());

    // The services were not permanent. On one node, the members' subnet has a zone of its own.
    lab.run_on_all("systemctl stop etcd; firewall-cmd --reload\n");
    let zone = format!("--zone internal --add-source {}/24", lab.subnet());
    lab.run_on(N2, &format!("firewall-cmd {zone} && firewall-cmd --permanent {zone}\n"));
    lab.run_on_all("systemctl start --no-block etcd\n");
    cluster.run(&["up"]).assert_exit(0).assert_prints("Open the firewall of");
    assert_eq!(rules().into_values().collect::<Vec<_>>(), ["3", "6", "3"]);

    // A firewall that is off stays off, and still loses quorate's rules.
    lab.run_on(N3, "systemctl stop firewalld\n");
    cluster.run(&["check"]).assert_healthy();
    cluster.run(&["reset", "--confirm", "practice"]).assert_exit(0);
    lab.run_on(N3, "! systemctl is-active firewalld && systemctl start firewalld\n");
    await_firewalld(lab, N3);
    assert!(rules().values().all(|count| count == "0"), "{:?}", rules());
}
