//! Tests that a leader election does not change the lines from which a plan gets its number.

use super::*;
use crate::logic::{
    script::{Step, TaskId, task_name},
    steps::{Operation, request::Defragment},
};

/// The plan's changes, with this member as the leader.
fn plan_under(leader: MemberId, change: fn(&mut World)) -> Vec<String> {
    let mut world = serving(change);
    for etcd in world.nodes().filter_map(|facts| facts.queries.running.found_mut()) {
        etcd.leader = Some(leader);
    }

    let plan = world.assess().plan();
    whoever_leads(&plan, &describe(&world.cluster, &world.surveys, &plan))
}

fn upgrade(world: &mut World) {
    for facts in world.nodes() {
        facts.installed = "3.4.23".parse().ok();
    }
    world.set_target_version("3.5.21");
}

fn change_setting(world: &mut World) {
    for facts in world.nodes() {
        let task = TaskId::new(Step::Start, task_name::STARTED);
        facts.queries.drift = Answer::Found([(task, vec!["a setting differs".to_owned()])].into());
    }
}

#[test]
fn every_kind_of_plan_has_one_number_whoever_leads() {
    type Case = (&'static str, fn(&mut World));
    let cases: [Case; 10] = [
        ("Save a backup", upgrade),
        ("Restart", change_setting),
        ("accepts the new CA", World::change_ca),
        ("move its data", |w| w.keep_data_in("/srv/etcd")),
        ("Defragment", |w| w.request.operation = Operation::Defragment(Defragment::Compact)),
        ("Renew", |w| (1..=5).for_each(|n| w.tls(n).certificate = CertificateState::Differs)),
        ("Bring back", |w| w.stop([5])),
        ("as a learner", |w| {
            w.stop([5]);
            w.node(5).data = None;
        }),
        ("Save a backup", |w| {
            upgrade(w);
            w.change_ca();
            change_setting(w);
        }),
        ("Save a backup", |w| {
            upgrade(w);
            w.stop([5]);
        }),
    ];

    let mut plans = BTreeSet::new();
    for (expected, change) in cases {
        let mut world = serving(change);
        let leaders: Vec<_> = world.nodes().filter_map(|facts| Some(facts.running()?.id)).collect();
        let changes = plan_under(leaders[0], change);
        assert!(changes.concat().contains(expected), "{expected}: {changes:#?}");
        for leader in leaders {
            assert_eq!(plan_under(leader, change), changes);
        }
        assert!(plans.insert(changes), "{expected}: another case has the same changes");
    }
}
