//! Upgrades that meet an obstacle.

use quorate::runtime::ssh::https::Request;

use crate::support::{
    background::{BackgroundRun, SWITCH},
    lab::Lab,
    releases::{PREVIOUS, VERSION},
    scenario::{N1, N2, N3, Scenario},
    unit_log::{self, UnitLog},
};

pub(crate) fn promise_12_a_member_that_stops_after_the_plan_does_not_cost_the_quorum(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    unit_log::install(&cluster, &cluster.nodes);
    let client = cluster.client();
    // The leader is last in the plan.
    let leader = cluster.leader();
    cluster.version = Some(PREVIOUS);
    let mut up = BackgroundRun::up(lab, cluster.save(), &[]);
    assert!(up.wait_until(|tasks| !tasks.is_empty()), "{}", up.output());
    up.suspend_during(|| drop(lab.run_on(leader, "systemctl stop etcd\n")));
    let up = up.finish();
    let log = UnitLog::read(&cluster, &cluster.nodes);
    assert!(!log.entries.is_empty());
    assert!(log.unsafe_stop(None, &[]).is_none(), "{:?}\n{}", log.entries, up.output());
    // A fresh observation before the first switch may have started the member again.
    if up.code != 0 {
        up.assert_exit(1);
        cluster.run(&["up"]).assert_exit(0);
    }
    cluster.assert_version(PREVIOUS);
    cluster.assert_healthy(client);
}

pub(crate) fn the_package_is_replaced_despite_its_own_folder_or_a_mounted_disk(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.on(&[N1, N2], "install -d -o etcd -g etcd /var/lib/etcd/default\n");
    lab.run_on(
        N3,
        "set -e; systemctl stop etcd; mv /var/lib/etcd /srv/disk; mkdir /var/lib/etcd\n\
         echo '/srv/disk /var/lib/etcd none bind 0 0' >>/etc/fstab\n\
         systemctl daemon-reload; mount /var/lib/etcd; systemctl start etcd\n",
    );
    let client = cluster.client();
    cluster.version = Some(PREVIOUS);
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["backup", "--list"]).assert_prints("_before-upgrade.db");
    lab.run_on(N3, "mountpoint /var/lib/etcd && test -s /srv/disk/member/snap/db\n");
    cluster.restart_all();
    cluster.assert_version(PREVIOUS);
    cluster.assert_healthy(client);
}

pub(crate) fn settings_that_the_new_version_rejects_stop_no_member(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.version, cluster.settings) = (Some(PREVIOUS), "v2-deprecation = \"not-yet\"");
    cluster.run(&["up"]).assert_exit(0);
    let client = cluster.client();
    cluster.version = Some(VERSION);
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(1).assert_prints("v2-deprecation");
    cluster.version = Some(PREVIOUS);
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0);
    (cluster.version, cluster.settings) = (Some(VERSION), "");
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_version(VERSION);
    cluster.assert_healthy(client);
}

pub(crate) fn a_dropped_flag_or_v2_data_stops_the_upgrade_to_3_6(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.version, cluster.settings) = (Some(PREVIOUS), "enable-v2 = true");
    cluster.run(&["up"]).assert_exit(0);
    let client = cluster.client();
    cluster.version = Some(VERSION);
    let up = cluster.run_sparing(&cluster.nodes, &["up"]);
    assert!([1, 3].contains(&up.assert_prints("enable-v2").code), "{}", up.output());

    let put =
        Request { method: "PUT", path: "/v2/keys/a?value=1".to_owned(), body: Some(String::new()) };
    cluster.send(N1, &put).expect("a v2 key");
    cluster.settings = "";
    cluster.run(&["plan", "--live"]).assert_exit(3).assert_prints("v2");
    cluster.refuses(&["up"]).assert_prints("v2");
    cluster.assert_healthy(client);
}

pub(crate) fn promise_13_a_failed_upgrade_is_rolled_back_and_the_old_version_accepted(lab: &Lab) {
    let mut cluster = Scenario::release(lab, 3, PREVIOUS);
    let client = cluster.client();
    // The leader is last, so the others already run the new version when its start fails.
    let leader = cluster.leader();
    lab.run_on(
        leader,
        &format!(
            "set -e; cd /etc/systemd/system; mkdir -p etcd.service.d\n\
             cat >etcd.service.d/pin.conf <<'END'\n\
             [Service]\n\
             ExecStartPre=/bin/sh -c 'readlink /opt/etcd/current | grep -qF {PREVIOUS}'\n\
             END\n\
             systemctl daemon-reload\n"
        ),
    );
    cluster.version = Some(VERSION);
    let up = cluster.run(&["up"]);
    assert_eq!(cluster.status(leader)["version"], PREVIOUS, "{}", up.output());
    up.assert_exit(1).assert_prints("rolled back");
    cluster.version = Some(PREVIOUS);
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_version(PREVIOUS);
    cluster.assert_healthy(client);
}

/// Debian 13 has etcd 3.5.16.
pub(crate) fn an_old_patch_release_is_not_upgraded_to_3_6(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    cluster.version = Some(VERSION);
    cluster.refuses(&["up"]).assert_prints("3.5.32");
    cluster.assert_healthy(client);
}

pub(crate) fn a_killed_upgrade_is_reported(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.version = Some(PREVIOUS);
    let mut up = BackgroundRun::up(lab, cluster.save(), &[]);
    up.await_task("start.applied", 1);
    up.kill();
    assert_eq!(up.tasks.iter().filter(|start| start.task == SWITCH).count(), 1);
    cluster.await_serving(&cluster.nodes);
    for command in ["status", "check"] {
        cluster.run(&[command]).assert_exit(4).assert_prints("An upgrade is unfinished");
    }
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["status"]).assert_exit(0);
}
