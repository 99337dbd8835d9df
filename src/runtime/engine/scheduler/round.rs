//! Schedules one round of a change to an existing cluster.

use std::collections::BTreeMap;

use super::{
    pause::ChangeLimit,
    progress::{Round, RunProgress},
};
use crate::{
    cluster::MemberName,
    logic::{record::StepOutcome, script::Step, steps::Assignment},
    runtime::engine::{config::RunConfig, scheduler::progress::Phase},
};

impl Round {
    pub(crate) fn new(nodes: BTreeMap<MemberName, Assignment>) -> Self {
        let mut steps: Vec<_> = nodes.values().flat_map(Assignment::steps).collect();
        steps.sort_unstable();
        steps.dedup();
        Self { nodes, steps }
    }
}

impl RunProgress {
    /// All nodes were surveyed, and no finding blocks the run.
    pub fn preflight_passed(&self) -> bool {
        !matches!(self.phase, Phase::Preflight)
    }

    /// Whether `up` has found an existing cluster, so that the planner decides every change.
    pub fn reconciles(&self) -> bool {
        self.is_changing() || matches!(self.phase, Phase::Verifying)
    }

    /// Whether an existing cluster has changes left.
    pub fn is_changing(&self) -> bool {
        matches!(self.phase, Phase::Deciding | Phase::Round(_))
    }

    pub fn round(&self) -> Option<&Round> {
        if let Phase::Round(round) = &self.phase { Some(round) } else { None }
    }

    pub fn steps<'a>(&'a self, config: &'a RunConfig) -> &'a [Step] {
        match &self.phase {
            Phase::Deciding => &[],
            Phase::Round(round) => &round.steps,
            Phase::Preflight | Phase::Steps | Phase::Verifying => config.steps(),
        }
    }

    /// Whether a node has work in the current phase.
    pub fn takes_part(&self, node: &MemberName) -> bool {
        let in_round = self.round().is_some_and(|round| round.nodes.contains_key(node));
        (in_round || !self.is_changing()) && !self.absent.contains(node)
    }

    /// Whether tasks may change something now. On an existing cluster, only those of a round do.
    pub fn applies_tasks(&self, config: &RunConfig) -> bool {
        config.is_mutating() && matches!(self.phase, Phase::Steps | Phase::Round(_))
    }

    pub(crate) fn has_ended_round(&self) -> bool {
        let last = self.round().and_then(|round| round.steps.last());
        last.is_none_or(|last| self.all_ended(*last))
    }

    /// Begins a round. Its nodes repeat steps that they have done before.
    pub(crate) fn begin_round(&mut self, round: Round) {
        self.nodes.values_mut().for_each(|progress| progress.busy_ms = 0);
        if self.change_limit != ChangeLimit::All {
            self.run_until.clear();
        }

        for node in round.nodes.keys() {
            let Some(progress) = self.nodes.get_mut(node) else { continue };
            let Some(first) = round.steps.first() else { continue };
            progress.ended.retain(|step, _| !round.steps.contains(step));
            progress.go_to(*first);
        }
        self.phase = Phase::Round(round);
    }

    /// Leaves a round that has failed. Nodes that can still be reached take part in the next one.
    pub(crate) fn abandon_round(&mut self, config: &RunConfig) {
        for progress in self.nodes.values_mut().filter(|progress| !progress.given_up) {
            progress.ended.retain(|_, outcome| *outcome != StepOutcome::Failed);
        }
        self.phase = Phase::Deciding;
        self.let_all_run(config);
    }

    /// After the last change, all nodes go through the steps: to verify a cluster, or to set it up.
    pub(crate) fn begin_steps(&mut self, phase: Phase) {
        self.phase = phase;
        for progress in self.nodes.values_mut() {
            progress.ended.retain(|step, _| *step == Step::Preflight);
            progress.busy_ms = 0;
            progress.forget_open_steps();
            progress.go_to(Step::Preflight);
        }
    }

    /// Surveys all nodes again, before anything else happens.
    pub(crate) fn observe(&mut self) {
        self.observing = true;
        self.unreachable_at_survey = self.unreachable();
        self.nodes.values_mut().for_each(|progress| progress.surveyed = None);
    }
}
