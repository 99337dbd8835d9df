//! What a run's end means for the cluster. The front ends only put this into words.

use super::{RunView, cluster::ClusterHealth};
use crate::logic::{
    findings::{Finding, FindingId, Key, Severity},
    record::{Intent, RunOutcome},
    run_view::node::NodeState,
    status::Obstacle,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunVerdict {
    /// The run has not started, so nothing was changed.
    Refused,
    /// The user has stopped a run that changes the nodes.
    Stopped,
    /// A run that changes the nodes has failed.
    Unfinished,
    /// The cluster is removed.
    Reset,
    Up {
        proof: Proof,
        /// Every node in the cluster file serves reads, with its planned IDs and the same leader.
        /// A learner does not, nor does a node that has not joined.
        all_agree: bool,
        concern: Option<Concern>,
    },
    /// A read-only run has not found a working cluster.
    Failed { failure: Failure, has_quorum: bool },
}

/// How a run knows that the cluster works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proof {
    /// A test value was written and read back. Only then is a cluster called healthy.
    Write,
    /// The members' answers, without a write.
    Answers,
}

/// Why a working cluster needs attention.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concern {
    /// A change keeps an application out, now or soon.
    Applications,
    Degraded,
    Warnings,
    /// A node in the cluster file is a learner, has not joined, or has not answered.
    Unconfirmed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    Stopped,
    /// There is no cluster, and an earlier etcd is in the way.
    EarlierAttempt,
    /// No node has any part of a setup.
    FreshNodes,
    /// The cluster has never formed.
    NotSetUp,
    Unknown(Uncertainty),
    NoQuorum,
    NoWrites,
    Degraded,
    /// All members are up, but the run could not ask some of them.
    UncheckedNodes,
    /// All members are up, and a finding is a blocker.
    Blocker,
}

/// Why the cluster's state is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Uncertainty {
    /// The certificates lack the members' addresses. Clients that connect by host name may work.
    OtherAddresses,
    NeedsPassword,
    /// The latest poll knows the reason.
    Polled,
    NoLogin,
    UnaskedMembers,
}

impl RunVerdict {
    pub fn new(run: &RunView, ended: RunOutcome) -> Self {
        let is_change = run.has_intent(Intent::Up) || run.has_intent(Intent::Reset);
        match ended {
            RunOutcome::Refused => Self::Refused,
            RunOutcome::Succeeded | RunOutcome::WithWarnings if run.has_intent(Intent::Reset) => {
                Self::Reset
            }
            RunOutcome::Succeeded | RunOutcome::WithWarnings => Self::Up {
                proof: if run.has_read_back() { Proof::Write } else { Proof::Answers },
                all_agree: run.all_agree(),
                concern: run.concern(ended),
            },
            RunOutcome::Stopped if is_change => Self::Stopped,
            RunOutcome::Incomplete if is_change => Self::Unfinished,
            RunOutcome::Stopped => Self::Failed { failure: run.failure(), has_quorum: false },
            RunOutcome::Incomplete => {
                Self::Failed { failure: run.failure(), has_quorum: run.has_quorum() }
            }
        }
    }
}

impl RunView {
    /// `None` until the run has ended.
    pub fn verdict(&self) -> Option<RunVerdict> {
        self.ended.map(|ended| RunVerdict::new(self, ended))
    }

    /// Whether the run has done what it was asked to do, with or without warnings.
    pub fn succeeded(&self) -> bool {
        matches!(self.ended, Some(RunOutcome::Succeeded | RunOutcome::WithWarnings))
    }

    /// The problems that have stopped the run. [`Self::final_state`] is not one of them.
    pub fn blockers(&self) -> impl Iterator<Item = &Finding> {
        let blockers = self.findings.iter().filter(|finding| finding.severity == Severity::Blocker);
        blockers.filter(|finding| finding.id != FindingId::Unfinished)
    }

