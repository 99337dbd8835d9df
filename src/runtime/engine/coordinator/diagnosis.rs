//! Collects evidence from all nodes after a failure, before the verdict is reported.

use super::{Coordinator, StopRequest};
use crate::{
    cluster::MemberName,
    event::Intent,
    logic::{
        diagnose::case::{Case, failed_task, needs_evidence},
        findings::{Diagnosis, FindingId, Fix, Key},
        plan::Reason,
        record::{Detail, Entry},
    },
    runtime::engine::{evaluate::Overview, job::Job},
};

impl Coordinator {
    /// Called when all workers are idle. Returns `false` if there is nothing to collect.
    pub(super) fn collect_evidence(&mut self) -> bool {
        let is_due = self.verdict.is_none() && self.stop != StopRequest::Honored && !self.leaving;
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
                errors: task.map(|task| task.tail.to_vec()).unwrap_or_default(),
            };
            progress.busy = self.workers.get(name).is_some_and(|(jobs, _)| jobs.send(job).is_ok());
            is_collecting |= progress.busy;
        }
        is_collecting
    }

    /// Whether a worker has only run into the unusable certificate that Preflight has reported.
    pub(super) fn repeats_local_fault(&self, entry: &Entry) -> bool {
        let Some(Detail::Diagnosis(found)) = entry.detail.as_deref() else { return false };
        found.is(Key::CERTIFICATE_UNUSABLE_VERIFY) && self.state.has_local_fault()
    }

    /// A member's machine that cannot be reached may be gone for good.
    pub(super) fn with_replace_advice(&self, found: Diagnosis) -> Diagnosis {
        let no_way_in: Key = Key::NO_WAY_IN;
        let may_advise = self.config.intent == Intent::Check || self.config.applies_file();
        if found.key != no_way_in.as_str() || !may_advise {
            return found;
        }

        let members = self.config.known_cluster().map(|lock| lock.members).unwrap_or_default();
        let name = found.node.as_ref().map(MemberName::as_str);
        // With fewer members, the others have no quorum.
        if members.len() > 2 && members.iter().any(|member| Some(member.name.as_str()) == name) {
            found.with_remedy_of(Key::NO_WAY_IN_MEMBER)
        } else {
            found
        }
    }

    /// Adds the causes of the run's failures to the verdict's findings.
    pub(super) fn explain(&mut self, verdict: Vec<Diagnosis>) -> Vec<Diagnosis> {
        let evidence = self.run.evidence.take().unwrap_or_default();
        let deferred = std::mem::take(&mut self.deferred);

        // Only `up` has tried to apply its plan.
        let untried = if self.config.intent == Intent::Up { None } else { self.overview.as_ref() };
        // Preflight has reported the unfinished move. Any other remedy would be refused until it ends.
        if untried.is_some_and(|overview| overview.assessment.is_in_tls_move()) {
            return Vec::new();
        }

        // The same goes for a repair that has to come first.
        if self.state.diagnoses().iter().any(|found| found.is(Key::REPAIR_FIRST)) {
            return Vec::new();
        }

        let case = Case {
            cluster: &self.config.cluster,
            state: &self.state,
            measurements: &self.run.measurements,
            evidence: &evidence,
            facts: &self.surveyed,
            plan: untried.map(|overview| &overview.plan),
            deferred: &deferred,
        };
        self.without_refused_advice(case.explain(verdict))
    }

    /// Members can rejoin only if a quorum still has its data. Otherwise, a single finding replaces
    /// the advice for each of them.
    fn without_refused_advice(&self, mut causes: Vec<Diagnosis>) -> Vec<Diagnosis> {
        let reason = Reason::QuorumDataLost;
        let is_lost = |overview: &&Overview| {
            overview.plan.blocker == Some(reason) || overview.plan.survivor().is_some()
        };
        let Some(overview) = self.overview.as_ref().filter(is_lost) else { return causes };

        let count = causes.len();
        let has_no_data = |cause: &Diagnosis| {
            let node = cause.node.as_ref().and_then(|name| overview.surveys.get(name));
            node.is_some_and(|node| node.facts.data.is_none())
        };
        let symptoms =
            [FindingId::NoAnswer, FindingId::ExistingButFresh, FindingId::MemberWasWiped];
        causes.retain(|cause| {
            let is_symptom = has_no_data(cause) && symptoms.iter().any(|id| cause.id() == *id);
            !is_symptom && !cause.fixes().iter().any(|fix| matches!(fix, Fix::MoveAside { .. }))
        });

        let lost = overview.explain(&self.config, reason);
        if causes.len() < count && self.state.findings.iter().all(|earlier| earlier.id != lost.id())
        {
            causes.insert(0, lost);
        }
        causes
    }
}
