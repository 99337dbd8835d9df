//! Summarizes a failed run: its problems, and the changes made before it stopped.

use std::collections::BTreeSet;

use super::findings;
use crate::{
    base::words::list,
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Finding, Fix, Tag, has_tag, placeholder},
        record::{RunOutcome, TaskOutcome},
        run_view::{
            RunView,
            node::{Link, NodeState},
        },
        script::Step,
    },
    ui::screen::frame::{Context, command_line},
};

/// A reason why the run stopped, ready for display.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Problem {
    /// The ID in the catalog of findings; empty if it has none.
    pub id: String,
    /// `None` if the problem affects the whole cluster.
    pub node: Option<MemberName>,
    /// A one-sentence summary.
    pub message: String,
    pub cause: String,

    pub evidence: Vec<String>,
    /// How the node differs from the others.
    pub differences: Vec<String>,
    /// Possible causes that the diagnosis excluded.
    pub ruled_out: Vec<String>,
    pub remedy: String,
    /// Set if the remedy has steps for the user to run.
    pub manual_repair: Option<Diagnosis>,
}

impl From<&Finding> for Problem {
    fn from(finding: &Finding) -> Self {
        Self {
            id: finding.id.clone(),
            node: finding.node.clone(),
            message: finding.headline.clone(),
            cause: finding.cause.clone(),
            evidence: finding.evidence.clone(),
            remedy: finding.remedy.clone(),
            ..Self::default()
        }
    }
}

/// Everything that stopped the run, findings first.
pub fn problems(cx: &Context) -> Vec<Problem> {
    let run = &cx.run;
    let mut problems = blocking_findings(run);
    for node in &run.nodes {
        let is_reported =
            problems.iter().any(|problem| problem.node.as_ref() == Some(&node.plan.name));
        if !is_reported {
            problems.extend(failed_task(node).or_else(|| lost_connection(node)));
        }
    }

    // Add the node's diagnosis, unless the problem is on this computer, such as a bad certificate
    // file.
    for problem in problems.iter_mut().filter(|problem| !has_tag(&problem.id, Tag::Local)) {
        if let Some(node) = problem.node.as_ref().and_then(|node| run.node(node)) {
            problem.differences.clone_from(&node.differences);
            problem.ruled_out.clone_from(&node.ruled_out);
        }
    }
    problems
}

fn blocking_findings(run: &RunView) -> Vec<Problem> {
    let mut blockers: Vec<_> = run.blockers().collect();
    // Findings with a fix that continues without the lost members come first: that fix is more
    // useful than the report that a machine is unreachable.
    blockers
        .sort_by_key(|finding| finding.diagnosis.fixes().iter().all(|fix| fix.gone().is_empty()));
    blockers
        .into_iter()
        .map(|finding| {
            let found = findings::for_page(finding);
            let manual_repair =
                Some(found.diagnosis.clone()).filter(|fault| !fault.manual_steps().is_empty());
            Problem { manual_repair, ..Problem::from(&found) }
        })
        .collect()
}

fn failed_task(node: &NodeState) -> Option<Problem> {
    // Skip tasks that this node ran on behalf of another, which reports the failure itself.
    if !node.failed() {
        return None;
    }

    let name = &node.plan.name;
    node.tasks.iter().find_map(|task| match &task.outcome {
        Some((TaskOutcome::Failed { error, tail }, _)) => Some(Problem {
            node: Some(name.clone()),
            message: format!("{name} failed at \"{}\".", task.plan.title),
            cause: error.clone(),
            evidence: tail.clone(),
            ..Problem::default()
        }),
        _ => None,
    })
}

fn lost_connection(node: &NodeState) -> Option<Problem> {
    let Link::Lost(reason) = &node.link else { return None };
    let name = &node.plan.name;
    Some(Problem {
        node: Some(name.clone()),
        message: format!("{name} can no longer be reached."),
        cause: reason.clone(),
        ..Problem::default()
    })
}

