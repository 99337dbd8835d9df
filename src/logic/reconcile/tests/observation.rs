//! Every field of an observation depends on the facts: none can be replaced with a constant.

use super::{firewall::turn_on, *};
use crate::{
    cluster::firewall::FirewallPolicy,
    logic::{
        plan::{Firewalls, Lock, MemberEntry, MemberReport, Node, Settings},
        script::{Step, TaskId, task_name},
        survey::{Answer, records::RestoreRecord},
    },
};

type Fields = BTreeMap<&'static str, String>;

/// Adds all fields of a struct. The pattern is exhaustive, so a new field does not compile until it
/// is listed.
macro_rules! add {
    ($fields:ident, $value:expr, $type:ident: $($field:ident)* $(; $($nested:ident)*)?) => {
        let $type { $($field,)* $($($nested,)*)? } = $value;
        $($fields.insert(concat!(stringify!($type), ".", stringify!($field)), format!("{:?}", $field));)*
    };
}

/// The fields of the cluster, and those of its first node and member.
fn fields(world: &mut World) -> Fields {
    use plan::Data;
    let mut fields = Fields::new();
    let first = world.list()[0].id;
    add!(fields, world.assess().observed, Observed: cluster bootstrap_id unconfirmed lock older_file kept_trust keeps_old_ca
        lists_peers has_member_list target_version downgrade corrupt agreeing access lacking_root_user space unmounted restore
        unrecorded_restore serving_old_data attempt; nodes reports firewalls);
    add!(fields, firewalls, Firewalls: with_missing_rules with_stale_rules stale_after_removal);
    if let Some(lock) = lock {
        add!(fields, lock, Lock: index members);
    }

    fields.insert("Observed.nodes", nodes.iter().flatten().count().to_string());
    fields.insert("Observed.reports", reports.len().to_string());
    if let Some(node) = nodes[0] {
        add!(fields, node, Node: old_address second_address unit data certificate trust
            runs_with_new_ca refuses_new_certificates install_source installed_version candidate_version needs_repair
            needs_housekeeping moves_data awaits_mount needs_tls tls_move; settings);
        add!(fields, settings, Settings: initial up_to_date);
        if let Some(data) = data {
            add!(fields, data, Data: cluster member revision version unused has_v2_keys damaged);
        }
    }

    if let Some(answer) = reports.first() {
        add!(fields, answer, MemberReport: id cluster version revision index is_leader location has_new_ca
            consistent members);
        if let Some(entry) = members.iter().flatten().find(|entry| entry.id == first) {
            add!(fields, entry, MemberEntry: id node started learner);
        }
    }
    fields
}

fn other_cluster(w: &mut World) {
    w.known = None;
    (1..=5).for_each(|number| w.etcd(number).cluster = ClusterId(9));
}

fn other_member(w: &mut World) {
    w.list()[0].id = MemberId(9);
    w.etcd(1).id = MemberId(9);
    w.etcd(1).members[0].id = MemberId(9);
}

fn runs_at(w: &mut World, address: &str) {
    let process = w.node(1).process.as_mut().unwrap();
    process.settings.insert(PEER_URLS.to_owned(), format!("https://{address}:2380"));
}

fn drifts(w: &mut World, task: &str) {
    w.node(1).queries.drift = Answer::Found([(TaskId::new(Step::Start, task), Vec::new())].into());
}

/// Leaves the record of an unfinished restore, whose result has the ID `cluster`.
pub(super) fn interrupt_restore(w: &mut World, cluster: ClusterId) {
    w.node(1).restored = Some(RestoreRecord {
        serial: 1,
        token: w.cluster.token.clone(),
        cluster,
        replaces: vec![w.id],
        revision: 1,
        pending: Some(Digest::of(b"")),
        superseded: [].into(),
        rejoining: [].into(),
    });
}

/// The first node has missed an unfinished restore, and serves the cluster from before it.
pub(super) fn serve_old_data(w: &mut World) {
    interrupt_restore(w, w.id);
    let record = w.node(1).restored.take();
    w.node(2).restored = record.map(|old| RestoreRecord { replaces: vec![ClusterId(9)], ..old });
    w.node(1).data = Some(Data::Member(MemberId(9), ClusterId(9)));
    w.etcd(1).id = MemberId(9);
    w.etcd(1).cluster = ClusterId(9);
    w.request.consents.move_aside.insert(w.cluster.members[0].name.clone());
}

fn stale_client(w: &mut World) {
    turn_on(w, &[], &["10.0.0.1"]);
    w.cluster.firewall = Some(FirewallPolicy::default());
}

fn leaving_member(w: &mut World) {
    turn_on(w, &[1, 2, 3, 4, 5], &[]);
    w.power_off(5);
    w.cluster.members.pop();
}

fn silent(w: &mut World) {
    w.node(1).queries.running = Answer::Unknown;
}

struct Case {
    field: &'static str,
    /// What happens to a healthy cluster.
    change: fn(&mut World),
    /// The field's value after the change.
    value: String,
}

