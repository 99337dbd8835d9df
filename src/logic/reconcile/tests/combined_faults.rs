//! Tests the decisions in states that only several faults together lead to.

use super::{
    observation::{interrupt_restore, serve_old_data},
    *,
};
use crate::logic::{
    plan::CaStage,
    script::LocalFile,
    steps::{
        Operation,
        backup::snapshot::{Snapshot, SnapshotContent},
    },
    survey::{Answer, records::RestoreRecord},
};

/// Three stopped members with these revisions, and their lock.
fn stopped(revisions: [Option<u64>; 3]) -> World {
    let mut world = world_of(3, World::run);
    world.known = world.assess().known;
    for (number, revision) in (1..).zip(revisions) {
        world.stop([number]);
        world.node(number).queries.inspection.revision = revision;
    }
    world
}

/// Gives a node another address in the file than in its settings.
fn change_address(world: &mut World, number: usize) {
    let old = world.cluster.members[number - 1].address.peer_url();
    world.node(number).settings_lines.push(format!("{PEER_URLS}={old}"));
    world.cluster.members[number - 1].address = format!("192.0.2.{number}").parse().unwrap();
}

/// Starts an etcd that has not found a quorum yet.
fn wait_for_quorum(world: &mut World, number: usize) {
    world.stop([number]);
    let facts = world.node(number);
    facts.process = Some(etcd_process());
    facts.unit.insert("ActiveState".to_owned(), "activating".to_owned());
}

#[test]
fn after_a_move_no_quorum_can_form_without_an_unknown_revision() {
    let mut world = stopped([Some(4), Some(4), None]);
    (1..=3).for_each(|number| change_address(&mut world, number));
    assert_eq!(world.changes()[0], (ChangeKind::BringBackAddress, vec![2, 3]));
}

#[test]
fn an_unknown_revision_starts_before_one_that_a_running_member_has() {
    let mut world = stopped([Some(5), Some(4), None]);
    wait_for_quorum(&mut world, 1);
    assert_eq!(world.changes()[0], (ChangeKind::StartQuorum, vec![3]));
}

#[test]
fn members_that_kept_running_come_first_if_their_revisions_are_unknown() {
    let mut world = stopped([None, None, Some(2)]);
    (1..=3).for_each(|number| change_address(&mut world, number));
    for number in 1..=2 {
        wait_for_quorum(&mut world, number);
        world.node(number).unit.insert("ActiveState".to_owned(), "active".to_owned());
    }
    assert_eq!(world.changes()[0], (ChangeKind::BringBackAddress, vec![2, 1]));
}

#[test]
fn a_member_that_only_waits_for_an_old_address_gets_new_settings_once_it_serves() {
    let mut world = stopped([Some(7); 3]);
    (1..=2).for_each(|number| change_address(&mut world, number));
    wait_for_quorum(&mut world, 3);
    world.node(3).queries.drift = Answer::NotAsked;
    let changes = world.changes();
    assert_eq!(changes[0], (ChangeKind::BringBackAddress, vec![2, 1]));
    assert_eq!(changes.last(), Some(&(ChangeKind::Restart, vec![3])));
}

#[test]
fn a_setup_does_not_continue_once_a_member_has_lost_its_data() {
    let mut world = world_of(3, |w| {
        for facts in w.nodes() {
            facts.settings_lines.truncate(1);
        }
        w.node(1).never_written = true;
        w.node(2).data = None;
        w.node(3).data = None;
    });

    world.node(2).queries.inspection.failures = vec!["bind: address already in use".to_owned()];
    assert_eq!(world.changes(), [(ChangeKind::SetUp, vec![1, 2, 3])]);

    world.node(2).queries.inspection.failures =
        vec!["member 8e9e05c52164694d has already been bootstrapped".to_owned()];
    assert_eq!(world.assess().plan().refusal(), Some(Reason::QuorumDataLost));
}

