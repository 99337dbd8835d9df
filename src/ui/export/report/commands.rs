//! The report's appendix: every command of every run.

use std::fmt::Write;

use itertools::Itertools;

use super::{
    super::{
        markdown::{escape_markdown, fenced},
        run_record::{RunRecord, Task, outcome_lines},
        transcript::{render_findings, render_machines},
    },
    format_time,
};
use crate::{base::units::elapsed, logic::record::TaskOutcome, runtime::history::runs::Run};

/// Begins the heading of each run.
pub(super) const HEADING: &str = "## Commands of";

/// Renders each run's machines, commands and problems.
pub(super) fn render(runs: &[Run], records: &[RunRecord<'_>]) -> String {
    let mut out = String::new();
    for (run, record) in runs.iter().zip(records) {
        let intent = format!("{:?}", run.started.intent).to_lowercase();
        let _ = writeln!(out, "{HEADING} `quorate {intent}`, {} UTC\n", format_time(run.time(0)));
        let machines = render_machines(record);
        if !machines.is_empty() {
            let _ = write!(out, "The machines before the first change:\n\n{machines}");
        }
        out.push_str(&render_tasks(record));
        if !record.findings.is_empty() {
            let _ = writeln!(out, "### Problems\n\n{}", render_findings(&record.findings));
        }
    }
    out
}

/// Lists every command with its nodes, start time and duration.
fn render_tasks(run: &RunRecord<'_>) -> String {
    let mut out = "quorate checked first whether each was needed. All ran as root.\n\n".to_owned();
    for step in run.steps() {
        let tasks: Vec<_> = run.tasks.iter().filter(|t| t.id.step == step).collect();
        if tasks.is_empty() {
            continue;
        }

        let start_time = run.step_started_ms(step).map_or_default(elapsed);
        let _ = writeln!(out, "### {} ({start_time})\n", step.title());
        out.extend(tasks.into_iter().map(render_task));
    }
    out
}

fn render_task(task: &Task) -> String {
    let mut out = format!("**{}** (`{}`)\n\n", escape_markdown(&task.title), task.id);
    for line in outcome_lines(task) {
        let _ = writeln!(out, "- {line}");
    }
    for (node, record) in &task.records {
        if let Some((TaskOutcome::Failed { error, .. }, _)) = &record.outcome {
            let _ = writeln!(out, "- {node}: {}", escape_markdown(error));
        }
    }

    for (plan, nodes) in &task.scripts {
        let names = nodes.iter().join(", ");
        let heading =
            if task.scripts.len() > 1 { format!("On {names}:\n\n") } else { String::new() };
        let _ = writeln!(out, "\n{heading}{}", fenced("sh", &plan.change));
    }
    out
}
