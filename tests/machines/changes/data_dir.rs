//! A changed `data_dir` moves the data.

use crate::support::{
    lab::Lab,
    scenario::{N1, N3, Scenario},
    unit_log::{self, UnitLog},
};

const OLD: &str = "/var/lib/etcd";
const NEW: &str = "/srv/disk/etcd";

/// The directories with a database, and the one that etcd has open.
fn databases(cluster: &Scenario<'_>) -> Vec<String> {
    let script = format!(
        "{{ ls {OLD}/member/snap/db {NEW}/member/snap/db 2>/dev/null\n\
         ls -l /proc/$(pgrep -x etcd)/fd | grep -o '/[^ ]*/snap/db$'; }} | sort -u | sed 's,/member/.*,,'\n"
    );
    cluster.on(&cluster.nodes, &script)
}

pub(crate) fn the_data_moves_one_member_at_a_time_and_back_if_that_fails(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let (client, nodes) = (cluster.client(), cluster.nodes.clone());
    cluster.backup = Some(String::new());
    cluster.data_dir = NEW;
    // On N1, the move is a rename. The others copy to another file system.
    cluster
        .on(&nodes[1..], "mkdir /srv/disk; mount -t tmpfs -o size=320m,mode=755 tmpfs /srv/disk\n");
    cluster.refuses(&["up"]).assert_prints("icc-etcd-2 has 320 MB free, but the data needs");
    cluster.on(&nodes[1..], "mount -o remount,size=2g /srv/disk\n");

    unit_log::install(&cluster, &nodes);
    let drop_in = "/etc/systemd/system/etcd.service.d/fail.conf";
    let fail =
        format!("printf '[Service]\\nExecStartPre=/usr/bin/test ! -e {NEW}/member\\n' >{drop_in}");
    lab.run_on(N3, &format!("{fail}; systemctl daemon-reload\n"));
    let up = cluster.run(&["up"]);
    up.assert_exit(1)
        .assert_prints("icc-etcd-3 did not serve clients after its restart, and was rolled back");
    up.assert_prints(&format!("data_dir {OLD} → {NEW}"));
    assert_eq!(databases(&cluster)[2], OLD);

    // A member that is down starts where its data is, and moves afterwards.
    lab.run_on(N3, &format!("rm {drop_in}; systemctl daemon-reload; systemctl stop etcd\n"));
    cluster.run(&["up"]).assert_exit(0).assert_prints("Bring back icc-etcd-3");
    assert_eq!(databases(&cluster), [NEW; 3]);
    let log = UnitLog::read(&cluster, &nodes);
    assert!(log.has_restart_of_all() && log.unsafe_stop(None, &[]).is_none(), "{:?}", log.entries);
    lab.run_on(N1, "systemctl start quorate-backup; grep -q 'STATE=.existing' /etc/default/etcd\n");
    cluster.run_sparing(&nodes, &["up"]).assert_exit(0).assert_prints("No changes");
    cluster.assert_healthy(client);
    cluster.assert_hashes_agree();
}

pub(crate) fn a_release_may_write_to_its_new_directory(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let client = cluster.client();
    cluster.data_dir = NEW;
    cluster.run_sparing(&cluster.nodes, &["backup"]).assert_exit(0);
    cluster.run(&["restart"]).assert_exit(0).assert_prints("does not apply");
    assert_eq!(databases(&cluster), [OLD; 3]);
    cluster.run(&["up"]).assert_exit(0);
    cluster.restart_all();
    assert_eq!(databases(&cluster), [NEW; 3]);
    cluster.assert_healthy(client);
}
