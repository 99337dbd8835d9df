//! Commands for the user to run, in rows that still work if they are selected with the mouse.

use ratatui::text::{Line, Span};

use super::{text, theme::Theme};
use crate::{base::shell_rows, logic::findings::ManualStep};

/// The room for the pointer and a step's number.
const INDENT: &str = "      ";

/// The rows of the step with this `index`. They have to be drawn from the window's first column.
pub(crate) fn step_lines(
    index: usize,
    step: &ManualStep,
    is_selected: bool,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    if !step.caution.is_empty() {
        lines.extend(text::wrap(&step.caution, width, "   ", "   ").into_iter().map(Line::from));
        lines.push(Line::default());
    }

    let (pointer, place_style, purpose_style) = if is_selected {
        ('▸', theme.accent, theme.strong)
    } else {
        (' ', theme.strong, theme.plain)
    };
    let lead = format!(" {pointer} {:<3}", index + 1);
    let heading = text::wrap(&format!("{}: {}", step.place, step.purpose), width, &lead, INDENT);
    for (row_index, mut row) in heading.into_iter().enumerate() {
        let place_end = if row_index == 0 { lead.len() + step.place.len() + 1 } else { 0 };
        let purpose = row.split_off(row.floor_char_boundary(place_end));
        lines.push(
            vec![Span::styled(row, place_style), Span::styled(purpose, purpose_style)].into(),
        );
    }

    lines.push(Line::default());
    lines.extend(rows(&step.commands, width).into_iter().map(Line::from));
    lines
}

pub(crate) fn rows(commands: &str, width: usize) -> Vec<String> {
    shell_rows::wrap(commands, INDENT, width)
}

/// All steps, for a terminal without the screen.
pub(crate) fn plain_rows(steps: &[ManualStep], width: usize) -> Vec<String> {
    let theme = Theme::new(false);
    let lines = |(index, step)| step_lines(index, step, false, &theme, width);
    let steps: Vec<_> = steps.iter().enumerate().map(lines).collect();
    steps.join(&Line::default()).iter().map(ToString::to_string).collect()
}
