//! A member that has lost the end of its log.

use crate::support::{
    lab::Lab,
    scenario::{N1, N2, N3, Scenario},
};

pub(crate) fn a_member_whose_log_is_truncated_is_named_and_joins_again(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    // The restart also makes it a follower, so the leader remembers how long its log was.
    lab.run_on(
        N3,
        "set -e; systemctl stop etcd; cp -a /var/lib/etcd/member /srv; systemctl start etcd\n",
    );
    client.await_writes();
    lab.run_on(
        N3,
        "set -e; systemctl stop etcd; cd /var/lib/etcd; rm -r member; mv /srv/member .\n",
    );
    let up = cluster.run_sparing(&[N1, N2], &["up"]);
    up.assert_exit(1).assert_prints("damaged").assert_prints(&format!("--move-aside {N3}"));
    cluster
        .run_sparing(&[N1, N2], &["up", "--move-aside", N3])
        .assert_exit(0)
        .assert_prints("Change 1 of 3: Remove icc-etcd-3's old entry (2 of 3 up, 2 needed)")
        .assert_prints(
            "Change 3 of 3: Promote icc-etcd-3 to a voting member (2 of 2 up, 2 needed)",
        );
    cluster.assert_healthy(client);
}
