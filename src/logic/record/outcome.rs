//! The outcomes of tasks, steps and runs, and who has done the work.

use serde::{Deserialize, Serialize};

/// How a task ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum TaskOutcome {
    /// The node was already in the desired state.
    Unchanged,
    /// The change ran, and the probe now passes.
    Changed,
    /// The probe failed in a read-only run (`check`).
    Differs {
        /// The differences that the probe printed.
        #[serde(rename = "says")]
        differences: Vec<String>,
    },
    /// The change failed, or the probe still fails after it.
    Failed {
        /// The reason, as a clause.
        error: String,
        /// The last lines of output.
        tail: Vec<String>,
    },
    /// Stopped by the user.
    Stopped,
}

impl TaskOutcome {
    /// Whether this takes the place of the task's `earlier` outcome. Probing a changed task again
    /// does not.
    pub fn replaces(&self, earlier: &Self) -> bool {
        !(*earlier == Self::Changed && *self == Self::Unchanged)
    }
}

/// How a step ended on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepOutcome {
    /// Nothing had to be changed.
    Unchanged,
    /// Changes were made, and all probes now pass.
    Done,
    /// A probe failed in a read-only run (`check`).
    Differs,
    Failed,
    /// Stopped by the user.
    Stopped,
}

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunOutcome {
    /// Success. For `up`, a write was read back through another member.
    #[serde(rename = "well")]
    Succeeded,
    /// All members agree, but there are warnings.
    #[serde(rename = "with_findings")]
    WithWarnings,
    /// Not every node finished.
    Incomplete,
    /// Refused before anything was changed.
    Refused,
    /// Stopped by the user.
    Stopped,
}

/// Who did a step on a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum By {
    #[default]
    Quorate,
    /// The user, in a shell.
    #[serde(rename = "person")]
    User,
}

impl By {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// How much help the user got with a task done by hand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Hint {
    /// A description of what to do, without the command.
    Hint,
    /// The command to type.
    Line,
    /// quorate did the task.
    Done,
}
