//! A restore as a whole: the identity of the new cluster, obstacles, and what is lost.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::{Assessment, Inputs, applications::is_without_kubernetes, observe::Observer};
use crate::{
    base::{units::age, words::list},
    cluster::{
        Address, Cluster, ClusterId, EtcdVersion, Identity, Member, MemberId, MemberName, url::Url,
    },
    logic::{
        connect::profile::Api,
        findings::{Diagnosis, Fix, Key, Variant, found, values},
        plan::{Change, ChangeKind, NodeIndex, Plan},
        script::{layout::MIN_FREE_KIB, quote},
        steps::{
            SurveyedNode,
            backup::{
                logins::LoginChange,
                record::highest_revision,
                snapshot::{Alarm, Snapshot, SnapshotMember, is_database_copy},
            },
            quota::quota_bytes,
        },
        survey::{Facts, observation::KnownMember, records::RestoreRecord},
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// Whether every node of a restore or recovery is known to have an etcd that can bump the revision.
fn can_bump_revision(assessment: &Assessment, change: &Change) -> bool {
    let version = |index: &usize| {
        let node = assessment.observed.nodes.get(*index)?.as_ref()?;
        change.version.or(node.installed_version).or(node.candidate_version)
    };
    change.nodes.iter().all(|index| version(index).is_some_and(EtcdVersion::can_bump_revision))
}

/// Whether a recovery continues with data that etcd refuses, by restoring its database.
pub(super) fn recovers_damaged_data(assessment: &Assessment, change: &Change) -> bool {
    change.kind == ChangeKind::ContinueAlone
        && change.nodes.iter().any(|index| is_damaged(assessment, *index))
}

pub(super) fn is_damaged(assessment: &Assessment, index: NodeIndex) -> bool {
    let data = assessment.observed.nodes.get(index).and_then(|node| node.as_ref()?.data);
    data.is_some_and(|data| data.damaged)
}

/// Whether a change restores a database. A recovery does so if the data is damaged, or to bump the
/// revision. It skips the bump while the v2 API is on, because a restore drops v2 keys.
fn restores(assessment: &Assessment, change: &Change) -> bool {
    match change.kind {
        ChangeKind::Restore => true,
        ChangeKind::ContinueAlone => {
            let bumps = can_bump_revision(assessment, change) && !assessment.v2_api.is_on();
            bumps || recovers_damaged_data(assessment, change)
        }
        _ => false,
    }
}

/// What a restore or recovery costs the clients.
pub(super) fn costs(cluster: &Cluster, assessment: &Assessment, change: &Change) -> Vec<Diagnosis> {
    if !matches!(change.kind, ChangeKind::ContinueAlone | ChangeKind::Restore) {
        return Vec::new();
    }

    let restores = restores(assessment, change);
    let mut costs = Vec::new();
    if restores && assessment.v2_api.is_on() {
        costs.push(found(Key::V2_KEYS_LOST, None, values!()));
    }

    let revision_cost = if !can_bump_revision(assessment, change) {
        Key::RESTART_CLIENTS
    } else if restores {
        Key::REVISION_JUMPS
    } else {
        Key::RESTART_CLIENTS_V2
    };
    let cost = found(revision_cost, None, values!());
    if !is_without_kubernetes(cluster, assessment) {
        costs.push(cost);
    } else if cost.is(Key::RESTART_CLIENTS) {
        // A jump, in contrast, asks nothing of these applications.
        costs.push(cost.with_variant(Variant::RESTART_CLIENTS_WITHOUT_KUBERNETES, values!()));
    }
    costs
}

/// Compares the cluster's authentication with that of the snapshot. Without one, the newest data
/// continues.
pub(super) fn login_change(observer: Observer<'_>) -> LoginChange {
    let Some(first) = observer.surveys.values().next() else { return LoginChange::default() };
    let nodes = || observer.surveys.values().map(|node| &node.facts);
    let snapshot = observer.inputs.request.operation.snapshot();

    // The data of an interrupted restore does not show what the clients had before it.
    let is_half_restored = |facts: &Facts| {
        let record = facts.restored.as_ref();
        record.is_some_and(|record| record.pending.is_some() && record.is_applied(facts))
    };
    let lineage = observer.lineage();
    let is_ours = |facts: &&Facts| facts.owner().is_some_and(|(_, id)| lineage.contains(&id));
    let (restored, members): (Vec<_>, Vec<_>) =
        nodes().filter(is_ours).partition(|facts| is_half_restored(facts));

    let mut change = LoginChange::new(&members, None, &first.inputs.etcd);
    change.after = match (snapshot, restored.first()) {
        (Some(snapshot), _) => snapshot.authentication.clone(),
        (None, Some(facts)) => facts.queries.authentication.found().cloned(),
        (None, None) => change.before.clone(),
    };

    // Lost members may have had later changes. That is news only for a cluster with a sign of users.
    if snapshot.is_none() {
        let has_root_user = nodes().any(Facts::has_root_user);
        change.before.take_if(|state| {
            has_root_user || state.users.as_ref().is_none_or(|users| !users.is_empty())
        });
    }
    change
}

/// Whether a recovery has continued with one member, and not all others have joined yet.
pub(super) fn is_in_recovery(cluster: &Cluster, surveys: &Surveys) -> bool {
    surveys.values().any(|SurveyedNode { facts, .. }| {
        facts.restored.as_ref().is_some_and(|record| record.awaits_members(cluster, facts))
    })
}

/// What a restore or recovery changes for the clients that log in.
pub(super) fn login_costs(assessment: &Assessment, plan: &Plan) -> Vec<Diagnosis> {
    let is_recovery = plan.has(ChangeKind::ContinueAlone) || assessment.is_in_recovery;
    let is_resumed = plan.has(ChangeKind::FinishRestore) && assessment.observed.restore.is_some();
    if !is_recovery && !is_resumed && !plan.has(ChangeKind::Restore) {
        return Vec::new();
    }

    let logins = &assessment.logins;
    let clients = assessment.applications.iter().map(|application| &application.client);
    let with_password: Vec<_> =
        clients.filter(|client| client.api() == Api::Gateway).map(ToString::to_string).collect();
    let mut costs = logins.differences();
    costs.extend(logins.restart(&with_password, is_recovery));
    costs
}

/// The record that a change leaves on its nodes.
pub(super) fn record(
    cluster: &Cluster,
    assessment: &Assessment,
    surveys: &Surveys,
    change: &Change,
) -> Option<RestoreRecord> {
    let snapshot = surveys.values().find_map(|node| node.inputs.request.operation.snapshot());
    let new = || {
        let members: Vec<_> = change.nodes.iter().filter_map(|n| cluster.members.get(*n)).collect();
        RestoreRecord::new(&members, surveys, &assessment.lineage, snapshot, assessment.now_unix)
    };

    match change.kind {
        ChangeKind::Restore => {
            Some(RestoreRecord { pending: Some(snapshot?.file.digest.clone()), ..new()? })
        }
        ChangeKind::ContinueAlone if restores(assessment, change) => {
            let superseded = superseded_members(assessment, change)?;
            let others = cluster.members.iter().enumerate();
            let others = others.filter(|(index, _)| !change.nodes.contains(index));
            let rejoining = others.map(|(_, member)| member.name.clone()).collect();
            Some(RestoreRecord { superseded, rejoining, ..new()? })
        }
        ChangeKind::FinishRestore => assessment.restored.clone(),
        _ => None,
    }
}

/// The members whose data is no newer than the data with which a recovery continues, and those that
/// earlier recoveries have superseded.
fn superseded_members(assessment: &Assessment, recovery: &Change) -> Option<BTreeSet<MemberId>> {
    let nodes = &assessment.observed.nodes;
    let kept = nodes.get(*recovery.nodes.first()?)?.as_ref()?.data?.revision;

    let data = nodes.iter().flatten().filter_map(|node| node.data);
    let older = data.filter(|data| data.revision.is_some() && data.revision <= kept);
    let earlier = assessment.restored.iter().flat_map(|record| &record.superseded);
    Some(older.map(|data| data.member).chain(earlier.copied()).collect())
}

/// Everything that the user has to know before confirming a restore.
pub(super) fn findings(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &Surveys,
    snapshot: &Snapshot,
) -> Vec<Diagnosis> {
    let bytes = snapshot.file.bytes as u64;
    let mut findings: Vec<_> =
        surveys.iter().filter_map(|(name, node)| disk_space(name, node, bytes)).collect();
    findings.extend(surveys.values().find_map(|node| exceeded_quota(node, bytes)));
    if !findings.is_empty() {
        return findings;
    }

    let observer = Observer { inputs, surveys, existing: assessment.existing.as_deref() };
    let other = other_cluster(observer, assessment, snapshot);
    findings.push(loss(assessment, surveys, snapshot, other.is_none()));
    findings.extend(other);

    if snapshot.content.alarms.contains(&Alarm::Corrupt) {
        findings.push(found(Key::SNAPSHOT_CORRUPT, None, values!()));
    }
    if is_database_copy(bytes) {
        findings.push(found(Key::DATABASE_COPY, None, values!()));
    }
    findings.extend(left_behind(observer));
    findings
}

/// Names all nodes that a restore needs and has not reached, and the command that does without
/// them.
pub(super) fn unreached(inputs: Inputs<'_>, surveys: &Surveys) -> Option<Diagnosis> {
    if surveys.is_empty() {
        return Some(found(Key::NEEDED_FOR_RESTORE_ALL, None, values!()));
    }

    let snapshot = inputs.request.operation.snapshot()?;
    let members = inputs.cluster.members.iter().filter(|m| !surveys.contains_key(&m.name));
    let names: Vec<_> = members.map(|member| member.name.to_string()).collect();
    let key =
        if names.len() == 1 { Key::NEEDED_FOR_RESTORE } else { Key::NEEDED_FOR_RESTORE_SEVERAL };
    let diagnosis = found(key, None, values!(subject = list(&names)));

    let file = quote(&snapshot.file.path.to_string_lossy()).into_owned();
    let gone = [inputs.request.consents.gone.clone(), names].concat();
    Some(diagnosis.with_fix(Fix::RestoreWithout { file, gone }))
}

/// Reports a snapshot that does not fit the quota. A nearly full database is accepted, so that it
/// can be restored and then compacted.
fn exceeded_quota(node: &SurveyedNode, bytes: u64) -> Option<Diagnosis> {
    /// Room for the writes that the restore itself makes.
    const RESERVE_BYTES: u64 = 256 << 10;
    let quota = quota_bytes(&node.facts, &node.inputs);
    let values = values!(bytes = bytes, quota = quota, needed = (2 * bytes).next_power_of_two());
    (bytes + RESERVE_BYTES > quota).then(|| found(Key::SNAPSHOT_EXCEEDS_QUOTA, None, values))
}

/// Reports too little disk space. The node needs twice the snapshot's size, because it has the
/// uploaded file and the restored data at the same time.
fn disk_space(name: &MemberName, node: &SurveyedNode, bytes: u64) -> Option<Diagnosis> {
    let needed_kib = 2 * (bytes >> 10) + MIN_FREE_KIB;
    let (free_kib, _) = node.facts.disk.as_ref().filter(|(free_kib, _)| *free_kib < needed_kib)?;
    let values = values!(free = free_kib >> 10, needed = needed_kib >> 10);
    Some(found(Key::NO_SPACE_TO_RESTORE, Some(name), values))
}

fn loss(
    assessment: &Assessment,
    surveys: &Surveys,
    snapshot: &Snapshot,
    is_ours: bool,
) -> Diagnosis {
    let revision = snapshot.content.revision;
    let taken = match snapshot.taken_unix {
        Some(at) => format!("taken {} ago", age(assessment.now_unix.saturating_sub(at))),
        None => "of unknown age".to_owned(),
    };
    let file = snapshot.file.path.file_name().unwrap_or_default().display();
    let evidence = vec![
        format!("file: {file}"),
        format!("snapshot: revision {revision}, {taken}"),
        format!("cluster: {}", describe_lost_data(assessment, surveys, revision, is_ours)),
    ];

    let mut nodes = surveys.values().map(|node| &node.facts);
    let key = if nodes.clone().any(|facts| facts.process.is_some()) {
        Key::RESTORE_LOSES_WRITES
    } else if nodes.any(|facts| facts.data.is_some()) {
        Key::RESTORE_LOSES_WRITES_STOPPED
    } else {
        Key::RESTORE_LOSES_WRITES_NO_DATA
    };
    found(key, None, values!(revision = revision)).with_evidence(evidence)
}

/// Describes the cluster's data, which a snapshot at `revision` replaces. `is_ours`: the snapshot
/// is from this cluster.
fn describe_lost_data(
    assessment: &Assessment,
    surveys: &Surveys,
    revision: u64,
    is_ours: bool,
) -> String {
    let Some(now) = highest_revision(surveys, &assessment.lineage) else {
        let has_data = surveys.values().any(|node| node.facts.data.is_some());
        let text = if has_data { "its revision cannot be read" } else { "no node has data" };
        return text.to_owned();
    };

    // The difference between the revisions counts the lost writes only if no restore has bumped the
    // revision in between.
    let was_bumped = assessment
        .restored
        .as_ref()
        .is_some_and(|record| revision < record.revision && record.revision <= now);
    if !is_ours || now < revision || was_bumped {
        return format!("revision {now}");
    }

    let v2 = if assessment.v2_api.is_on() { ", and all keys of the v2 API" } else { "" };
    format!("revision {now}; writes to be lost: {}{v2}", now - revision)
}

/// Reports a snapshot of another cluster.
fn other_cluster(
    observer: Observer<'_>,
    assessment: &Assessment,
    snapshot: &Snapshot,
) -> Option<Diagnosis> {
    if is_of_this_cluster(observer, assessment, snapshot) {
        return None;
    }

    let members = &snapshot.content.members;
    // On new machines, nothing links a cluster to those that its restores have replaced.
    let has_node = |member: &SnapshotMember| {
        let mut addresses = member.peer_urls.iter().filter_map(|url| Address::in_url(url));
        addresses
            .any(|address| observer.inputs.cluster.members.iter().any(|m| m.address == address))
    };
    let key = if members.iter().all(has_node) {
        Key::SNAPSHOT_OF_OTHER_CLUSTER_SAME_NODES
    } else {
        Key::SNAPSHOT_OF_OTHER_CLUSTER
    };

    let members = members
        .iter()
        .map(|member| format!("{} ({})", member.name, member.peer_urls.join(", ")))
        .join(", ");
    Some(found(key, None, values!(members = members)))
}

/// A snapshot has no cluster ID, so without its metadata file, its member IDs identify the cluster.
fn is_of_this_cluster(
    observer: Observer<'_>,
    assessment: &Assessment,
    snapshot: &Snapshot,
) -> bool {
    let members = &snapshot.content.members;
    let id_from_members = ClusterId::of(members.iter().map(|member| member.id));
    if assessment.lineage.contains(&snapshot.cluster.unwrap_or(id_from_members)) {
        return true;
    }

    let predicted = Identity::predict(observer.inputs.cluster).members.into_values();
    let on_disks =
        assessment.observed.nodes.iter().flatten().filter_map(|node| Some(node.data?.member));
    let mut our_ids = predicted.chain(on_disks).chain(observer.entries().map(|entry| entry.id));
    our_ids.any(|id| members.iter().any(|member| member.id == id))
}

/// Reports members that the restore does not reach.
fn left_behind(observer: Observer<'_>) -> Option<Diagnosis> {
    let is_restored = |entry: &&KnownMember| {
        let mut owners = observer.surveys.values().filter_map(|node| node.facts.owner());
        observer.inputs.cluster.members.iter().any(|member| is_on_node(entry, member))
            || owners.any(|(id, _)| id == entry.id)
    };

    let outside = observer.entries().filter(|entry| !entry.name.is_empty() && !is_restored(entry));
    let mut names: Vec<_> = outside
        .map(|entry| &entry.name)
        .chain(&observer.inputs.request.consents.gone)
        .cloned()
        .collect();
    names.sort();
    names.dedup();
    (!names.is_empty())
        .then(|| found(Key::MEMBERS_LEFT_BEHIND, None, values!(members = names.join(", "))))
}

/// An imported cluster's URLs can have another scheme, another port, or a host name.
fn is_on_node(entry: &KnownMember, member: &Member) -> bool {
    entry.peer_urls.iter().any(|url| match Url::parse(url).and_then(Url::ip) {
        Some(ip) => ip == member.address.ip(),
        None => entry.may_be_called(&member.name),
    })
}

/// Reports a node that came back with the data from before the last restore.
pub(super) fn missed_restore(
    assessment: &Assessment,
    name: &MemberName,
    node: &SurveyedNode,
) -> Option<Diagnosis> {
    let record = assessment.restored.as_ref()?;
    let existing = assessment.existing.as_ref()?;
    if node.inputs.may_move_aside {
        return None;
    }
    let (_, owner) = node.facts.owner()?;
    (existing.id == record.cluster && record.replaces.contains(&owner))
        .then(|| found(Key::MISSED_RESTORE, Some(name), values!()))
}
