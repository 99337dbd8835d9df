//! The report's sections on who did what: the steps, the exercises, and the changes to the cluster.

use std::fmt::Write;

use super::{
    super::{
        markdown::{escape_markdown, row, table_header},
        run_record::{RunRecord, format_duration},
        transcript::step_outcome_label,
    },
    format_time,
};
use crate::{
    cluster::MemberName,
    event::{
        Hint, Intent, Observation, RunEvent, Step, StepOutcome,
        state::NodeState,
        words::{capitalize, number},
    },
    history::{exercises, runs::Run},
};

/// The steps of all runs, in the order in which a run takes them.
pub(super) fn steps(records: &[RunRecord]) -> Vec<Step> {
    let mut steps: Vec<_> = records.iter().flat_map(RunRecord::steps).collect();
    steps.sort_unstable();
    steps.dedup();
    steps
}

/// Renders a table of nodes and steps, and the hints that were used.
pub(super) fn render_steps(records: &[RunRecord]) -> String {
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
        let cells = steps.iter().map(|step| step_cell(&history, *step));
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
    let hints: Vec<_> = records.iter().flat_map(hint_lines).collect();
    if !hints.is_empty() {
        let help = if hints.len() == 1 { "One hint was" } else { "These hints were" };
        let _ = writeln!(out, "{help} used:\n\n{}\n", hints.join("\n"));
    }
    out
}

/// Describes the run that did the step on a node: by hand, or else first, or else last.
fn step_cell(history: &[&NodeState], step: Step) -> String {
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
    let by = if *by_hand { "by hand" } else { "by quorate" };
    format!("{by}, {}, {}", step_outcome_label(step, *outcome), format_duration(*took_ms))
}

fn hint_lines(record: &RunRecord) -> Vec<String> {
    let mut lines = Vec::new();
    for node in &record.state.nodes {
        // The table of exercises has their help.
        for (id, hint) in node.hints.iter().filter(|(id, _)| id.step != Step::Drill) {
            let label = match hint {
                Hint::Hint => "a hint",
                Hint::Line => "the full command",
                Hint::Done => "done by quorate",
            };
            let task = record.tasks.iter().find(|task| task.id == *id);
            let title = task.map(|task| escape_markdown(&task.title)).unwrap_or_default();
            lines.push(format!("- {}: {label} for \"{title}\" (`{id}`)", node.plan.name));
        }
    }
    lines
}

/// Renders a table of the exercises; nothing if there were none.
pub(super) fn render_exercises(runs: &[Run]) -> String {
    let mut rows = String::new();
    for exercise in exercises::list(runs) {
        let surprise = if exercise.id.is_surprise { " (a surprise)" } else { "" };
        let nodes: Vec<_> = exercise.nodes.iter().map(MemberName::as_str).collect();
        let help = exercise.help_summary().unwrap_or_else(|| "none".to_owned());
        let result = exercise.end.map_or_else(
            || if exercise.id.is_task { "not finished" } else { "not repaired" }.to_owned(),
            |(ending, time)| {
                let ms = u64::try_from(time.duration_since(exercise.started_at).as_millis());
                format!("{}, after {}", ending.label(), format_duration(ms.unwrap_or_default()))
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
