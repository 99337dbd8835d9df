//! Honors the user's request to stop, at the first point where that does not harm the cluster.

use super::Coordinator;
use crate::{
    event::{RunEvent, Step},
    logic::record::{Detail, Entry},
    runtime::engine::scheduler::progress::{NodeProgress, Phase},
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
        let detail = (self.stop == StopRequest::Pending).then(|| Box::new(Detail::FinishingFirst));
        self.emit(Entry { event: RunEvent::StopAsked { at_once }, detail });
    }

    pub(super) fn request_stop(&mut self, at_once: bool) {
        if at_once || self.stop == StopRequest::Honored || self.can_stop() {
            (self.stop, self.run.stopping) = (StopRequest::Honored, true);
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
        let is_in = |step| {
            let runs = |node: &&NodeProgress| !node.is_manual && !node.failed();
            let nodes = self.run.nodes.iter().filter(|(name, _)| self.run.takes_part(name));
            let mut nodes = nodes.map(|(_, node)| node).filter(runs);
            nodes.any(|node| node.step == step && !node.ended.contains_key(&step))
        };
        let is_in_shell = || self.run.is_changing_by_hand() && self.run.is_watched();
        match (&self.run.phase, &self.reconciler) {
            _ if !self.config.is_mutating() || !self.state.went => true,
            // A student continues later, and would lose the exercise if quorate finished it.
            _ if self.config.practice && (self.pause.is_some() || is_in_shell()) => true,
            // Until they have a quorum, new members would start again on an empty disk.
            (Phase::Steps, _) => !is_in(Step::Start),
            // A certificate must not stay without its key.
            (Phase::Round(_), _) if is_in(Step::Certificates) => false,
            (Phase::Round(_) | Phase::Deciding, Some(reconciler)) => {
                reconciler.can_stop(!self.run.has_ended_round())
            }
            // The run has had to make all its changes, and a verdict takes only a moment more.
            (Phase::Verifying, _) => self.stop != StopRequest::Pending,
            _ => true,
        }
    }
}
