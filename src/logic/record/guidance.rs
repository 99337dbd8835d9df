//! Where a guided change waits for the user, and how a step that is done by hand is checked.

use serde::{Deserialize, Serialize};

use crate::{
    cluster::MemberName,
    logic::{plan::ChangeKind, script::Step},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "before", rename_all = "snake_case")]
pub enum Pause {
    Change(PausedChange),
    /// The pause after the last change, before verification.
    Verify,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PausedChange {
    /// See [`PlannedChange::serial`](super::change::PlannedChange::serial).
    pub serial: usize,
    pub kind: ChangeKind,
    pub can_be_manual: bool,
    /// `None` until the user has begun the change by hand.
    pub part: Option<Part>,
}

/// The part of a change that the user does next: the first step of the current round that some
/// nodes have not finished.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    pub step: Step,
    pub nodes: Vec<MemberName>,
    /// The titles of their open tasks.
    pub tasks: Vec<String>,
    /// Other nodes have finished this part.
    pub is_begun: bool,
}

impl Pause {
    pub fn change(&self) -> Option<&PausedChange> {
        if let Self::Change(change) = self { Some(change) } else { None }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ManualMode {
    /// quorate runs the probes of its own tasks once, to preview the step or to skip finished tasks.
    Probe,
    /// The user does the step, and quorate runs its probes repeatedly to tick the checklist.
    /// It does only the tasks that no lesson teaches.
    Watch,
    /// Like [`Self::Watch`], but quorate does all tasks for which the user has no command to type.
    Assist,
}
