//! Explains a member that does not answer, or did not start.

use super::{Case, cause_in_log, comparison::also, failed_to_start};
use crate::{
    cluster::MemberName,
    diagnose::evidence::{Evidence, Scope, UnitState},
    event::{Finding, Step, state::NodeState},
    findings::found,
    plan::ChangeKind,
    steps::verify::measurement::FailedRequest,
};

/// Findings of the survey that already say why a member is down.
const EXPLAINS_OUTAGE: [&str; 9] = [
    "damaged-data",
    "etcd-not-executable",
    "foreign-data",
    "lost-data",
    "member-forgot-its-log",
    "missed-restore",
    "missing-data",
    "not-mounted",
    "port-taken",
];

impl Case<'_> {
    pub(super) fn explain_member(self, node: &NodeState) -> Option<Finding> {
        let name = &node.plan.name;
        let reason = match self.failure(name) {
            Some(FailedRequest::Expired { local_copy_too: true }) => {
                return Some(found("no-answer/expired/renew", Some(name), &[]));
            }
            Some(FailedRequest::Expired { .. }) => {
                return Some(found("no-answer/expired", Some(name), &[]));
            }
            Some(FailedRequest::Other(reason)) => Some(reason),
            None if failed_to_start(node) => None,
            Some(FailedRequest::OtherAddress) | None => return None,
        };
        let mut earlier = self.state.findings.iter().filter(|f| f.node.as_ref() == Some(name));
        if earlier.any(|f| EXPLAINS_OUTAGE.contains(&f.id.as_str())) {
            return None;
        }
        let symptom = |variant: &str| match reason {
            Some(reason) => {
                found(&format!("no-answer{variant}"), Some(name), &[("reason", reason)])
            }
            None => found(&format!("start-failed{variant}"), Some(name), &[]),
        };
        let is_explained = reason.is_none() && self.has_earlier_cause(node);
        let Some(evidence) = self.evidence.get(name) else {
            return (!is_explained).then(|| symptom(""));
        };
        if let Some(cause) = self.observed_cause(name, evidence) {
            return Some(cause);
        }
        if is_explained {
            return None;
        }
        let quoting = |line: Option<String>, finding| Finding {
            evidence: line.into_iter().collect(),
            ..finding
        };
        let finding = match evidence.state() {
            UnitState::Unknown => return Some(self.lead_with_difference(name, symptom(""))),
            UnitState::Stopped if evidence.has_bad_unit() => {
                return Some(self.lead_with_difference(name, symptom("/bad-unit")));
            }
            // systemd has skipped the start, or etcd has exited without an error.
            UnitState::Stopped
                if evidence.was_started
                    && !evidence.is_masked()
                    && !self.differences(name).is_empty() =>
            {
                return Some(self.lead_with_difference(name, symptom("/inactive")));
            }
            UnitState::Stopped => {
                let state = if evidence.is_masked() { "/inactive/masked" } else { "/inactive" };
                let is_repairable = reason.is_some() && self.plans_change(name);
                let remedy = if is_repairable { "/repairable" } else { "" };
                let finding = symptom(&format!("{state}{remedy}"));
                // A masked unit lacks all directives.
                let others = (!evidence.is_masked()).then(|| self.differences(name));
                let others = also(name, &others.unwrap_or_default());
                return Some(Finding { evidence: others, ..finding });
            }
            UnitState::Failed => {
                let line = evidence.decisive_line();
                let known = line.as_deref().and_then(|line| cause_in_log(name, &[line]));
                known.unwrap_or_else(|| quoting(line, symptom("/failed")))
            }
            UnitState::Starting if !self.has_quorum() => symptom("/activating"),
            UnitState::Starting => quoting(evidence.last_complaint(), symptom("/left-out")),
            UnitState::Active => quoting(evidence.last_complaint(), symptom("/active")),
        };
        Some(self.with_repair(name, evidence, self.lead_with_difference(name, finding)))
    }

    /// Replaces the remedy with `up`, if that would help.
    pub(super) fn with_repair(
        self,
        name: &MemberName,
        evidence: &Evidence,
        finding: Finding,
    ) -> Finding {
        if !self.up_helps(name, evidence, &finding) {
            return finding;
        }
        let repair = found("no-answer/repairable", Some(name), &[("reason", &"")]);
        Finding { remedy: repair.remedy, ..finding }
    }

    /// Whether the member only lacks a quorum: it runs as the others do, or cannot connect to them.
    pub(super) fn is_waiting(self, node: &NodeState) -> bool {
        let name = &node.plan.name;
        let Some(evidence) = self.evidence.get(name) else { return false };
        let is_starting = evidence.state() == UnitState::Starting;
        let is_cut_off = self.broken_pairs().iter().any(|(from, _)| from.name == *name);
        self.observed_cause(name, evidence).is_none()
            && (is_cut_off && (is_starting || evidence.has_timed_out())
                || is_starting && self.differences_in(name, Scope::Process).is_empty())
    }

    /// A plain start helps only if etcd did not fail by itself, or if its files are corrected first.
    fn up_helps(self, name: &MemberName, evidence: &Evidence, finding: &Finding) -> bool {
        let drift = self.facts.get(name).and_then(|facts| facts.drift.as_ref());
        let corrects_files = drift.into_iter().flatten().any(|(task, _)| task.step != Step::Start);
        let is_retry = |kind: ChangeKind| kind.starts() || kind == ChangeKind::Restart;
        let may_recover = evidence.was_killed() && self.differences(name).is_empty();
        finding.id != "data-disk-full"
            && self
                .planned_changes(name)
                .any(|kind| corrects_files || may_recover || !is_retry(kind))
    }

    /// A cause that was seen directly. For a path, etcd's or systemd's error has to confirm it.
    fn observed_cause(self, name: &MemberName, evidence: &Evidence) -> Option<Finding> {
        let node = Some(name);
        if evidence.is_suspended {
            return Some(found("process-suspended", node, &[]));
        }
        if let Some((pid, program)) = &evidence.lock_holder
            && evidence.state() == UnitState::Starting
        {
            return Some(found("database-locked", node, &[("pid", pid), ("program", program)]));
        }
        let is_down = matches!(evidence.state(), UnitState::Stopped | UnitState::Failed);
        if let Some(dependency) = evidence.dependency.as_ref().filter(|_| is_down) {
            return Some(found("unit-dependency", node, &[("dependency", dependency)]));
        }
        let error = evidence.decisive_line().filter(|_| evidence.state() == UnitState::Failed)?;
        self.path_of_etcd(name, evidence, error)
    }
}
