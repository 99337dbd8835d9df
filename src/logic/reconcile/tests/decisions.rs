//! Tests the plans and refusals that result from given facts.

use super::*;
use crate::logic::{
    plan::{CaStage, Decision, Reconciler},
    record::release_note::ReleaseNote,
    script::{Step, TaskId, task_name},
    steps::Operation,
};

fn refusal(world: &mut World) -> Option<Reason> {
    world.assess().plan().refusal()
}

fn one_by_one(kind: ChangeKind, numbers: &[usize]) -> Vec<(ChangeKind, Vec<usize>)> {
    numbers.iter().map(|number| (kind, vec![*number])).collect()
}

pub(super) fn install(world: &mut World, number: usize, version: &str) {
    let version = version.parse().ok();
    world.etcd(number).version = version.unwrap();
    world.node(number).installed = version;
    world.node(number).upstream = version;
}

fn upgrade(from: &str, to: &str) -> World {
    serving(|w| {
        (1..=5).for_each(|number| install(w, number, from));
        w.set_target_version(to);
    })
}

fn lose_data(world: &mut World, numbers: &[usize]) {
    for number in numbers {
        world.stop([*number]);
        world.node(*number).data = None;
        world.node(*number).queries.tls = Answer::NotAsked;
    }
}

#[test]
fn an_upgrade_takes_only_the_steps_that_upstream_supports() {
    let version = |text: &str| text.parse().unwrap();
    for (from, to, reason) in [
        ("3.5.16", "3.6.18", Reason::PatchFirst(version("3.5.32"))),
        ("3.6.4", "3.7.5", Reason::PatchFirst(version("3.6.11"))),
        ("3.5.37", "3.7.5", Reason::IncompatibleVersion(version("3.5.37"))),
        ("3.6.18", "3.5.37", Reason::IncompatibleVersion(version("3.6.18"))),
    ] {
        assert_eq!(refusal(&mut upgrade(from, to)), Some(reason), "{from} to {to}");
    }

    let rolling = one_by_one(ChangeKind::Upgrade, &[2, 3, 4, 5, 1]);
    assert_eq!(upgrade("3.5.16", "3.5.37").changes(), rolling);
    for (from, to) in [("3.5.32", "3.6.18"), ("3.4.23", "3.5.37")] {
        let backup = one_by_one(ChangeKind::BackUp, &[2]);
        assert_eq!(upgrade(from, to).changes(), [backup, rolling.clone()].concat());
    }
}

#[test]
fn users_prevent_the_upgrade_from_3_4() {
    let mut world = upgrade("3.4.23", "3.5.37");
    world.etcd(1).access = Access::Granted;
    assert_eq!(refusal(&mut world), Some(Reason::UpgradeWithAuth));
}

#[test]
fn the_notes_are_about_the_release_that_the_plan_leaves_running() {
    let notes = |from, to, access| {
        let mut world = upgrade(from, to);
        world.etcd(1).access = access;
        let plan = world.assess().plan();
        crate::logic::reconcile::release_notes(&world.cluster, &world.surveys, &plan.changes)
    };
    let unsupported = ReleaseNote::Unsupported("3.4.23".parse().unwrap());
    let weak = ReleaseNote::WeakAuthentication("3.6.13".parse().unwrap());

    assert_eq!(notes("3.4.23", "3.5.37", Access::Open), []);
    assert_eq!(notes("3.5.37", "3.6.18", Access::Granted), []);
    assert_eq!(notes("3.4.23", "3.6.18", Access::Open), [unsupported], "the upgrade is refused");
    assert_eq!(notes("3.6.9", "3.6.13", Access::Granted), [weak]);
    assert_eq!(notes("3.6.9", "3.6.13", Access::Open), []);
}

#[test]
fn v2_keys_prevent_the_upgrade_to_3_6() {
    let mut world = upgrade("3.5.37", "3.6.18");
    world.node(4).queries.inspection.has_v2_keys = Some(true);
    assert_eq!(refusal(&mut world), Some(Reason::V2Keys(3)));
}

