//! Explains a member that does not answer, or did not start.

use super::{Case, comparison::as_evidence, failed_task, failed_to_start};
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::{
            evidence::{Evidence, Scope, UnitState},
            unit::{self, Symptom},
        },
        findings::{Diagnosis, FindingId, Key, Tag, Variant, found, has_tag, values},
        plan::ChangeKind,
        run_view::node::NodeState,
        script::Step,
        steps::verify::measurement::FailedRequest,
    },
};

/// The cause in the output of a failed start, which includes etcd's log.
fn cause_of_failed_start(node: &NodeState) -> Option<Diagnosis> {
    if !failed_to_start(node) {
        return None;
    }
    let tail = failed_task(node)?.tail;
    unit::cause_in_log(&node.plan.name, &tail.iter().map(String::as_str).collect::<Vec<_>>())
}

impl Case<'_> {
    pub(super) fn explain_member(self, node: &NodeState) -> Option<Diagnosis> {
        let name = &node.plan.name;
        let reason = match self.failure(name) {
            Some(FailedRequest::Expired { local_copy_too: true }) => {
                let expired = found(Key::NO_ANSWER_EXPIRED, Some(name), values!());
                return Some(expired.with_variant(Variant::NO_ANSWER_RENEW, values!()));
            }
            Some(FailedRequest::Expired { .. }) => {
                return Some(found(Key::NO_ANSWER_EXPIRED, Some(name), values!()));
            }
            Some(FailedRequest::CertificateMismatch(_)) if self.state.has_local_fault() => {
                return None;
            }
            Some(FailedRequest::Other(reason) | FailedRequest::CertificateMismatch(reason)) => {
                Some(reason)
            }
            None if failed_to_start(node) => None,
            Some(FailedRequest::OtherAddress) | None => return None,
        };
        if self.is_outage_explained(name) {
            return None;
        }

        self.explain_outage(node, reason.map(String::as_str))
    }

    /// Whether the run has already reported why the member is down.
    fn is_outage_explained(self, name: &MemberName) -> bool {
        let findings = &self.state.findings;
        let mut on_node = findings.iter().filter(|finding| finding.node.as_ref() == Some(name));
        findings.iter().any(|finding| finding.id == FindingId::CaExpired)
            || self.state.has_earlier_attempt()
            || on_node.any(|finding| has_tag(&finding.id, Tag::ExplainsOutage))
    }

    /// Finds the cause in the node's evidence. `reason` is why the request to the member has
    /// failed, or `None` if its start has failed.
    fn explain_outage(self, node: &NodeState, reason: Option<&str>) -> Option<Diagnosis> {
        let name = &node.plan.name;
        let evidence = self.evidence.get(name);
        let observed = evidence.and_then(|evidence| self.observed_cause(name, evidence));
        let cause = match cause_of_failed_start(node) {
            Some(logged) if logged.has_tag(Tag::ExplainsOutage) => Some(logged),
            logged => observed.or_else(|| Some(self.lead_with_difference(name, logged?))),
        };
        if cause.is_some() || (reason.is_none() && self.has_earlier_cause(node)) {
            return cause;
        }

        let report = |symptom: Symptom| match reason {
            Some(reason) => symptom.no_answer(name, reason, ""),
            None => symptom.start_failed(name),
        };
        let Some(evidence) = evidence else { return Some(report(Symptom::Unknown)) };
        let mut finding = unit::diagnose(name, evidence, self.has_quorum(), report);
        finding
            .evidence
            .extend(evidence.selinux_denial.iter().map(|line| format!("SELinux: {line}")));

        Some(match evidence.state() {
            UnitState::Stopped if evidence.runs_outside_unit => finding,
            UnitState::Stopped if !evidence.has_bad_unit() => {
                self.explain_stop(name, evidence, finding, reason.is_some())
            }
            UnitState::Stopped | UnitState::Unknown => self.lead_with_difference(name, finding),
            _ => self.with_repair(name, evidence, self.lead_with_difference(name, finding)),
        })
    }

    /// Completes the `finding` of a stopped etcd. `is_untried`: no start has failed in this run.
    fn explain_stop(
        self,
        name: &MemberName,
        evidence: &Evidence,
        mut finding: Diagnosis,
        is_untried: bool,
    ) -> Diagnosis {
        // A masked unit has no directives, so each one on the other nodes would be a difference.
        let differences = if evidence.is_masked() { Vec::new() } else { self.differences(name) };
        // systemd has skipped the start, or etcd has exited without an error.
        if evidence.was_started && !differences.is_empty() {
            return self.lead_with_difference(name, finding);
        }
        finding.evidence = as_evidence(&differences);
        if is_untried && self.plans_change(name) {
            finding.with_remedy_of(Key::NO_ANSWER_REPAIRABLE)
        } else {
            finding
        }
    }

    /// Replaces the remedy with `up`, if that would help.
    pub(super) fn with_repair(
        self,
        name: &MemberName,
        evidence: &Evidence,
        finding: Diagnosis,
    ) -> Diagnosis {
        if self.up_helps(name, evidence, &finding) {
            finding.with_remedy_of(Key::NO_ANSWER_REPAIRABLE)
        } else if finding.id() == FindingId::DataDiskFull && self.has_full_apt_cache(name) {
            finding.with_remedy_of(Key::APT_CACHE_FULL)
        } else {
            finding
        }
    }

    fn has_full_apt_cache(self, name: &MemberName) -> bool {
        let mut on_node = self.state.findings.iter().filter(|f| f.node.as_ref() == Some(name));
        on_node.any(|finding| finding.id == FindingId::AptCacheFull)
    }

    /// Whether the member only lacks a quorum: it runs as the others do, or cannot connect to them.
    pub(super) fn is_waiting(self, node: &NodeState) -> bool {
        let name = &node.plan.name;
        let Some(evidence) = self.evidence.get(name) else { return false };
        if self.observed_cause(name, evidence).or_else(|| cause_of_failed_start(node)).is_some() {
            return false;
        }

        let is_starting = evidence.state() == UnitState::Starting;
        let is_cut_off = self.broken_pairs().iter().any(|(from, _)| from.name == *name);
        let waits_for_peers = is_cut_off && (is_starting || evidence.has_timed_out());
        waits_for_peers || (is_starting && self.differences_in(name, Scope::Process).is_empty())
    }

    /// Whether the changes that `up` plans would repair the member. A mere start or restart helps
    /// only if etcd was killed from outside, or if `up` corrects its files first.
    fn up_helps(self, name: &MemberName, evidence: &Evidence, finding: &Diagnosis) -> bool {
        let drift = self.facts.get(name).and_then(|facts| facts.queries.drift.found());
        let corrects_files = drift.into_iter().flatten().any(|(task, _)| task.step != Step::Start);
        let is_retry = |kind: ChangeKind| kind.starts() || kind == ChangeKind::Restart;
        let may_recover = evidence.was_killed() && self.differences(name).is_empty();
        finding.id() != FindingId::DataDiskFull
            && self
                .planned_changes(name)
                .any(|kind| corrects_files || may_recover || !is_retry(kind))
    }

    /// A cause that the evidence shows directly. An SELinux denial or a problem with a file path
    /// counts only if etcd's or systemd's error confirms it.
    fn observed_cause(self, name: &MemberName, evidence: &Evidence) -> Option<Diagnosis> {
        if let Some(cause) = unit::observed_cause(name, evidence) {
            return Some(cause);
        }
        if evidence.state() != UnitState::Failed {
            return None;
        }
        let error = evidence.decisive_line()?;
        let is_denied = error.to_lowercase().contains("permission denied");
        if is_denied && let Some(denial) = &evidence.selinux_denial {
            let data = self.cluster.data_dir.display();
            return Some(
                found(Key::SELINUX_DENIAL, Some(name), values!(data = data))
                    .with_evidence(vec![error, format!("SELinux: {denial}")]),
            );
        }
        self.explain_etcd_by_path(name, evidence)
    }
}
