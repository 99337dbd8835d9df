//! A cluster opens if its etcd runs, and what cannot work is named with its real cause.

use crate::{
    machines::support::{
        foreign::{AS_CLIENT, Foreign},
        lab::{Lab, program},
        releases::{PREVIOUS, VERSION},
        scenario::Scenario,
    },
    support::session::Session,
};

pub(crate) fn without_tls_with_names_other_ports_and_a_start_script(lab: &Lab) {
    let cluster = Foreign::start(lab, VERSION, "", include_str!("layouts/script_and_ports.sh"));
    cluster.await_health(&cluster.endpoints("http", 4001));
    cluster.assert_opens();
    cluster.quorate(&["check", "prod", "--plain"]).assert_prints("linearizable reads: 3 of 3");
    for command in ["status", "check"] {
        cluster.quorate(&[command, "prod", "--plain"]).assert_prints("can read and write");
    }
    cluster
        .quorate(&["connect", "patroni", "prod"])
        .assert_exit(3)
        .assert_prints("enable-tls prod");
    let mut session =
        Session::start_with_env(&program(), &[], (80, 24), &[("QUORATE_STATE", lab.state())]);
    session.wait_longer("3 of 3 up", 3);
    session.wait_for("▸ prod");
    session.press("\r");
    session.wait_longer("All three members are up.", 6);
    session.press("q");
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
