//! Collects evidence from all nodes after a failure, before the verdict is reported.

use super::{Coordinator, StopRequest};
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::case::{Case, failed_task, needs_evidence},
        findings::{Diagnosis, Findings, Key, LostQuorum, Occasion, Source, Verdict, decide},
        plan::Reason,
        record::{Event, Intent},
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
            let job =
                Job::CollectEvidence { errors: task.map_or_default(|task| task.tail.to_vec()) };
            progress.busy = self.workers.get(name).is_some_and(|(jobs, _)| jobs.send(job).is_ok());
            is_collecting |= progress.busy;
        }
        is_collecting
    }

    /// Whether `event` is a worker's finding that an earlier one explains.
    pub(super) fn is_explained(&self, event: &Event) -> bool {
        let Event::Found { finding } = event else { return false };
        decide([finding.diagnosis.clone()], Occasion::Step { reported: &self.state.diagnoses() })
            .is_empty()
    }

    /// A member's machine that cannot be reached may be gone for good.
    pub(super) fn with_replace_advice(&self, found: Diagnosis) -> Diagnosis {
        let no_way_in: Key = Key::NO_WAY_IN;
        let may_advise = self.config.intent == Intent::Check || self.config.applies_file();
        if found.key != no_way_in.as_str() || found.remedy_key.is_some() || !may_advise {
            return found;
        }

        let members = self.config.known_cluster().map_or_default(|lock| lock.members);
        let name = found.node.as_ref().map(MemberName::as_str);
        // With fewer members, the others have no quorum.
        if members.len() > 2 && members.iter().any(|member| Some(member.name.as_str()) == name) {
            found.with_remedy_of(Key::NO_WAY_IN_MEMBER)
        } else {
            found
        }
    }

    /// Adds the causes of the run's failures to the verdict's findings.
    pub(super) fn explain(&mut self, verdict: Vec<Diagnosis>) -> Findings {
        let evidence = self.run.evidence.take().unwrap_or_default();
        let deferred = std::mem::take(&mut self.deferred);

        // Only `up` has tried to apply its plan.
        let untried = if self.config.intent == Intent::Up { None } else { self.overview.as_ref() };
        let case = Case {
            cluster: &self.config.cluster,
            state: &self.state,
            measurements: &self.run.measurements,
            evidence: &evidence,
            facts: &self.surveyed,
            plan: untried.map(|overview| &overview.plan),
            deferred: &deferred,
        };
        let mut detected = case.detect(verdict);

        let in_tls_move = untried.filter(|overview| overview.assessment.is_in_tls_move());
        // The Preflight of `members` reports nothing, so the move is not yet known as the cause.
        if self.config.intent == Intent::Members && !detected.is_empty() {
            let explain =
                |overview: &Overview| overview.explain(&self.config, Reason::TlsMoveUnfinished);
            detected.extend(Source::Precondition.of(in_tls_move.map(explain)));
        }

        let lost = self.lost_quorum();
        let verdict = Verdict {
            reported: &self.state.diagnoses(),
            is_in_tls_move: in_tls_move.is_some(),
            cut_off: &case.cut_off(),
            lost_quorum: lost
                .as_ref()
                .map(|(finding, without_data)| LostQuorum { finding, without_data }),
        };
        decide(detected, Occasion::Verdict(verdict))
    }

    /// If a quorum has lost its data: the finding about that, and the nodes without data.
    fn lost_quorum(&self) -> Option<(Diagnosis, Vec<MemberName>)> {
        let reason = Reason::QuorumDataLost;
        let overview = self.overview.as_ref().filter(|overview| {
            overview.plan.blocker == Some(reason) || overview.plan.survivor().is_some()
        })?;
        let without_data = overview.surveys.iter().filter(|(_, node)| node.facts.data.is_none());
        let without_data = without_data.map(|(name, _)| name.clone()).collect();
        Some((overview.explain(&self.config, reason), without_data))
    }
}
