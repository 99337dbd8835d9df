//! Honors the user's request to stop, at the first point where that does not harm the cluster.

use super::Coordinator;
use crate::{
    logic::{record::Event, script::Step},
    runtime::engine::scheduler::progress::Phase,
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum StopRequest {
    #[default]
    None,
    /// The run continues until it can stop safely.
    Pending,
    Honored,
}

impl Coordinator {
    pub(super) fn ask_to_stop(&mut self, at_once: bool) {
        self.request_stop(at_once);
        let finishes_first = self.stop == StopRequest::Pending;
        self.emit(Event::StopAsked { at_once, finishes_first });
    }

    pub(super) fn request_stop(&mut self, at_once: bool) {
        if at_once || self.stop == StopRequest::Honored || self.can_stop() {
            self.stop = StopRequest::Honored;
            self.run.stopping = true;
        } else {
            self.stop = StopRequest::Pending;
            if self.run.is_changing() {
                self.run.let_all_run(&self.config);
            }
        }
    }

    /// Call before a node gets its next job.
    pub(super) fn honor_pending_stop(&mut self) {
        if self.stop == StopRequest::Pending {
            self.request_stop(false);
        }
    }

    fn can_stop(&self) -> bool {
        let is_in_shell = || self.run.is_changing_by_hand() && self.run.is_watched();
        match (&self.run.phase, &self.reconciler) {
            _ if !self.config.is_mutating() || !self.state.is_confirmed() => true,
            // A student continues later, and would lose the exercise if quorate finished it.
            _ if self.config.policy.allows_manual_changes
                && (self.pause.is_some() || is_in_shell()) =>
            {
                true
            }
            // Until they have a quorum, new members would start again on an empty disk.
            (Phase::Steps, _) => !self.is_running_step(Step::Start),
            // A certificate must not stay without its key.
            (Phase::Round(_), _) if self.is_running_step(Step::Certificates) => false,
            (Phase::Round(_) | Phase::Deciding, Some(reconciler)) => {
                reconciler.can_stop(!self.run.has_ended_round())
            }
            // The run has had to make all its changes, and a verdict takes only a moment more.
            (Phase::Verifying, _) => self.stop != StopRequest::Pending,
            _ => true,
        }
    }

    /// Whether quorate itself is in the middle of `step` on some node.
    fn is_running_step(&self, step: Step) -> bool {
        self.run.nodes.iter().any(|(name, node)| {
            self.run.takes_part(name)
                && !node.is_manual()
                && !node.failed()
                && node.step == step
                && !node.ended.contains_key(&step)
        })
    }
}