#[test]
fn a_silent_member_is_removed_only_if_the_leader_refuses_its_ca() {
    let is_removed = |refusing: usize| {
        let mut world = world_of(3, World::run);
        (1..=3).for_each(|number| world.tls(number).trust = Trust::Both);
        world.tls(refusing).trust = Trust::Old;
        world.tls(refusing).certificate = CertificateState::OldCa;
        world.node(2).queries.running = Answer::Unknown;
        world.assess().plan().has(ChangeKind::Remove)
    };
    assert!(is_removed(1));
    assert!(!is_removed(3));
}

#[test]
fn a_member_that_a_restore_left_with_other_cas_than_its_peers_gets_both() {
    for (member, peers, stage) in [
        (
            (Trust::New, CertificateState::OldCa),
            (Trust::Old, CertificateState::OldCa),
            CaStage::AcceptBoth,
        ),
        (
            (Trust::Old, CertificateState::OldCa),
            (Trust::New, CertificateState::Current),
            CaStage::Replace,
        ),
    ] {
        let mut world = world_of(3, World::run);
        for (number, tls) in (1..).zip([peers, peers, member]) {
            (world.tls(number).trust, world.tls(number).certificate) = tls;
        }
        wait_for_quorum(&mut world, 3);

        let plan = world.assess().plan();
        let first = &plan.changes[0];
        assert_eq!((first.kind, first.ca_stage, plan.blocker), (ChangeKind::Start, stage, None));
    }
}

#[test]
fn a_restore_is_finished_on_the_nodes_that_lack_its_final_record() {
    let mut world = serving(|w| interrupt_restore(w, w.id));
    let record = world.node(1).restored.clone();
    world.node(2).restored = record.map(|record| RestoreRecord { pending: None, ..record });
    assert_eq!(world.changes(), [(ChangeKind::FinishRestore, vec![1])]);
    world.stop([1]);
    let start_first = [ChangeKind::Start, ChangeKind::FinishRestore].map(|kind| (kind, vec![1]));
    assert_eq!(world.changes(), start_first);
}

#[test]
fn a_restore_without_a_quorum_starts_over_only_if_no_client_has_written() {
    const SAVED: Option<u64> = Some(7);
    const BUMPED: Option<u64> = Some(1000);
    let starts_over = |revisions, lost_disks: &[usize]| {
        let mut world = stopped(revisions);
        let id = world.id;
        interrupt_restore(&mut world, id);
        world.node(1).restored.as_mut().unwrap().revision = 1000;
        for number in lost_disks {
            world.node(*number).data = None;
        }

        let digest = Digest::of(b"");
        let file = LocalFile { path: "a.db".into(), name: String::new(), bytes: 1, digest };
        let content =
            SnapshotContent { revision: 7, version: None, members: Vec::new(), alarms: [].into() };
        let snapshot =
            Snapshot { file, content, authentication: None, cluster: None, taken_unix: None };
        world.request.operation = Operation::Restore(snapshot);

        let plan = world.assess().plan();
        assert_eq!(plan.blocker, None);
        assert_ne!(
            plan.has(ChangeKind::Restore),
            plan.has(ChangeKind::FinishRestore) && plan.has(ChangeKind::StartQuorum)
        );
        plan.has(ChangeKind::Restore)
    };

    assert!(starts_over([BUMPED; 3], &[]));
    assert!(starts_over([SAVED; 3], &[]));
    assert!(starts_over([BUMPED, BUMPED, None], &[]));
    assert!(!starts_over([BUMPED, None, None], &[]));
    assert!(!starts_over([BUMPED, Some(1001), Some(1001)], &[]));
    assert!(!starts_over([SAVED, Some(8), Some(8)], &[]));
    assert!(!starts_over([BUMPED, Some(1001), BUMPED], &[3]));
    assert!(starts_over([Some(1001); 3], &[2, 3]), "too few members could continue");
}

#[test]
fn an_unfinished_restore_stops_the_old_cluster_first() {
    let changes = serving(serve_old_data).changes();
    assert_eq!(changes[0], (ChangeKind::StopOldCluster, vec![1]));
    assert_eq!(changes[1], (ChangeKind::FinishRestore, vec![2, 3, 4, 5]));
}
