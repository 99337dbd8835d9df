//! Draws the last two rows: the status line and the key hints.

use ratatui::{
    buffer::Buffer,
    text::{Line, Span},
};

use super::{header::cells, layout::Parts, row_writer::RowWriter, text, theme::Theme};
use crate::ui::screen::{KeyHint, Model, input::keymap::Command, key_hints, status_line};

pub(crate) fn draw(model: &Model, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
    let width = usize::from(parts.status_line.width);
    let style = if model.notice.is_some() { theme.warn } else { theme.plain };
    let status = text::fit(&status_line(model), width.saturating_sub(2));
    RowWriter::new(parts.status_line, buf).put(1, Span::styled(status, style));
    let key_hints: Vec<_> =
        key_hints(model).into_iter().filter(|entry| !entry.label.is_empty()).collect();
    let trailing = [Command::Back, Command::Help, Command::Quit];
    // Back, Help and Quit are always right-aligned, in this order.
    let hint_for =
        |command: &Command| key_hints.iter().find(|entry| entry.commands.contains(command));
    let right = hint_line(trailing.iter().filter_map(hint_for), theme);
    let column = width.saturating_sub(right.width() + 1);
    let mut left = Line::default();
    for key_hint in
        key_hints.iter().filter(|entry| !entry.commands.iter().any(|c| trailing.contains(c)))
    {
        let hint = hint_line(std::iter::once(key_hint), theme);
        // Hints that do not fit are still listed in the help.
        if 1 + left.width() + hint.width() + 3 > column {
            break;
        }
        left.extend(hint);
        left.push_span("   ");
    }
    let mut writer = RowWriter::new(parts.hints, buf);
    writer.put(1, left);
    writer.put(cells(column), right);
}

fn hint_line<'o>(key_hints: impl Iterator<Item = &'o KeyHint>, theme: &Theme) -> Line<'static> {
    let mut line = Line::default();
    for hint in key_hints {
        if !line.spans.is_empty() {
            line.push_span("   ");
        }
        line.push_span(Span::styled(hint.keys(), theme.accent));
        line.push_span(theme.muted(format!(" {}", hint.label)));
    }
    line
}
