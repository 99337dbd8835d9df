//! Tests the wording and order of plans. `tests/simulation/` tests their safety.

use super::*;
use crate::cluster::{EtcdVersion, Identity, MemberId, file::tests::lab};

const VERSION: EtcdVersion = EtcdVersion::new(3, 5, 16);

fn fresh_node() -> Node {
    Node {
        old_address: None,
        second_address: false,
        unit: Unit::Stopped,
        data: None,
        settings: Settings { initial: InitialState::Unwritten, up_to_date: false },
        certificate: CertificateState::Current,
        trust: Trust::New,
        runs_with_new_ca: true,
        refuses_new_certificates: false,
        installed_version: Some(VERSION),
        candidate_version: Some(VERSION),
        install_source: InstallSource::Package,
        needs_repair: false,
        needs_housekeeping: false,
        moves_data: false,
        awaits_mount: false,
        needs_tls: false,
        tls_move: None,
    }
}

/// Five members in perfect health, with the IDs 1 to 5.
fn healthy() -> Observed {
    let cluster = Identity::predict(&lab()).cluster;
    let ids = || (1..=5).map(MemberId);
    let listed = |(index, id)| MemberEntry { id, node: Some(index), started: true, learner: false };
    let members: Vec<_> = ids().enumerate().map(listed).collect();

    let node = |member| {
        let data = Data {
            cluster,
            member,
            revision: Some(7),
            version: None,
            unused: false,
            has_v2_keys: None,
            damaged: false,
        };
        let settings = Settings { initial: InitialState::Joined, up_to_date: true };
        Some(Node { unit: Unit::Running, data: Some(data), settings, ..fresh_node() })
    };

    let answer = |id| MemberReport {
        id,
        cluster,
        version: Some(VERSION),
        revision: Some(7),
        index: Some(20),
        is_leader: id == MemberId(1),
        location: MemberLocation::Listed,
        has_new_ca: true,
        consistent: true,
        members: Some(members.clone()),
    };

    Observed {
        lock: Some(Lock { index: Some(20), members: members.clone() }),
        nodes: ids().map(node).collect(),
        reports: ids().map(answer).collect(),
        cluster: Some(cluster),
        bootstrap_id: cluster,
        unconfirmed: false,
        has_member_list: true,
        older_file: false,
        kept_trust: None,
        keeps_old_ca: false,
        lists_peers: false,
        target_version: None,
        downgrade: None,
        corrupt: false,
        agreeing: Vec::new(),
        access: Some(Access::Open),
        lacking_root_user: Vec::new(),
        space: Space::Enough,
        unmounted: None,
        restore: None,
        unrecorded_restore: Vec::new(),
        firewalls: Firewalls::default(),
        attempt: Vec::new(),
        serving_old_data: Vec::new(),
    }
}

fn planned(observed: &Observed) -> Plan {
    plan(Situation { observed, request: &ResolvedRequest::default(), rules: Rules::ALL })
}

fn plan_lines(observed: &Observed) -> Vec<String> {
    let cluster = lab();
    let plan = planned(observed);
    assert_eq!(plan.blocker, None);
    plan.changes
        .iter()
        .map(|change| formatter::PlanFormatter::new(&cluster).describe_change(change))
        .collect()
}

#[test]
fn a_healthy_cluster_needs_no_changes() {
    assert_eq!(plan_lines(&healthy()), Vec::<String>::new());
}

#[test]
fn a_new_cluster_is_set_up_in_one_phase() {
    let observed = Observed {
        nodes: vec![Some(fresh_node()); 5],
        cluster: None,
        lock: None,
        reports: Vec::new(),
        ..healthy()
    };
    assert_eq!(
        plan_lines(&observed),
        ["Set up a new cluster on icc-etcd-1, icc-etcd-2, icc-etcd-3, icc-etcd-4, icc-etcd-5"]
    );
}

#[test]
fn a_member_that_lost_its_data_leaves_and_joins_again() {
    let mut observed = healthy();
    observed.reports.remove(3);
    let node = observed.nodes[3].as_mut().unwrap();
    node.unit = Unit::Failed;
    node.data = None;

    let want = [
        "Remove icc-etcd-4's old entry",
        "Add icc-etcd-4 as a learner",
        "Promote icc-etcd-4 to a voting member",
    ];
    assert_eq!(plan_lines(&observed), want);
}

#[test]
fn a_stopped_cluster_starts_with_its_newest_data() {
    let mut observed = healthy();
    observed.reports.clear();
    for (node, revision) in observed.nodes.iter_mut().flatten().zip([5, 9, 6, 8, 7]) {
        node.unit = Unit::Stopped;
        node.data = node.data.map(|data| Data { revision: Some(revision), ..data });
    }

    assert_eq!(
        plan_lines(&observed),
        [
            "Bring back a quorum first, with the newest data: icc-etcd-2, icc-etcd-4, icc-etcd-5",
            "Bring back icc-etcd-1, which has its data",
            "Bring back icc-etcd-3, which has its data",
        ]
    );
}

