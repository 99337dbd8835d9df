//! The events of a run. This is the export format of the run log and of `--json`: one JSON object
//! per line.
//!
//! The types are frozen, so that exhaustive matches keep compiling. Whatever they cannot hold is under
//! the line's key `detail`, which is internal.
//! An event from a newer version parses as [`RunEvent::Unknown`].

pub mod changes;
pub mod drill;
pub mod finding;
pub mod observation;
pub mod outcome;
pub mod plan;
pub mod remedy;
pub mod state;
pub mod step;
pub mod table;
pub mod words;

use serde::{Deserialize, Serialize};

pub use self::{
    finding::{Finding, Severity},
    observation::Observation,
    outcome::{Ended, StepOutcome, TaskOutcome},
    plan::{FileChange, Intent, Looked, MemberPlan, RunStarted, TaskPlan},
    remedy::Remedy,
    state::RunState,
    step::{By, Hint, Step, TaskId},
};
use crate::cluster::MemberName;

/// The version of the run log that this program writes.
pub const FORMAT: u32 = 1;

/// An event with its timestamp.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stamped {
    /// Milliseconds since the run began.
    pub ms: u64,
    pub event: RunEvent,
}

/// One entry in the run log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
pub enum RunEvent {
    /// Always a run's first event. Later runs in the same log keep the first one's clock and `at`.
    RunStarted(RunStarted),
    /// An SSH connection attempt started.
    Connecting {
        node: MemberName,
    },
    /// The SSH login succeeded.
    Connected {
        node: MemberName,
        user: String,
        /// How scripts get root access: `root`, `sudo` or `sudo with a password`.
        root: String,
        /// The SSH destination.
        host: String,
        took_ms: u64,
    },
    /// The connection to a node was lost.
    Lost {
        node: MemberName,
        reason: String,
        /// Whether quorate will try to reconnect.
        again: bool,
    },
    /// Waiting for another run to release the node's lock.
    Waiting {
        node: MemberName,
        /// A phrase about the lock's owner, shown after the node's name.
        doing: String,
    },
    /// The plan was assigned its number, which ties a review to this exact plan.
    Numbered {
        /// The number as `quorate plan` prints it: `7f3a-19c2`.
        plan: String,
        /// The plan as text, for a ticket. Empty in older logs.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        text: String,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        files: Vec<FileChange>,
    },
    /// All checks are done and nothing has changed yet. The run is ready for confirmation.
    Ready,
    /// The user confirmed the run. Changes to the nodes start here.
    Went,
    StepStarted {
        node: MemberName,
        step: Step,
    },
    /// The tasks of a step on a node, including those that are already satisfied.
    Planned {
        node: MemberName,
        step: Step,
        /// In execution order.
        tasks: Vec<TaskPlan>,
    },
    /// A task's probe ran.
    Probed {
        node: MemberName,
        task: TaskId,
        /// Whether the node is already in the desired state.
        holds: bool,
        /// The differences that the probe printed.
        says: Vec<String>,
    },
    /// A task's change script started.
    TaskStarted {
        node: MemberName,
        task: TaskId,
    },
    /// Output from a running task.
    Output {
        node: MemberName,
        task: TaskId,
        /// Sanitized for display.
        lines: Vec<String>,
        /// The number of lines dropped before `lines`.
        #[serde(default, skip_serializing_if = "is_zero")]
        left_out: u64,
    },
    /// Progress of a long-running task.
    Progress {
        node: MemberName,
        task: TaskId,
        /// 0 to 100.
        percent: u8,
        /// A description of the current activity.
        doing: String,
    },
    TaskEnded {
        node: MemberName,
        task: TaskId,
        outcome: TaskOutcome,
        took_ms: u64,
    },
    StepEnded {
        node: MemberName,
        step: Step,
        outcome: StepOutcome,
        /// Excludes time spent waiting for other nodes.
        took_ms: u64,
        #[serde(default, skip_serializing_if = "By::is_default")]
        by: By,
    },
    /// The user is doing a step by hand, while quorate polls its probes.
    Watching {
        node: MemberName,
        step: Step,
        /// A read-only script that runs alongside the tasks' probes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        look: Option<String>,
    },
    /// A poll of a manual step finished. Events for changed probes precede this one.
    Watched {
        node: MemberName,
        step: Step,
        /// The current problems; `None` if unchanged since the last poll.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        wrong: Option<Vec<Finding>>,
    },
    /// Output in the user's shell matched a known error.
    Overheard {
        finding: Finding,
    },
    /// The user asked for help with a task.
    Hinted {
        node: MemberName,
        task: TaskId,
        hint: Hint,
    },
    /// A node started rolling back to its state before `step`.
    UndoStarted {
        node: MemberName,
        step: Step,
    },
    TaskUndone {
        node: MemberName,
        task: TaskId,
        outcome: TaskOutcome,
        took_ms: u64,
    },
    /// A node is back in its state before `step`.
    StepUndone {
        node: MemberName,
        step: Step,
    },
    /// An error or a warning was found.
    Found {
        finding: Finding,
    },
    /// A failed node was compared with the others.
    Compared {
        node: MemberName,
        /// One line for each difference from the other nodes.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        unlike: Vec<String>,
        /// Short descriptions of the checks that found no problem.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        ruled_out: Vec<String>,
    },
    /// Another node can supply the packages or file that the failed `node` is missing.
    Offered {
        node: MemberName,
        remedy: Remedy,
    },
    /// An observation about a node or the cluster.
    Seen {
        what: Observation,
    },
    /// The presenter changed the view. This is the only event that records screen state.
    Looked(Looked),
    /// The presenter set a marker.
    Marked {
        text: String,
    },
    /// The user asked to stop the run.
    StopAsked {
        /// Whether to stop without waiting for the running change.
        at_once: bool,
    },
    Drill {
        what: drill::Drilled,
    },
    /// A failed node is being retried, which clears its earlier failure.
    Retried {
        node: MemberName,
        /// The remedy that the user accepted, if any.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        with: Option<Remedy>,
    },
    /// The requested work finished. The run stays open, so that the user can continue from here.
    Judged {
        ended: Ended,
    },
    /// Always the last event, unless the program was killed.
    RunEnded {
        ended: Ended,
    },
    /// An event from a newer version. It parses, but [`RunState`] ignores it.
    #[serde(other)]
    Unknown,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(n: &u64) -> bool {
    *n == 0
}
