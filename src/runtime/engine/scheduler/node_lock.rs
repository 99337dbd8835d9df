//! Schedules the locking of all nodes before a run's first change.
//!
//! A run that is approved in advance takes the locks with its survey. A run that waits for approval
//! takes them just before its first change.

use super::{
    action::NextAction,
    progress::{NodeProgress, RunProgress},
};
use crate::{
    cluster::MemberName,
    logic::{
        findings::Diagnosis,
        record::{Event, StepOutcome},
    },
    runtime::engine::{
        config::RunConfig,
        job::{Job, JobResult},
    },
};

/// Replaces changes with locking until all nodes are locked.
pub(crate) fn lock_before_changes(
    config: &RunConfig,
    run: &RunProgress,
    mut next: Vec<(MemberName, NextAction)>,
) -> Vec<(MemberName, NextAction)> {
    if !config.is_mutating() {
        return next;
    }

    let refused = run.stopping && !run.preflight_passed();
    if run.has_lock_conflict() || refused {
        next.retain(|(_, next)| !is_mutating(next));
        // The TUI may stay open for hours. Other runs release their locks by disconnecting.
        if config.keep_open {
            let locked = idle_nodes(run, &next).filter(|name| run.locks.held.contains(*name));
            next.extend(assign(&Job::Unlock, locked));
        }
    } else if !run.holds_all_locks() && next.iter().any(|(_, next)| is_mutating(next)) {
        next.retain(|(_, next)| !is_mutating(next));
        let unlocked = idle_nodes(run, &next).filter(|name| !run.locks.held.contains(*name));
        next.extend(assign(&Job::Lock, unlocked));
    }
    next
}

/// The nodes that can take a job, and have no action in `next`.
fn idle_nodes<'a>(
    run: &'a RunProgress,
    next: &'a [(MemberName, NextAction)],
) -> impl Iterator<Item = &'a MemberName> {
    let idle = run.nodes.iter().filter(|(_, node)| node.takes_jobs() && node.undo.is_none());
    idle.map(|(name, _)| name).filter(|name| next.iter().all(|(node, _)| node != *name))
}

fn assign<'a>(
    job: &Job,
    nodes: impl Iterator<Item = &'a MemberName>,
) -> Vec<(MemberName, NextAction)> {
    nodes.map(|name| (name.clone(), NextAction::Job(job.clone()))).collect()
}

fn is_mutating(next: &NextAction) -> bool {
    use crate::runtime::engine::job::VerifyCheck;
    matches!(
        next,
        NextAction::Job(
            Job::Apply(_) | Job::Undo(_) | Job::Fetch { .. } | Job::Verify(VerifyCheck::Write(_))
        )
    )
}

impl RunProgress {
    fn holds_all_locks(&self) -> bool {
        let is_covered = |(name, progress): (&MemberName, &NodeProgress)| {
            progress.given_up || self.locks.held.contains(name)
        };
        self.nodes.iter().all(is_covered)
    }

    /// Whether another run has locked a node. A retry of that node tries the lock again.
    pub(crate) fn has_lock_conflict(&self) -> bool {
        let progress = self.locks.conflict.as_ref().and_then(|name| self.nodes.get(name));
        progress.is_some_and(NodeProgress::failed)
    }

    /// Whether another run came first, and nothing was changed.
    pub fn lost_lock_race(&self) -> bool {
        self.has_lock_conflict() && !self.locks.ever_held_all
    }

    /// Updates the set of held locks from a job's result.
    pub(crate) fn record_lock(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        result: &JobResult,
    ) {
        match result {
            JobResult::Surveyed(_) if !(config.is_mutating() && config.approved) => {}
            JobResult::Surveyed(_) | JobResult::Locked => {
                self.locks.held.insert(node.clone());
                self.locks.ever_held_all |= self.holds_all_locks();
            }
            JobResult::Unlocked | JobResult::LockConflict(_) => drop(self.locks.held.remove(node)),
            _ => {}
        }
    }

    /// Fails a node that another run has locked. Only the first conflict produces a finding.
    pub(crate) fn record_lock_conflict(
        &mut self,
        node: &MemberName,
        finding: Diagnosis,
    ) -> Vec<Event> {
        let first = !self.has_lock_conflict();
        let ended = self.end_step(node, StepOutcome::Failed);
        if !first {
            return ended;
        }
        self.locks.conflict = Some(node.clone());
        [finding.into()].into_iter().chain(ended).collect()
    }
}