#[test]
fn the_upgrade_to_3_4_warns_that_it_turns_the_v2_api_off() {
    let warns = |mut world: World| {
        let assessment = world.assess();
        let costs = costs(&world.cluster, &assessment, &assessment.plan());
        costs.iter().any(|cost| cost.id() == "v2-api-ends")
    };
    assert!(warns(upgrade("3.3.25", "3.4.45")));
    assert!(!warns(upgrade("3.4.23", "3.5.37")));

    let mut kept = upgrade("3.3.25", "3.4.45");
    for node in kept.surveys.values_mut() {
        Arc::make_mut(&mut node.inputs.etcd).settings.insert("enable-v2".into(), "true".into());
    }
    assert!(!warns(kept));
}

#[test]
fn an_unfinished_upgrade_can_go_back_or_continue() {
    let mut world = upgrade("3.5.37", "3.5.37");
    install(&mut world, 2, "3.6.18");
    assert_eq!(world.changes(), one_by_one(ChangeKind::Upgrade, &[2]));
    world.set_target_version("3.6.18");
    let backup = one_by_one(ChangeKind::BackUp, &[3]);
    assert_eq!(world.changes(), [backup, one_by_one(ChangeKind::Upgrade, &[3, 4, 5, 1])].concat());
}

#[test]
fn no_member_restarts_under_the_alarm_corrupt() {
    let mut world = upgrade("3.5.37", "3.6.18");
    world.etcd(3).add_error("CORRUPT".into());
    assert_eq!(refusal(&mut world), Some(Reason::Corrupt));
}

#[test]
fn denied_access_prevents_only_changes_to_the_member_list() {
    let mut world = serving(|w| w.etcd(1).access = Access::Denied);
    world.stop([2]);
    assert_eq!(world.changes(), one_by_one(ChangeKind::Start, &[2]));
    lose_data(&mut world, &[2]);
    assert_eq!(refusal(&mut world), Some(Reason::AccessDenied));
}

#[test]
fn one_plan_installs_the_root_user_and_then_changes_the_member_list() {
    let mut world = serving(|w| w.etcd(1).access = Access::Denied);
    lose_data(&mut world, &[2]);
    for number in [1, 3, 4, 5] {
        let task = TaskId::new(Step::Certificates, task_name::ROOT_USER_CERT);
        world.node(number).queries.drift = Answer::Found([(task, Vec::new())].into());
    }

    let changes = world.changes();
    assert_eq!(
        changes[..2],
        [(ChangeKind::Repair, vec![1, 3, 4, 5]), (ChangeKind::Remove, vec![2])]
    );
    assert_eq!(world.assess().plan().blocker, None);
}

#[test]
fn recover_does_not_choose_while_a_revision_is_unknown() {
    let mut world = serving(|w| w.request.operation = Operation::Recover);
    world.stop(1..=5);
    lose_data(&mut world, &[1, 2, 3]);
    world.node(5).queries.inspection.revision = None;
    assert_eq!(refusal(&mut world), Some(Reason::UnknownRevision(4)));
    world.node(5).queries.inspection.revision = Some(8);
    assert_eq!(world.assess().plan().survivor(), Some(4));
}

#[test]
fn recover_refuses_while_a_quorum_has_its_data() {
    let mut world = serving(|w| w.request.operation = Operation::Recover);
    lose_data(&mut world, &[4, 5]);
    assert_eq!(refusal(&mut world), Some(Reason::QuorumHasData));
    world.stop(1..=5);
    assert_eq!(refusal(&mut world), Some(Reason::QuorumHasData));
}

#[test]
fn recover_needs_every_missing_machine_declared_gone() {
    let mut world = serving(|w| w.request.operation = Operation::Recover);
    world.stop(1..=5);
    (3..=5).for_each(|number| world.power_off(number));
    world.cluster.members.truncate(2);
    for number in 3..=5 {
        assert_eq!(refusal(&mut world), Some(Reason::DataUnknown(None)));
        world.request.consents.gone.push(format!("icc-etcd-{number}"));
    }
    assert_eq!(world.assess().plan().survivor(), Some(0));
}

