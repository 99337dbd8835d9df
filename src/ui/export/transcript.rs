//! Exports a run as text: the result, then every step with its commands and their output.

use std::{fmt::Write, ops::Range};

use itertools::Itertools;

use super::{
    markdown::{escape_markdown, fenced, html, row, table_header},
    run_record::{RunRecord, Task, TaskRecord, outcome_lines},
};
use crate::{
    base::units::{elapsed, free_space, precise_duration},
    logic::{
        findings::{Finding, is_fault},
        record::{Event, Record, RunOutcome, StepOutcome, TaskOutcome},
        run_view::{changes::ChangeStatus, table::observed},
        script::Step,
    },
    runtime::history::{
        chapters::{Chapter, spans},
        excerpt::split_poster,
        runs,
    },
    ui::plain::summary::{outcome_line, proof_lines},
};

/// Renders the transcript as Markdown. It has the steps and results that the chapters show, or
/// all if there are no chapters.
pub fn markdown(events: &[Record], chapters: &[Chapter]) -> String {
    let Some(started) = super::start_event(events) else { return String::new() };
    let title = escape_markdown(&super::title(started));
    format!("# {title}\n\n{}{}", render_captions(chapters), render_runs(events, chapters))
}

/// Renders the transcript as an HTML fragment without a title.
pub(super) fn html_fragment(events: &[Record], chapters: &[Chapter]) -> String {
    html(&(render_captions(chapters) + &render_runs(events, chapters)))
}

/// Lists the chapters, if a presenter has written captions.
fn render_captions(chapters: &[Chapter]) -> String {
    let (_, chapters) = split_poster(chapters);
    if chapters.iter().all(|chapter| chapter.caption.is_none()) {
        return String::new();
    }
    let mut out = table_header(&["time", "chapter", "caption"]);
    for Chapter { ms, title, caption, .. } in chapters.iter().filter(|chapter| !chapter.is_repeat) {
        let caption = caption.as_deref().unwrap_or_default().replace('\n', " ");
        out.push_str(&row([
            elapsed(*ms).as_str(),
            &escape_markdown(title),
            &escape_markdown(&caption),
        ]));
    }
    out + "\n"
}

/// Tells whether any part of a period is shown, on the clock of one run.
type IsShown<'a> = &'a dyn Fn(Range<u64>) -> bool;

fn render_runs(events: &[Record], chapters: &[Chapter]) -> String {
    let (_, chapters) = split_poster(chapters);
    let starts = events.iter().filter(|record| matches!(record.event, Event::RunStarted(_)));
    let offsets = std::iter::once(0).chain(starts.skip(1).map(|record| record.ms));
    let mut out = String::new();
    let mut number = 0;
    for (run, offset) in runs::split(events).iter().zip(offsets) {
        let is_shown = |Range { start, end }: Range<u64>| {
            let overlaps =
                |span: Range<u64>| span.start < offset + end && offset + start < span.end;
            chapters.is_empty() || spans(chapters).any(|(_, span)| overlaps(span))
        };
        let body = render_body(&RunRecord::of(run), &is_shown);
        number += usize::from(!body.is_empty());
        if number > 1 && !body.is_empty() {
            let _ = writeln!(out, "# Run {number}, {}\n", escape_markdown(&run.started.at));
        }
        out.push_str(&body);
    }
    out
}

fn moment(ms: u64) -> Range<u64> {
    ms..ms + 1
}

fn render_body(run: &RunRecord<'_>, is_shown: IsShown<'_>) -> String {
    let has_result = is_shown(moment(run.state.judged_ms.unwrap_or(run.state.ms)));
    let mut out = String::new();
    if has_result {
        // The outcome of a run that has failed refers to the problems above it.
        if run.state.ended != Some(RunOutcome::Succeeded) {
            for finding in &run.state.findings {
                let _ = writeln!(out, "**Problem:** {}\n", escape_markdown(&finding.headline));
            }
        }
        out.push_str(&render_result(run, &outcome_line(&run.state)));
    }
    if has_result || run.state.changes.starts().values().any(|(ms, _)| is_shown(moment(*ms))) {
        out.push_str(&render_changes(run));
    }
    for step in run.steps() {
        if run.step_period(step).map_or(has_result, is_shown) {
            out.push_str(&render_step(run, step, is_shown));
        }
    }
    out
}

