//! A cluster opens if its etcd runs, and what cannot work is named with its real cause.

use std::fs;

use quorate::pki::{Authority, Subject};

use crate::{
    shared::session::Session,
    support::{
        firewall::Firewall,
        foreign::{AS_CLIENT, Foreign},
        lab::Lab,
        releases::{PREVIOUS, VERSION},
        scenario::{N1, Scenario},
    },
};

pub(crate) fn without_tls_with_names_other_ports_and_a_start_script(lab: &Lab) {
    let cluster = Foreign::start(lab, VERSION, "", include_str!("layouts/script_and_ports.sh"));
    cluster.await_health(&cluster.endpoints("http", 4001));
    cluster.assert_opens();
    cluster
        .quorate(&["check", "prod", "--plain", "-v"])
        .assert_prints("linearizable reads: 3 of 3");
    for command in ["status", "check"] {
        cluster.quorate(&[command, "prod", "--plain"]).assert_prints("can read and write");
    }
    cluster
        .quorate(&["connect", "patroni", "prod"])
        .assert_exit(3)
        .assert_prints("enable-tls prod");
    let mut session = Session::open(lab, &[], (80, 24));
    session.wait_for("3 of 3 up");
    session.answer("▸ prod", "\r");
    session.answer("All three members are up.", "q");
    session.wait_for_exit();
}

pub(crate) fn expired_certificates_are_named_and_the_files_written(lab: &Lab) {
    let cluster = Foreign::start(lab, VERSION, "", include_str!("layouts/kubespray.sh"));
    cluster.await_health(&format!("{} {AS_CLIENT}", cluster.endpoints("https", 2379)));
    lab.run_on_all("systemctl stop etcd\n");
    for (node, n) in lab.nodes().into_iter().zip(1..) {
        let (pair, to) =
            (cluster.pair("old", node, &[lab.address(node)], 366), "/etc/ssl/etcd/ssl/member-node");
        lab.run_on(
            node,
            &format!(
                "{pair}cp /srv/dist/old.crt {to}{n}.pem; cp /srv/dist/old.key {to}{n}-key.pem\n\
             systemctl start --no-block etcd; until pgrep -x etcd; do sleep 0.1; done\n"
            ),
        );
    }
    let import = cluster.import();
    import.assert_exit(4).assert_prints("expired on").assert_prints("3 members");
    assert!(!import.output().contains("quorum"), "{}", import.output());
    cluster.quorate(&["status", "prod"]).assert_prints("expired");
    cluster.quorate(&["backup", "prod"]).assert_exit(0).assert_prints("SHA-256 verified");
}

pub(crate) fn another_teams_etcd_gets_one_finding(lab: &Lab) {
    let other = Foreign::start(lab, PREVIOUS, "scheme=http", include_str!("layouts/autobase.sh"));
    other.await_health(&other.endpoints("http", 2379));
    let run = Scenario::file_only(lab, 3).refuses(&["up"]);
    run.assert_prints("one etcd per machine");
    assert_eq!(run.output().matches("quorate explain").count(), 1, "{}", run.output());
}

pub(crate) fn a_container_with_its_own_network_opens_and_stays_as_it_is(lab: &Lab) {
    let cluster = Foreign::start(lab, VERSION, "", include_str!("layouts/container.sh"));
    cluster.await_health("--endpoints http://127.0.0.1:2379");
    cluster.assert_opens();
    let before = cluster.pids();
    cluster
        .quorate(&["enable-tls", "prod", "--confirm", "prod"])
        .assert_exit(3)
        .assert_prints("in a container");
    assert_eq!(cluster.pids(), before);
}