#[test]
fn an_unmounted_disk_is_not_lost_data() {
    let mut world = serving(|w| w.unmount(2));
    assert_eq!(refusal(&mut world), Some(Reason::NotMounted(1)));
    (1..=5).for_each(|number| world.unmount(number));
    world.known = None;
    assert_eq!(refusal(&mut world), Some(Reason::NotMounted(0)));
}

#[test]
fn a_log_that_lacks_committed_entries_is_damaged_data() {
    let mut world = serving(|w| w.damage(2));
    world.node(2).queries.inspection.failures =
        vec!["panic: tocommit(494) is out of range [lastIndex(427)].".to_owned()];
    assert_eq!(refusal(&mut world), Some(Reason::Damaged(1)));
}

#[test]
fn damaged_data_is_replaced_only_once_its_node_is_named() {
    let mut world = serving(|w| w.damage(2));
    assert_eq!(refusal(&mut world), Some(Reason::Damaged(1)));
    world.request.consents.move_aside.insert("icc-etcd-2".parse().unwrap());
    assert_eq!(
        world.changes(),
        [ChangeKind::Remove, ChangeKind::JoinAsLearner, ChangeKind::Promote]
            .map(|kind| (kind, vec![2]))
    );
}

#[test]
fn the_alarm_corrupt_is_cleared_only_once_all_members_are_proved_to_agree() {
    use ChangeKind::{ClearCorruptAlarm, JoinAsLearner, Promote, Remove};
    let alarmed = |hashes| {
        serving(|w| {
            w.etcd(3).add_error("CORRUPT".into());
            w.set_hashes(hashes);
        })
    };

    assert_eq!(alarmed([1; 5]).changes(), [(ClearCorruptAlarm, Vec::new())]);
    assert_eq!(refusal(&mut alarmed([1, 2, 2, 1, 3])), Some(Reason::Corrupt));

    let mut behind = alarmed([1; 5]);
    behind.etcd(2).revision = Some(6);
    assert_eq!(refusal(&mut behind), Some(Reason::Corrupt));

    let mut world = alarmed([1, 2, 1, 1, 1]);
    assert_eq!(refusal(&mut world), Some(Reason::Damaged(1)));
    world.request.consents.move_aside.insert("icc-etcd-2".parse().unwrap());
    let kinds: Vec<_> = world.changes().into_iter().map(|(kind, _)| kind).collect();
    assert_eq!(kinds, [Remove, ClearCorruptAlarm, JoinAsLearner, Promote]);
}

#[test]
fn a_serving_member_is_replaced_only_if_it_is_named_and_a_quorum_has_other_data() {
    let with_hashes = |hashes: [u64; 5], named: &str| {
        serving(|w| {
            w.set_hashes(hashes);
            w.request.consents.move_aside.insert(named.parse().unwrap());
        })
    };

    assert_eq!(with_hashes([1; 5], "icc-etcd-2").changes(), []);
    assert_eq!(with_hashes([1, 2, 2, 1, 3], "icc-etcd-2").changes(), []);
    assert_eq!(refusal(&mut with_hashes([1, 2, 1, 1, 1], "icc-etcd-3")), Some(Reason::Damaged(1)));

    let mut world = with_hashes([1, 2, 1, 1, 1], "icc-etcd-2");
    let rejoin = [ChangeKind::Remove, ChangeKind::JoinAsLearner, ChangeKind::Promote];
    assert_eq!(world.changes(), rejoin.map(|kind| (kind, vec![2])));

    world.etcd(2).revision = Some(8);
    assert_eq!(refusal(&mut world), Some(Reason::NewerData { node: 1, theirs: 8, ours: 7 }));
    // It was asked one log entry later. That explains one more revision, but not two.
    *world.etcd(2).raft_index.as_mut().unwrap() += 1;
    assert_eq!(refusal(&mut world), None);
    world.etcd(2).revision = Some(9);
    assert_eq!(refusal(&mut world), Some(Reason::NewerData { node: 1, theirs: 9, ours: 7 }));
}

