//! Operations that were killed halfway, although the cluster may look healthy.

use std::collections::{BTreeMap, BTreeSet};

use super::{Assessment, Inputs};
use crate::{
    cluster::{EtcdVersion, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::{Observed, RestoreProgress},
        steps::SurveyedNode,
        survey::records::RecordedState,
    },
};

/// `changes` is set unless the run is read-only. A run that changes the cluster shows a plan
/// instead.
pub(super) fn findings(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    changes: bool,
) -> Vec<Diagnosis> {
    let observed = &assessment.observed;
    if inputs.request.operation.snapshot().is_some() {
        return vec![found(Key::RESTORE_ONLY_FINISHED, None, values!())];
    }

    if let Some(target) = unfinished_downgrade(observed) {
        let is_in_file = observed.target_version.is_some_and(|wanted| wanted.minor == target.minor);
        if changes && is_in_file {
            return Vec::new();
        }

        let key =
            if is_in_file { Key::DOWNGRADE_UNFINISHED } else { Key::DOWNGRADE_UNFINISHED_FILE };
        let release = target.latest_patch().unwrap_or(target);
        return vec![found(key, None, values!(minor = target.minor, release = release))];
    }
    if changes {
        return Vec::new();
    }

    let mut findings = Vec::new();
    if observed.restore == Some(RestoreProgress::Replaced) {
        findings.push(unfinished_restore(true));
    }
    let members = observed.reports.iter().filter(|report| Some(report.cluster) == observed.cluster);
    let versions = members.filter_map(|report| report.version);
    findings.extend(unfinished_upgrade(observed.target_version, versions));
    for (name, node) in surveys {
        if node.facts.interrupted {
            findings.push(found(Key::RESTART_UNFINISHED, Some(name), values!()));
        }
    }
    findings
}

/// The target of a downgrade. etcd reports a downgrade for some seconds after the last member has
/// the older version, so it counts as unfinished only while a member runs a newer one.
fn unfinished_downgrade(observed: &Observed) -> Option<EtcdVersion> {
    let target = observed.downgrade?;
    let mut running = observed.reports.iter().filter_map(|report| report.version);
    running.any(|version| version.minor > target.minor).then_some(target)
}

/// Reports an unfinished restore. `is_replaced`: the restored data is known to be in place, so that
/// `up` can finish the restore.
pub fn unfinished_restore(is_replaced: bool) -> Diagnosis {
    let key = if is_replaced { Key::RESTORE_UNFINISHED } else { Key::RESTORE_UNFINISHED_UNCHECKED };
    found(key, None, values!())
}

/// Reports a move to TLS that is unfinished, or that another copy of the folder has made.
/// `was_plain`: this folder's lock lists members without TLS.
pub fn tls_move_finding(recorded: RecordedState, was_plain: bool) -> Option<Diagnosis> {
    if recorded.is_in_tls_move {
        return Some(found(Key::TLS_SWITCH_UNFINISHED, None, values!()));
    }
    (recorded.is_managed && was_plain).then(|| found(Key::OLDER_FILE_HAS_TLS, None, values!()))
}

/// Reports members that run different versions. Without a release in the file, the
/// members use their distributions' packages, whose patch releases may differ permanently.
pub fn unfinished_upgrade(
    target: Option<EtcdVersion>,
    running: impl Iterator<Item = EtcdVersion>,
) -> Option<Diagnosis> {
    let versions: BTreeSet<_> = running.collect();
    let key = match target {
        Some(_) if versions.len() > 1 => Key::UPGRADE_UNFINISHED,
        None if versions.first()?.minor != versions.last()?.minor => Key::DISTRIBUTION_UPGRADE,
        _ => return None,
    };
    let versions: Vec<_> = versions.iter().map(ToString::to_string).collect();
    Some(found(key, None, values!(versions = versions.join(" and "))))
}
