//! The findings from the measurements of verification, which the run log does not store.

use crate::{
    base::{
        units::age,
        words::{all, capitalize, list},
    },
    cluster::releases::Feature,
    logic::{
        findings::{Diagnosis, Key, Variant, found, values},
        record::Intent,
        run_view::RunView,
        steps::verify::{
            data::Comparison,
            measurement::{Measurements, is_at_quota, nearly_full, nearly_full_finding},
            stall,
            strain::{self, InspectedMember},
        },
        survey::MemberAnswer,
    },
};

/// Members that start within this time were all down at once.
const SAME_START_MS: i64 = 2000;
/// A simultaneous restart is reported for this long.
const RECENT_MS: i64 = 24 * 3_600_000;
/// The Raft term after a new cluster's first election.
const FIRST_TERM: u64 = 2;

pub fn findings(state: &RunView, measurements: &Measurements, now_unix: i64) -> Vec<Diagnosis> {
    let Some(started) = state.started.as_ref().filter(|run| run.intent != Intent::Members) else {
        return Vec::new();
    };
    let members = state.nodes.iter().filter_map(|node| node.member.as_ref());
    let members: Vec<_> = members.filter(|seen| seen.cluster == started.cluster_id).collect();
    let is_complete = members.len() == state.nodes.len()
        && members.iter().all(|seen| seen.serves_reads)
        && state.nodes.iter().flat_map(|node| &node.paths).all(|path| path.fault.is_none());
    let is_check = started.intent == Intent::Check;

    let mut findings = Vec::from_iter(stall::finding(&members));
    // A member that rejects quorate's certificate is not asked for a hash.
    let has_old_ca = super::findings::was_refused(state);
    findings.extend(check_data(&members, measurements, is_complete && !has_old_ca));
    findings.extend(check_space(&members, measurements));
    // Practice machines always boot together.
    if is_complete && is_check && !started.practice {
        findings.extend(check_restart(&members, measurements, now_unix));
    }

    findings.extend(check_overload(state, measurements, is_complete));
    for (name, measured) in measurements {
        if let Some(count) = measured.recent_restarts {
            findings.push(found(Key::RESTART_LOOP, Some(name), values!(count = count)));
        }
    }

    if is_check {
        let learners = members.iter().filter(|seen| seen.is_learner());
        findings.extend(learners.map(|seen| found(Key::LEARNER, Some(&seen.node), values!())));
    }
    findings
}

/// Reports a slow network and overloaded machines.
fn check_overload(
    state: &RunView,
    measurements: &Measurements,
    is_complete: bool,
) -> Vec<Diagnosis> {
    let inspected = inspected_members(state, measurements);
    let mut findings = Vec::new();
    // A connection that is broken now has its own finding.
    if is_complete {
        findings.extend(strain::network_finding(&inspected));
    }

    for finding in strain::machine_findings(&inspected) {
        // A disk that is slow all the time has its own finding.
        let is_slow = |node| super::findings::has_slow_disk(measurements, node);
        let is_known_as_slow =
            finding.is(Key::DISK_STALLS) && finding.node.as_ref().is_some_and(is_slow);
        if !is_known_as_slow {
            findings.push(finding);
        }
    }
    findings
}

pub(super) fn inspected_members<'a>(
    state: &'a RunView,
    measurements: &'a Measurements,
) -> Vec<InspectedMember<'a>> {
    let inspected = state.nodes.iter().filter_map(|node| {
        let measured = measurements.get(&node.plan.name)?;
        Some(InspectedMember {
            name: &node.plan.name,
            ip: node.plan.address.ip(),
            id: node.member.as_ref().map(|seen| seen.id),
            node: measured.strain.as_ref()?,
            metrics: measured.strain_metrics.as_ref(),
        })
    });
    inspected.collect()
}

/// Whether the data of all members was compared, and is the same.
pub fn proves_data_equal(state: &RunView, measurements: &Measurements) -> bool {
    let members: Vec<_> = state.nodes.iter().filter_map(|node| node.member.as_ref()).collect();
    compare_data(&members, measurements).is_some_and(|comparison| comparison.is_unanimous())
}

fn compare_data<'a>(
    members: &[&MemberAnswer],
    measurements: &'a Measurements,
) -> Option<Comparison<'a>> {
    let hashes = measurements.values().filter_map(|measured| measured.peer_hash.as_ref());
    let hashes = hashes.filter(|(name, _)| members.iter().any(|seen| seen.node == *name));
    let size = members.iter().map(|seen| seen.members.len()).max()?;
    let positions =
        measurements.iter().filter_map(|(name, measured)| Some((name, measured.position?)));
    Some(Comparison::new(hashes.map(|(name, hash)| (name, *hash)), size).with_positions(positions))
}

/// Unless the cluster `is_complete`, other findings explain why a hash is missing.
fn check_data(
    members: &[&MemberAnswer],
    measurements: &Measurements,
    is_complete: bool,
) -> Option<Diagnosis> {
    let comparison = compare_data(members, measurements)?;
    if let Some(finding) = comparison.finding() {
        return Some(finding);
    }

    let missing = members.iter().filter(|seen| {
        !comparison.includes(&seen.node) && seen.version.has(Feature::HashOnPeerPort)
    });
    let missing: Vec<_> = missing.map(|seen| &seen.node).collect();
    (is_complete && members.len() > 1 && !missing.is_empty())
        .then(|| found(Key::DATA_NOT_COMPARED, None, values!(nodes = list(&missing))))
}

fn check_space(members: &[&MemberAnswer], measurements: &Measurements) -> Option<Diagnosis> {
    let quota = |seen: &MemberAnswer| measurements.get(&seen.node)?.quota_bytes;
    let unalarmed = members.iter().filter(|seen| !seen.is_full());
    let full = unalarmed.clone().filter(|seen| is_at_quota(seen.db_bytes, quota(seen)));
    let full: Vec<_> = full.map(|seen| &seen.node).collect();
    if !full.is_empty() {
        let values = values!(members = list(&full));
        let finding = found(Key::ALARM_NOSPACE, None, values);
        return Some(finding.with_variant(Variant::ALARM_NOT_RAISED, values!()));
    }
    let usage = unalarmed.filter_map(|seen| nearly_full(seen.db_bytes, quota(seen)));
    Some(nearly_full_finding(usage.max()?))
}

fn check_restart(
    members: &[&MemberAnswer],
    measurements: &Measurements,
    now_unix: i64,
) -> Option<Diagnosis> {
    let starts = members.iter().map(|seen| measurements.get(&seen.node)?.started_ms);
    let starts: Vec<_> = starts.collect::<Option<_>>()?;
    let first = starts.iter().min()?;
    let last = starts.iter().max()?;
    let ago_ms = now_unix * 1000 - first;
    let is_restart = members.len() > 1 && members.iter().all(|seen| seen.term > Some(FIRST_TERM));
    if !is_restart || last - first > SAME_START_MS || ago_ms >= RECENT_MS {
        return None;
    }

    let everyone = capitalize(&all(members.len(), "member"));
    let seconds = (last - first) / 1000 + 1;
    let values = values!(members = everyone, seconds = seconds, age = age(ago_ms / 1000));
    Some(found(Key::STARTED_TOGETHER, None, values))
}