/// Renders the outcome, the member table and the verification results.
pub(super) fn render_result(run: &RunRecord<'_>, headline: &str) -> String {
    let state = &run.state;
    let mut out = String::new();
    let _ = writeln!(out, "{}\n", escape_markdown(headline));
    if let Some(table) = observed(state) {
        out.push_str(&fenced("text", &table));
        out.push('\n');
        for proof in proof_lines(state) {
            let _ = writeln!(out, "- {}", escape_markdown(&proof));
        }
        out.push('\n');
    }
    out
}

/// Renders the plan for an existing cluster, and how far it got.
fn render_changes(run: &RunRecord<'_>) -> String {
    if run.state.changes.is_empty() {
        return String::new();
    }
    let mut out = "## Changes\n\n".to_owned();
    out.push_str(&table_header(&["step", "change", "started", "members before", "result"]));
    for (number, change) in (1..).zip(run.state.changes.rows()) {
        let start = run.state.changes.starts().get(&number);
        let result = match change.status {
            ChangeStatus::Done { took_ms: Some(ms) } => format!("done in {}", precise_duration(ms)),
            ChangeStatus::Done { took_ms: None } => "done".to_owned(),
            ChangeStatus::NotNeeded => "not needed".to_owned(),
            ChangeStatus::Running { .. } | ChangeStatus::Pending => "not finished".to_owned(),
        };
        out.push_str(&row([
            number.to_string().as_str(),
            &escape_markdown(&change.change.to_string()),
            &start.map_or_default(|(ms, _)| elapsed(*ms)),
            start.map_or("", |(_, count)| count),
            &result,
        ]));
    }
    out + "\n"
}

/// Lists findings in the order they occurred.
pub(super) fn render_findings(findings: &[(u64, Finding)]) -> String {
    let mut out = String::new();
    for (ms, finding) in findings {
        let location = finding.node.as_ref().map_or_default(|node| format!(" on {node}"));
        let label = if is_fault(&finding.id, finding.severity) { "To fix" } else { "Advice" };
        let _ = writeln!(
            out,
            "- **{}{location}:** {}\n  - Cause: {}\n  - {label}: {}",
            elapsed(*ms),
            escape_markdown(&finding.headline),
            escape_markdown(&finding.cause),
            escape_markdown(&finding.remedy)
        );
        if !finding.evidence.is_empty() {
            let block = fenced("text", &finding.evidence.join("\n"));
            let _ = writeln!(out, "\n{}", indented(&block));
        }
    }
    out
}

fn indented(block: &str) -> String {
    block.lines().map(|line| format!("    {line}\n")).collect()
}

fn render_step(run: &RunRecord<'_>, step: Step, is_shown: IsShown<'_>) -> String {
    let Some(started_ms) = run.step_started_ms(step) else {
        return format!("## {}\n\nNot reached.\n\n", step.title());
    };

    let mut out = format!("## {} {}\n\n", elapsed(started_ms), step.title());
    out.push_str(&render_step_results(run, step));
    if step == Step::Preflight {
        out.push_str(&render_machines(run));
    }
    for task in run.tasks.iter().filter(|task| task.id.step == step) {
        out.push_str(&render_task(task));
    }

    // A finding belongs to the step during which it was reported.
    let next = run.steps().into_iter().filter(|s| *s > step).filter_map(|s| run.step_started_ms(s));
    let until = next.min().unwrap_or(u64::MAX);
    let is_first = run.steps().first() == Some(&step);
    let in_step = |ms: u64| (is_first || ms >= started_ms) && ms < until && is_shown(moment(ms));
    let findings: Vec<_> = run.findings.iter().filter(|(ms, _)| in_step(*ms)).cloned().collect();
    if !findings.is_empty() {
        let _ = writeln!(out, "### Problems\n\n{}", render_findings(&findings));
    }
    out
}

