//! Draws the last two rows: the status line and the key hints.

use ratatui::{
    buffer::Buffer,
    layout::Margin,
    text::{Line, Span},
};

use super::{header::cells, layout::Parts, row_writer::RowWriter, text, theme::Theme};
use crate::ui::screen::{
    KeyHint, Model,
    input::{keymap::Command, mouse::Target},
    key_hints, status_line,
};

/// The space between two hints, in cells.
const GAP: usize = 3;
const MAX_STATUS_ROWS: usize = 4;

/// The status line, wrapped for a window of this width. It can be an error, which must not be cut.
pub(crate) fn status_rows(model: &Model, width: u16) -> Vec<String> {
    let width = usize::from(width).saturating_sub(2);
    let mut rows = text::wrap(&status_line(model), width, "", "");
    // An export draws its caption over the last two rows.
    text::truncate_lines(&mut rows, if model.is_export { 1 } else { MAX_STATUS_ROWS }, width);
    rows
}

pub(crate) fn draw(
    model: &Model,
    theme: &Theme,
    status: Vec<String>,
    parts: &Parts,
    buf: &mut Buffer,
) {
    let width = usize::from(parts.status_line.width);
    // Not yellow, because a notice can be good news.
    let style = if model.notice.is_some() { theme.strong } else { theme.dim };
    let rows = status.into_iter().map(|row| Span::styled(row, style));
    RowWriter::new(parts.status_line.inner(Margin::new(1, 0)), buf).lines(rows);
    let key_hints: Vec<_> =
        key_hints(model).into_iter().filter(|entry| !entry.label.is_empty()).collect();
    let trailing = [Command::Back, Command::Help, Command::Quit];
    // Back, Help and Quit are always right-aligned, in this order.
    let hint_for =
        |command: &Command| key_hints.iter().find(|entry| entry.commands.contains(command));
    let right: Vec<_> = trailing.iter().filter_map(hint_for).collect();
    let right_width: usize = right.iter().map(|hint| hint_line(hint, theme).width() + GAP).sum();
    let right_column = (width + GAP).saturating_sub(right_width + 1);
    let left =
        key_hints.iter().filter(|entry| !entry.commands.iter().any(|c| trailing.contains(c)));
    let mut writer = RowWriter::new(parts.hints, buf);
    for (hints, mut column, end) in
        [(left.collect(), 1, right_column), (right, right_column, usize::MAX)]
    {
        for hint in hints {
            let line = hint_line(hint, theme);
            let next = column + line.width() + GAP;
            // Hints that do not fit are still listed in the help.
            if next > end {
                break;
            }
            if let Some(command) = hint.single_command() {
                model.add_target(writer.next_cells(column, line.width()), Target::Key(command));
            }
            writer.put(cells(column), line);
            column = next;
        }
    }
}

fn hint_line(hint: &KeyHint, theme: &Theme) -> Line<'static> {
    Line::from(vec![
        Span::styled(hint.keys(), theme.accent),
        theme.muted(format!(" {}", hint.label)),
    ])
}
