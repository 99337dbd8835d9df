//! The report's result: the last known state of the cluster.

use std::fmt::Write;

use super::super::{
    markdown::{escape_markdown, fenced},
    run_record::RunRecord,
    transcript::render_result,
};
use crate::{
    logic::{
        record::{Intent, RunOutcome},
        run_view::table::member_table,
    },
    ui::plain::summary::{describe, outcome_line},
};

/// The last run that has learned something about the cluster, unlike one that was left at its review.
pub(super) fn latest_run<'a>(runs: &'a [RunRecord<'a>]) -> Option<&'a RunRecord<'a>> {
    let is_conclusive = |run: &&RunRecord<'_>| {
        run.state.is_confirmed()
            || run.state.answered() > 0
            || run.state.change_since_verdict().is_some()
    };
    runs.iter().rfind(is_conclusive).or(runs.last())
}

pub(super) fn render(latest: &RunRecord<'_>, total_runs: usize, has_work_by_hand: bool) -> String {
    let run = &latest.state;
    let (Some(status), Some(started)) = (run.change_since_verdict(), &run.started) else {
        let symbol = if run.succeeded() { '✓' } else { '✗' };
        let headline = match run.verdict() {
            // Its duration is not that of the whole lab, or would compete with the time of the work.
            Some(verdict)
                if (total_runs > 1 || has_work_by_hand)
                    && run.ended == Some(RunOutcome::Succeeded) =>
            {
                describe(run, verdict)
            }
            _ => outcome_line(run),
        };
        let scope = if total_runs > 1 { " of the last run that reached the cluster" } else { "" };
        return format!("## Result{scope}\n\n{symbol} {}", render_result(latest, &headline));
    };

    let (symbol, state) =
        if run.has_recovered() { ('✓', "is healthy again") } else { ('✗', "is not healthy") };
    // The cause could be the answer to an exercise.
    let verdict = format!("{} {state}. {}", started.cluster, status.symptoms().join(" "));
    let mut out = format!("## Result\n\n{symbol} {}\n\n", escape_markdown(verdict.trim_end()));
    if started.intent != Intent::Check {
        let _ = writeln!(out, "Before that: {}\n", escape_markdown(&outcome_line(run)));
    }

    if let Some(seen) = status.members.iter().find_map(|member| member.response.as_ref().ok()) {
        let table = member_table(status.member_list(), seen.version.knows_learners());
        let _ = writeln!(out, "{}", fenced("text", &table));
    }
    out
}