#[test]
fn an_older_file_is_refused_until_it_is_accepted() {
    let mut world = serving(World::change_elsewhere);
    assert_eq!(refusal(&mut world), Some(Reason::OlderFile));
    world.request.consents.accept_older_file = true;
    assert_eq!(refusal(&mut world), None);
}

#[test]
fn a_file_does_not_become_older_while_the_node_that_was_changed_last_is_off() {
    let mut world = serving(World::change_elsewhere);
    world.request.consents.accept_older_file = true;
    world.known = world.assess().known;
    world.request.consents.accept_older_file = false;

    let surveys = world.surveys.clone();
    world.power_off(2);
    world.known = world.assess().known;
    world.surveys = surveys;
    assert_eq!(refusal(&mut world), None);
}

#[test]
fn a_stopped_cluster_starts_before_it_grows() {
    for (members, has_lock) in [(3, true), (3, false), (2, true), (2, false), (1, true), (1, false)]
    {
        let mut world = world_of(members, World::run);
        let lock = world.assess().known;
        world.known = if has_lock { lock } else { None };
        world.stop(1..=members);
        let token = format!("ETCD_INITIAL_CLUSTER_TOKEN={}", world.cluster.token);
        world.nodes().for_each(|facts| facts.settings_lines.push(token.clone()));

        world.cluster = lab();
        for member in &world.cluster.members[members..] {
            world.surveys.insert(member.name.clone(), Facts::assumed(Release::Bookworm).into());
        }

        let plan = world.assess().plan();
        let case = format!("{members}, lock: {has_lock}");
        if members < 3 && !has_lock {
            // A minority of the file's nodes does not show whose cluster it is.
            assert!(matches!(plan.refusal(), Some(Reason::ForeignData { .. })), "{case}");
            continue;
        }
        assert_eq!((plan.changes[0].kind, plan.blocker), (ChangeKind::StartQuorum, None), "{case}");
        assert!(!plan.has(ChangeKind::Remove), "{case}");
        let joins = plan.changes.iter().filter(|change| change.kind.joins());
        assert_eq!(joins.count(), 5 - members, "{case}");
    }
}

#[test]
fn the_old_ca_stays_while_a_member_is_off() {
    let plan = |members| {
        let mut world = world_of(members, World::run);
        for number in 1..=members {
            world.tls(number).trust = Trust::Old;
            world.tls(number).certificate = CertificateState::OldCa;
        }
        world.power_off(3);
        world.assess().plan()
    };

    assert_eq!(plan(3).refusal(), Some(Reason::TooFewHealthy { healthy: 1, needed: 2 }));
    let five = plan(5);
    assert!(five.has(ChangeKind::Restart) && five.blocker.is_some());
    assert!(five.changes.iter().all(|change| change.ca_stage != CaStage::OnlyNew));
}

#[test]
fn nothing_runs_beyond_the_reviewed_plan() {
    let mut world = serving(|w| w.stop([2]));
    let reviewed = world.assess();
    let mut reconciler = Reconciler::new(&reviewed.plan());
    lose_data(&mut world, &[2]);
    let stop = Decision::Stop(Reason::NotReviewed);
    assert_eq!(reconciler.decide(world.assess().situation()), stop);
    assert!(matches!(reconciler.decide(reviewed.situation()), Decision::Run(_)));
    assert_eq!(reconciler.decide(reviewed.situation()), stop, "each change runs once");
}

#[test]
fn a_takeover_keeps_the_version_and_takes_the_leader_last() {
    let mut world = serving(|w| {
        for number in 1..=5 {
            w.etcd(number).version = "3.5.37".parse().unwrap();
            w.node(number).process.as_mut().unwrap().ignores_env_file = true;
        }
    });

    let cluster = "3.5.37".parse().unwrap();
    for other in ["none", "3.5.16", "3.6.18"] {
        world.set_target_version(other);
        assert_eq!(refusal(&mut world), Some(Reason::NeedsVersion { node: 1, cluster }), "{other}");
    }

    world.set_target_version("3.5.37");
    assert_eq!(world.changes()[..5], one_by_one(ChangeKind::TakeOver, &[2, 3, 4, 5, 1]));
    assert_eq!(world.assess().plan().changes[0].version, Some(cluster));
}