/// Starts members whose server certificates also have `lb.test` and 127.0.0.1. Their peer certificates
/// have only their address and the `peer_names`.
fn start_with_two_certificates<'a>(
    lab: &'a Lab,
    is_private: bool,
    peer_names: &[&str],
) -> Foreign<'a> {
    let now = jiff::Timestamp::now().as_second();
    let ca = Authority::read(&lab.dir().join("ca.pem"), now).expect("the CA");
    let address = |node| if is_private { lab.other_address(node) } else { lab.address(node) };
    for node in lab.nodes() {
        let node_ip = address(node);
        for (file, dns, ips) in [
            ("server", &["lb.test"][..], &[&node_ip, "127.0.0.1"][..]),
            ("peer", peer_names, &[&node_ip]),
        ] {
            let dns = dns.iter().map(|&name| name.to_owned()).collect();
            let ips = ips.iter().map(|ip| ip.parse().expect("an address")).collect();
            let pair = ca.issue(&Subject { common_name: node.to_owned(), dns, ips }, now, 365);
            let pair = pair.expect("a certificate");
            let [cert, key] = [&pair.cert_pem, pair.key_pem.reveal()].map(String::from_utf8_lossy);
            lab.run_on(node, &format!(
                "mkdir -p /srv/own; cd /srv/own; printf %s '{cert}' >{file}.crt; printf %s '{key}' >{file}.key\n"
            ));
        }
    }
    let variables = if is_private { "private=yes" } else { "" };
    let cluster =
        Foreign::start(lab, VERSION, variables, include_str!("layouts/two_certificates.sh"));
    for node in lab.nodes() {
        cluster.await_health(&format!("--endpoints https://{}:2379 {AS_CLIENT}", address(node)));
    }
    cluster
}

fn assert_clients_keep_their_names(cluster: &Foreign<'_>) {
    let read =
        |host| format!("/srv/dist/etcdctl --endpoints https://{host}:2379 {AS_CLIENT} get key");
    let ways_in = ["lb.test", "127.0.0.1"].map(read);
    cluster.assert_ways_in(&ways_in);
    cluster.take_over();
    cluster.assert_ways_in(&ways_in);
}

pub(crate) fn members_on_a_private_network_are_reached_through_the_first_machine(lab: &Lab) {
    let cluster = start_with_two_certificates(lab, true, &[]);
    let hide = |node| {
        let rule =
            format!("ip saddr {} ip daddr {} drop", lab.own_address(), lab.other_address(node));
        Firewall::new(lab, node, &[&rule])
    };
    let _private: Vec<_> = lab.nodes().into_iter().map(hide).collect();
    // The host keys are the same under both addresses.
    let known_hosts = lab.dir().join("known_hosts");
    let mut keys = fs::read_to_string(&known_hosts).expect("known_hosts");
    let private = |keys: String, node| keys.replace(&lab.address(node), &lab.other_address(node));
    keys += &lab.nodes().into_iter().fold(keys.clone(), private);
    fs::write(&known_hosts, keys).expect("a file");

    let setting = "/etc/ssh/sshd_config.d/00-forwarding.conf";
    let forwards = |value| {
        lab.run_on(
            N1,
            &format!("echo AllowTcpForwarding {value} >{setting}; systemctl restart ssh\n"),
        )
    };
    forwards("no");
    cluster.import().assert_exit(3).assert_prints("add `Host icc-etcd-2`");
    forwards("yes");

    cluster.import().assert_exit(0).assert_prints("icc-etcd-3 is reached through");
    cluster.quorate(&["status", "prod"]).assert_exit(0).assert_prints("✓ prod");
    cluster.quorate(&["backup", "prod"]).assert_exit(0).assert_prints("SHA-256 verified");
    cluster.take_over();
    let args = ["shell", "icc-etcd-3", "prod", "--quiet"];
    Session::open(lab, &args, (80, 24)).wait_for("root@icc-etcd-3");
}

pub(crate) fn a_server_certificate_that_suits_peers_is_imported(lab: &Lab) {
    let cluster = start_with_two_certificates(lab, false, &[]);
    cluster.import().assert_exit(0).assert_prints("peer certificates lack 127.0.0.1, lb.test");
    assert_clients_keep_their_names(&cluster);
}

pub(crate) fn the_names_of_any_other_server_certificate_become_extra_names(lab: &Lab) {
    let cluster = start_with_two_certificates(lab, false, &["peer.test"]);
    cluster.import().assert_exit(0).assert_prints("extra_names").assert_prints("ca-key.pem");
    let before = cluster.pids();
    let mut up = vec!["up", "prod", "--plain", "--yes"];
    up.extend(lab.nodes().into_iter().flat_map(|node| ["--move-aside", node]));
    cluster.quorate(&up).assert_exit(3).assert_prints("lb.test");
    assert_eq!(cluster.pids(), before);
    fs::copy(lab.dir().join("ca-key.pem"), cluster.dir().join("ca-key.pem")).expect("the key");
    assert_clients_keep_their_names(&cluster);
}
