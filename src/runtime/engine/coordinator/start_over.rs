//! Lets the planner end an earlier attempt, and then hands the run over to the setup's steps.

use super::{Coordinator, debug_log::Outcome};
use crate::{
    logic::{
        plan::{ChangeKind, Decision, Plan, Reason, Reconciler},
        reconcile,
        record::Event,
        script::Step,
    },
    runtime::engine::{
        evaluate::Overview,
        scheduler::progress::{Phase, Round},
    },
};

impl Coordinator {
    /// Holds the setup back until the planner has seen the nodes again, after the user's "go".
    pub(super) fn decide_before_setup(&mut self, plan: &Plan) {
        self.reconciler = Some(Reconciler::new(plan));
        self.run.phase = Phase::Deciding;
        self.run.observing = self.config.approved;
    }

    /// Call at the user's "go". A setup replaces the package's unused etcd without a consent, but
    /// a client may have written to it during the review.
    pub(super) fn recheck_unused_etcd(&mut self) {
        let Some(Overview { surveys, plan, assessment, .. }) = &self.overview else { return };
        let is_waiting = self.config.applies_file()
            && matches!(self.run.phase, Phase::Steps)
            && !self.state.is_confirmed()
            && self.run.nodes.values().all(|node| node.step == Step::Preflight);
        let mut nodes = surveys.values().map(|node| &node.facts);

        // The planner has no setup for a lab that continues after its first quorum.
        if is_waiting
            && nodes.any(|facts| facts.queries.attempt.is_found() && facts.process.is_some())
            && assessment.plan().has(ChangeKind::SetUp)
        {
            self.decide_before_setup(&plan.clone());
        }
    }

    pub(super) fn is_before_setup(&self) -> bool {
        self.reconciler.as_ref().is_some_and(Reconciler::awaits_setup)
    }

    /// Acts on a new survey. Returns `false` if the last round has failed, and waits for a retry.
    pub(super) fn continue_toward_setup(&mut self, overview: Overview) -> bool {
        let reconciler = match &mut self.reconciler {
            Some(reconciler) if self.run.has_ended_round() => reconciler,
            _ => {
                self.overview = Some(overview);
                return false;
            }
        };
        let Overview { surveys, assessment, .. } = &overview;

        let decision = reconciler.decide(assessment.situation());
        if let Decision::Run(round) = &decision {
            self.log_decision(&overview, Outcome::Run(round.clone()));
        }

        match decision {
            Decision::Run(round) if round.change.kind == ChangeKind::SetUp => self.begin_setup(),
            Decision::Run(round) => {
                let cluster = &self.config.cluster;
                if let Some(nodes) = reconcile::assignments(cluster, assessment, surveys, &round) {
                    self.overview = None;
                    self.run.begin_round(Round::new(nodes));
                    return true;
                }
                self.stop_changes(&overview, Reason::NotReviewed);
            }
            Decision::Stop(reason) => self.stop_changes(&overview, reason),
            Decision::Done => self.stop_changes(&overview, Reason::NotReviewed),
        }
        self.overview = Some(overview);
        true
    }

    fn begin_setup(&mut self) {
        self.reconciler = None;
        self.run.begin_steps(Phase::Steps);
        // In guided mode, the user has allowed none of the steps yet.
        if self.waits_for_user() {
            self.emit(Event::Ready);
        }
    }
}
