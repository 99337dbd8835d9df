//! Whether what the members said proves that they are one cluster, the planned one.
//!
//! It evaluates the folded events and nothing else, so that a replay comes to the same verdict.

use std::collections::{BTreeMap, BTreeSet};

use super::{NO_GATEWAY, OLD_CA, USERS, membership, paths};
use crate::{
    cluster::{MemberId, MemberName},
    event::{Finding, RunState, Severity, observation::MemberSeen},
    findings,
};

/// 99 of 100 log writes should take less (etcd's FAQ), in microseconds.
const FSYNC_LOOK_US: u64 = 10_000;
/// Of fewer writes, "99 of 100" says nothing: a fresh member has written a dozen.
const FSYNC_ENOUGH: u64 = 100;

/// What keeps the members from agreeing, or is to be looked at. Nothing of severity
/// [`Severity::Stop`](crate::event::Severity::Stop) means: they agree.
#[must_use]
pub fn findings(state: &RunState) -> Vec<Finding> {
    let Some(started) = &state.started else { return Vec::new() };
    let members = || state.nodes.iter().filter(|node| !node.is_outside());
    let wanted: BTreeSet<_> = members().map(|node| node.plan.id).collect();
    let mut found = Vec::new();
    for node in members() {
        let name = &node.plan.name;
        if let Some(seen) = &node.member {
            found.extend(membership::identity(name, seen, node.plan.id, started.cluster_id));
            found.extend(membership::members(name, seen, &wanted));
            found.extend(service(name, seen));
        } else if !is_explained(state, name) {
            found.push(findings::found("no-answer/unexplained", Some(name), &[]));
        }
    }
    found.extend(paths::broken(state));
    found.extend(alarms(state));
    found.extend(slow_disks(state));
    found.extend(leader(state));
    found.extend(users(state, &found));
    if says(state, OLD_CA) {
        found.push(findings::found("old-ca", None, &[("name", &started.cluster)]));
    }
    found
}

/// Whether a finding already says why the member gave no answer.
fn is_explained(state: &RunState, name: &MemberName) -> bool {
    let explains = |f: &Finding| f.severity == Severity::Stop && f.node.as_ref() == Some(name);
    state.findings.iter().any(explains)
}

/// Whether the members told all that is asked. With etcd's own users they do not, and are healthy
/// nevertheless.
#[must_use]
pub fn sees_all(state: &RunState) -> bool {
    !says(state, USERS)
}

/// Whether the clients of a drill can read and write.
///
/// # Errors
/// Why not, as a sentence.
pub fn may_drill(state: &RunState) -> Result<(), String> {
    let reason = [USERS, NO_GATEWAY, OLD_CA].into_iter().find(|reason| says(state, reason));
    reason.map_or(Ok(()), |reason| Err(format!("A drill cannot read and write here: {reason}.")))
}

fn says(state: &RunState, words: &str) -> bool {
    let mut members = state.nodes.iter().filter_map(|n| n.member.as_ref());
    members.any(|member| member.errors.iter().any(|error| error == words))
}

fn users(state: &RunState, found: &[Finding]) -> Option<Finding> {
    if sees_all(state) {
        return None;
    }
    let is_healthy = found.iter().all(|f| f.severity != Severity::Stop);
    Some(findings::found(if is_healthy { "etcd-users/healthy" } else { "etcd-users" }, None, &[]))
}

/// Whether it answers reads. A learner never does: it has no vote, and is up all the same.
fn service(name: &MemberName, seen: &MemberSeen) -> Option<Finding> {
    let learns = seen.knows.iter().any(|known| known.id == seen.id && known.learner);
    (!seen.reads && !learns).then(|| findings::found("no-read", Some(name), &[]))
}

/// Each kind of alarm once. Every member lists the alarms of all.
fn alarms(state: &RunState) -> Vec<Finding> {
    let members = state.nodes.iter().filter_map(|n| Some((&n.plan.name, n.member.as_ref()?)));
    let errors = members.flat_map(|(name, seen)| seen.errors.iter().map(move |e| (name, e)));
    let mut alarms: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (node, kind) in errors.filter_map(|(name, e)| alarm(state, name, e)) {
        alarms.entry(kind).or_default().extend(node);
    }
    let cluster = state.started.as_ref().map_or("", |started| started.cluster.as_str());
    alarms.into_iter().map(|(kind, nodes)| raised(cluster, &nodes, &kind)).collect()
}

/// Whose alarm that is, and which. `memberID:12404899866249318547 alarm:NOSPACE`
fn alarm<'a>(
    state: &'a RunState,
    told_by: &'a MemberName,
    error: &str,
) -> Option<(Option<&'a MemberName>, String)> {
    let Some((id, kind)) = error.trim().strip_prefix("memberID:").and_then(|e| e.split_once(' '))
    else {
        // "etcdserver: no leader" is no alarm, and has a finding of its own.
        let other =
            ![USERS, NO_GATEWAY, OLD_CA].contains(&error) && !error.starts_with("etcdserver: ");
        return other.then(|| (Some(told_by), error.to_owned()));
    };
    let id = MemberId(id.parse().ok()?);
    let ids = state.nodes.iter().filter_map(|n| Some((&n.plan.name, n.member.as_ref()?.id)));
    let name = ids.into_iter().find(|(_, of)| *of == id).map(|(name, _)| name);
    let kind = kind.trim().trim_start_matches("alarm:").to_owned();
    Some((name.or_else(|| state.name_of(id)), kind))
}

fn raised(cluster: &str, nodes: &BTreeSet<&MemberName>, kind: &str) -> Finding {
    let names: Vec<_> = nodes.iter().map(|name| name.as_str()).collect();
    let members = if names.is_empty() { "a member".to_owned() } else { names.join(", ") };
    let key = match kind {
        "NOSPACE" => "alarm/nospace",
        "CORRUPT" => "alarm/corrupt",
        _ => "alarm",
    };
    let node = nodes.first().copied().filter(|_| nodes.len() == 1);
    findings::found(key, node, &[("members", &members), ("alarm", &kind), ("name", &cluster)])
}

/// Disks that are too slow, together: on practice machines it is one and the same disk.
fn slow_disks(state: &RunState) -> Option<Finding> {
    let slow: Vec<_> = state
        .nodes
        .iter()
        .filter_map(|n| {
            let (us, of) = n.fsync?;
            (us > FSYNC_LOOK_US && of >= FSYNC_ENOUGH).then_some((n.plan.name.as_str(), us))
        })
        .collect();
    let worst = slow.iter().map(|(_, us)| us / 1000).max()?;
    let names: Vec<_> = slow.iter().map(|(name, _)| *name).collect();
    // The histogram's edges double: the true value lies in the upper bucket.
    let ms = worst / 2;
    Some(findings::found("slow-disk", None, &[("ms", &ms), ("nodes", &names.join(", "))]))
}

fn leader(state: &RunState) -> Option<Finding> {
    let seen = state.nodes.iter().filter_map(|n| n.member.as_ref());
    let leaders: BTreeSet<_> = seen.map(|m| m.leader).collect();
    (leaders.len() > 1 || leaders.contains(&None)).then(|| findings::found("no-leader", None, &[]))
}
