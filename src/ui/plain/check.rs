//! Formats the result of `quorate check`: the state of each step on each node.

use std::fmt::Write;

use super::lines::Paint;
use crate::{
    base::words::all,
    logic::{
        record::{StepOutcome, TaskOutcome},
        run_view::{RunView, node::NodeState},
        script::Step,
    },
};

/// Preflight and verify are not in the table: they report findings and proofs.
const STEPS: [Step; 4] = [Step::Certificates, Step::Install, Step::Configure, Step::Start];

/// Whether every node is as the cluster file says, so that [`report`] has no news.
pub fn all_match(state: &RunView) -> bool {
    let matches = |node: &NodeState| {
        STEPS.iter().all(|step| node.outcome(*step) == Some(StepOutcome::Unchanged))
    };
    state.nodes.iter().all(matches)
}

/// A table of nodes and steps. Each difference is listed once below it.
pub fn report(state: &RunView, paint: Paint) -> String {
    format!("\n{}{}", format_table(state, paint), format_differences(state))
}

fn format_table(state: &RunView, paint: Paint) -> String {
    let mut out = String::new();
    let width = state.nodes.iter().map(|n| n.plan.name.as_str().len()).max().unwrap_or(0);
    // Writing to a String cannot fail.
    let _ = write!(out, "{:width$}", "");
    for step in STEPS {
        let _ = write!(out, "  {:12}", step.id());
    }
    out.push('\n');

    for node in &state.nodes {
        let _ = write!(out, "{:width$}", node.plan.name);
        for step in STEPS {
            let label = match node.outcome(step) {
                Some(StepOutcome::Unchanged) => paint.green("ok          "),
                Some(StepOutcome::Differs) => paint.warning("differs     "),
                _ => "not checked ".to_owned(),
            };
            let _ = write!(out, "  {label}");
        }
        out.push('\n');
    }
    out
}

fn format_differences(state: &RunView) -> String {
    let mut out = String::new();
    for step in STEPS {
        for (message, nodes) in differences(state, step) {
            let location = match nodes.as_slice() {
                every if every.len() == state.nodes.len() => all(every.len(), "node"),
                some => some.join(", "),
            };
            let _ = writeln!(out, "{:12}  {message}  ({location})", step.id());
        }
    }
    out
}

/// Returns each difference found in a step, with the nodes that have it.
fn differences(state: &RunView, step: Step) -> Vec<(&str, Vec<&str>)> {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    for node in &state.nodes {
        for message in node_differences(node, step) {
            let name = node.plan.name.as_str();
            match groups.iter_mut().find(|(difference, _)| *difference == message) {
                Some((_, nodes)) if nodes.last() == Some(&name) => {}
                Some((_, nodes)) => nodes.push(name),
                None => groups.push((message, vec![name])),
            }
        }
    }
    groups
}

fn node_differences(node: &NodeState, step: Step) -> impl Iterator<Item = &str> {
    let tasks = node.tasks.iter().filter(move |t| t.plan.id.step == step);
    tasks
        .flat_map(|task| match &task.outcome {
            Some((TaskOutcome::Differs { differences: message }, _)) => message.as_slice(),
            _ => &[],
        })
        .map(String::as_str)
}
