//! Findings: problems reported to the user, each with a cause and a remedy.

use serde::{Deserialize, Serialize};

use super::Diagnosis;
use crate::cluster::MemberName;

/// Whether a finding blocks the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// A warning: the run continues.
    #[serde(rename = "look")]
    Warning,
    /// An error: the run cannot continue.
    #[serde(rename = "stop")]
    Blocker,
}

/// A [`Diagnosis`] in words. The log keeps both, so a replay shows the words of its time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The catalog ID, as passed to `quorate explain`.
    pub id: String,
    /// The affected node; `None` if the whole cluster is affected.
    pub node: Option<MemberName>,
    pub severity: Severity,
    /// A one-sentence headline: the subject, the problem and its effect on the cluster.
    #[serde(rename = "says")]
    pub headline: String,
    pub cause: String,
    /// The observed lines that support the finding.
    #[serde(default)]
    pub evidence: Vec<String>,
    pub remedy: String,
    /// The headline without the node's name, if that makes a difference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub local_headline: Option<String>,
    /// Decisions read this. The sentences are only shown.
    pub diagnosis: Diagnosis,
}

impl Finding {
    /// The headline for a page that is about the finding's node.
    pub fn local_headline(&self) -> &str {
        self.local_headline.as_ref().unwrap_or(&self.headline)
    }

    /// Whether a user could not tell the two apart, so that a list shows only one.
    pub fn reads_like(&self, other: &Self) -> bool {
        (&self.id, &self.node, self.severity) == (&other.id, &other.node, other.severity)
            && (&self.headline, &self.cause, &self.remedy)
                == (&other.headline, &other.cause, &other.remedy)
            && self.evidence == other.evidence
    }
}
