//! The text of a cluster file.

use ratatui::text::{Line, Span};

use crate::{
    cluster::{backup::hide_after, url_login},
    ui::screen::kit::{Panel, RowWriter, Theme, text},
};

const NUMBER_WIDTH: usize = 4;

/// Draws the numbered lines around `marked`, or else the first ones.
pub(crate) fn draw_numbered(
    file: &str,
    marked: Option<usize>,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let mut writer = Panel::new("The cluster file").fill(theme, &mut writer, 0);
    let width = writer.width().saturating_sub(NUMBER_WIDTH + 3);
    let height = writer.rows_left();
    let rows = numbered_rows(file, width);
    let center = rows.iter().position(|row| Some(row.line_number) == marked).unwrap_or(0);
    let first = center.saturating_sub(height / 2).min(rows.len().saturating_sub(height));

    for row in rows.iter().skip(first).take(height) {
        let (symbol, content) = if marked == Some(row.line_number) {
            (theme.error(), Span::styled(&row.text, theme.bad).into())
        } else if row.is_comment {
            (" ".into(), theme.muted(&row.text).into())
        } else {
            (" ".into(), highlight(&row.text, theme))
        };
        let number = if row.starts_line { row.line_number.to_string() } else { String::new() };
        let start = [symbol, theme.muted(format!("{number:>NUMBER_WIDTH$}  "))];
        writer.line(start.into_iter().chain(content).collect::<Line<'_>>());
    }
}

/// A line of the file, or a part of one that is wrapped.
struct NumberedRow {
    line_number: usize,
    starts_line: bool,
    is_comment: bool,
    text: String,
}

fn numbered_rows(file: &str, width: usize) -> Vec<NumberedRow> {
    let mut rows = Vec::new();
    for (line_number, line) in (1..).zip(hide_after(file).lines()) {
        let is_comment = line.starts_with('#');
        let line = url_login::hide_typed(line);
        for (index, text) in text::wrap_code(&line, width).into_iter().enumerate() {
            rows.push(NumberedRow { line_number, starts_line: index == 0, is_comment, text });
        }
    }
    rows
}

pub(crate) fn highlight<'a>(line: &'a str, theme: &Theme) -> Line<'a> {
    match line.split_once('=') {
        Some((key, value)) => Line::from(vec![theme.muted(format!("{key}=")), value.into()]),
        None => Span::styled(line, theme.busy).into(),
    }
}
