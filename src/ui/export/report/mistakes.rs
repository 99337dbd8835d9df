//! The report's section on the mistakes that the checks caught in work by hand.

use itertools::Itertools;

use super::super::markdown::{escape_markdown, row, table_header};
use crate::{
    base::sanitize,
    logic::record::mistake::{Mistake, Work},
    runtime::history::{exercises::ExerciseRecord, runs::Run},
};

const MAX_REASON_CHARS: usize = 200;

/// Each distinct mistake of the lab once, in the order in which they were caught.
pub(super) fn list(runs: &[Run]) -> Vec<&Mistake> {
    let mut mistakes = Vec::new();
    for mistake in runs.iter().flat_map(|run| &run.state.by_hand.mistakes) {
        if !mistakes.contains(&mistake) {
            mistakes.push(mistake);
        }
    }
    mistakes
}

/// Whether all work by hand was logged with its mistakes. Version 0.3 logged none, and no checklists.
pub(super) fn are_logged(runs: &[Run]) -> bool {
    runs.iter().all(|Run { state, .. }| {
        let mut steps = state.credits.steps.iter();
        state.course.is_some()
            || (state.exercise_events.is_empty()
                && steps.all(|done| state.by_hand.commands_seen(&done.node, done.step).is_some()))
    })
}

/// Renders the student's mistakes, and then the handout's. An empty section is left out.
pub(super) fn render(mistakes: &[&Mistake], exercises: &[ExerciseRecord]) -> String {
    let (in_handout, own): (Vec<&Mistake>, Vec<&Mistake>) =
        mistakes.iter().copied().partition(|mistake| mistake.is_in_handout);
    render_own(&own, exercises) + &render_handouts(&in_handout)
}

/// Every node has the same ones, so a task is listed only for its first node.
fn render_handouts(mistakes: &[&Mistake]) -> String {
    let Some(first) = mistakes.first() else { return String::new() };
    let first_node =
        |work: &Work| &mistakes.iter().find(|mistake| mistake.work == *work).unwrap_or(first).node;
    let rows = mistakes.iter().filter_map(|Mistake { node, work, reason, .. }| {
        let Work::Step { step, task } = work else { return None };
        let reason = escape_markdown(&sanitize::truncated_line(reason, MAX_REASON_CHARS));
        (task.is_none() || node == first_node(work)).then(|| row([step.title(), &reason]))
    });

    format!(
        "## Mistakes in the handout\n\nThese come from typing the handout as it is written, and \
         do not count.\n\n{}{}\n",
        table_header(&["in", "mistake"]),
        rows.unique().join("")
    )
}

fn render_own(mistakes: &[&Mistake], exercises: &[ExerciseRecord]) -> String {
    if mistakes.is_empty() {
        return String::new();
    }
    let mut out = format!("## Mistakes caught\n\n{}", table_header(&["node", "in", "mistake"]));
    for Mistake { node, work, reason, .. } in mistakes {
        let place = match work {
            Work::Step { step, .. } => step.title().to_owned(),
            Work::Exercise { name, step } => {
                let attempt = exercises.iter().find(|exercise| exercise.id.name == *name);
                let title = attempt.map_or(name, |exercise| &exercise.title);
                match step {
                    Some(step) => format!("{title}, step {}", step.saturating_add(1)),
                    None => title.clone(),
                }
            }
        };
        let reason = sanitize::truncated_line(reason, MAX_REASON_CHARS);
        out.push_str(&row([node.as_str(), &place, &reason].map(escape_markdown)));
    }
    out + "\n"
}