    /// Whether the verdict says all that `finding` does: the state after an unfinished run, or that
    /// a node has no etcd, because its cluster is not set up yet.
    pub fn is_part_of_verdict(&self, finding: &Finding) -> bool {
        if finding.id != FindingId::NoAnswer {
            return finding.id == FindingId::Unfinished;
        }
        let node = finding.node.as_ref().and_then(|name| self.node(name));
        let RunVerdict::Failed { failure, .. } = RunVerdict::new(self, RunOutcome::Incomplete)
        else {
            return false;
        };
        node.is_some_and(NodeState::is_fresh)
            && matches!(failure, Failure::FreshNodes | Failure::NotSetUp | Failure::EarlierAttempt)
    }

    /// The number of members that have answered the run's verification.
    pub fn answered(&self) -> usize {
        self.nodes.iter().filter(|node| node.member.is_some()).count()
    }

    pub(super) fn has_read_back(&self) -> bool {
        matches!(self.read_by, Some((_, true)))
    }

    fn all_agree(&self) -> bool {
        let cluster = self.started.as_ref().map(|started| started.cluster_id);
        let agrees = |node: &NodeState| {
            node.member.as_ref().is_some_and(|member| {
                Some(member.cluster) == cluster && member.id == node.plan.id && member.serves_reads
            })
        };
        self.leader().is_some() && self.nodes.iter().all(agrees)
    }

    fn concern(&self, ended: RunOutcome) -> Option<Concern> {
        if ended == RunOutcome::WithWarnings {
            let is_degraded = self.cluster(None).health == ClusterHealth::Degraded;
            return Some(if is_degraded { Concern::Degraded } else { Concern::Warnings });
        }
        let affects_applications = self.application_problems().next().is_some();
        if self.has_intent(Intent::Up) && affects_applications {
            return Some(Concern::Applications);
        }
        (!self.all_agree()).then_some(Concern::Unconfirmed)
    }

    /// Only a member that reaches a quorum answers a linearizable read.
    fn has_quorum(&self) -> bool {
        self.nodes.iter().filter_map(|node| node.member.as_ref()).any(|member| member.serves_reads)
            || matches!(self.cluster(None).health, ClusterHealth::Healthy | ClusterHealth::Degraded)
    }

    fn failure(&self) -> Failure {
        if self.is_stopping {
            return Failure::Stopped;
        }
        if self.has_earlier_attempt() {
            return Failure::EarlierAttempt;
        }
        if self.answered() == 0 && self.nodes.iter().all(NodeState::is_fresh) {
            return Failure::FreshNodes;
        }

        match self.cluster(None).health {
            ClusterHealth::NotStarted | ClusterHealth::Forming => Failure::NotSetUp,
            ClusterHealth::Unknown => Failure::Unknown(self.uncertainty()),
            ClusterHealth::NoQuorum => Failure::NoQuorum,
            ClusterHealth::NoWrites => Failure::NoWrites,
            ClusterHealth::Degraded => Failure::Degraded,
            ClusterHealth::Healthy if self.answered() < self.nodes.len() => Failure::UncheckedNodes,
            ClusterHealth::Healthy => Failure::Blocker,
        }
    }

    fn uncertainty(&self) -> Uncertainty {
        let found = self.diagnoses();
        let poll = self.status.as_ref().map(|(_, status)| status);
        if found.iter().any(|found| found.is(Key::NO_ANSWER_OTHER_ADDRESS)) {
            Uncertainty::OtherAddresses
        } else if found.iter().any(|found| found.id() == FindingId::EtcdLogin) {
            Uncertainty::NeedsPassword
        } else if poll.is_some_and(|poll| poll.obstacle() != Some(Obstacle::NoLogin)) {
            Uncertainty::Polled
        } else if self.nodes.iter().all(|node| node.seen.is_none()) {
            Uncertainty::NoLogin
        } else {
            Uncertainty::UnaskedMembers
        }
    }
}

#[cfg(test)]
mod tests;
