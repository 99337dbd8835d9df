//! Turns the evidence from all nodes into one finding per cause.
//!
//! A cause is named only if the evidence shows it. Otherwise, the finding quotes the decisive line,
//! and leads with how the node differs from the healthy ones.

mod comparison;
mod network;
mod paths;
mod process;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use super::{
    evidence::{Evidence, UnitState, excerpt},
    unit,
};
use crate::{
    base::words::list,
    cluster::{Cluster, MemberName},
    logic::{
        findings::{Detected, Diagnosis, FindingId, Key, Source, Variant, found, values},
        plan::{ChangeKind, Plan},
        record::TaskOutcome,
        run_view::{
            RunView,
            node::{Link, NodeState},
        },
        script::{Step, TaskId, task_name},
        steps::verify::measurement::{FailedRequest, Measurements},
        survey::{Facts, MemberAnswer},
    },
};

/// A command's error is at the end of its output, but often not on the last line.
const MAX_QUOTED_LINES: usize = 5;

/// Everything that is known at the end of a run.
#[derive(Clone, Copy)]
pub struct Case<'a> {
    pub cluster: &'a Cluster,
    pub state: &'a RunView,
    pub measurements: &'a Measurements,
    pub evidence: &'a BTreeMap<MemberName, Evidence>,
    pub facts: &'a BTreeMap<MemberName, Facts>,
    /// What `up` would do now. `None` if `up` has just been tried.
    pub plan: Option<&'a Plan>,
    /// The survey's findings that were held back because they may explain a failure: those with
    /// [`Tag::PossibleCause`](crate::logic::findings::Tag::PossibleCause).
    pub deferred: &'a [Diagnosis],
}

/// Whether anything has failed that evidence from the nodes could explain.
pub fn needs_evidence(state: &RunView, measurements: &Measurements) -> bool {
    let has_failed_measurement = measurements
        .values()
        .any(|measured| measured.failure.is_some() || measured.recent_restarts.is_some());
    has_failed_measurement || state.nodes.iter().any(|node| has_failure_to_explain(state, node))
}

fn has_failure_to_explain(state: &RunView, node: &NodeState) -> bool {
    let answers = |name| state.node(name).is_some_and(|node| node.member.is_some());
    failed_to_start(node)
        || (failed_task(node).is_some() && !has_problem(&state.diagnoses(), node))
        || node.member.as_ref().is_some_and(|seen| !seen.serves_reads)
        || node.paths.iter().any(|path| path.fault.is_some() && answers(&path.to))
}

#[derive(Clone, Copy, Debug)]
pub struct FailedTask<'a> {
    pub title: &'a str,
    pub error: &'a str,
    /// The last lines of the task's output.
    pub tail: &'a [String],
}

pub fn failed_task(node: &NodeState) -> Option<FailedTask<'_>> {
    node.tasks.iter().find_map(|task| match &task.outcome {
        Some((TaskOutcome::Failed { error, tail }, _)) => {
            Some(FailedTask { title: &task.plan.title, error, tail })
        }
        _ => None,
    })
}

fn has_problem(findings: &[Diagnosis], node: &NodeState) -> bool {
    let name = Some(&node.plan.name);
    findings.iter().any(|f| f.is_blocker() && f.node.as_ref() == name)
}

/// Whether the task starts etcd or waits for it, so that its failure needs evidence from all nodes.
pub fn is_start(task: &TaskId) -> bool {
    task.step == Step::Start && [task_name::STARTED, task_name::READY].contains(&task.name.as_str())
}

fn failed_to_start(node: &NodeState) -> bool {
    node.tasks.iter().any(|task| {
        is_start(&task.plan.id) && matches!(task.outcome, Some((TaskOutcome::Failed { .. }, _)))
    })
}

impl<'a> Case<'a> {
    /// Returns the causes of the run's failures, followed by the deferred findings and the `verdict`'s.
    pub fn detect(self, verdict: Vec<Diagnosis>) -> Vec<Detected> {
        let mut causes: Vec<_> = self.wrong_certificates().into_iter().collect();
        let mut waiting = Vec::new();

        for node in &self.state.nodes {
            match self.explain_member(node) {
                Some(finding) if self.is_waiting(node) => waiting.push(finding),
                Some(finding) => causes.push(finding),
                None => {
                    causes.extend(self.explain_lost_link(node).or_else(|| self.explain_task(node)));
                }
            }
        }

        let (network, others): (Vec<_>, Vec<_>) =
            verdict.into_iter().partition(|f| f.id() == FindingId::Path);
        for finding in self.explain_network(network) {
            // The same configuration difference can both keep a member from joining and break its
            // connections. Report it only once.
            let is_repeated =
                |cause: &Diagnosis| cause.lead.is_some() && cause.lead == finding.lead;
            if !causes.iter().any(is_repeated) {
                causes.push(finding);
            }
        }

        if causes.is_empty() && !self.state.nodes.iter().any(|n| self.has_earlier_cause(n)) {
            causes = waiting;
        }

        let (edited, blocked): (Vec<_>, Vec<_>) =
            self.deferred.iter().cloned().partition(|finding| finding.is(Key::FILE_IN_THE_WAY));
        comparison::advise_moving_edits_aside(&mut causes, &edited);

        let mut all = Source::Evidence.of(causes);
        all.extend(Source::Deferred.of(blocked.into_iter().chain(edited)));
        all.extend(others.into_iter().map(|finding| self.with_log_evidence(finding).into()));
        all
    }

