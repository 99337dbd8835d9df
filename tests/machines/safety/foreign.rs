//! Data of another cluster on one node: refused, untouched, and moved aside on request.

use crate::support::lab::Lab;

const NODE: &str = "icc-etcd-2";

/// A cluster of one, as a curious person or a package's own start leaves it.
const LONE: &str = "\
printf 'ETCD_NAME=\"lone\"\\nETCD_DATA_DIR=\"/var/lib/etcd\"\\n' >>/etc/default/etcd
systemctl start etcd
ETCDCTL_API=3 etcdctl --endpoints http://localhost:2379 put kept yes
";

pub(crate) fn promise_4_nothing_is_deleted_data_of_another_cluster_is_refused_then_moved_aside(
    lab: &Lab,
) {
    lab.run_on(NODE, LONE);
    let file = lab.file();
    let up = |more: &[&str]| lab.quorate(&[&["up", &file, "--plain", "--yes"], more].concat());

    let before = lab.fingerprints();
    let running = format!("A cluster with 1 key is already on {NODE}");
    up(&[]).assert_exit(3).assert_prints(&running);
    up(&["--move-aside", "icc-etcd-3"]).assert_exit(3).assert_prints(&running);
    assert_eq!(lab.fingerprints(), before, "while it runs");
    lab.run_on(NODE, "systemctl stop etcd\n");
    let before = lab.fingerprints();
    up(&[])
        .assert_exit(3)
        .assert_prints("clients have written to")
        .assert_prints(&format!("--move-aside {NODE}"));
    assert_eq!(lab.fingerprints(), before, "while it is stopped");

    lab.run_on(NODE, "systemctl start etcd\n");
    let inode = lab.run_on(NODE, "stat -c %i /var/lib/etcd/member\n");
    up(&["--move-aside", NODE]).assert_exit(0).assert_prints("practice is healthy");
    let newest = "$(ls -d /var/lib/etcd.2*Z | tail -1)";
    assert_eq!(lab.run_on(NODE, &format!("stat -c %i {newest}/member\n")), inode);
    let settings = lab.run_on(NODE, "cat $(ls -d /etc/default/etcd.2*Z | tail -1)\n");
    assert!(settings.contains("ETCD_NAME=\"lone\""), "{settings}");
    // It is whole: etcd starts on it, and has what was written.
    let old = format!(
        "cp -a {newest} /root/old; set -e\n\
         etcd --name lone --data-dir /root/old --listen-peer-urls http://localhost:3380 \\\n\
         \x20 --listen-client-urls http://localhost:3379 \\\n\
         \x20 --advertise-client-urls http://localhost:3379 >/dev/null 2>&1 &\n\
         for n in $(seq 100); do\n\
         \x20 ETCDCTL_API=3 etcdctl --endpoints http://localhost:3379 get kept 2>/dev/null && break\n\
         \x20 sleep 0.1\n\
         done\n\
         kill $!; wait $! || :; rm -r /root/old\n"
    );
    assert_eq!(lab.run_on(NODE, &old), "kept\nyes");
}
