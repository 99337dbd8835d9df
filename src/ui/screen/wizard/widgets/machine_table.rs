//! A panel with one status for each machine. Long ones wrap as far as the page has room.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::ui::screen::{
    frame::names,
    kit::{
        Panel, RowWriter, Theme,
        panel::{FRAME_COLUMNS, FRAME_ROWS},
        text,
    },
};

/// The cells between a name and its status.
const GAP: usize = 3;

pub(crate) struct MachineRow<'a> {
    pub(crate) name: &'a str,
    /// Comes directly before the text.
    pub(crate) prefix: Line<'static>,
    pub(crate) text: String,
    pub(crate) style: Style,
}

impl<'a> MachineRow<'a> {
    pub(crate) fn new(name: &'a str, symbol: Span<'static>, text: String, style: Style) -> Self {
        Self { name, prefix: Line::from(vec![symbol, " ".into()]), text, style }
    }
}

pub(crate) fn draw(
    title: &str,
    rows: &[MachineRow<'_>],
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
    let names = rows.iter().map(|row| row.name);
    let column = status_column(names.clone(), writer);
    let mut spare_rows = writer.rows_left().saturating_sub(rows.len() + usize::from(FRAME_ROWS));

    let mut lines = Vec::new();
    for row in rows {
        let name = names::fit(row.name, names.clone(), column - GAP);
        let mut lead = Line::from(text::pad_to_width(&name, column));
        lead.extend(row.prefix.clone());

        let indent = lead.width();
        let room = width.saturating_sub(indent);
        let mut parts = text::wrap(&row.text, room, "", "");
        text::truncate_lines(&mut parts, spare_rows + 1, room);
        spare_rows -= parts.len().saturating_sub(1);
        for part in parts {
            lead.push_span(Span::styled(part, row.style));
            lines.push(std::mem::replace(&mut lead, " ".repeat(indent).into()));
        }
    }
    Panel::new(title).around(theme, writer, lines.len()).lines(lines);
}

/// The cells that [`draw`] leaves for each status.
pub(crate) fn status_width<'a>(
    names: impl Iterator<Item = &'a str>,
    writer: &RowWriter<'_>,
) -> usize {
    writer.width().saturating_sub(usize::from(FRAME_COLUMNS) + status_column(names, writer))
}

fn status_column<'a>(names: impl Iterator<Item = &'a str>, writer: &RowWriter<'_>) -> usize {
    names.map(text::width).max().unwrap_or_default().min(writer.width() / 4) + GAP
}
