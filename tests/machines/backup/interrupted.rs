//! A restore that has failed halfway, or was killed.

use std::time::Duration;

use crate::support::{
    background::BackgroundRun,
    backup::Backup,
    lab::{Lab, NODES},
    scenario::{N1, N2, N3, Scenario},
};

pub(crate) fn a_killed_restore_is_reported_and_leaves_nothing_behind(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    let restore = backup.restore_command();
    let staged = || cluster.on(&cluster.nodes, "ls /var/lib/etcd | grep aside || :\n");
    // Until it can record the restore, no node replaces its data.
    let obstacle = "/var/lib/quorate-node/restored.new";
    cluster.on(&cluster.nodes, &format!("mkdir -p {obstacle}\n"));
    cluster.run_sparing(&cluster.nodes, &restore).assert_exit(1);
    cluster.on(&cluster.nodes, &format!("rmdir {obstacle}\n"));
    assert_eq!(staged(), ["aside.restoring"; 3]);
    let up = cluster.run_sparing(&cluster.nodes, &["up"]);
    up.assert_exit(0).assert_prints("aside.restoring is left from an interrupted run");
    assert_eq!(staged(), [""; 3]);

    let mut run = BackgroundRun::start(lab, &restore, cluster.save());
    run.await_task("start.ready", 3);
    run.kill();
    cluster.await_serving(&cluster.nodes);
    Backup::write_later_key(&cluster);
    for command in ["status", "check"] {
        cluster.run(&[command]).assert_exit(4).assert_prints("A restore is unfinished");
    }
    let second = cluster.run(&restore);
    second.assert_exit(0).assert_prints("does not replace the data").assert_prints("once more");
    assert!(!second.output().contains("Restored revision"), "{}", second.output());
    cluster.run(&["status"]).assert_exit(0);
    cluster.run(&restore).assert_exit(0);
    backup.assert_restored(&cluster);
}

/// The file has grown, so the restored members have a quorum without two of the old ones.
pub(crate) fn an_interrupted_restore_stops_the_old_cluster_that_still_serves(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    cluster.nodes = lab.nodes();
    let obstacle = "/var/lib/quorate-node/restored.new";
    cluster.on(&[N2, N3], &format!("mkdir -p {obstacle}\n"));
    cluster.run(&backup.restore_command()).assert_exit(1);
    cluster.on(&[N2, N3], &format!("rmdir {obstacle}\n"));
    // Someone starts the restored members by hand, with the settings of an old one.
    let settings = lab.run_on(N1, "cat /etc/default/etcd\n");
    let tls = lab.run_on(N1, "tar -cC /etc etcd | base64\n");
    for node in [N1, NODES[3], NODES[4]] {
        let node_settings =
            settings.replace(N1, node).replace(&lab.address(N1), &lab.address(node));
        lab.run_on(
            node,
            &format!(
                "echo '{tls}' | base64 -d | tar -xC /etc; echo '{node_settings}' >/etc/default/etcd\n\
             systemctl daemon-reload; systemctl start --no-block etcd\n"
            ),
        );
    }
    cluster.await_serving(&cluster.nodes);
    let runs = cluster.run_as_advised(&backup.restore_command());
    let last = runs.last().expect("a run");
    last.assert_exit(0).assert_prints("Stop the old cluster on icc-etcd-2, icc-etcd-3");
    backup.assert_restored(&cluster);
}

pub(crate) fn a_restore_that_is_killed_at_ten_moments_finishes_when_run_again(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    let tasks = ["configure.restore", "configure.replace-data", "start.started", "start.restored"];
    let at_starts = tasks.into_iter().flat_map(|task| [(task, 1, 0), (task, 3, 0)]);
    let inside_tasks = [("configure.replace-data", 3, 100), ("start.started", 3, 300)];
    for (task, nodes, delay_ms) in at_starts.chain(inside_tasks) {
        let mut run = BackgroundRun::start(lab, &backup.restore_command(), cluster.save());
        let is_due =
            run.wait_until(|tasks| tasks.iter().filter(|t| t.task == task).count() >= nodes);
        let is_running = is_due && run.wait_for(Duration::from_millis(delay_ms));
        assert!(is_running, "the restore ended before {task}:\n{}", run.output());
        run.kill();
        cluster.run(&backup.restore_command()).assert_exit(0);
        backup.assert_restored(&cluster);
        Backup::write_later_key(&cluster);
    }
}
