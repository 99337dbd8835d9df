//! A finding in the result of a command with `--json`. Add fields, and never rename one.

use serde::Serialize;

use super::{Finding, Level};
use crate::cluster::MemberName;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FindingSummary {
    id: String,
    severity: Level,
    /// Empty if the finding is not about one node.
    nodes: Vec<MemberName>,
    text: String,
    cause: String,
    evidence: Vec<String>,
    remedy: String,
}

impl From<Finding> for FindingSummary {
    fn from(finding: Finding) -> Self {
        Self {
            id: finding.id,
            severity: finding.diagnosis.level(),
            nodes: finding.node.into_iter().collect(),
            text: finding.headline,
            cause: finding.cause,
            evidence: finding.evidence,
            remedy: finding.remedy,
        }
    }
}
