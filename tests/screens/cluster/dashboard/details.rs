//! The rows about applications, firewalls and the first backup, and the ticks below them.

use std::collections::BTreeSet;

use quorate::{
    cluster::application::Application,
    logic::{
        connect::{
            ClientAccess, Connection,
            client_status::{ClientStatus, Requirements},
        },
        record::Record,
        status::Reach,
        steps::backup::status::{BackupStatus, NodeSchedule},
        survey::records::TimerState,
    },
    ui::screen::{
        Effect, Job, JobResult, PageId, RunMode,
        cluster::{ClusterJob, ClusterResult, live::backups::BackupReport},
    },
};

use super::{
    assert_shows,
    scene::{SHORT, Scene},
};
use crate::{draw, snapshot};

/// An application whose files have `ca` and `host`, where the cluster file has `new` and `a`.
fn client_status(kind: Application, ca: &str, host: &str) -> ClientStatus {
    let set = |item: &str| BTreeSet::from([item.to_owned()]);
    let way_in = ClientAccess { hosts: set(host), trusted_cas: set(ca), ..ClientAccess::default() };
    let (client, folder) = (kind.into(), "app".into());
    let known = Connection { client, folder, install_dir: None, expires_unix: Some(1), way_in };
    let required =
        Requirements { hosts: set("a"), member_cas: set("new"), ..Requirements::default() };
    ClientStatus::new(&known, &required, "pg", 0)
}

fn with_patroni(scene: &mut Scene, ca: &str, host: &str) {
    let all = vec![
        client_status(Application::Patroni, ca, host),
        client_status(Application::Etcdctl, "new", "a"),
    ];
    scene.finish(JobResult::Cluster(ClusterResult::ApplicationsChecked(Some(all))));
}

#[track_caller]
fn assert_has_row(scene: &Scene, row: &str) {
    let screen = draw(&scene.model, 120, 40).backend().to_string();
    assert!(screen.contains(row) && screen.contains(" HEALTHY "), "{row}\n{screen}");
}

#[test]
fn applications_get_one_row_and_a_problem_gets_its_command() {
    let mut scene = Scene::new(3, SHORT);
    scene.poll("+++");
    assert_shows(&scene.model, &[], &["applications"]);
    with_patroni(&mut scene, "new", "a");
    assert_shows(&scene.model, &["applications   Patroni, etcdctl"], &["quorate connect"]);
    with_patroni(&mut scene, "new", "b");
    assert_shows(&scene.model, &["! Patroni out of date"], &[]);
    with_patroni(&mut scene, "old", "a");
    assert_shows(&scene.model, &["! Patroni locked out", "Patroni is locked out"], &[]);
    snapshot("dashboard-locked-out", scene.model);
}

#[test]
fn the_runs_warning_about_an_application_goes_once_that_is_connected_again() {
    let mut scene = Scene::new(3, SHORT);
    let problem = client_status(Application::Patroni, "old", "a").finding(true).expect("a problem");
    scene.model.run.apply(&Record::new(0, problem));
    let checks = |scene: &mut Scene| {
        scene.wait(1).iter().any(|effect| {
            matches!(effect, Effect::Job(Job::Cluster(ClusterJob::CheckApplications)))
        })
    };
    assert!(checks(&mut scene) && !checks(&mut scene));
    assert_shows(&scene.model, &["Patroni is locked out"], &[]);
    scene.model.page = PageId::Connect;
    assert!(!checks(&mut scene));
    scene.model.page = PageId::Cluster;
    assert!(checks(&mut scene));
    with_patroni(&mut scene, "new", "a");
    assert_shows(&scene.model, &[], &["locked out"]);
}

#[test]
fn members_behind_a_firewall_are_healthy() {
    let mut scene = Scene::new(3, "db");
    let mut status = scene.status("+++");
    status.members[..2].iter_mut().for_each(|member| member.reach = Reach::Firewalled);
    scene.finish(JobResult::Refreshed(Box::new(status)));
    assert_has_row(&scene, "asked via SSH  db1 and db2, behind a firewall");
}

#[test]
fn a_new_schedule_shows_its_first_backup_and_an_unseen_one_is_unknown() {
    const MIDNIGHT: i64 = 20_000 * 86_400;
    let mut scene = Scene::new(3, SHORT);
    let node = scene.model.run.nodes[0].plan.name.clone();
    let timer = TimerState::parse(&format!("{MIDNIGHT} pending"));
    let schedules = vec![NodeSchedule::new(&node, timer.as_ref(), None)];
    let unreachable = vec![(node, "no key".to_owned())];
    for (status, row) in [
        (BackupStatus { schedules, ..BackupStatus::default() }, "first backup   at 00:00"),
        (BackupStatus { unreachable, ..BackupStatus::default() }, "! unknown, 1 node not asked"),
    ] {
        let report = BackupReport::Listed { status, now_unix: MIDNIGHT - 3_600 };
        scene.finish(JobResult::Cluster(ClusterResult::Backup(Box::new(report))));
        assert_has_row(&scene, row);
    }
}

#[test]
fn no_backup_is_a_warning_only_after_the_setup() {
    for (log, row) in [(crate::HEALTHY, "  none yet"), (crate::AGREES, "! none found")] {
        let mut scene = Scene::new(5, SHORT);
        scene.model = crate::model_at(log, u64::MAX);
        scene.model.mode = RunMode::Live;

        let report = BackupReport::Listed { status: BackupStatus::default(), now_unix: 0 };
        scene.finish(JobResult::Cluster(ClusterResult::Backup(Box::new(report))));
        assert_has_row(&scene, row);
    }
}

#[test]
fn a_check_claims_no_start_and_no_election() {
    let screen = draw(&crate::model_at(crate::AGREES, u64::MAX), 120, 40).backend().to_string();
    assert!(screen.contains("  all five members are up"), "{screen}");
    assert!(screen.contains("icc-etcd-1 is the leader"), "{screen}");
}

const TICKS: [&str; 4] =
    ["✓ all members agree", "✓ their data is equal", "✓ all 6 connections", "✓ a value"];

#[test]
fn a_tick_needs_its_evidence() {
    let removals: [fn(&mut Scene); 4] = [
        |scene| {
            let mut status = scene.status("+++");
            status.members[2].response.as_mut().expect("it is up").leader = None;
            scene.model.run.apply_poll_during_run(0, &status);
        },
        |scene| scene.model.run.has_proved_data_equal = false,
        |scene| scene.model.run.nodes[1].paths.clear(),
        |scene| scene.model.run.read_by = None,
    ];
    for (tick, remove) in TICKS.into_iter().zip(removals) {
        let mut scene = Scene::new(3, SHORT);
        assert_shows(&scene.model, &TICKS, &[]);
        remove(&mut scene);
        assert_shows(&scene.model, &[], &[tick]);
    }
}

#[test]
fn a_fault_ends_the_ticks_and_polls_bring_back_only_their_own() {
    let mut scene = Scene::new(3, SHORT);
    scene.poll("++x");
    let screen = draw(&scene.model, 200, 50).backend().to_string();
    assert!(screen.contains("╭ Details") && !screen.contains('✓'), "{screen}");

    scene.poll("+++");
    assert_shows(&scene.model, &[TICKS[0], "not verified since the fault"], &TICKS[1..]);
}