/// Renders a table with a row for each node that has started `step`.
fn render_step_results(run: &RunRecord<'_>, step: Step) -> String {
    let mut out = table_header(&["node", "started", "result", "time"]);
    for node in &run.state.nodes {
        let node_started_ms = run.step_starts.get(&(step, node.plan.name.clone()));
        let Some(node_started_ms) = node_started_ms else { continue };

        let ended = node.ended.iter().rev().find(|(s, ..)| *s == step);
        // After a change, the step runs once more, and finds nothing to do.
        let was_changed =
            run.state.changed(step).any(|changed| changed.plan.name == node.plan.name);
        let result = ended.map_or("not finished", |(_, outcome, _)| match outcome {
            StepOutcome::Unchanged if was_changed => step_outcome_label(step, StepOutcome::Done),
            outcome => step_outcome_label(step, *outcome),
        });

        let is_by_hand = node.by_hand.contains(&step);
        let by = if is_by_hand { ", by hand" } else { "" };
        // A step's time counts only quorate's own work.
        let took = ended.filter(|_| !is_by_hand).map_or_default(|(.., ms)| precise_duration(*ms));
        out.push_str(&row([
            node.plan.name.as_str(),
            &elapsed(*node_started_ms),
            &format!("{result}{by}"),
            &took,
        ]));
    }
    out.push('\n');
    out
}

/// Renders each machine's state before the first change.
pub(super) fn render_machines(run: &RunRecord<'_>) -> String {
    let nodes = run.state.nodes.iter();
    let seen: Vec<_> = nodes.filter_map(|n| run.initial_nodes.get(&n.plan.name)).collect();
    if seen.is_empty() {
        return String::new();
    }

    let mut out = table_header(&["node", "system", "etcd", "free disk", "found"]);
    for seen in seen {
        let etcd = match (seen.installed, seen.offered) {
            (Some(version), _) => format!("{version} installed"),
            (None, Some(version)) => format!("{version} available"),
            (None, None) => "not installed".to_owned(),
        };
        let existing =
            if seen.is_fresh() { "nothing".to_owned() } else { seen.traces.iter().join("; ") };
        let free = free_space(seen.free_bytes);
        out.push_str(&row([
            seen.node.as_str(),
            &escape_markdown(&seen.system),
            &etcd,
            &free,
            &escape_markdown(&existing),
        ]));
    }
    out + "\n"
}

pub(super) fn step_outcome_label(step: Step, outcome: StepOutcome) -> &'static str {
    match (step, outcome) {
        (Step::Preflight | Step::Verify, StepOutcome::Unchanged | StepOutcome::Done) => "checked",
        (_, StepOutcome::Unchanged) => "already in place",
        (_, StepOutcome::Done) => "done",
        (_, StepOutcome::Differs) => "differs",
        (_, StepOutcome::Failed) => "failed",
        (_, StepOutcome::Stopped) => "stopped",
    }
}

fn render_task(task: &Task) -> String {
    let mut out = format!("### {} (`{}`)\n\n", escape_markdown(&task.title), task.id);
    for line in outcome_lines(task) {
        let _ = writeln!(out, "- {line}");
    }
    out.push('\n');
    for (plan, nodes) in &task.scripts {
        let names: Vec<_> = nodes.iter().map(ToString::to_string).collect();
        let location = if task.scripts.len() > 1 {
            format!(" on {}", names.join(", "))
        } else {
            String::new()
        };
        let _ = writeln!(out, "Command{location}:\n\n{}", fenced("sh", &plan.change));
    }
    // Group nodes with identical output.
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
    for (node, record) in &task.records {
        let output = render_output(record);
        match groups.iter_mut().find(|(known, _)| *known == output) {
            Some((_, nodes)) => nodes.push(node.as_str()),
            None => groups.push((output, vec![node.as_str()])),
        }
    }
    for (output, nodes) in groups.into_iter().filter(|(output, _)| !output.is_empty()) {
        let _ = writeln!(out, "{}:\n\n{output}", nodes.join(", "));
    }
    out
}

/// Renders a node's output, followed by its error or differences.
fn render_output(record: &TaskRecord) -> String {
    let mut out = String::new();
    if !record.output.is_empty() {
        let _ = writeln!(out, "{}", fenced("text", &record.output.join("\n")));
    }
    match record.outcome.as_ref().map(|(outcome, _)| outcome) {
        Some(TaskOutcome::Failed { error, tail }) => {
            let _ = writeln!(out, "Failed: {}\n", escape_markdown(error));
            if record.output.is_empty() && !tail.is_empty() {
                let _ = writeln!(out, "{}", fenced("text", &tail.join("\n")));
            }
        }
        Some(TaskOutcome::Differs { differences }) if !differences.is_empty() => {
            let _ = writeln!(out, "{}", fenced("text", &differences.join("\n")));
        }
        _ => {}
    }
    out
}