#[test]
fn too_few_disks_are_refused() {
    let mut observed = healthy();
    observed.reports.clear();
    for node in observed.nodes.iter_mut().take(3).flatten() {
        node.unit = Unit::Failed;
        node.data = None;
    }
    assert_eq!(planned(&observed).refusal(), Some(Reason::QuorumDataLost));
}

fn with_old_settings() -> Observed {
    let mut observed = healthy();
    observed.nodes.iter_mut().flatten().for_each(|node| node.settings.up_to_date = false);
    observed
}

#[test]
fn promise_12_running_members_restart_one_at_a_time_and_the_leader_last() {
    assert_eq!(
        plan_lines(&with_old_settings()),
        [2, 3, 4, 5, 1].map(|n| format!("Restart icc-etcd-{n}"))
    );
}

#[test]
fn a_stopped_member_starts_before_any_other_restarts() {
    let mut observed = with_old_settings();
    observed.reports.remove(3);
    observed.nodes[3].as_mut().unwrap().unit = Unit::Stopped;
    let whys = plan_lines(&observed);
    assert_eq!(whys[0], "Bring back icc-etcd-4, which has its data");
    assert_eq!(whys[1..], [2, 3, 5, 1].map(|n| format!("Restart icc-etcd-{n}")));
}

#[test]
fn members_that_list_their_peers_learn_the_new_name_and_the_leaver_goes_before_the_join() {
    use ChangeKind::{JoinAsLearner, Promote, Remove, Restart};

    // The leader leaves the file, and a new machine takes its place there.
    let mut observed = healthy();
    observed.nodes[0] = Some(fresh_node());
    let lists = observed.reports.iter_mut().filter_map(|report| report.members.as_mut());
    lists.for_each(|members| members[0].node = None);
    let request = ResolvedRequest { remove: vec![MemberId(1)], ..ResolvedRequest::default() };
    assert_eq!(kinds(&observed, &request), (vec![JoinAsLearner, Promote, Remove], None));

    observed.lists_peers = true;
    for node in observed.nodes.iter_mut().skip(1).flatten() {
        node.settings.up_to_date = false;
        node.refuses_new_certificates = true;
    }
    let expected = vec![Restart, Restart, Restart, Restart, Remove, JoinAsLearner, Promote];
    assert_eq!(kinds(&observed, &request), (expected, None));
}

fn kinds(observed: &Observed, request: &ResolvedRequest) -> (Vec<ChangeKind>, Option<Reason>) {
    let plan = plan(Situation { observed, request, rules: Rules::ALL });
    (plan.changes.iter().map(|change| change.kind).collect(), plan.blocker)
}

#[test]
fn the_alarm_stays_while_a_defragmented_database_is_still_full() {
    let full = Observed { space: Space::Full, ..healthy() };
    let request = ResolvedRequest {
        scope: Scope::Database,
        compact: true,
        defragment: vec![3],
        ..ResolvedRequest::default()
    };
    let planned = [ChangeKind::Compact, ChangeKind::Defragment, ChangeKind::Disarm];
    assert_eq!(kinds(&full, &request), (planned.into(), None));
    assert_eq!(kinds(&full, &ResolvedRequest::default()), (Vec::new(), Some(Reason::NoSpace)));
}

#[test]
fn an_older_file_can_only_defragment_and_only_if_it_has_all_members() {
    let mut older = Observed { space: Space::Full, older_file: true, ..healthy() };
    let request = |scope| ResolvedRequest { scope, defragment: vec![3], ..<_>::default() };
    let refusal = (Vec::new(), Some(Reason::OlderFile));

    let planned = vec![ChangeKind::Defragment, ChangeKind::Disarm];
    assert_eq!(kinds(&older, &request(Scope::Database)), (planned, None));
    for scope in [Scope::WholeFile, Scope::Members, Scope::Files] {
        assert_eq!(kinds(&older, &request(scope)), refusal);
    }

    // The file has a former member whose machine is gone.
    older.nodes.push(None);
    assert_eq!(kinds(&older, &request(Scope::Database)), refusal);
}

#[test]
fn a_snapshot_needs_an_etcd_that_can_read_it() {
    for (snapshot, target, is_readable) in
        [(4, 7, true), (3, 4, true), (3, 5, false), (6, 5, false)]
    {
        let version = |minor| Some(EtcdVersion::new(3, minor, 0));
        let observed = Observed { target_version: version(target), ..healthy() };
        let restore = Some(RestoreRequest { version: version(snapshot) });
        let (_, blocker) =
            kinds(&observed, &ResolvedRequest { restore, ..ResolvedRequest::default() });
        assert_eq!(blocker.is_none(), is_readable, "3.{snapshot} on 3.{target}: {blocker:?}");
    }
}
