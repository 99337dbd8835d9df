//! When a setup offers to start over, and when it does not.

use super::*;
use crate::logic::{
    findings::{Fix, KeptVersion},
    plan::{Content, Decision, Reconciler},
    survey::{attempt::Attempt, facts::OtherDataDir, starter::Starter},
};

/// Empties the folder and all nodes, and starts an etcd on the first one from an SSH login.
pub(super) fn try_on_first(world: &mut World, content: Content) {
    world.known = None;
    for facts in world.nodes() {
        *facts = Facts::assumed(Release::Bookworm);
    }

    let first = world.node(1);
    let shared_unit = Some("ssh.service".to_owned());
    first.process = Some(Process { pid: 7, unit: None, shared_unit, ..etcd_process() });
    first.data = Some(Data::Member(MemberId(1), ClusterId(9)));
    let data_dirs = vec!["/var/lib/etcd".to_owned()];
    first.queries.attempt =
        Answer::Found(Attempt { data_dirs, content, keys: None, is_ending: false });
}

fn agreed(content: Content) -> World {
    world(|w| {
        try_on_first(w, content);
        w.request.consents.move_aside.insert(w.cluster.members[0].name.clone());
    })
}

fn with_package(members: usize, content: Content) -> World {
    world_of(members, |w| {
        try_on_first(w, content);
        let etcd = running(MemberId(1), ClusterId(9), vec![entry(1, "default", "localhost")]);
        let first = w.node(1);
        let version = first.offered;
        first.package = version;
        first.installed = version;
        first.queries.running =
            Answer::Found(MemberAnswer { revision: Some(1), version: version.unwrap(), ..etcd });
        first.process = Some(Process { settings: BTreeMap::new(), ..etcd_process() });
    })
}

#[test]
fn promise_11_only_data_that_was_read_to_its_end_counts_as_unused() {
    for (content, first) in [
        (Content::NeverQuorate, Some(ChangeKind::EndAttempt)),
        (Content::Empty, Some(ChangeKind::EndAttempt)),
        (Content::Unreadable, Some(ChangeKind::EndUsedCluster)),
        (Content::Written, Some(ChangeKind::EndUsedCluster)),
        (Content::Kubernetes, None),
    ] {
        assert_eq!(world(|w| try_on_first(w, content)).findings(true), ["!earlier-attempt"]);
        assert_eq!(agreed(content).changes().first().map(|(kind, _)| *kind), first, "{content:?}");
    }
}

#[test]
fn promise_11_a_write_after_the_review_ends_the_run() {
    let mut reconciler = Reconciler::new(&agreed(Content::Empty).assess().plan());
    let mut decide = |mut world: World| reconciler.decide(world.assess().situation());
    assert_eq!(decide(agreed(Content::Written)), Decision::Stop(Reason::NotReviewed));
    assert!(matches!(decide(agreed(Content::Empty)), Decision::Run(_)));
    assert_eq!(decide(agreed(Content::Empty)), Decision::Stop(Reason::AttemptRestarted(0)));

    let mut stopped = agreed(Content::Written);
    stopped.node(1).process = None;
    assert_eq!(decide(stopped), Decision::Stop(Reason::AttemptWritten));
}

#[test]
fn nothing_is_ended_beside_a_known_cluster_an_unread_node_or_a_container() {
    let cases: [fn(&mut World); 4] = [
        |w| w.known = serving(|_| ()).known,
        |w| w.node(2).data = Some(Data::Member(MemberId(2), w.id)),
        |w| w.power_off(2),
        |w| w.node(1).process.as_mut().unwrap().shared_unit = None,
    ];
    for (index, change) in cases.into_iter().enumerate() {
        let mut world = agreed(Content::Empty);
        change(&mut world);
        assert!(world.changes().iter().all(|(kind, _)| !kind.starts_over()), "{index}");
    }
}

#[test]
fn the_packages_etcd_needs_no_consent_unless_it_has_v2_keys() {
    assert_eq!(with_package(3, Content::Empty).changes(), [(ChangeKind::SetUp, vec![1, 2, 3])]);
    // They leave the revision at 1.
    assert_eq!(with_package(3, Content::Written).findings(true), ["!earlier-attempt"]);
}

#[test]
fn the_offer_to_keep_a_cluster_covers_its_tls_and_its_version() {
    let mut world = with_package(1, Content::Empty);
    world.set_target_version("3.7.4");
    let assessment = world.assess();
    let inputs = world.inputs(&assessment.file.digest);

    let refusal = reason(inputs, &assessment, &world.surveys, Reason::EarlierAttempt, None);
    let [Fix::StartOver { .. }, Fix::Keep(keep)] = refusal.fixes() else { panic!("{refusal:?}") };
    assert!(keep.needs_tls);
    assert_eq!(keep.settings.version, Some(KeptVersion::Package));
}

#[test]
fn only_a_unit_that_is_not_etcds_own_has_to_be_changed_by_the_user() {
    let store = || Some("store.service".to_owned());
    let mut own = agreed(Content::Empty);
    own.node(1).process = Some(Process { unit: store(), ..etcd_process() });
    own.node(1).obstacles.starters.extend(store().map(Starter::Unit));
    assert_eq!(own.findings(true), ["replaces-etcd"]);

    let mut shared = agreed(Content::Empty);
    shared.node(1).process.as_mut().unwrap().shared_unit = store();
    assert_eq!(shared.findings(true), ["!etcd-starter icc-etcd-1"]);
}

#[test]
fn promise_11_a_shared_cluster_or_an_etcd_outside_its_usual_unit_takes_the_name() {
    let is_covered = |world: &mut World| world.assess().attempt.unwrap().is_covered_by_move_aside();
    let mut world = agreed(Content::Written);
    assert!(!is_covered(&mut world));

    for process in [Some(etcd_process()), None] {
        let mut world = agreed(Content::Written);
        world.node(1).process = process;
        assert!(is_covered(&mut world));
    }
    assert!(!is_covered(&mut with_package(1, Content::Written)));
}

/// Debian's package keeps its data in a folder of its own, which no setup uses.
fn with_stopped_package(content: Content) -> World {
    let mut world = with_package(3, content);
    let first = world.node(1);
    let data = first.data.take().unwrap();
    first.elsewhere = Some(OtherDataDir {
        dir: "/var/lib/etcd/default".into(),
        data,
        db_bytes: None,
        copy_kib: None,
    });
    (first.process, first.queries.running) = (None, Answer::Absent);
    world
}

#[test]
fn promise_11_keys_stop_a_setup_even_if_their_etcd_is_stopped() {
    assert_eq!(with_stopped_package(Content::Written).findings(true), ["!earlier-attempt"]);
    let setup = [(ChangeKind::SetUp, vec![1, 2, 3])];
    assert_eq!(with_stopped_package(Content::Empty).changes(), setup);
}

#[test]
fn a_cluster_on_one_of_three_nodes_can_be_kept_without_the_others() {
    let mut world = with_package(3, Content::Written);
    let assessment = world.assess();
    let inputs = world.inputs(&assessment.file.digest);
    let refusal = reason(inputs, &assessment, &world.surveys, Reason::EarlierAttempt, None);
    let remedy = refusal.finding().remedy;
    assert!(remedy.contains("first delete icc-etcd-2 and icc-etcd-3"), "{remedy}");
}
