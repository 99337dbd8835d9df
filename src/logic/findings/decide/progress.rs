//! Ends the findings that a run has reported, and that its own progress has made untrue.

use crate::{
    cluster::MemberName,
    logic::findings::{Finding, FindingId, Severity, Tag, has_tag},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress<'a> {
    /// The user has asked to try this node again.
    Retried(&'a MemberName),
    /// Preflight has ended with a plan that changes the cluster.
    Planned,
    /// `up` has ended well.
    Applied,
}

/// Takes a run's findings as its log has them, so that a replay ends the same ones.
pub fn resolve(reported: &mut Vec<Finding>, progress: Progress<'_>) {
    reported.retain(|finding| match progress {
        // The plan makes the node join.
        Progress::Planned => {
            finding.id != FindingId::NotAMember || finding.severity == Severity::Blocker
        }
        Progress::Retried(node) => {
            let concerns_node = finding.node.as_ref().is_none_or(|name| name == node);
            !(concerns_node && finding.severity == Severity::Blocker)
        }
        Progress::Applied => !has_tag(&finding.id, Tag::ResolvedByUp),
    });
}
