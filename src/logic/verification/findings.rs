//! Checks that the members' responses describe one healthy cluster that matches the plan.

use std::collections::{BTreeMap, BTreeSet};

use super::{measured::inspected_members, membership, paths};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{self, Diagnosis, Finding, FindingId, Key, Severity, values},
        run_view::RunView,
        steps::verify::{measurement::Measurements, strain},
        survey::{MemberAnswer, member_answer::AlarmKind},
    },
};

/// Returns the problems found by verification. It passed if none is a blocker, and no request failed.
pub fn findings(state: &RunView, measurements: &Measurements) -> Vec<Diagnosis> {
    let Some(started) = &state.started else { return Vec::new() };
    let members = || state.nodes.iter().filter(|node| !node.is_outside());
    // Without a quorum, the ID of a member that does not answer is only a prediction.
    let has_quorum =
        members().any(|node| node.member.as_ref().is_some_and(|seen| seen.serves_reads));
    let planned_ids: BTreeSet<_> = members()
        .filter(|node| has_quorum || node.member.is_some())
        .map(|node| node.plan.id)
        .collect();
    let broken_paths = paths::check_paths(state, measurements);
    // A member that is cut off has no quorum and no leader, but those are not further problems.
    let is_cut_off = |name: &MemberName| {
        paths::is_isolated(state, name)
            && broken_paths.iter().any(|f| f.node.as_ref() == Some(name))
    };

    let mut found = Vec::new();
    let mut has_failed_request = false;
    for node in members() {
        let name = &node.plan.name;
        if let Some(status) = &node.member {
            found.extend(membership::check_identity(
                name,
                status,
                node.plan.id,
                started.cluster_id,
            ));
            found.extend(membership::check_member_list(name, status, &planned_ids));
            if !is_cut_off(name) {
                found.extend(check_read(name, status));
            }
        } else if measurements.get(name).is_some_and(|measured| measured.failure.is_some()) {
            // The request's error leads to a diagnosis of its own.
            has_failed_request |= !is_explained(state, name);
        } else if !is_explained(state, name) {
            found.push(findings::found(Key::NO_ANSWER_UNEXPLAINED, Some(name), values!()));
        }
    }

    let no_leader = check_leader(state, is_cut_off);
    found.extend(broken_paths);
    found.extend(alarms(state));
    found.extend(slow_disks(state, measurements));
    found.extend(no_leader);
    let is_healthy = !has_failed_request && !found.iter().any(Diagnosis::is_blocker);
    found.extend(check_auth(state, is_healthy));
    found
}

/// Whether a member has refused this computer's certificate, because it is from a new CA.
pub fn was_refused(state: &RunView) -> bool {
    answers(state).any(|answer| answer.has_other_ca)
}

/// Whether an earlier finding explains why the member did not respond.
fn is_explained(state: &RunView, name: &MemberName) -> bool {
    let explains = |f: &Finding| f.severity == Severity::Blocker && f.node.as_ref() == Some(name);
    state.findings.iter().any(explains)
}

/// Whether quorate can use the test key. With authentication enabled, a healthy cluster may deny
/// that.
pub fn has_key_access(state: &RunView) -> bool {
    !answers(state).any(MemberAnswer::is_denied)
}

/// Why a drill's clients cannot use the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DrillAccessError {
    #[error("A drill cannot read and write here: authentication is enabled.")]
    AuthEnabled,
    #[error("A drill cannot read and write here: the JSON gateway is not available.")]
    NoGateway,
    #[error("A drill cannot read and write here: the cluster still uses another CA.")]
    OldCa,
}

/// Checks that a drill's clients can read and write.
///
/// # Errors
/// Returns the first reason why they cannot.
pub fn may_drill(state: &RunView) -> Result<(), DrillAccessError> {
    if !has_key_access(state) {
        Err(DrillAccessError::AuthEnabled)
    } else if answers(state).any(|answer| answer.lacks_gateway) {
        Err(DrillAccessError::NoGateway)
    } else if was_refused(state) {
        Err(DrillAccessError::OldCa)
    } else {
        Ok(())
    }
}

fn answers(state: &RunView) -> impl Iterator<Item = &MemberAnswer> {
    state.nodes.iter().filter_map(|node| node.member.as_ref())
}

