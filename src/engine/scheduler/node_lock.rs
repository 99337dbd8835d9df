//! Schedules the locking of all nodes before a run's first change.
//!
//! A run that is approved in advance takes the locks with its survey. A run that waits for approval
//! takes them just before its first change.

use super::{
    NextAction,
    progress::{NodeProgress, RunProgress},
};
use crate::{
    cluster::MemberName,
    engine::{
        config::RunConfig,
        job::{Done, Job},
    },
    event::{Finding, RunEvent, StepOutcome},
};

/// Replaces changes with locking until all nodes are locked.
pub(crate) fn before_changes(
    config: &RunConfig,
    run: &RunProgress,
    mut next: Vec<(MemberName, NextAction)>,
) -> Vec<(MemberName, NextAction)> {
    if !config.changes() {
        return next;
    }
    let idle =
        |progress: &NodeProgress| !progress.busy && !progress.given_up && progress.undo.is_none();
    let jobs = |next: &[(MemberName, NextAction)], job: &Job, held: bool| -> Vec<_> {
        let has_job = |name| next.iter().any(|(node, _)| node == name);
        let nodes = run.nodes.iter().filter(|(name, progress)| {
            idle(progress) && run.locks.held.contains(*name) == held && !has_job(*name)
        });
        nodes.map(|(name, _)| (name.clone(), NextAction::Job(job.clone()))).collect()
    };
    let refused = run.stopping && !run.cleared;
    if run.is_kept_out() || refused {
        next.retain(|(_, next)| !changes(next));
        // The TUI may stay open for hours. Other runs release their locks by disconnecting.
        if config.stays {
            next.extend(jobs(&next, &Job::Unlock, true));
        }
    } else if !run.has_all_nodes() && next.iter().any(|(_, next)| changes(next)) {
        next.retain(|(_, next)| !changes(next));
        next.extend(jobs(&next, &Job::Lock, false));
    }
    next
}

fn changes(next: &NextAction) -> bool {
    use crate::engine::job::Proof;
    matches!(
        next,
        NextAction::Job(
            Job::Apply(_) | Job::Undo(_) | Job::Fetch { .. } | Job::Prove(Proof::Write(_))
        )
    )
}

impl RunProgress {
    fn has_all_nodes(&self) -> bool {
        let is_covered = |(name, progress): (&MemberName, &NodeProgress)| {
            progress.given_up || self.locks.held.contains(name)
        };
        self.nodes.iter().all(is_covered)
    }

    /// Whether another run has locked a node. A retry of that node tries the lock again.
    pub(crate) fn is_kept_out(&self) -> bool {
        let progress = self.locks.kept_out.as_ref().and_then(|name| self.nodes.get(name));
        progress.is_some_and(NodeProgress::failed)
    }

    /// Whether another run came first, and nothing was changed.
    #[must_use]
    pub fn came_second(&self) -> bool {
        self.is_kept_out() && !self.locks.ever_whole
    }

    /// Updates the set of held locks from a job's result.
    pub(crate) fn note_lock(&mut self, config: &RunConfig, node: &MemberName, result: &Done) {
        match result {
            Done::Surveyed(_) if !(config.changes() && config.go) => {}
            Done::Surveyed(_) | Done::Locked => {
                self.locks.held.insert(node.clone());
                self.locks.ever_whole |= self.has_all_nodes();
            }
            Done::Unlocked | Done::KeptOut(_) => drop(self.locks.held.remove(node)),
            _ => {}
        }
    }

    /// Fails a node that another run has locked. Only the first conflict produces a finding.
    pub(crate) fn kept_out(&mut self, node: &MemberName, finding: Finding) -> Vec<RunEvent> {
        let first = !self.is_kept_out();
        let ended = self.end(node, StepOutcome::Failed);
        if !first {
            return ended;
        }
        self.locks.kept_out = Some(node.clone());
        [RunEvent::Found { finding }].into_iter().chain(ended).collect()
    }
}
