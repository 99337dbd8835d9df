//! A restore as a whole: the identity of the new cluster, obstacles, and what is lost.

use std::collections::BTreeMap;

use super::{Assessment, Inputs, observe::Observer, quota::quota_bytes};
use crate::{
    base::units::age,
    cluster::{Address, Cluster, ClusterId, EtcdVersion, Identity, Member, MemberName, url::Url},
    event::{observation::KnownMember, words::list},
    logic::{
        connect::profile::Api,
        findings::{Diagnosis, Fix, Key, found, values},
        plan::{Change, ChangeKind, NodeIndex, Plan},
        script::{layout::MIN_FREE_KIB, quote},
        steps::{
            SurveyedNode,
            backup::{
                logins::LoginChange,
                record::highest_revision,
                snapshot::{Alarm, Snapshot, SnapshotMember, is_database_copy},
            },
        },
        survey::{Facts, records::RestoreRecord},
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
    let bumps = can_bump_revision(assessment, change) && !assessment.v2_api.is_on();
    change.kind == ChangeKind::Restore
        || change.kind == ChangeKind::ContinueAlone
            && (bumps || recovers_damaged_data(assessment, change))
}

/// What a restore or recovery costs the clients.
pub(super) fn costs(assessment: &Assessment, change: &Change) -> Vec<Diagnosis> {
    if !matches!(change.kind, ChangeKind::ContinueAlone | ChangeKind::Restore) {
        return Vec::new();
    }
    let can_bump = can_bump_revision(assessment, change);
    let restores = restores(assessment, change);
    let costs = [
        (restores && assessment.v2_api.is_on(), Key::V2_KEYS_LOST),
        (can_bump && restores, Key::REVISION_JUMPS),
        (!can_bump, Key::RESTART_CLIENTS),
        (can_bump && !restores, Key::RESTART_CLIENTS_V2),
    ];
    costs
        .into_iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, key)| found(key, None, values!()))
        .collect()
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
        (None, Some(facts)) => facts.authentication.clone(),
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

/// What a restore or recovery changes for the clients that log in.
pub(super) fn login_costs(assessment: &Assessment, plan: &Plan) -> Vec<Diagnosis> {
    let is_recovery = plan.has(ChangeKind::ContinueAlone);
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
            let nodes = &assessment.observed.nodes;
            let kept = nodes.get(*change.nodes.first()?)?.as_ref()?.data?.revision;
            let data = nodes.iter().flatten().filter_map(|node| node.data);
            let older = data.filter(|data| data.revision.is_some() && data.revision <= kept);
            let earlier = assessment.restored.iter().flat_map(|record| &record.superseded);
            let superseded = older.map(|data| data.member).chain(earlier.copied()).collect();
            Some(RestoreRecord { superseded, ..new()? })
        }
        ChangeKind::FinishRestore => assessment.restored.clone(),
        _ => None,
    }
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
    findings.extend(is_database_copy(bytes).then(|| found(Key::DATABASE_COPY, None, values!())));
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
    let taken = snapshot
        .taken_unix
        .map(|at| format!(", taken {} ago", age(assessment.now_unix.saturating_sub(at))));
    let taken = taken.unwrap_or_else(|| ", of unknown age".to_owned());
    let file = snapshot.file.path.file_name().unwrap_or_default().display();
    let mut evidence =
        vec![format!("file: {file}"), format!("snapshot: revision {revision}{taken}")];
    evidence.push(match highest_revision(surveys, &assessment.lineage) {
        // The difference between the revisions counts the lost writes only if no restore has bumped
        // the revision in between.
        Some(now)
            if is_ours
                && now >= revision
                && assessment
                    .restored
                    .as_ref()
                    .is_none_or(|r| (r.revision <= revision) == (r.revision <= now)) =>
        {
            let v2 = if assessment.v2_api.is_on() { ", and all keys of the v2 API" } else { "" };
            format!("cluster: revision {now}; writes to be lost: {}{v2}", now - revision)
        }
        Some(now) => format!("cluster: revision {now}"),
        None if surveys.values().all(|node| node.facts.data.is_none()) => {
            "cluster: no node has data".to_owned()
        }
        None => "cluster: its revision cannot be read".to_owned(),
    });
    let mut nodes = surveys.values().map(|node| &node.facts);
    let key = if nodes.clone().any(|facts| facts.process.is_some()) {
        Key::RESTORE_LOSES_WRITES
    } else if nodes.any(|facts| facts.data.is_some()) {
        Key::RESTORE_LOSES_WRITES_STOPPED
    } else {
        Key::RESTORE_LOSES_WRITES_NO_DATA
    };
    Diagnosis { evidence, ..found(key, None, values!(revision = revision)) }
}

/// Reports a snapshot of another cluster. A snapshot has no cluster ID, so without its metadata
/// file, its member IDs identify the cluster.
fn other_cluster(
    observer: Observer<'_>,
    assessment: &Assessment,
    snapshot: &Snapshot,
) -> Option<Diagnosis> {
    let members = &snapshot.content.members;
    let predicted = Identity::predict(observer.inputs.cluster).members.into_values();
    let on_disks =
        assessment.observed.nodes.iter().flatten().filter_map(|node| Some(node.data?.member));
    let mut known = predicted.chain(on_disks).chain(observer.entries().map(|entry| entry.id));
    let id_from_members = ClusterId::of(members.iter().map(|member| member.id));
    if assessment.lineage.contains(&snapshot.cluster.unwrap_or(id_from_members))
        || known.any(|id| members.iter().any(|member| member.id == id))
    {
        return None;
    }
    let describe = |m: &SnapshotMember| format!("{} ({})", m.name, m.peer_urls.join(", "));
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
    let members: Vec<_> = members.iter().map(describe).collect();
    Some(found(key, None, values!(members = members.join(", "))))
}

/// Reports members that the restore does not reach.
fn left_behind(observer: Observer<'_>) -> Option<Diagnosis> {
    let is_restored = |entry: &&KnownMember| {
        observer.inputs.cluster.members.iter().any(|member| is_on_node(entry, member))
            || observer
                .surveys
                .values()
                .any(|node| node.facts.owner().is_some_and(|(id, _)| id == entry.id))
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
        None => entry.name == member.name.as_str(),
    })
}

/// Reports a node that came back with the data from before the last restore.
pub(super) fn missed_restore(
    assessment: &Assessment,
    name: &MemberName,
    node: &SurveyedNode,
) -> Option<Diagnosis> {
    let (record, existing) = assessment.restored.as_ref().zip(assessment.existing.as_ref())?;
    if node.inputs.may_move_aside {
        return None;
    }
    let (_, owner) = node.facts.owner()?;
    (existing.id == record.cluster && record.replaces.contains(&owner))
        .then(|| found(Key::MISSED_RESTORE, Some(name), values!()))
}