fn check_auth(state: &RunView, is_healthy: bool) -> Option<Diagnosis> {
    if has_key_access(state) {
        return None;
    }
    let key = if is_healthy { Key::ETCD_USERS_HEALTHY } else { Key::ETCD_USERS };
    Some(findings::found(key, None, values!()))
}

/// Reports a failed linearizable read. Learners are exempt, because they never serve one.
fn check_read(name: &MemberName, status: &MemberAnswer) -> Option<Diagnosis> {
    (!status.serves_reads && !status.is_learner())
        .then(|| findings::found(Key::NO_READ, Some(name), values!()))
}

/// Returns one finding per kind of alarm, since every member reports the whole cluster's alarms.
fn alarms(state: &RunView) -> Vec<Diagnosis> {
    let name_of = |id| {
        let answer = answers(state).find(|answer| answer.id == id);
        answer.map(|answer| &answer.node).or_else(|| state.name_of(id))
    };
    let mut nodes_by_kind: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for answer in answers(state) {
        for alarm in &answer.alarms {
            let node = alarm.member.map_or(Some(&answer.node), name_of);
            nodes_by_kind.entry(&alarm.kind).or_default().extend(node);
        }
    }
    nodes_by_kind.into_iter().map(|(kind, nodes)| alarm_finding(&nodes, kind)).collect()
}

fn alarm_finding(nodes: &BTreeSet<&MemberName>, kind: &AlarmKind) -> Diagnosis {
    let names: Vec<_> = nodes.iter().map(|name| name.as_str()).collect();
    let members = if names.is_empty() { "a member".to_owned() } else { names.join(", ") };
    let key = match kind {
        AlarmKind::NoSpace => Key::ALARM_NOSPACE,
        AlarmKind::Corrupt => Key::ALARM_CORRUPT,
        AlarmKind::Other(_) => Key::ALARM,
    };
    let node = if nodes.len() == 1 { nodes.first().copied() } else { None };
    findings::found(key, node, values!(members = members, alarm = kind))
}

/// Whether the node's disk is slow enough to harm the cluster.
pub(super) fn has_slow_disk(measurements: &Measurements, node: &MemberName) -> bool {
    let metrics = measurements.get(node).and_then(|measured| measured.strain_metrics.as_ref());
    metrics.is_some_and(|metrics| metrics.has_slow_disk)
}

/// Reports all slow disks in one finding, because practice machines share a disk.
fn slow_disks(state: &RunView, measurements: &Measurements) -> Option<Diagnosis> {
    // etcd's fsync times include any wait for a CPU, so a CPU-starved node is not reported as
    // having a slow disk.
    let explained = strain::machine_findings(&inspected_members(state, measurements));
    let is_starved = |name| {
        explained.iter().any(|f| f.id() == FindingId::StarvedCpu && f.node.as_ref() == Some(name))
    };
    let slow: Vec<_> = state
        .nodes
        .iter()
        .filter_map(|n| {
            let (us, _) = n.fsync?;
            let name = &n.plan.name;
            (has_slow_disk(measurements, name) && !is_starved(name)).then_some((name.as_str(), us))
        })
        .collect();

    let worst = slow.iter().map(|(_, us)| us / 1000).max()?;
    let names: Vec<_> = slow.iter().map(|(name, _)| *name).collect();
    // Bucket bounds double, so only half the upper bound is certain.
    let ms = worst / 2;
    let is_practice = state.started.as_ref().is_some_and(|started| started.practice);
    let key = if is_practice { Key::SLOW_DISK_PRACTICE } else { Key::SLOW_DISK };
    Some(findings::found(key, None, values!(ms = ms, nodes = names.join(", "))))
}

fn check_leader(state: &RunView, is_cut_off: impl Fn(&MemberName) -> bool) -> Option<Diagnosis> {
    let connected = state.nodes.iter().filter(|n| !is_cut_off(&n.plan.name));
    let status = connected.filter_map(|n| n.member.as_ref());
    let leaders: BTreeSet<_> = status.map(|m| m.leader).collect();
    (leaders.len() > 1 || leaders.contains(&None))
        .then(|| findings::found(Key::NO_LEADER, None, values!()))
}
