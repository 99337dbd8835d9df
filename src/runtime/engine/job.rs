//! The jobs of a worker, and their results.

use std::{collections::BTreeSet, time::Duration};

use super::scheduler::HashRequest;
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::evidence::Evidence,
        findings::Diagnosis,
        record::TaskOutcome,
        script::{Script, Step, Task, TaskId},
        steps::{
            SurveyedNode,
            install::{
                peer_copy::{Deb, MissingItem, PeerCopy},
                remedy::Remedy,
            },
        },
    },
};

#[derive(Clone, Debug)]
pub enum Job {
    /// Survey the node. This and [`Job::Lock`] connect to it first, if necessary.
    Survey {
        delay: Duration,
        /// Nodes that this computer cannot reach. Their members are asked from this node.
        unreachable: Vec<MemberName>,
        /// Also hash the member's data at this revision.
        hash_revision: Option<u64>,
    },
    /// Lock the node for this run. A run that may change it from the start locks it with its
    /// survey.
    Lock,
    Unlock,
    /// Check which of these tasks are already done. Read-only.
    Probe(Vec<Task>),
    /// Run a task, and check it again.
    Apply(Box<Task>),
    /// Probe all tasks of a step that the user does manually. Read-only.
    CheckManualStep {
        step: Step,
        tasks: Vec<Task>,
        /// The probes are skipped while this script's output shows that the node is at rest.
        fingerprint: Option<Box<Script>>,
    },
    /// Find the steps in which one of these tasks is not done. Read-only.
    FindOpenSteps {
        tasks: Vec<Task>,
        /// Skip the probes if the node looks as it did the last time.
        only_if_changed: bool,
    },
    Undo(Box<Task>),
    /// Check whether this node has files that another node is missing. Read-only.
    FindCopy {
        to: MemberName,
        missing: MissingItem,
    },
    /// Copy this node's packages to this computer, for another node.
    Fetch {
        to: MemberName,
        debs: Vec<Deb>,
    },
    /// Verify a member. Read-only, except for [`VerifyCheck::Write`].
    Verify(VerifyCheck),
    /// Keep a drill's stop or split for longer, by renewing the timer with this name.
    RenewDrillTimer(&'static str),
    /// Collect what could explain a failure, on this node or another one. Read-only.
    CollectEvidence {
        /// The output of the node's failed task, if any.
        errors: Vec<String>,
    },
}

impl Job {
    /// A survey with no delay.
    pub const SURVEY: Self =
        Self::Survey { delay: Duration::ZERO, unreachable: Vec::new(), hash_revision: None };

    /// Whether the job changes a node, and so must not be interrupted.
    pub fn is_mutating(&self) -> bool {
        matches!(self, Self::Apply(_) | Self::Undo(_) | Self::Fetch { .. })
    }
}

/// A check in the verify step. At most one key is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VerifyCheck {
    /// The member answers, its disk is fast enough, it reaches all others, and it has not
    /// restarted in the meantime.
    Member(Option<HashRequest>),
    /// Write the value through this member.
    Write(String),
    /// Read the value back through this member.
    Read(String),
}

#[derive(Clone, Debug)]
pub enum JobResult {
    /// The login failed, and trying again would not help.
    Refused,
    /// The connection is gone.
    Disconnected {
        reason: String,
        /// The next survey connects again.
        will_retry: bool,
    },
    Surveyed(Box<SurveyedNode>),
    Locked,
    Unlocked,
    /// Another run has locked the node.
    LockConflict(Box<Diagnosis>),
    /// The tasks that are already done.
    Probed(Vec<TaskId>),
    /// The first task of the manual step that is not done.
    ManualStepChecked(Option<TaskId>),
    /// The result of [`Job::FindOpenSteps`]; `None` if the node has not changed.
    OpenSteps(Option<BTreeSet<Step>>),
    Undone(TaskOutcome),
    Applied(TaskOutcome),
    /// The result of [`Job::FindCopy`].
    CopyOffer {
        to: MemberName,
        missing: MissingItem,
        /// The available copy, and the remedy to offer to the user.
        copy: Option<Box<(PeerCopy, Remedy)>>,
    },
    /// The result of [`Job::Fetch`].
    Fetched {
        to: MemberName,
        /// Why the download failed, as a lower-case clause.
        error: Option<String>,
    },
    /// The member was queried. Its responses were emitted as events, to be evaluated later.
    Verified,
    /// The result of [`Job::CollectEvidence`]; `None` if the node did not answer.
    Evidence(Option<Box<Evidence>>),
    /// The result of [`Job::RenewDrillTimer`], even if it failed.
    DrillTimerRenewed {
        /// Otherwise, the timer has fired or will, or the node has rebooted.
        is_set: bool,
    },
    Written,
    ReadBack,
    /// The job failed, and has emitted the reason as an event.
    Failed,
    Cancelled,
}