/// Why preflight has failed on some nodes, for a run that continues without them.
pub fn unchecked_nodes(cx: &Context) -> Vec<Problem> {
    let has_failed = |name: &MemberName| cx.run.node(name).is_some_and(NodeState::failed);
    problems(cx).into_iter().filter(|p| p.node.as_ref().is_some_and(has_failed)).collect()
}

pub(crate) fn has_running_member(cx: &Context) -> bool {
    cx.run.nodes.iter().any(|node| node.seen.as_ref().is_some_and(|seen| seen.is_running))
}

/// The member of a running cluster whose host key has changed, as after a reinstallation.
pub fn replaceable_node(cx: &Context) -> Option<MemberName> {
    if !has_running_member(cx) || !cx.capabilities.rerun {
        return None;
    }
    let is_replacement = |fix: &Fix| matches!(fix, Fix::Replace { .. });
    cx.run.diagnoses().into_iter().find(|found| found.fixes().iter().any(is_replacement))?.node
}

/// Summarizes the run's changes so far, for the "Changed" row.
pub fn describe_changes(cx: &Context) -> String {
    let run = &cx.run;
    let by_hand: BTreeSet<_> = run.by_hand.checklists().map(|(node, _)| node).collect();
    let is_all_by_hand =
        !run.is_confirmed() || (run.changes.is_empty() && run.changed_steps().is_empty());
    if is_all_by_hand && !by_hand.is_empty() {
        return format!("whatever you changed by hand on {}.", list(&Vec::from_iter(by_hand)));
    }
    if !run.may_have_changed_nodes() {
        return "nothing. Only read-only commands ran.".to_owned();
    }

    if let Some(state) = run.final_state().map(|finding| &finding.diagnosis)
        && let Some(done) = state.value(placeholder::done)
        && let Some(members) = state.value(placeholder::members)
    {
        return format!("{done} of {} planned changes; {members}.", run.changes.len());
    }

    let files = describe_changed_steps(run);
    let total = run.nodes.len();
    let had_etcd = run.nodes.iter().filter_map(|n| n.seen.as_ref()).any(|seen| !seen.is_fresh());
    match run.nodes.iter().filter(|n| n.up()).count() {
        // An etcd from before this run may be running; this run cannot know.
        0 if had_etcd => format!("{files}."),
        0 => format!("{files}. etcd is not running."),
        n => format!("{files}. etcd is running on {n} of {total}."),
    }
}

/// Such as "certificates on 5 of 5, packages on 3 of 5".
fn describe_changed_steps(run: &RunView) -> String {
    let mut parts = Vec::new();
    if run.starts_over() && run.changed(Step::Reset).next().is_some() {
        parts.push("the earlier etcd was stopped".to_owned());
    }

    let total = run.nodes.len();
    let changed = run.changed_steps();
    for (step, done) in &changed {
        let label = match step {
            Step::Certificates => "certificates",
            Step::Install => "packages",
            Step::Configure => "settings",
            Step::Start => "etcd started",
            _ => continue,
        };
        parts.push(match done {
            0 => format!("a part of {} on {} of {total}", step.title(), run.changed(*step).count()),
            _ => format!("{label} on {done} of {total}"),
        });
    }

    match parts.as_slice() {
        [] if changed.is_empty() => "nothing so far".to_owned(),
        [] => "no step is complete".to_owned(),
        parts => parts.join(", "),
    }
}

/// The headline if there is no particular problem.
pub fn headline(cx: &Context) -> String {
    match cx.run.ended {
        Some(RunOutcome::Stopped) => {
            format!("You stopped the run. `{}` continues from here.", command_line::to_continue(cx))
        }
        Some(RunOutcome::Refused) => {
            "Something has to be fixed first. Nothing was changed.".to_owned()
        }
        _ => "Not every node finished.".to_owned(),
    }
}
