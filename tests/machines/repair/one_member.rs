//! Repairs that need the operator: quorate names the cause, and its remedy works.

use crate::support::{
    access::install_root_user_as_advised,
    lab::Lab,
    releases::PREVIOUS,
    scenario::{N1, N2, N3, Scenario},
};

pub(crate) fn a_member_with_damaged_data_is_named_and_joins_again(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let damages = [
        // bbolt's meta pages, then its data pages under a unit that keeps restarting, then the WAL.
        ("of=snap/db bs=4096 count=4", ":"),
        ("of=snap/db bs=4096 seek=2 count=40", "systemctl start --no-block etcd"),
        ("of=$(ls wal/*.wal | tail -n 1) bs=200 seek=3 count=1", ":"),
    ];
    for (round, (place, then)) in damages.into_iter().enumerate() {
        client.await_writes();
        lab.run_on(
            N3,
            &format!(
                "set -e; systemctl stop etcd; cd /var/lib/etcd/member; : >damaged-{round}\n\
                 yes | dd {place} conv=notrunc iflag=fullblock; {then}\n"
            ),
        );
        let up = cluster.run_sparing(&[N1, N2], &["up"]);
        up.assert_prints("damaged").assert_prints(&format!("--move-aside {N3}"));
        // Some damage shows only when etcd starts.
        assert!([1, 3].contains(&up.code), "{}", up.output());
        cluster.run_sparing(&[N1, N2], &["up", "--move-aside", N3]).assert_exit(0);
        assert_ne!(
            lab.run_on(N3, &format!("find /var/lib -name damaged-{round}\n")),
            "",
            "it is kept"
        );
    }
    cluster.assert_healthy(client);
}

pub(crate) fn a_disk_that_is_not_mounted_is_not_lost_data(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let id = || cluster.status(N3)["header"]["member_id"].clone();
    let before = id();
    lab.run_on(
        N3,
        "set -e; systemctl stop etcd; install -d -m 700 -o etcd -g etcd /srv/disk\n\
         mv /var/lib/etcd/member /srv/disk\n\
         echo '/srv/disk /var/lib/etcd none bind,noauto 0 0' >>/etc/fstab\n",
    );
    cluster.refuses(&["up"]).assert_prints("not mounted");
    lab.run_on(N3, "test ! -e /var/lib/etcd/member && mount /var/lib/etcd\n");
    cluster.run_sparing(&[N1, N2], &["up"]).assert_exit(0);
    assert_eq!(id(), before);
    cluster.assert_healthy(client);
}

pub(crate) fn a_corrupt_alarm_stays_while_a_member_cannot_be_compared(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let id = &cluster.status(N3)["header"]["member_id"];
    for alarm in ["CORRUPT", "NOSPACE"] {
        let body = format!(r#"{{"action":"ACTIVATE","memberID":{id},"alarm":"{alarm}"}}"#);
        cluster.post(N1, "maintenance/alarm", &body).expect("an alarm");
    }
    lab.power_off(N3);
    cluster.await_serving(&[N1, N2]);
    cluster.run_sparing(&[N1, N2], &["up"]).assert_exit(3).assert_prints("CORRUPT");
    let alarms = lab.run_on(N1, "etcdctl alarm list\n");
    assert!(alarms.contains("CORRUPT") && alarms.contains("NOSPACE"), "{alarms}");
    lab.up();
    cluster.await_serving(&cluster.nodes);
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_healthy(client);
}

/// The client cannot write while authentication is on: etcd's gateway refuses its common name.
pub(crate) fn with_authentication_a_member_change_needs_the_root_role(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    // Requests run on the first node, and a follower cannot forward a promotion with its credentials.
    let leader = cluster.leader();
    if leader != N2 {
        lab.run_on(
            leader,
            &format!("etcdctl move-leader $(etcdctl member list | grep {N2} | cut -d, -f1)\n"),
        );
    }
    lab.run_on(
        N1,
        "etcdctl user add root:pw && etcdctl user grant-role root root && etcdctl auth enable\n",
    );
    lab.run_on(N3, "systemctl stop etcd; rm -r /var/lib/etcd/member\n");
    let _folder = cluster.copy_certificates();
    let spared = cluster.fingerprints(&[N1, N2]);
    install_root_user_as_advised(lab, &cluster.refuses(&["up"]));
    assert_eq!(cluster.fingerprints(&[N1, N2]), spared);

    // etcd does not support a rolling upgrade from 3.4 with authentication on.
    cluster.version = Some(PREVIOUS);
    cluster.refuses(&["up"]).assert_prints("uthentication");
    lab.run_on(N1, "etcdctl --user root:pw auth disable\n");
    cluster.assert_healthy(client);
}

pub(crate) fn a_member_with_a_host_name_that_has_lost_its_data_joins_again(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    cluster.on(&cluster.nodes, &format!("echo '{} {N3}' >>/etc/hosts\n", lab.address(N3)));
    let id = format!("$(etcdctl member list | grep {N3} | cut -d , -f 1)");
    lab.run_on(N1, &format!("etcdctl member update {id} --peer-urls https://{N3}:2380\n"));
    lab.run_on(N3, "systemctl stop etcd; rm -r /var/lib/etcd/member\n");
    let check = cluster.run(&["check"]).output();
    assert!(check.contains("lost-data") && !check.contains("unlisted-member"), "{check}");
    let client = cluster.client();
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_healthy(client);
}
