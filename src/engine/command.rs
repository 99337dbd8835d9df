//! What the user wants from the current run. The front ends send these orders.

use crate::{
    cluster::MemberName,
    event::{Finding, Hint, Looked, Remedy, Step, TaskId},
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// Run all steps.
    Go,
    /// Run all steps up to this one, on these nodes.
    RunUntil {
        nodes: Vec<MemberName>,
        step: Step,
    },
    /// The user does that step by hand on these nodes: only check it.
    Watch {
        nodes: Vec<MemberName>,
        step: Step,
    },
    /// Check again, because the user typed something.
    LookAgain {
        /// Give the command a moment first.
        soon: bool,
    },
    /// The user no longer does anything by hand.
    Unwatch,
    /// The user got a hint.
    Hinted {
        node: MemberName,
        task: TaskId,
        hint: Hint,
    },
    /// Undo that step and all later ones on a node.
    Undo {
        node: MemberName,
        step: Step,
    },
    /// A known mistake showed up in the user's shell.
    Overheard(Finding),
    /// Try a failed node again.
    Retry(MemberName),
    /// Accept a donation, and try the failed node again.
    Remedy {
        node: MemberName,
        remedy: Remedy,
    },
    /// Set a bookmark in the log.
    Mark(String),
    /// Note in the log what the screen shows.
    Looked(Looked),
    Drill(DrillStep),
    /// Stop after the current change, and end the run.
    Leave,
    /// Stop after the current change.
    Stop {
        /// Do not even wait for that.
        at_once: bool,
    },
}

/// What the user wants from a drill.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DrillStep {
    /// Stop that member. This begins a drill, if there is none.
    Stop {
        node: MemberName,
        /// The name that the user typed to confirm the loss of the quorum.
        typed: Option<String>,
    },
    /// Start all members again.
    Back,
    /// Start all members again, check all writes, and end the drill.
    End,
}
