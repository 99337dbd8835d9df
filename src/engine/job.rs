//! The jobs of a worker, and their results.

use std::time::Duration;

use crate::{
    cluster::MemberName,
    event::{Finding, Remedy, Step, TaskId, TaskOutcome},
    steps::{
        Facts, Task,
        install::peer_copy::{Deb, Donation, Missing},
    },
};

#[derive(Clone, Debug)]
pub enum Job {
    /// Survey the node. This and [`Job::Lock`] connect to it first, if necessary.
    Survey {
        after: Duration,
        /// Nodes that this computer cannot reach. Their members are asked from this node.
        unreachable: Vec<MemberName>,
    },
    /// Lock the node for this run. A run that may change it from the start locks it with its
    /// survey.
    Lock,
    Unlock,
    /// Check which of these tasks are already done. Read-only.
    Probe(Vec<Task>),
    /// Run a task, and check it again.
    Apply(Box<Task>),
    /// Check what the user has done of these tasks, which are all tasks of that step. Read-only.
    CheckByHand(Step, Vec<Task>),
    Undo(Box<Task>),
    /// Find out whether this node has what another one is missing. Read-only.
    Ask {
        to: MemberName,
        missing: Missing,
    },
    /// Copy this node's packages to this computer, for another node.
    Fetch {
        to: MemberName,
        debs: Vec<Deb>,
    },
    /// Verify a member. Read-only, except for [`Proof::Write`].
    Prove(Proof),
}

impl Job {
    /// A survey at once.
    pub const SURVEY: Self = Self::Survey { after: Duration::ZERO, unreachable: Vec::new() };

    /// Whether it changes a node, and must not be interrupted.
    #[must_use]
    pub fn changes(&self) -> bool {
        matches!(self, Self::Apply(_) | Self::Undo(_) | Self::Fetch { .. })
    }
}

/// A check of Verify. It changes nothing but one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// The member answers, its disk is fast enough, it reaches all others, and it has not
    /// restarted in the meantime.
    Member,
    /// Write that value through this member.
    Write(String),
    /// Read that value through this member.
    Read(String),
}

/// How a job ended.
#[derive(Clone, Debug)]
pub enum Done {
    /// The login failed, and trying again would not help.
    Refused,
    /// The connection is gone.
    Lost {
        reason: String,
        /// The next survey connects again.
        again: bool,
    },
    Surveyed(Box<Facts>),
    Locked,
    Unlocked,
    /// Another run has locked the node.
    KeptOut(Box<Finding>),
    /// The tasks that are already done.
    Probed(Vec<TaskId>),
    /// Whether the user has done all of them.
    CheckedByHand(bool),
    Undone(TaskOutcome),
    Applied(TaskOutcome),
    /// What it can donate, if anything.
    Offers {
        to: MemberName,
        missing: Missing,
        /// The donation, and how it is offered.
        donation: Option<Box<(Donation, Remedy)>>,
    },
    /// Its packages were copied to this computer, or could not be.
    Fetched {
        to: MemberName,
        /// The reason, as a clause.
        wrong: Option<String>,
    },
    /// The member was asked. Its answers are events, which are evaluated later.
    Proved,
    Written,
    ReadBack,
    /// It failed. An event has the reason.
    Failed,
    Cancelled,
}
