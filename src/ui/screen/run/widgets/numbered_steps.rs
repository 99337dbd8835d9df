//! Numbered steps joined by a vertical line. Each has a summary, and its reason if there is room.

use ratatui::text::{Line, Span};

use super::lesson;
use crate::{
    logic::training::lesson::Block,
    ui::screen::kit::{RowWriter, Theme},
};

/// The column of the summaries and the reasons.
const INDENT: usize = 17;
const MAX_GAP_ROWS: usize = 1;

pub(crate) struct NumberedStep<'a> {
    pub title: &'a str,
    pub summary: String,
    pub reason: Vec<Block<'a>>,
}

/// Spreads the steps over the writer's rows, except for the last `below`.
pub(crate) fn draw(
    steps: &[NumberedStep<'_>],
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    below: usize,
) {
    let rows = writer.rows_left().saturating_sub(below);
    let width = writer.width();

    // What is left after each step's row and gap goes to its reason.
    let reason_rows = (rows + 1).checked_div(steps.len()).unwrap_or(0).saturating_sub(2);
    let reason = |step: &NumberedStep<'_>| {
        lesson::first_sentences(&step.reason, theme, width.saturating_sub(INDENT), reason_rows)
    };
    let reasons: Vec<_> = steps.iter().map(reason).collect();

    let spare = rows.saturating_sub(steps.len() + reasons.iter().map(Vec::len).sum::<usize>());
    let gap = spare.checked_div(steps.len().saturating_sub(1)).unwrap_or(0).min(MAX_GAP_ROWS);

    let indent = " ".repeat(INDENT);
    for (number, (step, reason)) in (1..).zip(steps.iter().zip(reasons)) {
        let title = Span::styled(step.title, theme.strong);
        writer.put(0, Line::from(vec![Span::styled(format!("{number}  "), theme.accent), title]));
        writer.wrapped(&indent, &indent, &step.summary, theme.plain);

        let (rail, gap) = if number < steps.len() { ("│", gap) } else { ("", 0) };
        for line in reason {
            writer.line(theme.labeled(rail, INDENT, theme.muted(line.to_string())));
        }
        writer.lines(vec![theme.muted(rail); gap]);
    }
}