fn case(field: &'static str, change: fn(&mut World), value: impl std::fmt::Debug) -> Case {
    Case { field, change, value: format!("{value:?}") }
}

#[rustfmt::skip]
fn cases() -> Vec<Case> {
    use plan::{InitialState, OldAddress, MemberLocation, InstallSource, RestoreProgress, Space, TlsProgress, Unit};
    const NONE: Option<()> = None;
    const V: EtcdVersion = EtcdVersion::new(3, 6, 17);
    vec![
        case("Observed.cluster", other_cluster, Some(ClusterId(9))),
        case("Observed.bootstrap_id", |w| w.cluster.members.truncate(3), world_of(3, |_| ()).id),
        case("Observed.unconfirmed", other_cluster, true),
        case("Observed.attempt", |w| super::start_over::try_on_first(w, plan::Content::Empty), [plan::AttemptNode { node: 0, content: plan::Content::Empty, is_running: true }]),
        case("Observed.lock", |w| w.known = None, NONE),
        case("Observed.has_member_list", |w| w.stop(1..=5), false),
        case("Observed.older_file", World::change_elsewhere, true),
        case("Observed.target_version", |w| w.set_target_version("3.6.17"), Some(V)),
        case("Observed.downgrade", |w| w.etcd(2).downgrade = Some(V), Some(V)),
        case("Observed.corrupt", |w| w.etcd(2).add_error("CORRUPT".into()), true),
        case("Observed.agreeing", |w| w.set_hashes([1, 2, 1, 1, 2]), [0, 2, 3].map(|at| serving(|_| ()).list()[at].id)),
        case("Node.refuses_new_certificates", |w| w.node(1).queries.refuses_local_certificates = Answer::Found(true), true),
        case("Observed.access", |w| w.etcd(2).access = Access::Denied, Some(Access::Denied)),
        case("Observed.access", |w| w.stop(1..=5), NONE),
        case("Observed.lacking_root_user", |w| drifts(w, task_name::ROOT_USER_CERT), [0]),
        case("Observed.space", |w| w.etcd(2).add_error("NOSPACE".into()), Space::StaleAlarm),
        case("Observed.space", |w| { w.etcd(2).add_error("NOSPACE".into()); w.etcd(2).db_bytes = 2 << 30; }, Space::Full),
        case("Firewalls.stale_after_removal", leaving_member, BTreeMap::from([(serving(|_| ()).list()[4].id, [0, 1, 2, 3])])),
        case("Firewalls.with_missing_rules", |w| turn_on(w, &[1], &[]), [0, 1, 2, 3, 4]),
        case("Firewalls.with_stale_rules", stale_client, [0, 1, 2, 3, 4]),
        case("Observed.unmounted", |w| w.unmount(2), Some(1)),
        case("Observed.restore", |w| interrupt_restore(w, w.id), Some(RestoreProgress::Replaced)),
        case("Observed.restore", |w| interrupt_restore(w, ClusterId(9)), Some(RestoreProgress::Mixed)),
        case("Observed.unrecorded_restore", |w| interrupt_restore(w, w.id), [0]),
        case("Observed.serving_old_data", serve_old_data, [0]),
        case("Observed.nodes", |w| w.unmount(2), 4),
        case("Observed.nodes", |w| w.power_off(2), 4),
        case("Observed.reports", |w| w.stop([2]), 4),
        case("Lock.index", |w| w.known.as_mut().unwrap().index = None, NONE),
        case("Lock.members", |w| w.known.as_mut().unwrap().members.clear(), [(); 0]),
        case("Node.old_address", |w| runs_at(w, SIXTH_ADDRESS), Some(OldAddress::Free)),
        case("Node.old_address", |w| runs_at(w, "141.22.30.33"), Some(OldAddress::TakenBy(1))),
        case("Node.second_address", |w| { runs_at(w, SIXTH_ADDRESS); w.node(1).addresses.push(SIXTH_ADDRESS.parse().unwrap()); }, true),
        case("Node.unit", |w| w.stop([1]), Unit::Stopped),
        case("Node.unit", |w| w.damage(1), Unit::Failed),
        case("Node.unit", |w| w.node(1).unit = [("ActiveState".into(), "activating".into())].into(), Unit::Starting),
        case("Node.data", |w| w.node(1).data = None, NONE),
        case("Node.certificate", |w| w.tls(1).certificate = CertificateState::Unusable, CertificateState::Unusable),
        case("Node.trust", |w| w.tls(1).trust = Trust::Both, Trust::Both),
        case("Node.runs_with_new_ca", |w| w.tls(1).trust = Trust::Old, false),
        case("Node.runs_with_new_ca", |w| { silent(w); w.node(1).queries.inspection.ca_changed = true; }, false),
        case("Node.install_source", |w| w.node(1).upstream = Some(V), InstallSource::Release),
        case("Node.install_source", |w| w.node(1).process.as_mut().unwrap().unit = None, InstallSource::Foreign),
        case("Node.installed_version", |w| w.node(1).installed = Some(V), Some(V)),
        case("Node.candidate_version", |w| w.node(1).offered = None, NONE),
        case("Node.needs_repair", |w| drifts(w, "enabled"), true),
        case("Node.needs_housekeeping", |w| drifts(w, "backup-schedule"), true),
        case("Node.awaits_mount", |w| w.node(1).unmounted = Some("/var".to_owned()), true),
        case("Node.needs_tls", |w| w.node(1).process.as_mut().unwrap().settings.clear(), true),
        case("Node.tls_move", |w| w.node(1).tls_move = Some(TlsProgress::Halted { has_written: Some(false) }), Some(TlsProgress::Exchanged { revision: None })),
        case("Observed.keeps_old_ca", |w| w.tls(1).keeps_old_ca = true, true),
        case("Observed.lists_peers", |w| w.surveys.values_mut().for_each(|node| std::sync::Arc::make_mut(&mut node.inputs.etcd).defaults.peer_names.extend(["n1".to_owned()])), true),
        case("Node.moves_data", |w| w.keep_data_in("/old"), true),
        case("Observed.kept_trust", |w| { w.change_ca(); w.request.operation = crate::logic::steps::Operation::Recover; }, Some(Trust::Old)),
        case("Settings.initial", |w| w.node(1).settings_lines.clear(), InitialState::Unwritten),
        case("Settings.initial", |w| w.node(1).settings_lines.truncate(1), InitialState::New),
        case("Settings.initial", |w| w.node(1).settings_lines[0] += ",other=url", InitialState::Join),
        case("Settings.up_to_date", |w| drifts(w, task_name::STARTED), false),
        case("Settings.up_to_date", |w| w.tls(1).has_same_cas = false, false),
        case("Data.cluster", other_cluster, ClusterId(9)),
        case("Data.member", other_member, MemberId(9)),
        case("Data.revision", |w| w.etcd(1).revision = Some(9), Some(9)),
        case("Data.revision", |w| { w.stop([1]); w.node(1).queries.inspection.revision = None; }, NONE),
        case("Data.version", |w| w.node(1).queries.inspection.data_version = Some(V), Some(V)),
        case("Data.unused", |w| w.node(1).never_written = true, true),
        case("Data.has_v2_keys", |w| w.node(1).queries.inspection.has_v2_keys = Some(true), Some(true)),
        case("Data.damaged", |w| w.damage(1), true),
        case("Data.damaged", |w| { w.stop([1]); w.node(1).data = Some(Data::Unknown); }, true),
        case("MemberReport.id", other_member, MemberId(9)),
        case("MemberReport.cluster", other_cluster, ClusterId(9)),
        case("MemberReport.version", |w| w.etcd(1).version = V, Some(V)),
        case("MemberReport.revision", |w| w.etcd(1).revision = None, NONE),
        case("MemberReport.revision", |w| { silent(w); w.node(1).queries.inspection.revision = Some(9); }, Some(9)),
        case("MemberReport.index", |w| w.etcd(1).raft_index = Some(9), Some(9)),
        case("MemberReport.index", silent, NONE),
        case("MemberReport.is_leader", |w| w.etcd(1).leader = None, false),
        case("MemberReport.location", |w| runs_at(w, SIXTH_ADDRESS), MemberLocation::Moved),
        case("MemberReport.location", |w| { silent(w); runs_at(w, SIXTH_ADDRESS); }, MemberLocation::Moved),
        case("MemberReport.has_new_ca", |w| w.tls(1).certificate = CertificateState::OldCa, false),
        case("MemberReport.consistent", |w| w.etcd(1).serves_reads = false, false),
        case("MemberReport.members", silent, NONE),
        case("MemberEntry.id", other_member, MemberId(9)),
        case("MemberEntry.node", |w| w.etcd(1).members[0].peer_urls = entry(1, "", SIXTH_ADDRESS).peer_urls, NONE),
        case("MemberEntry.started", |w| w.etcd(1).members[0].name.clear(), false),
        case("MemberEntry.learner", |w| { w.etcd(1).leader = None; w.etcd(1).members[0].learner = true; }, true),
    ]
}

#[test]
fn every_field_follows_the_facts() {
    let healthy = fields(&mut serving(|_| ()));
    let cases = cases();
    for field in healthy.keys() {
        assert!(cases.iter().any(|case| case.field == *field), "no case changes {field}");
    }

    for Case { field, change, value } in cases {
        assert_ne!(healthy[field], value, "{field} has that value in a healthy cluster, too");
        assert_eq!(fields(&mut serving(change))[field], value, "{field}");
    }
}

#[test]
fn a_member_that_answers_no_client_is_described_by_its_disk_and_peer_port() {
    let healthy = serving(|_| ()).assess().observed.reports.remove(0);
    let mut world = serving(silent);
    world.node(1).queries.peer_members = Answer::or_unknown(world.list.clone());
    let expected =
        MemberReport { version: None, index: None, is_leader: false, consistent: false, ..healthy };
    assert_eq!(world.assess().observed.reports[0], expected);
    world.tls(1).trust = Trust::Old;
    assert!(!world.assess().observed.reports[0].has_new_ca);
}