    /// The nodes that cannot connect to one of their peers.
    pub fn cut_off(self) -> Vec<MemberName> {
        self.broken_pairs().into_iter().map(|(from, _)| from.name.clone()).collect()
    }

    /// Adds the node's differences and a line of its log to a failed read or a restart loop.
    fn with_log_evidence(self, finding: Diagnosis) -> Diagnosis {
        let Some(node) = finding.node.clone() else { return finding };
        if !finding.is(Key::NO_READ) && !finding.is(Key::RESTART_LOOP) {
            return finding;
        }

        let mut finding = self.lead_with_difference(&node, finding);
        let line = self.evidence.get(&node).and_then(|evidence| match evidence.state() {
            UnitState::Failed => evidence.decisive_line(),
            _ => evidence.last_warning(),
        });
        finding.evidence.extend(line);
        finding
    }

    fn failure(self, node: &MemberName) -> Option<&'a FailedRequest> {
        self.measurements.get(node)?.failure.as_ref()
    }

    /// Whether the run has already reported a problem that stops this node.
    fn has_earlier_cause(self, node: &NodeState) -> bool {
        has_problem(&self.state.diagnoses(), node) || has_problem(self.deferred, node)
    }

    fn wrong_certificates(self) -> Option<Diagnosis> {
        let names = self.state.nodes.iter().map(|node| &node.plan.name);
        let names: Vec<_> =
            names.filter(|name| self.failure(name) == Some(&FailedRequest::OtherAddress)).collect();
        let first = *names.first()?;
        let node = (names.len() == 1).then_some(first);
        let finding = found(Key::NO_ANSWER_OTHER_ADDRESS, node, values!(nodes = list(&names)));
        Some(if self.plans_change(first) {
            finding.with_variant(Variant::NO_ANSWER_REPAIRABLE, values!())
        } else {
            finding
        })
    }

    fn explain_lost_link(self, node: &NodeState) -> Option<Diagnosis> {
        let Link::Lost(reason) = &node.link else { return None };
        if !node.failed() || self.has_earlier_cause(node) {
            return None;
        }
        let finding = found(Key::CONNECTION_LOST, Some(&node.plan.name), values!());
        Some(finding.with_evidence(vec![reason.clone()]))
    }

    /// Quotes the error of a failed task that has no finding yet.
    fn explain_task(self, node: &NodeState) -> Option<Diagnosis> {
        let FailedTask { title, error, tail } = failed_task(node)?;
        if self.has_earlier_cause(node) || failed_to_start(node) {
            return None;
        }

        if let Some(cause) = self.explain_task_by_path(&node.plan.name, title, tail) {
            return Some(cause);
        }
        let texts: Vec<_> = tail.iter().map(String::as_str).collect();
        if let Some(cause) = unit::cause_in_log(&node.plan.name, &texts) {
            return Some(cause);
        }

        let lines: Vec<_> = tail.iter().filter(|line| !line.trim().is_empty()).collect();
        let last = lines.iter().skip(lines.len().saturating_sub(MAX_QUOTED_LINES));
        let finding =
            found(Key::TASK_FAILED, Some(&node.plan.name), values!(task = title, error = error));
        Some(finding.with_evidence(last.map(|line| excerpt(line)).collect()))
    }

    fn has_quorum(self) -> bool {
        self.state.nodes.iter().any(|node| self.serves(node))
    }

    /// Whether the member answers consistent reads. If the run failed before verification, the
    /// survey decides instead.
    fn serves(self, node: &NodeState) -> bool {
        let name = &node.plan.name;
        let surveyed = || self.facts.get(name)?.running().map(MemberAnswer::has_quorum);
        self.failure(name).is_none()
            && node.member.as_ref().map(|seen| seen.serves_reads).or_else(surveyed) == Some(true)
    }

    fn plans_change(self, name: &MemberName) -> bool {
        self.planned_changes(name).next().is_some()
    }

    fn planned_changes(self, name: &MemberName) -> impl Iterator<Item = ChangeKind> {
        let index = self.cluster.members.iter().position(|member| member.name == *name);
        // `up` refuses to run while the node has a blocking problem, so the plan does not count.
        let is_refused = self.state.node(name).is_some_and(|node| self.has_earlier_cause(node));
        let plan = if is_refused { None } else { self.plan };
        let changes = plan.into_iter().flat_map(|plan| &plan.changes);
        let on_node =
            changes.filter(move |change| index.is_some_and(|at| change.nodes.contains(&at)));
        on_node.map(|change| change.kind)
    }
}
