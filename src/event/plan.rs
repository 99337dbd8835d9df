//! The plan that a run announces up front: its purpose, its members and the tasks of its steps.

use serde::{
    Deserialize, Deserializer, Serialize,
    de::{IntoDeserializer, value},
};

use super::{Step, TaskId};
use crate::cluster::{Address, ClusterId, ClusterName, MemberId, MemberName, Token};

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
    /// The token that the IDs derive from. `None` in older logs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<Token>,
    /// In cluster file order.
    pub members: Vec<MemberPlan>,
    /// The planned steps. Unknown steps from a newer version are skipped.
    #[serde(deserialize_with = "deserialize_known_steps")]
    pub steps: Vec<Step>,
    /// The wrapper around every script that runs on a node.
    pub frame: String,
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
pub struct Looked {
    pub node: MemberName,
    pub step: Step,
    /// Whether the view was the step's lesson, rather than the overview of all nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub guided: bool,
    /// Whether the view was the shell for doing the step by hand. Absent in older logs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
}

/// A planned member, with its expected ID.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MemberPlan {
    pub name: MemberName,
    pub address: Address,
    pub id: MemberId,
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

/// A task as it is shown, run and exported.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskPlan {
    pub id: TaskId,
    /// A one-line description.
    pub title: String,
    /// The probe script. Exit status 0 means that no change is needed.
    pub holds: String,
    /// The script that makes the change.
    pub change: String,
    /// The script that reverts the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<String>,
}
