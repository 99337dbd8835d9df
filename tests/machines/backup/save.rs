//! `quorate backup`.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use serde_json::Value;

use crate::support::{
    backup::Backup,
    lab::Lab,
    scenario::{N1, N2, N3, Scenario},
};

pub(crate) fn a_backup_is_private_and_works_without_a_quorum(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    cluster.run(&["status"]).assert_exit(0).assert_prints("No backup found");
    let backup = Backup::take(&cluster, &[]);
    let path = Path::new(&backup.path);
    assert_eq!(fs::metadata(path).expect("a file").permissions().mode() & 0o777, 0o600);
    let ignored = fs::read_to_string(path.with_file_name(".gitignore")).expect(".gitignore");
    assert!(ignored.contains("*.db"), "{ignored}");
    let stored = fs::read(path.with_extension("json")).expect("the metadata");
    let stored: Value = serde_json::from_slice(&stored).expect("JSON");
    assert_ne!(stored["node"], cluster.leader());
    assert_eq!((&stored["quorum"], &stored["etcd_version"]), (&true.into(), &"3.4.23".into()));
    assert_eq!(stored["members"].as_array().map(Vec::len), Some(3));
    for command in ["status", "check"] {
        cluster.run(&[command]).assert_prints("s ago, on this computer");
    }

    // N1 has the newest data, first while it still runs, and then on its disk.
    lab.run_on(N3, "systemctl stop etcd\n");
    cluster.await_serving(&[N1, N2]);
    Backup::write_later_key(&cluster);
    // After this, N1's last stored key is older than N3's.
    lab.run_on(N1, "etcdctl del '' --from-key\n");
    lab.run_on(N1, &format!("etcdctl compact --physical {}\n", cluster.revision()));
    let newest = format!("revision {} from {N1}", cluster.revision());
    // Ubuntu 20.04 has no basenc.
    lab.run_on(N1, "rm /usr/bin/basenc\n");
    for node in [N2, N1] {
        lab.run_on(node, "systemctl stop etcd\n");
        let run = cluster.run(&["backup", "--rehearse"]);
        run.assert_exit(0).assert_prints(&newest).assert_prints("The cluster has no quorum");
        run.assert_prints("The backup restores");
    }
    let list = cluster.run(&["backup", "--list"]);
    assert_eq!(list.assert_exit(0).stdout.matches("may be stale").count(), 2, "{}", list.stdout);
    let leftovers = cluster.on(&cluster.nodes, "ls -A /var/tmp | grep quorate || :\n");
    assert_eq!(leftovers, ["", "", ""]);
}
