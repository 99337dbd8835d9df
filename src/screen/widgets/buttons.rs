//! Buttons and choices, which look the same on every page.

use ratatui::text::{Line, Span};

use super::{row_writer::RowWriter, text, theme::Theme};

/// Back and Continue, at the same place on each page.
pub(crate) fn buttons(writer: &mut RowWriter<'_>, theme: &Theme, selected: bool, label: String) {
    let (pointer, style) = theme.pointer(selected);
    writer.skip_to_last(1);
    writer.put(46, "Back");
    writer.put(52, Line::from(vec![pointer, Span::styled(label, style)]));
}

/// Draws a menu row, with the description `column` cells after the start of the title.
pub(crate) fn choice(
    writer: &mut RowWriter<'_>,
    theme: &Theme,
    selected: bool,
    (title, description): (String, String),
    column: usize,
) {
    let (pointer, style) = theme.pointer(selected);
    let pad = " ".repeat(column.saturating_sub(text::width(&title)).max(2));
    writer.line(Line::from(vec![
        pointer,
        Span::styled(title, style),
        pad.into(),
        description.into(),
    ]));
}
