//! Backups on the Cluster page, and the Backups page.

use std::sync::Arc;

use crossterm::event::KeyCode;
use quorate::{
    cluster::Digest,
    logic::{
        script::LocalFile,
        steps::{
            Operation,
            backup::{
                snapshot::{Snapshot, SnapshotContent},
                status::{BackupEntry, BackupStatus},
            },
        },
        survey::records::TimerState,
    },
    ui::screen::{
        Effect, Exit, Job, JobError, Model, Msg, PageId, RunCommand,
        cluster::{
            ClusterJob, ClusterProgress, ClusterResult,
            live::backups::{BackupJob, BackupReport},
            pages::cluster::{ClusterAction, choices},
        },
        update,
    },
};

use crate::{HEALTHY, draw, enter, key, model_at, snapshot};

pub(crate) const NOW: i64 = 100_000;

fn report(model: &mut Model, report: BackupReport) -> Vec<Effect> {
    update(model, Msg::Done(ClusterResult::Backup(Box::new(report)).into()))
}

pub(crate) fn listing() -> BackupStatus {
    let node = "icc-etcd-2".parse().expect("a name");
    let entry = |line: &str| BackupEntry::parse(&node, line).expect("a backup");
    let failed =
        TimerState::parse("200000 failed /var/backups/etcd has 3 MB free").expect("a state");
    BackupStatus {
        schedules: Vec::new(),
        backups: vec![
            entry(
                "89000 212000000 /var/backups/etcd/practice_icc-etcd-2_20261225T030000Z_scheduled.db",
            ),
            BackupEntry {
                node: None,
                ..entry("10000 9000000 /lab/backups/practice_20261224T050000Z.db")
            },
        ],
        warnings: failed.warning(&node, NOW).into_iter().collect(),
        unreachable: Vec::new(),
    }
}

fn cluster_page() -> Model {
    let mut model = model_at(HEALTHY, u64::MAX);
    (model.capabilities.rerun, model.capabilities.backups) = (true, true);
    let now = model.now;
    let effects = update(&mut model, Msg::Tick(now));
    assert!(matches!(
        effects.as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::Backup(BackupJob::Poll)))]
    ));
    assert!(update(&mut model, Msg::Tick(now)).is_empty(), "one poll at a time");
    report(&mut model, BackupReport::Listed { status: listing(), now_unix: NOW });
    model
}

/// The Backups page, with the newest backup selected.
pub(crate) fn backups() -> Model {
    let mut model = cluster_page();
    assert!(choices(&model, &model.live).contains(&ClusterAction::Backups));
    model.pages.cluster.dashboard.choose(ClusterAction::Backups);
    assert!(matches!(
        enter(&mut model).as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::Backup(BackupJob::List)))]
    ));
    key(&mut model, KeyCode::Down);
    model
}

fn verified() -> Snapshot {
    let digest = Digest::of(b"");
    let file = LocalFile { path: "a.db".into(), name: String::new(), bytes: 0, digest };
    let content =
        SnapshotContent { revision: 7, version: None, members: Vec::new(), alarms: [].into() };
    Snapshot { file, content, authentication: None, cluster: None, taken_unix: None }
}

#[test]
fn the_cluster_page_shows_the_last_backup_and_a_failed_one() {
    let screen = draw(&cluster_page(), 80, 24).backend().to_string();
    for text in ["today at 00:43", "backup on icc-etcd-2 failed", "Backups", "Leave"] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
}

#[test]
fn a_backup_is_saved_or_rehearsed_with_its_progress() {
    snapshot("backups", backups());
    let mut model = backups();
    assert!((0..5).all(|_| enter(&mut model).is_empty()), "Enter alone rehearses nothing");
    key(&mut model, KeyCode::Down);
    assert!(matches!(
        enter(&mut model).as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::Backup(BackupJob::Rehearse(_))))]
    ));
    assert!(enter(&mut model).is_empty(), "one job at a time");
    update(
        &mut model,
        Msg::Progress(ClusterProgress::Transfer { bytes: 53_000_000, total: 212_000_000 }.into()),
    );
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("Rehearsing  ━━━━━───────────────  53 MB of 212 MB"), "{screen}");
    report(&mut model, BackupReport::Finished(Err(JobError::new("no space"))));
    assert!(draw(&model, 80, 24).backend().to_string().contains("✗ No space."));
    key(&mut model, KeyCode::Up);
    assert!(matches!(
        enter(&mut model).as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::Backup(BackupJob::Take)))]
    ));
}

#[test]
fn a_restore_is_verified_and_reviewed_and_needs_the_name_of_the_cluster() {
    let mut model = backups();
    enter(&mut model);
    key(&mut model, KeyCode::End);
    assert!(matches!(
        enter(&mut model).as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::Backup(BackupJob::Open(_))))]
    ));
    let effects = report(&mut model, BackupReport::Opened(verified()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Requested)]));
    assert_eq!(model.inputs.request.operation, Operation::Restore(verified()));

    let mut model = model_at(HEALTHY, 500);
    model.inputs_mut().request = Arc::new(Operation::Restore(verified()).into());
    model.run.operation = model.inputs.request.operation.kind();
    crate::select_entry(&mut model, "Guided, step by step");
    for _ in 0..2 {
        assert!(enter(&mut model).is_empty());
        assert_eq!(model.page, PageId::Review);
    }
    update(&mut model, Msg::Paste("icc-etcd".to_owned()));
    assert!(!enter(&mut model).iter().any(|effect| matches!(effect, Effect::Send(RunCommand::Go))));
    assert_eq!(model.page, PageId::Guided);

    let mut model = model_at(HEALTHY, 500);
    model.inputs_mut().request = Arc::new(Operation::Restore(verified()).into());
    model.run.operation = model.inputs.request.operation.kind();
    crate::select_entry(&mut model, "Guided, step by step");
    key(&mut model, KeyCode::Left);
    assert!(enter(&mut model).is_empty());
    update(&mut model, Msg::Paste("icc-etcd".to_owned()));
    assert!(enter(&mut model).iter().any(|effect| matches!(effect, Effect::Send(RunCommand::Go))));
}
