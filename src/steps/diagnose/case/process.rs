//! Explains a member that does not answer, or did not start.

use super::{Case, cause_in_log, failed_to_start};
use crate::{
    cluster::MemberName,
    event::{Finding, Step, state::NodeState},
    findings::found,
    plan::ChangeKind,
    steps::{
        diagnose::evidence::{Evidence, UnitState},
        verify::measurement::FailedRequest,
    },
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
            UnitState::Unknown => return Some(symptom("")),
            UnitState::Stopped if evidence.was_skipped() && !self.differences(name).is_empty() => {
                return Some(self.lead_with_difference(name, symptom("/inactive")));
            }
            UnitState::Stopped if reason.is_some() && self.plans_change(name) => {
                return Some(symptom("/inactive/repairable"));
            }
            UnitState::Stopped => return Some(symptom("/inactive")),
            UnitState::Failed => {
                let line = evidence.decisive_line();
                let known = line.as_deref().and_then(|line| cause_in_log(name, &[line]));
                known.unwrap_or_else(|| quoting(line, symptom("/failed")))
            }
            UnitState::Starting if !self.has_quorum() => symptom("/activating"),
            UnitState::Starting => quoting(evidence.last_complaint(), symptom("/left-out")),
            UnitState::Active => quoting(evidence.last_complaint(), symptom("/active")),
        };
        if self.up_helps(name, evidence, &finding) {
            let repair = found("no-answer/repairable", Some(name), &[("reason", &"")]);
            return Some(Finding { remedy: repair.remedy, ..finding });
        }
        Some(self.lead_with_difference(name, finding))
    }

    /// Whether the member runs as the others do, and only lacks a quorum.
    pub(super) fn is_waiting(self, node: &NodeState) -> bool {
        let name = &node.plan.name;
        self.evidence.get(name).is_some_and(|evidence| {
            evidence.state() == UnitState::Starting
                && self.observed_cause(name, evidence).is_none()
                && self.differences(name).is_empty()
        })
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
        let line = evidence.decisive_line().filter(|_| evidence.state() == UnitState::Failed)?;
        let error = line.to_lowercase();
        let is_denied = error.contains("permission denied");
        let confirms = |(option, _): &&(String, String)| {
            if option == "ro" { error.contains("read-only file system") } else { is_denied }
        };
        let finding = if let Some((option, mount)) = evidence.mounts.iter().find(confirms) {
            let allowed = if option == "ro" { "rw" } else { "exec" };
            found(
                "mount-forbids",
                node,
                &[("mount", mount), ("option", option), ("allowed", &allowed)],
            )
        } else if error.contains("operation not permitted") {
            found("file-immutable", node, &[("path", evidence.immutable.first()?)])
        } else {
            let path = evidence.denied.iter().find(|path| is_denied && line.contains(*path))?;
            let actual = evidence.properties.permissions(path)?;
            let mut others = self.state.nodes.iter().filter(|node| self.serves(node));
            let usual = others.find_map(|other| {
                self.evidence.get(&other.plan.name)?.properties.permissions(path)?.split_once(' ')
            });
            let (owner, mode) = usual.unwrap_or_default();
            found(
                if usual.is_some() { "path-denied/compared" } else { "path-denied" },
                node,
                &[("path", path), ("actual", &actual), ("owner", &owner), ("mode", &mode)],
            )
        };
        Some(Finding { evidence: vec![line], ..finding })
    }
}
