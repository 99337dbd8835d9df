//! Findings: problems reported to the user, each with a cause and a remedy.

use serde::{Deserialize, Serialize};

use crate::cluster::MemberName;

/// Whether a finding blocks the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// A warning: the run continues.
    Look,
    /// An error: the run cannot continue.
    Stop,
}

/// A problem detected by a probe, by verification or in a log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The catalog ID, as passed to `quorate explain`.
    pub id: String,
    /// The affected node; `None` if the whole cluster is affected.
    pub node: Option<MemberName>,
    pub severity: Severity,
    /// A one-sentence headline: the subject, the problem and its effect on the cluster.
    pub says: String,
    pub cause: String,
    /// The observed lines that support the finding.
    #[serde(default)]
    pub evidence: Vec<String>,
    pub remedy: String,
}

impl Finding {
    /// Creates a finding that stops the run, with no evidence.
    #[must_use]
    pub fn stop(
        id: &str,
        node: Option<&MemberName>,
        says: String,
        cause: &str,
        remedy: impl Into<String>,
    ) -> Self {
        Self {
            id: id.to_owned(),
            node: node.cloned(),
            severity: Severity::Stop,
            says,
            cause: cause.to_owned(),
            evidence: Vec::new(),
            remedy: remedy.into(),
        }
    }

    /// Downgrades the finding to a warning.
    #[must_use]
    pub fn look(self) -> Self {
        Self { severity: Severity::Look, ..self }
    }
}
