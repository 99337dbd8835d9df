//! Commands that a front end sends to a run in progress.

use crate::{
    cluster::MemberName,
    logic::{
        record::{Event, Hint, PageView},
        script::{Step, TaskId},
        steps::install::remedy::Remedy,
    },
};

#[derive(Clone, Debug, PartialEq)]
pub enum RunCommand {
    /// Run all steps.
    Go,
    /// Run all steps up to this one, on these nodes.
    RunUntil {
        nodes: Vec<MemberName>,
        step: Step,
    },
    /// Run this change to an existing cluster if it is still the next one, and pause after it.
    RunChange {
        serial: usize,
        /// Also pause before each of its parts, so that the user can do them.
        by_hand: bool,
    },
    /// Pause before the next change to an existing cluster.
    PauseChanges,
    /// Log the scripts of a setup that waits for its review.
    ListScripts,
    /// Check this step once, and change nothing. If it is done, check the next one.
    Probe {
        nodes: Vec<MemberName>,
        step: Step,
    },
    /// Check every node of a setup at its first unfinished step from now on, because the user works
    /// on them by hand. This node is on the screen, and is checked most often.
    Follow(MemberName),
    /// Only check this step on these nodes, because the user does it manually.
    Watch {
        nodes: Vec<MemberName>,
        step: Step,
    },
    /// Check again, because the user typed something.
    Recheck {
        /// Wait briefly, so that the typed command can finish.
        delayed: bool,
    },
    /// The user has listed all members in this node's shell, which is one way to do Verify.
    MembersListed(MemberName),
    /// Stop checking manual steps.
    Unwatch,
    /// Record that a hint was shown.
    RecordHint {
        node: MemberName,
        task: TaskId,
        hint: Hint,
    },
    /// Undo this step and all later ones on a node.
    Undo {
        node: MemberName,
        step: Step,
    },
    /// Try a failed node again.
    Retry(MemberName),
    /// Accept a copy from a peer, and retry the failed node.
    Remedy {
        node: MemberName,
        remedy: Remedy,
    },
    /// Set a bookmark in the log.
    Bookmark(String),
    /// Record a change of view, for replay.
    RecordView(PageView),
    /// Log what the front end did or saw after the verdict: an injected fault, or a poll.
    Record(Vec<Event>),
    Drill(DrillStep),
    /// Stop as soon as that is safe, and end the run.
    Leave,
    /// Stop at the first point where that does not harm the cluster.
    Stop {
        /// Interrupt the current change instead of waiting for it.
        at_once: bool,
    },
}

impl RunCommand {
    /// Whether the run may change machines after this command.
    pub fn is_approval(&self) -> bool {
        matches!(
            self,
            Self::Go
                | Self::Follow(_)
                | Self::RunUntil { .. }
                | Self::RunChange { .. }
                | Self::Undo { .. }
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DrillStep {
    /// Stop a member, starting a drill if none is running.
    Stop {
        node: MemberName,
        /// The name that the user typed to confirm the loss of the quorum.
        typed: Option<String>,
    },
    /// Begin a drill that cuts this member, the leader, off from the quorum.
    Split(MemberName),
    /// The user has confirmed that a lab's own machines are disposable.
    AllowBreaking,
    /// Start all members again.
    RestartAll,
    /// Heal a split network, and look up what became of the writes.
    Heal,
    /// Start all members again or heal the network, check all writes, and end the drill.
    End,
}
