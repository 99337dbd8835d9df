//! `reset` takes back what `up` made, and deletes no data.

use crate::support::lab::Lab;

pub(crate) fn promise_4_no_data_is_deleted_reset_moves_aside_and_up_is_healthy_again(lab: &Lab) {
    let refused = lab.quorate(&["reset", &lab.file(), "--plain", "--confirm", "other"]);
    refused.assert_exit(3).assert_prints("nothing was changed");
    lab.quorate(&["reset", &lab.file(), "--plain"])
        .assert_exit(3)
        .assert_prints("--confirm practice");

    // Data on a disk of its own stays on that disk.
    let aside = "ls -dt /var/lib/etcd.2*Z /var/lib/etcd/aside.2*Z 2>/dev/null";
    let count = &format!("{aside} | wc -l\n");
    let before = lab.run_on_all(count);
    let inodes = lab.run_on_all("stat -c %i /var/lib/etcd/member\n");
    let ran = lab.quorate(&["reset", &lab.file(), "--plain", "--confirm", "practice"]);
    ran.assert_exit(0).assert_prints("moved aside, not deleted");

    for (node, old) in before {
        let old: u32 = old.parse().expect("a number");
        assert_eq!(lab.run_on(node, count), (old + 1).to_string(), "{node}");
        let aside = lab.run_on(
            node,
            &format!(
                "dir=$({aside} | head -n 1)\n\
             stat -c '%U %a' $dir; stat -c %i $dir/member; ls $dir/member\n"
            ),
        );
        let mut lines = aside.lines();
        assert_eq!(lines.next(), Some("etcd 700"), "{node}: {aside}");
        assert_eq!(lines.next(), Some(inodes[node].as_str()), "moved, not copied: {node}");
        assert_eq!((lines.next(), lines.next()), (Some("snap"), Some("wal")), "{node}: {aside}");
        assert_eq!(lab.run_on(node, "grep -rl 'PRIVATE KEY' /etc/etcd || :\n"), "", "{node}");
        assert_eq!(lab.run_on(node, "systemctl is-active etcd || true\n"), "inactive");
        assert_eq!(lab.run_on(node, "ls /etc/etcd | grep 'pem$' || :\n"), "", "{node}");
    }
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"])
        .assert_exit(0)
        .assert_prints("practice is healthy");
    assert!(lab.run_on_all(count).values().all(|n| n != "0"), "the old data is still there");
}
