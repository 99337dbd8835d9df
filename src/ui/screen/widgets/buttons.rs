//! Buttons and choices, which look the same on every page.

use ratatui::text::{Line, Span};

use super::{header::cells, row_writer::RowWriter, text, theme::Theme};
use crate::ui::screen::{
    Context,
    input::mouse::{BUTTON, Target},
};

/// The values that a row offers, and the index of the current one.
pub(crate) type Values = (Vec<Vec<Span<'static>>>, usize);

/// The button that leads to the next page, in the last row.
pub(crate) fn buttons(
    cx: &Context,
    writer: &mut RowWriter<'_>,
    theme: &Theme,
    selected: bool,
    label: &str,
) {
    writer.skip_to_last(1);
    let button = if selected {
        Span::styled(format!("▸ {label} "), theme.selected)
    } else {
        Span::styled(format!("  {label} "), theme.strong)
    };
    let column = writer.width().saturating_sub(button.width() + 1);
    cx.add_target(writer.next_cells(column, button.width()), Target::Entry(BUTTON));
    writer.put(cells(column), button);
}

/// A list of titles and their descriptions, scrolled to the selected one.
pub(crate) fn choices(
    cx: &Context,
    writer: &mut RowWriter<'_>,
    theme: &Theme,
    entries: Vec<(String, String)>,
    selected: usize,
) {
    let column = entries.iter().map(|(title, _)| text::width(title) + 3).max().unwrap_or_default();
    let visible = writer.visible(entries.len(), selected, 0);
    for (index, entry) in entries.into_iter().enumerate().take(visible.end).skip(visible.start) {
        cx.add_target(writer.next_row(), Target::Entry(index));
        choice(writer, theme, index == selected, entry, column);
    }
}

/// Draws a menu row, with the description `column` cells after the start of the title. A
/// description that does not fit moves closer, or is left out.
pub(crate) fn choice(
    writer: &mut RowWriter<'_>,
    theme: &Theme,
    selected: bool,
    (title, description): (String, String),
    column: usize,
) {
    let (pointer, style) = theme.pointer(selected);
    let spare = writer.width().saturating_sub(2 + text::width(&title) + text::width(&description));
    let pad = " ".repeat(column.saturating_sub(text::width(&title)).max(2).min(spare));

    let mut line = Line::from(vec![pointer, Span::styled(title, style)]);
    if spare >= 2 {
        let style = if selected { theme.plain } else { theme.dim };
        line.push_span(Span::styled(pad + &description, style));
    }
    writer.line(line);
}

/// One choice of a row; the current one is in brackets.
pub(crate) fn inline_choice(
    title: String,
    is_current: bool,
    is_row_selected: bool,
    theme: &Theme,
) -> Vec<Span<'static>> {
    if !is_current {
        return vec![theme.muted(format!(" {title}   "))];
    }
    let style = if is_row_selected { theme.selected } else { theme.strong };
    vec!["[".into(), Span::styled(title, style), "]  ".into()]
}

/// Appends the values of the row `entry` to its `line`, which `writer` writes next.
pub(crate) fn append_values(
    cx: &Context,
    writer: &RowWriter<'_>,
    line: &mut Line<'static>,
    entry: usize,
    (values, current): Values,
) {
    for (index, spans) in values.into_iter().enumerate() {
        let column = line.width();
        line.extend(spans);
        cx.add_target(
            writer.next_cells(column, line.width() - column),
            Target::Value { entry, index, current },
        );
    }
}
