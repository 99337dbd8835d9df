//! Collects evidence from all nodes after a failure, before the verdict is reported.

use super::Coordinator;
use crate::{
    diagnose::case::{Case, failed_task, needs_evidence},
    engine::job::Job,
    event::Intent,
    findings::Diagnosis,
};

impl Coordinator {
    /// Called when all workers are idle. Returns `false` if there is nothing to collect.
    pub(super) fn collect_evidence(&mut self) -> bool {
        let is_due = self.verdict.is_none() && !self.state.stopping && !self.leaving;
        if !is_due
            || self.run.evidence.is_some()
            || !needs_evidence(&self.state, &self.run.measurements)
        {
            return false;
        }
        self.run.evidence = Some([].into());
        let mut is_collecting = false;
        for (name, progress) in self.run.nodes.iter_mut().filter(|(_, node)| !node.given_up) {
            let task = self.state.node(name).and_then(failed_task);
            let job = Job::CollectEvidence {
                errors: task.map(|(.., tail)| tail.to_vec()).unwrap_or_default(),
            };
            progress.busy = self.workers.get(name).is_some_and(|(jobs, _)| jobs.send(job).is_ok());
            is_collecting |= progress.busy;
        }
        is_collecting
    }

    /// Adds the causes of the run's failures to the verdict's findings.
    pub(super) fn explain(&mut self, verdict: Vec<Diagnosis>) -> Vec<Diagnosis> {
        let evidence = self.run.evidence.take().unwrap_or_default();
        let deferred = std::mem::take(&mut self.deferred);
        let untried = self.overview.as_ref().filter(|_| self.config.intent != Intent::Up);
        let case = Case {
            cluster: &self.config.cluster,
            state: &self.state,
            measurements: &self.run.measurements,
            evidence: &evidence,
            facts: &self.surveyed,
            plan: untried.map(|overview| &overview.plan),
            deferred: &deferred,
        };
        case.explain(verdict)
    }
}
