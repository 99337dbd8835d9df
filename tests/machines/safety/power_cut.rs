//! All machines lose their power at once, with whatever they have not synced.

use crate::support::{
    backup::Backup,
    disk::Disks,
    lab::Lab,
    releases::{PREVIOUS, VERSION},
    scenario::{SETTING, Scenario, VARIABLE},
};

/// Lists the files and links that quorate writes, each with its checksum or target.
const LIST_FILES: &str = "set -- /var/lib/quorate-node /var/backups/etcd /opt/etcd /etc/etcd \
    /etc/default /etc/profile.d /etc/systemd/system /etc/apt/preferences.d /usr/local\n\
    find \"$@\" -type f -exec sha256sum {} + -o -type l -printf '%p -> %l\\n' 2>/dev/null || :\n";

/// Asserts that all files, among them `record`, are unchanged, and that the cluster returns by itself.
#[track_caller]
fn assert_survives(cluster: &Scenario<'_>, disks: &Disks<'_>, record: &str) {
    let before = cluster.on(&cluster.nodes, LIST_FILES);
    disks.cut_power();
    for (before, after) in before.iter().zip(cluster.on(&cluster.nodes, LIST_FILES)) {
        assert!(before.contains(record), "there is no {record}:\n{before}");
        let lost: Vec<_> = before.lines().filter(|line| !after.contains(line)).collect();
        assert!(lost.is_empty(), "lost or changed: {lost:#?}");
    }
    cluster.await_serving(&cluster.nodes);
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
}

pub(crate) fn promise_5_every_file_survives_a_power_cut_after_each_kind_of_run(lab: &Lab) {
    let disks = Disks::install(lab);
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.version = Some(PREVIOUS);
    cluster.backup = Some("schedule = \"yearly\"\nkeep = 2".to_owned());
    cluster.run(&["up"]).assert_exit(0);
    assert_survives(&cluster, &disks, "/.quorate");

    let older = cluster.copy();
    cluster.settings = SETTING;
    cluster.run(&["up"]).assert_exit(0);
    assert_survives(&cluster, &disks, "quorate-node/replaced");
    assert_eq!(cluster.running_with(VARIABLE), 3);
    older.refuses(&["up"]).assert_prints("--accept-older-file");

    cluster.on(&cluster.nodes, "systemctl start quorate-backup\n");
    assert_survives(&cluster, &disks, "_scheduled.db");

    cluster.version = Some(VERSION);
    cluster.run(&["up"]).assert_exit(0);
    assert_survives(&cluster, &disks, &format!("current -> {VERSION}"));
    cluster.assert_version(VERSION);

    let backup = Backup::take(&cluster, &[]);
    cluster.run(&backup.restore_command()).assert_exit(0);
    assert_survives(&cluster, &disks, "quorate-node/restored");
    backup.assert_restored(&cluster);
}
