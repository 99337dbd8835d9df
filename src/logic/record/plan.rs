//! The plan that a run announces up front: its purpose, its members and its steps.

use serde::{
    Deserialize, Deserializer, Serialize,
    de::{IntoDeserializer, value},
};

use super::syllabus::Syllabus;
use crate::{
    base::lenient,
    cluster::{ClusterId, ClusterName, MemberName, MemberPlan, Token},
    logic::{script::Step, steps::OperationKind},
};

/// The header of a run, with enough data to render the run without contacting a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunStarted {
    /// The version of the log format.
    pub format: u32,
    /// The version of quorate that wrote the log.
    pub quorate: String,
    /// The start time, as RFC 3339 in UTC.
    pub at: String,
    pub intent: Intent,
    /// Whether the run uses practice machines.
    #[serde(default)]
    pub practice: bool,
    pub cluster: ClusterName,
    /// The predicted cluster ID.
    pub cluster_id: ClusterId,
    /// The token that the IDs derive from. `None` if it is not known; a report then names none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<Token>,
    /// In cluster file order.
    pub members: Vec<MemberPlan>,
    /// The planned steps. Unknown steps from a newer version are skipped.
    #[serde(deserialize_with = "deserialize_known_steps")]
    pub steps: Vec<Step>,
    /// The wrapper around every script that runs on a node.
    pub frame: String,
    /// An operation of a newer version is shown like an ordinary `up`.
    #[serde(deserialize_with = "lenient::or_default")]
    pub operation: OperationKind,
    /// etcd comes from an upstream release, not from the distribution's package.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub installs_release: bool,
    /// The cluster file says that Kubernetes uses the cluster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_for_kubeadm: bool,
    /// The name that the practice machines were built for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub student: Option<String>,
    /// The course that the run follows; `None` outside a lab.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub course: Option<Syllabus>,
    /// Names the cluster in a command, if its name leads to another copy of its folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub argument: Option<String>,
    /// The members in the file that `cluster.lock` has never seen vote.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub new_members: Vec<MemberName>,
}

fn deserialize_known_steps<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<Step>, D::Error> {
    let names = Vec::<String>::deserialize(deserializer)?;
    let step = |name: String| {
        let step: Result<Step, value::Error> = Step::deserialize(name.into_deserializer());
        step.ok()
    };
    Ok(names.into_iter().filter_map(step).collect())
}

/// The view that the presenter had open.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageView {
    pub node: MemberName,
    pub step: Step,
    /// Whether the view was the step's lesson, rather than the overview of all nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub guided: bool,
    /// Whether the view was the shell for doing the step by hand.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    /// Whether a replay's chapters follow the view. During changes, they follow the run's steps.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leads_chapters: bool,
}

/// A planned change to a file on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileChange {
    pub node: MemberName,
    pub path: String,
    /// Lines prefixed with `+` (added), `-` (removed) or a space (kept). Empty if the file is
    /// unchanged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub diff: Vec<String>,
}

impl FileChange {
    /// Returns the numbers of added and removed lines.
    #[must_use]
    pub fn counts(&self) -> (usize, usize) {
        let count = |sign| self.diff.iter().filter(|line| line.starts_with(sign)).count();
        (count('+'), count('-'))
    }
}

/// The purpose of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Intent {
    /// Bootstrap the cluster.
    Up,
    /// Inspect the cluster without changing it.
    Check,
    /// Undo `up`.
    Reset,
    /// Query each member's identity.
    Members,
}

#[cfg(test)]
impl RunStarted {
    /// A run on live machines, with all steps of a setup.
    pub(crate) fn sample(intent: Intent, members: &[MemberPlan]) -> Self {
        let start = serde_json::json!({
            "format": super::FORMAT, "quorate": "0.1.0", "at": "2026-11-22T12:03:00Z", "frame": "",
            "intent": intent, "operation": "apply", "steps": Step::BOOTSTRAP,
            "cluster": "c", "cluster_id": "2", "members": members,
        });
        serde_json::from_value(start).unwrap()
    }
}
