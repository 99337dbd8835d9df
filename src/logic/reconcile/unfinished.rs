//! Operations that were killed halfway, although the cluster may look healthy.

use std::collections::{BTreeMap, BTreeSet};

use super::{Assessment, Inputs};
use crate::{
    cluster::{EtcdVersion, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::RestoreProgress,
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
    // etcd reports a downgrade for some seconds after the last member has the older version, so it
    // counts as unfinished only while a member runs a newer one.
    let downgrade = observed.downgrade.filter(|target| {
        observed.reports.iter().filter_map(|r| r.version).any(|runs| runs.minor > target.minor)
    });
    if let Some(target) = downgrade {
        let is_in_file = observed.target_version.is_some_and(|wanted| wanted.minor == target.minor);
        let key =
            if is_in_file { Key::DOWNGRADE_UNFINISHED } else { Key::DOWNGRADE_UNFINISHED_FILE };
        let release = target.latest_patch().unwrap_or(target);
        let values = values!(minor = target.minor, release = release);
        return (!changes || !is_in_file).then(|| found(key, None, values)).into_iter().collect();
    }
    if changes {
        return Vec::new();
    }
    let restore =
        (observed.restore == Some(RestoreProgress::Replaced)).then(|| unfinished_restore(true));
    let members = observed.reports.iter().filter(|report| Some(report.cluster) == observed.cluster);
    let upgrade = unfinished_upgrade(observed.target_version, members.filter_map(|r| r.version));
    let restarts = surveys.iter().filter(|(_, node)| node.facts.interrupted);
    let restarts = restarts.map(|(node, _)| found(Key::RESTART_UNFINISHED, Some(node), values!()));
    restore.into_iter().chain(upgrade).chain(restarts).collect()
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

/// Reports members that run different versions, if the file names a release. Without one, the
/// members use their distributions' packages, whose versions may differ permanently.
pub fn unfinished_upgrade(
    target: Option<EtcdVersion>,
    running: impl Iterator<Item = EtcdVersion>,
) -> Option<Diagnosis> {
    let versions: BTreeSet<_> = running.collect();
    let versions: Vec<_> = versions.iter().map(ToString::to_string).collect();
    (target.is_some() && versions.len() > 1)
        .then(|| found(Key::UPGRADE_UNFINISHED, None, values!(versions = versions.join(" and "))))
}
