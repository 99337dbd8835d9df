//! Tests that a plan's warnings fit the applications that use the cluster.

use super::*;
use crate::{
    cluster::{
        application::Application::{self, Etcdctl, K3s, Kubernetes, Patroni},
        purpose::Purpose,
    },
    logic::plan::Change,
};

/// The costs of one change to the first member, as they are printed.
fn printed_costs(world: &mut World, connected: &[Application], kind: ChangeKind) -> String {
    let mut assessment = world.assess();
    assessment.applications = connected.iter().copied().map(ClientStatus::up_to_date).collect();
    let plan = Plan { changes: vec![Change::for_nodes(kind, vec![0])], blocker: None };

    let costs = costs(&world.cluster, &assessment, &plan);
    let findings = costs.iter().map(Diagnosis::finding);
    findings.map(|cost| format!("{} {} {}\n", cost.headline, cost.cause, cost.remedy)).collect()
}

#[test]
fn only_a_restart_under_patroni_mentions_pausing_it() {
    for (purpose, connected, kind, is_expected) in [
        (Purpose::Other, &[Patroni][..], ChangeKind::Restart, true),
        (Purpose::Other, &[K3s, Patroni], ChangeKind::Upgrade, true),
        (Purpose::Application(Patroni), &[], ChangeKind::Restart, true),
        (Purpose::Other, &[Patroni], ChangeKind::Repair, false),
        (Purpose::Other, &[Kubernetes], ChangeKind::Restart, false),
        (Purpose::Other, &[], ChangeKind::Restart, false),
    ] {
        let mut world = serving(|w| w.cluster.purpose = purpose);
        let costs = printed_costs(&mut world, connected, kind);
        assert_eq!(costs.contains("patronictl pause"), is_expected, "{connected:?} {kind:?}");
    }
}

#[test]
fn a_restore_mentions_kubernetes_unless_only_other_applications_use_the_cluster() {
    for (version, can_bump) in [("3.4.23", false), ("3.6.17", true)] {
        for (purpose, connected, is_expected) in [
            (Purpose::Other, &[Patroni][..], false),
            (Purpose::Application(Patroni), &[], false),
            (Purpose::Application(Kubernetes), &[Patroni], true),
            (Purpose::Other, &[Patroni, K3s], true),
            (Purpose::Other, &[Etcdctl], true),
            (Purpose::Other, &[], true),
        ] {
            let mut world = serving(|w| {
                w.cluster.purpose = purpose;
                w.nodes().for_each(|facts| facts.installed = version.parse().ok());
            });
            let costs = printed_costs(&mut world, connected, ChangeKind::Restore);

            assert_eq!(costs.contains("Kubernetes"), is_expected, "{connected:?}: {costs}");
            assert_eq!(costs.contains("have to restart"), !can_bump, "{connected:?}: {costs}");
        }
    }
}
