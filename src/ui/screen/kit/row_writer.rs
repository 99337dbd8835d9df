//! Writes an area of the screen line by line. Whatever does not fit is marked with `…`.

use std::ops::Range;

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::Style,
    text::{Line, Span},
};

use super::{
    layout::{split_left, split_top},
    text::{self, cells},
};

/// Replaces the last row of an area that is too small, unless its owner has a better hint.
pub const OVERFLOW_NOTICE: &str = "… a larger window shows the rest";

pub(crate) struct RowWriter<'a> {
    area: Rect,
    buf: &'a mut Buffer,
    row: u16,
    /// How many of the next rows are scrolled out of view.
    hidden: usize,
    /// Whether any line fell below the area.
    overflowed: bool,
    /// The text of each row, for a writer that only collects it.
    transcript: Option<Vec<String>>,
}

impl<'a> RowWriter<'a> {
    pub(crate) fn new(area: Rect, buf: &'a mut Buffer) -> Self {
        Self {
            area: area.intersection(buf.area),
            buf,
            row: 0,
            hidden: 0,
            overflowed: false,
            transcript: None,
        }
    }

    /// The area's width, in columns.
    pub(crate) fn width(&self) -> usize {
        usize::from(self.area.width)
    }

    pub(crate) fn rows_left(&self) -> usize {
        usize::from(self.area.height.saturating_sub(self.row))
    }

    /// The rows used so far, including those that did not fit.
    pub(crate) fn rows_written(&self) -> usize {
        usize::from(self.row)
    }

    /// The rows of a list to show, so that the selected one is visible and `below` rows stay free.
    pub(crate) fn visible(&self, rows: usize, selected: usize, below: usize) -> Range<usize> {
        let available = self.rows_left().saturating_sub(below).max(1);
        let first = selected.saturating_sub(available - 1).min(rows.saturating_sub(available));
        first..rows.min(first + available)
    }

    /// Reserves the next `rows` rows, for a widget to draw into.
    pub(crate) fn take(&mut self, rows: usize) -> (Rect, &mut Buffer) {
        let (_, rest) = split_top(self.area, self.row);
        let (area, _) = split_top(rest, cells(rows));
        self.row += area.height;
        (area, self.buf)
    }

    /// The area of the row that is written next; empty if that row is out of view.
    pub(crate) fn next_row(&self) -> Rect {
        split_top(split_top(self.area, self.row).1, (self.hidden == 0).into()).0
    }

    /// The part of [`Self::next_row`] that begins at `column`.
    pub(crate) fn next_cells(&self, column: usize, width: usize) -> Rect {
        split_left(split_left(self.next_row(), cells(column)).1, cells(width)).0
    }

    /// Leaves a row blank.
    pub(crate) fn blank(&mut self) {
        match self.hidden.checked_sub(1) {
            Some(hidden) => self.hidden = hidden,
            None => self.row = self.row.saturating_add(1),
        }
    }

    /// Drops the next `rows` rows instead of writing them.
    pub(crate) fn hide_next(&mut self, rows: usize) {
        self.hidden = rows;
    }

    /// The rows that `write` would need in an area of this `width`. Nothing is drawn.
    pub(crate) fn measure(
        &mut self,
        width: usize,
        write: impl FnOnce(&mut RowWriter<'_>),
    ) -> usize {
        let (area, buf) = self.take(0);
        let mut counter = RowWriter::new(Rect { width: cells(width), ..area }, buf);
        write(&mut counter);
        counter.rows_written()
    }

    /// The text of each row that `write` would need. Nothing is drawn.
    pub(crate) fn transcribe(&mut self, write: impl FnOnce(&mut RowWriter<'_>)) -> Vec<String> {
        let (area, buf) = self.take(0);
        let transcript = Some(Vec::new());
        let mut reader = RowWriter { transcript, overflowed: true, ..RowWriter::new(area, buf) };
        write(&mut reader);

        let mut rows = reader.transcript.take().unwrap_or_default();
        rows.resize(reader.rows_written(), String::new());
        rows
    }

    /// Writes a line, cut at the edge of the area.
    pub(crate) fn line<'l>(&mut self, line: impl Into<Line<'l>>) {
        let line = line.into();
        if line.width() > 0 {
            self.check_overflow();
        }
        self.put(0, line);
        self.blank();
    }

    pub(crate) fn lines<'l>(&mut self, lines: impl IntoIterator<Item = impl Into<Line<'l>>>) {
        for line in lines {
            self.line(line);
        }
    }

    /// Writes `line` at `column` without advancing to the next row.
    pub(crate) fn put<'l>(&mut self, column: u16, line: impl Into<Line<'l>>) {
        if let Some(rows) = &mut self.transcript {
            let row = usize::from(self.row);
            rows.resize(rows.len().max(row + 1), String::new());
            rows[row].push_str(&line.into().to_string());
            return;
        }
        if self.hidden > 0 || self.row >= self.area.height || column >= self.area.width {
            return;
        }

        let mut x = self.area.x + column;
        let y = self.area.y + self.row;
        let line = line.into();
        let end = x + self.area.width - column;
        for span in &line {
            // Text replaces the style of the cells that it covers, such as those of a frame.
            let style = Style::reset().patch(line.style).patch(span.style);
            let available = usize::from(end - x);
            if !span.content.bytes().all(|b| matches!(b, b' '..=b'~')) {
                (x, _) = self.buf.set_stringn(x, y, &span.content, available, style);
                continue;
            }

            // Each printable ASCII character is one cell. Measuring them took a fifth of the
            // drawing time.
            for (c, x) in span.content.chars().zip(x..end) {
                self.buf[(x, y)].set_char(c).set_style(style);
            }
            x += cells(span.content.len().min(available));
        }

        let available = usize::from(self.area.width - column);
        if x + 1 >= end && text::width(line.to_string().trim_end()) > available {
            self.buf[(end - 1, y)].set_char('…');
        }
    }

    /// Writes wrapped text.
    pub(crate) fn paragraph(&mut self, text: &str) {
        self.wrapped("", "", text, Style::new());
    }

    /// Writes wrapped text, with `first` before the first line and `rest` before the others.
    pub(crate) fn wrapped(&mut self, first: &str, rest: &str, text: &str, style: Style) {
        for (index, line) in text::wrap(text, self.width(), first, rest).into_iter().enumerate() {
            let lead = if index == 0 { first } else { rest };
            self.check_overflow();
            let text = line.get(lead.len()..).unwrap_or_default().to_owned();
            // Do not write a blank indent, which would erase a symbol drawn there.
            if !lead.trim_end().is_empty() {
                self.put(0, lead.trim_end().to_owned());
            }
            self.put(cells(text::width(lead)), Span::styled(text, style));
            self.blank();
        }
    }

    /// Writes `symbol`, and wrapped text beside it.
    pub(crate) fn message(&mut self, symbol: Span<'static>, text: &str) {
        self.put(0, symbol);
        self.wrapped("  ", "  ", text, Style::new());
    }

    /// Replaces the last row with `hint` if the content overflowed.
    pub(crate) fn overflow_hint(&mut self, hint: Span<'_>) {
        if self.overflowed {
            let row = self.row;
            let text = text::pad_to_width(&hint.content, self.width());
            self.row = self.area.height.saturating_sub(1);
            self.put(0, hint.content(text));
            self.row = row;
        }
    }

    fn check_overflow(&mut self) {
        if self.rows_left() == 0 && !self.overflowed {
            self.overflowed = true;
            self.overflow_hint(OVERFLOW_NOTICE.into());
        }
    }
}
