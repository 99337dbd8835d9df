//! How far an overlay is scrolled, and the search in it.

use std::{
    cell::{Cell, RefCell},
    fmt::Display,
};

use ratatui::{buffer::Buffer, layout::Rect, text::Line};

use super::{
    Field, RowWriter, Theme,
    text::{self, cells},
};

/// How far a page key scrolls before the overlay has been drawn, in rows.
const DEFAULT_PAGE_ROWS: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    Up,
    Down,
}

/// The overlay's content in the last frame.
#[derive(Debug, Default)]
struct Content {
    /// All rows, including those out of view.
    rows: Vec<String>,
    area: Rect,
    is_log: bool,
}

/// A scroll position that stops at the last page.
#[derive(Debug, Default)]
pub struct Scroll {
    /// Rows from the start, or from the end for a log.
    offset: Cell<usize>,
    /// The largest useful offset. Only drawing knows it, because lines wrap to the window's width.
    limit: Cell<Option<usize>>,
    content: RefCell<Content>,
    /// The search that the user is typing.
    pub(crate) prompt: Option<Field>,
    /// The last search, in lower case.
    pattern: String,
    /// The row of its current match.
    match_row: Option<usize>,
}

impl Scroll {
    /// Scrolls away from the initial position: down, or up in a log, which opens at its end.
    pub(crate) fn scroll_away(&mut self, rows: usize) {
        *self.offset.get_mut() = self.offset().saturating_add(rows);
        *self.offset.get_mut() = self.offset();
    }

    /// Scrolls back toward the initial position.
    pub(crate) fn scroll_back(&mut self, rows: usize) {
        *self.offset.get_mut() = self.offset().saturating_sub(rows);
    }

    pub(crate) fn jump_to(&self, row: usize) {
        self.offset.set(row);
    }

    pub(crate) fn is_scrolled(&self) -> bool {
        self.offset() > 0
    }

    /// Scrolls down to `row`, unless the overlay has been drawn before.
    pub(crate) fn open_at(&self, row: impl FnOnce() -> usize) {
        if self.limit.get().is_none() {
            self.offset.set(self.offset().saturating_add(row()));
        }
    }

    /// Writes the rows of `content` that are in view.
    pub(crate) fn draw(&self, writer: &mut RowWriter<'_>, content: impl Fn(&mut RowWriter<'_>)) {
        let rows = writer.transcribe(&content);
        self.remember(rows, writer, false);
        writer.hide_next(self.offset());
        content(writer);
    }

    /// Writes the lines of a log that are in view.
    pub(crate) fn draw_tail<'l>(
        &self,
        writer: &mut RowWriter<'_>,
        lines: Vec<impl Display + Into<Line<'l>>>,
    ) {
        self.remember(lines.iter().map(ToString::to_string).collect(), writer, true);
        let rows = writer.rows_left();
        writer.lines(lines.into_iter().skip(self.top_row()).take(rows));
    }

    /// How far a page key scrolls. One row stays in view, and the last one is a hint.
    pub(crate) fn page_rows(&self) -> usize {
        match self.content.borrow().area.height {
            0 => DEFAULT_PAGE_ROWS,
            height => usize::from(height).saturating_sub(2).max(1),
        }
    }

    pub(crate) fn pattern(&self) -> &str {
        &self.pattern
    }

    /// An empty pattern repeats the last search.
    pub(crate) fn set_pattern(&mut self, pattern: &str) {
        if !pattern.is_empty() {
            self.pattern = pattern.to_lowercase();
            self.match_row = None;
        }
    }

    /// Scrolls to the next match, and wraps around at the end. Returns `false` if there is none.
    pub(crate) fn find(&mut self, direction: Direction) -> bool {
        let content = self.content.borrow();
        let rows = content.rows.iter().enumerate();
        let matches: Vec<_> = rows
            .filter(|(_, row)| row.to_lowercase().contains(&self.pattern))
            .map(|(index, _)| index)
            .collect();

        let from = self.match_row.unwrap_or_else(|| match direction {
            Direction::Down => self.top_row(),
            Direction::Up => self.top_row() + usize::from(content.area.height),
        });
        let found = match direction {
            Direction::Down => {
                let is_next = |row: &&usize| **row >= from && Some(**row) != self.match_row;
                matches.iter().find(is_next).or(matches.first())
            }
            Direction::Up => matches.iter().rfind(|row| **row < from).or(matches.last()),
        };
        let Some(&row) = found else { return false };

        let limit = self.limit.get().unwrap_or_default();
        self.offset.set(if content.is_log { limit.saturating_sub(row) } else { row });
        self.match_row = Some(row);
        true
    }

    /// Marks the matches that are in view.
    pub(crate) fn highlight(&self, theme: &Theme, buf: &mut Buffer) {
        if self.pattern.is_empty() {
            return;
        }
        let width = cells(text::width(&self.pattern));
        for row in self.content.borrow().area.intersection(buf.area).rows() {
            let shown: String =
                row.positions().map(|cell| buf[cell].symbol().to_lowercase()).collect();
            for (offset, _) in shown.match_indices(&self.pattern) {
                let x = row.x + cells(shown[..offset].chars().count());
                buf.set_style(Rect { x, width, ..row }, theme.selected);
            }
        }
    }

    fn remember(&self, rows: Vec<String>, writer: &RowWriter<'_>, is_log: bool) {
        self.limit.set(Some(rows.len().saturating_sub(writer.rows_left())));
        let area = Rect { height: cells(writer.rows_left()), ..writer.next_row() };
        self.content.replace(Content { rows, area, is_log });
    }

    fn top_row(&self) -> usize {
        let limit = self.limit.get().unwrap_or_default();
        if self.content.borrow().is_log { limit - self.offset() } else { self.offset() }
    }

    fn offset(&self) -> usize {
        let offset = self.offset.get();
        self.limit.get().map_or(offset, |limit| offset.min(limit))
    }
}
