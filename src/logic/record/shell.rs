//! What a recorded shell was opened for.

use serde::{Deserialize, Serialize};

use crate::event::Step;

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
