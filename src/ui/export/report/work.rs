//! The report's sections on who did what: the steps, the exercises, and the changes to the cluster.

use std::{collections::BTreeSet, fmt::Write};

use super::{
    super::{
        markdown::{escape_markdown, row, table_header},
        run_record::RunRecord,
        transcript::step_outcome_label,
    },
    effort::Effort,
    format_time,
};
use crate::{
    base::units::precise_duration,
    cluster::MemberName,
    event::{
        Intent, Observation, RunEvent, Step, StepOutcome,
        state::NodeState,
        words::{capitalize, count, number},
    },
    runtime::history::{exercises, runs::Run},
};

/// The steps of all runs, in the order in which a run takes them.
pub(super) fn steps(records: &[RunRecord]) -> Vec<Step> {
    let mut steps: Vec<_> = records.iter().flat_map(RunRecord::steps).collect();
    steps.sort_unstable();
    steps.dedup();
    steps
}

/// `3 steps, in 12:40`; `None` if quorate did every step.
pub(super) fn summary(records: &[RunRecord], effort: &Effort) -> Option<String> {
    let nodes = records.iter().flat_map(|record| &record.state.nodes);
    let done =
        nodes.flat_map(|node| node.by_hand.iter().map(|step| (node.plan.name.clone(), *step)));
    let done: BTreeSet<_> = done.collect();
    let ms = done.iter().try_fold(0, |total: u64, work| total.checked_add(*effort.get(work)?));
    match (done.len(), ms) {
        (0, _) => None,
        (steps, Some(ms)) => Some(format!("{}, in {}", count(steps, "step"), precise_duration(ms))),
        (steps, None) => Some(count(steps, "step")),
    }
}

/// Renders a table of nodes and steps.
pub(super) fn render_steps(records: &[RunRecord], effort: &Effort) -> String {
    let steps = steps(records);
    let mut nodes: Vec<&MemberName> = Vec::new();
    for node in records.iter().flat_map(|record| &record.state.nodes) {
        if !nodes.contains(&&node.plan.name) {
            nodes.push(&node.plan.name);
        }
    }
    let mut out = "## Who did what\n\n".to_owned();
    let names: Vec<_> = ["node"].into_iter().chain(steps.iter().map(|s| s.title())).collect();
    out.push_str(&table_header(&names));
    let mut by_hand = 0;
    for name in nodes {
        let history: Vec<_> = records.iter().filter_map(|record| record.state.node(name)).collect();
        let is_by_hand = |step: &&Step| history.iter().any(|node| node.by_hand.contains(step));
        by_hand += steps.iter().filter(is_by_hand).count();
        let cells = steps
            .iter()
            .map(|step| step_cell(&history, *step, effort.get(&(name.clone(), *step)).copied()));
        out.push_str(&row([name.to_string()].into_iter().chain(cells)));
    }
    let sentence = match by_hand {
        0 => "quorate did every step.".to_owned(),
        1 => "One step was done by hand. quorate checked the result.".to_owned(),
        n => format!(
            "{} steps were done by hand. quorate checked the results.",
            capitalize(&number(n))
        ),
    };
    let _ = writeln!(out, "\n{sentence}\n");
    out
}

/// Describes the run that did the step on a node: by hand, or else first, or else last.
fn step_cell(history: &[&NodeState], step: Step, effort_ms: Option<u64>) -> String {
    let attempts = history.iter().filter_map(|node| {
        let (_, outcome, took_ms) = node.ended.iter().rfind(|(ended, ..)| *ended == step)?;
        Some((node.by_hand.contains(&step), *outcome, *took_ms))
    });
    let attempts: Vec<_> = attempts.collect();
    let attempt = attempts.iter().find(|(by_hand, ..)| *by_hand);
    let attempt = attempt.or_else(|| attempts.iter().find(|a| a.1 == StepOutcome::Done));
    let Some((by_hand, outcome, took_ms)) = attempt.or(attempts.last()) else {
        return match step {
            _ if history.iter().any(|node| node.step == Some(step)) => "not finished",
            // One node changes the member list for all.
            Step::Members => "",
            _ => "not reached",
        }
        .to_owned();
    };
    let outcome = step_outcome_label(step, *outcome);
    match (by_hand, effort_ms) {
        (true, Some(ms)) => format!("**by hand, {outcome}, {}**", precise_duration(ms)),
        (true, None) => format!("**by hand, {outcome}**"),
        (false, _) => format!("by quorate, {outcome}, {}", precise_duration(*took_ms)),
    }
}

/// Renders a table of the exercises; nothing if there were none.
pub(super) fn render_exercises(runs: &[Run]) -> String {
    let mut rows = String::new();
    for exercise in exercises::list(runs) {
        let surprise = if exercise.id.is_surprise { " (a surprise)" } else { "" };
        let nodes: Vec<_> = exercise.nodes.iter().map(MemberName::as_str).collect();
        let help = exercise.help_summary().unwrap_or_else(|| "none".to_owned());
        let result = exercise.end.map_or_else(
            || if exercise.id.is_tutorial { "not finished" } else { "not repaired" }.to_owned(),
            |(ending, time)| {
                let ms = u64::try_from(time.duration_since(exercise.started_at).as_millis());
                format!("{}, after {}", ending.label(), precise_duration(ms.unwrap_or_default()))
            },
        );
        rows.push_str(&row([
            &format_time(Some(exercise.started_at)),
            &format!("{}{surprise}", escape_markdown(&exercise.title)),
            &nodes.join(", "),
            &help,
            &result,
        ]));
    }
    render_table("Exercises", &["started (UTC)", "exercise", "on", "help", "result"], &rows)
}

/// Renders a table of the runs that changed the running cluster; nothing if there were none.
pub(super) fn render_changes(runs: &[Run]) -> String {
    let mut rows = String::new();
    for run in runs.iter().filter(|run| run.started.intent == Intent::Up && run.state.went) {
        let changes = run.events.iter().find_map(|record| match &record.event {
            RunEvent::Seen { what: Observation::Changes { changes } } => Some(changes.join("; ")),
            _ => None,
        });
        if let Some(changes) = changes.filter(|changes| !changes.is_empty()) {
            let result = if run.succeeded() { "done" } else { "not finished" };
            rows.push_str(&row([&format_time(run.time(0)), &escape_markdown(&changes), result]));
        }
    }
    render_table("Changes by quorate", &["started (UTC)", "plan", "result"], &rows)
}

fn render_table(title: &str, columns: &[&str], rows: &str) -> String {
    if rows.is_empty() {
        return String::new();
    }
    format!("## {title}\n\n{}{rows}\n", table_header(columns))
}
