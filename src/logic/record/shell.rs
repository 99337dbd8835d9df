//! A shell that the user has chosen to record.

use serde::{Deserialize, Serialize};

use crate::{cluster::MemberName, logic::script::Step};

/// The text in the shell. When the recording ends, one more screen has only the node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShellScreen {
    pub node: MemberName,
    pub rows: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purpose: Option<ShellPurpose>,
    /// An editor or a pager runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_full_screen: bool,
    /// The columns and rows of quorate's window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window: Option<(u16, u16)>,
}

/// Lets a replay draw the checklist above the shell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ShellPurpose {
    Step {
        step: Step,
    },
    /// A repair, a tutorial or an exam.
    Exercise(ShellProgress),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShellProgress {
    /// The exercise's name; `None` if the cause of a fault is not known.
    pub exercise: Option<String>,
    /// How many of its steps pass.
    pub passed: Option<usize>,
    /// What the check of the next step has found.
    pub finding: Option<String>,
}
