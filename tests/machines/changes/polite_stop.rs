//! One Ctrl-C never leaves fewer members serving than before the run.

use std::time::Duration;

use crate::support::{
    background::BackgroundRun,
    backup::Backup,
    lab::{Lab, NODES, wait_until},
    scenario::{N1, N2, N3, SETTING, Scenario},
};

const MOMENTS: usize = 10;
const EXIT_STOPPED: i32 = 130;

pub(crate) fn promise_16_once_the_members_have_stopped_the_backup_is_restored_first(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    let mut restore = BackgroundRun::start(lab, &backup.restore_command(), cluster.save());
    restore.await_task("configure.replace-data", 1);
    restore.interrupt();
    restore.finish().assert_exit(0).assert_prints("Finishing first");
    backup.assert_restored(&cluster);
}

pub(crate) fn at_ten_moments_of_a_new_setting(lab: &Lab) {
    stop_at_ten_moments(Scenario::prepared(lab), 3, |cluster| {
        cluster.settings = if cluster.settings.is_empty() { SETTING } else { "" };
        vec!["up"]
    });
}

pub(crate) fn at_ten_moments_of_an_exchange_of_members(lab: &Lab) {
    stop_at_ten_moments(Scenario::prepared(lab), 3, |cluster| {
        let leaving = cluster.nodes[2];
        cluster.nodes[2] = if leaving == N3 { NODES[3] } else { N3 };
        vec!["up", "--remove", leaving]
    });
}

pub(crate) fn at_ten_moments_of_a_restart(lab: &Lab) {
    stop_at_ten_moments(Scenario::prepared(lab), 3, |_| vec!["restart"]);
}

/// The member still serves from its deleted files, so its removal alone would leave one fewer.
pub(crate) fn at_ten_moments_of_a_replacement(lab: &Lab) {
    stop_at_ten_moments(Scenario::prepared(lab), 3, |_| {
        lab.run_on(N2, "rm -r /var/lib/etcd/member\n");
        vec!["replace", N2]
    });
}

pub(crate) fn at_ten_moments_of_a_recovery(lab: &Lab) {
    stop_at_ten_moments(Scenario::prepared(lab), 0, |cluster| {
        lab.run_on(N1, "etcdctl put kept yes\n");
        cluster.on(&[N1, N2, N3], "systemctl kill -s KILL etcd; systemctl stop etcd\n");
        cluster.on(&[N2, N3], "rm -r /var/lib/etcd/member\n");
        vec!["recover"]
    });
}

pub(crate) fn at_ten_moments_of_restoring_a_backup(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    stop_at_ten_moments(cluster, 3, |_| backup.restore_command().into());
}

pub(crate) fn at_ten_moments_of_freeing_space(lab: &Lab) {
    stop_at_ten_moments(Scenario::prepared(lab), 3, |_| vec!["defrag", "--compact"]);
}

/// `prepare` sets the scene, in which that many members serve, and returns the command. A run without
/// a stop shows how many tasks there are, and the moments are spread over them.
fn stop_at_ten_moments<'a>(
    mut cluster: Scenario<'_>,
    serving: usize,
    prepare: impl Fn(&mut Scenario<'_>) -> Vec<&'a str>,
) {
    let start = |cluster: &mut Scenario<'_>| {
        let command = prepare(cluster);
        assert_eq!(cluster.serving(), serving);
        BackgroundRun::start(cluster.lab(), &command, cluster.save())
    };
    let mut whole = start(&mut cluster);
    whole.finish().assert_exit(0);
    let mut stopped_early = 0;
    for moment in 0..MOMENTS {
        let mut run = start(&mut cluster);
        let is_running = run.wait_until(|tasks| tasks.len() > moment * whole.tasks.len() / MOMENTS);
        // Every other stop comes a little later, such as between two rounds.
        if is_running && run.wait_for(Duration::from_millis(moment as u64 % 2 * 150)) {
            run.interrupt();
        }
        let run = run.finish();
        println!("moment {moment}: exit {}", run.code);
        wait_until(&format!("{serving} members serve after:\n{}", run.output()), || {
            cluster.serving() >= serving
        });
        if run.code != 0 {
            stopped_early += 1;
            cluster.continue_after(run.assert_exit(EXIT_STOPPED)).assert_exit(0);
        }
        cluster.await_serving(&cluster.nodes);
    }
    assert!(stopped_early > 0, "no stop was honored before the end");
}
