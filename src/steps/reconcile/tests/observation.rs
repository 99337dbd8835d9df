//! Every field of an observation depends on the facts: none can be replaced with a constant.

use super::*;
use crate::{
    event::{Step, TaskId},
    plan::{Answer, Listed, Lock, Node, Settings},
    steps::start::STARTED,
};

type Fields = BTreeMap<&'static str, String>;

/// Adds all fields of a struct. The pattern is exhaustive, so a new field does not compile until it is listed.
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
    add!(fields, world.assess().observed, Observed: cluster calculated unconfirmed lock older_file
        has_member_list wanted corrupt access space unmounted; nodes answers);
    if let Some(lock) = lock {
        add!(fields, lock, Lock: index members);
    }
    fields.insert("Observed.nodes", nodes.iter().flatten().count().to_string());
    fields.insert("Observed.answers", answers.len().to_string());
    if let Some(node) = nodes[0] {
        add!(fields, node, Node: old_address second_address unit data certificate trust
            runs_with_new_ca program installed offered needs_repair; settings);
        add!(fields, settings, Settings: initial current);
        if let Some(data) = data {
            add!(fields, data, Data: cluster member revision version unused has_v2_keys damaged);
        }
    }
    if let Some(answer) = answers.first() {
        add!(fields, answer, Answer: id cluster version revision index leads place has_new_ca
            consistent members);
        if let Some(entry) = members.iter().flatten().find(|entry| entry.id == first) {
            add!(fields, entry, Listed: id node started learner);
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
    (w.etcd(1).id, w.etcd(1).members[0].id) = (MemberId(9), MemberId(9));
}

fn runs_at(w: &mut World, address: &str) {
    let process = w.node(1).process.as_mut().unwrap();
    process.settings.insert(PEER_URLS.to_owned(), format!("https://{address}:2380"));
}

fn drifts(w: &mut World, task: &str) {
    w.node(1).drift = Some([(TaskId::new(Step::Start, task), Vec::new())].into());
}

fn silent(w: &mut World) {
    w.node(1).running = None;
}

/// The field, what happens to a healthy cluster, and the field's value then.
type Case = (&'static str, fn(&mut World), String);

fn case(field: &'static str, change: fn(&mut World), value: impl std::fmt::Debug) -> Case {
    (field, change, format!("{value:?}"))
}

#[rustfmt::skip]
fn cases() -> Vec<Case> {
    use plan::{Initial, OldAddress, Place, Program, Space, Unit};
    const NONE: Option<()> = None;
    const V: EtcdVersion = EtcdVersion::new(3, 6, 17);
    vec![
        case("Observed.cluster", other_cluster, Some(ClusterId(9))),
        case("Observed.calculated", |w| w.cluster.members.truncate(3), world_of(3, |_| ()).id),
        case("Observed.unconfirmed", other_cluster, true),
        case("Observed.lock", |w| w.known = None, NONE),
        case("Observed.has_member_list", |w| w.stop(1..=5), false),
        case("Observed.older_file", World::change_elsewhere, true),
        case("Observed.wanted", |w| w.want("3.6.17"), Some(V)),
        case("Observed.corrupt", |w| w.etcd(2).is_corrupt = true, true),
        case("Observed.access", |w| w.etcd(2).access = Access::Denied, Some(Access::Denied)),
        case("Observed.access", |w| w.stop(1..=5), NONE),
        case("Observed.space", |w| w.etcd(2).is_full = true, Space::OnlyAlarm),
        case("Observed.space", |w| (w.etcd(2).is_full, w.etcd(2).db_bytes) = (true, 2 << 30), Space::Full),
        case("Observed.unmounted", |w| w.unmount(2), Some(1)),
        case("Observed.nodes", |w| w.unmount(2), 4),
        case("Observed.nodes", |w| w.power_off(2), 4),
        case("Observed.answers", |w| w.stop([2]), 4),
        case("Lock.index", |w| w.known.as_mut().unwrap().index = None, NONE),
        case("Lock.members", |w| w.known.as_mut().unwrap().members.clear(), [(); 0]),
        case("Node.old_address", |w| runs_at(w, SIXTH), Some(OldAddress::Free)),
        case("Node.old_address", |w| runs_at(w, "141.22.30.33"), Some(OldAddress::TakenBy(1))),
        case("Node.second_address", |w| { runs_at(w, SIXTH); w.node(1).addresses.push(SIXTH.parse().unwrap()); }, true),
        case("Node.unit", |w| w.stop([1]), Unit::Stopped),
        case("Node.unit", |w| w.damage(1), Unit::Failed),
        case("Node.unit", |w| w.node(1).unit = [("ActiveState".into(), "activating".into())].into(), Unit::Starting),
        case("Node.data", |w| w.node(1).data = None, NONE),
        case("Node.certificate", |w| w.tls(1).certificate = Certificate::Unusable, Certificate::Unusable),
        case("Node.trust", |w| w.tls(1).trust = Trust::Both, Trust::Both),
        case("Node.runs_with_new_ca", |w| w.tls(1).trust = Trust::Old, false),
        case("Node.runs_with_new_ca", |w| { silent(w); w.node(1).inspection.ca_changed = true; }, false),
        case("Node.program", |w| w.node(1).upstream = Some(V), Program::Release),
        case("Node.program", |w| w.node(1).process.as_mut().unwrap().unit = None, Program::Foreign),
        case("Node.installed", |w| w.node(1).installed = Some(V), Some(V)),
        case("Node.offered", |w| w.node(1).offered = None, NONE),
        case("Node.needs_repair", |w| drifts(w, "enabled"), true),
        case("Settings.initial", |w| w.node(1).settings_lines.clear(), Initial::Unwritten),
        case("Settings.initial", |w| w.node(1).settings_lines.truncate(1), Initial::New),
        case("Settings.initial", |w| w.node(1).settings_lines[0] += ",other=url", Initial::Join),
        case("Settings.current", |w| drifts(w, STARTED), false),
        case("Settings.current", |w| w.tls(1).has_same_cas = false, false),
        case("Data.cluster", other_cluster, ClusterId(9)),
        case("Data.member", other_member, MemberId(9)),
        case("Data.revision", |w| w.etcd(1).revision = Some(9), Some(9)),
        case("Data.revision", |w| { w.stop([1]); w.node(1).inspection.revision = None; }, NONE),
        case("Data.version", |w| w.node(1).inspection.data_version = Some(V), Some(V)),
        case("Data.unused", |w| w.node(1).never_written = true, true),
        case("Data.has_v2_keys", |w| w.node(1).inspection.has_v2_keys = Some(true), Some(true)),
        case("Data.damaged", |w| w.damage(1), true),
        case("Data.damaged", |w| { w.stop([1]); w.node(1).data = Some(Data::Unknown); }, true),
        case("Answer.id", other_member, MemberId(9)),
        case("Answer.cluster", other_cluster, ClusterId(9)),
        case("Answer.version", |w| w.etcd(1).version = Some(V), Some(V)),
        case("Answer.revision", |w| w.etcd(1).revision = None, NONE),
        case("Answer.revision", |w| { silent(w); w.node(1).inspection.revision = Some(9); }, Some(9)),
        case("Answer.index", |w| w.etcd(1).index = 9, Some(9)),
        case("Answer.index", silent, NONE),
        case("Answer.leads", |w| w.etcd(1).leader = None, false),
        case("Answer.place", |w| runs_at(w, SIXTH), Place::Moved),
        case("Answer.place", |w| { silent(w); runs_at(w, SIXTH); }, Place::Moved),
        case("Answer.has_new_ca", |w| w.tls(1).certificate = Certificate::OldCa, false),
        case("Answer.consistent", |w| w.etcd(1).quorum = false, false),
        case("Answer.members", silent, NONE),
        case("Listed.id", other_member, MemberId(9)),
        case("Listed.node", |w| w.etcd(1).members[0].peer_urls = entry(1, "", SIXTH).peer_urls, NONE),
        case("Listed.started", |w| w.etcd(1).members[0].name.clear(), false),
        case("Listed.learner", |w| { w.etcd(1).leader = None; w.etcd(1).members[0].learner = true; }, true),
    ]
}

#[test]
fn every_field_follows_the_facts() {
    let (healthy, cases) = (fields(&mut serving(|_| ())), cases());
    for field in healthy.keys() {
        assert!(cases.iter().any(|(name, ..)| name == field), "no case changes {field}");
    }
    for (field, change, value) in cases {
        assert_ne!(healthy[field], value, "{field} has that value in a healthy cluster, too");
        assert_eq!(fields(&mut serving(change))[field], value, "{field}");
    }
}

#[test]
fn a_member_that_answers_no_client_is_described_by_its_disk_and_peer_port() {
    let healthy = serving(|_| ()).assess().observed.answers.remove(0);
    let mut world = serving(silent);
    world.node(1).peer_members = world.list.clone();
    let expected = Answer { index: None, leads: false, consistent: false, ..healthy };
    assert_eq!(world.assess().observed.answers[0], expected);
    world.tls(1).trust = Trust::Old;
    assert!(!world.assess().observed.answers[0].has_new_ca);
}
