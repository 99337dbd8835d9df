//! Nobody can write any more, although all machines run: `up` ends that, too.

use crate::support::{lab::Lab, scenario::Scenario};

const ETCDCTL: &str = ". /etc/profile.d/etcdctl.sh; etcdctl";

/// They all get other addresses at once, and later the old ones again.
pub(crate) fn machines_that_have_all_moved_find_each_other_again(lab: &Lab) {
    let mut three = Scenario::prepared(lab);
    let nodes: Vec<_> = (1..=3).map(|n| format!("icc-etcd-{n}")).collect();
    let ids = format!("{ETCDCTL} member list | cut -d, -f1,3 | sort\n");
    let before = lab.run_on("icc-etcd-1", &ids);
    let old: Vec<_> = nodes.iter().map(|node| lab.address(node)).collect();
    let new: Vec<_> = nodes.iter().map(|node| lab.other_address(node)).collect();
    let move_all = |from: &[String], to: &[String]| {
        for ((node, from), to) in nodes.iter().zip(from).zip(to) {
            lab.change_address(node, from, to);
        }
    };
    move_all(&old, &new);
    three.moved.clone_from(&three.nodes);
    let certificates = three.issue(&[]);
    three.certificates = certificates.path().into();
    three
        .run(&["up", "--accept-new-host-keys"])
        .assert_exit(0)
        .assert_prints("its old address back");
    three.assert_no_changes();

    move_all(&new, &old);
    three.moved.clear();
    three.certificates = lab.dir().into();
    three.run(&["up"]).assert_exit(0);
    assert_eq!(lab.run_on("icc-etcd-1", &ids), before, "the same members");
}
