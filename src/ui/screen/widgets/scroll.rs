//! How far an overlay is scrolled.

use std::cell::Cell;

use super::row_writer::RowWriter;

/// A scroll position that stops at the last page.
#[derive(Debug, Default)]
pub struct Scroll {
    /// Rows from the start, or from the end for a log.
    offset: Cell<usize>,
    /// The largest useful offset. Only drawing knows it, because lines wrap to the window's width.
    limit: Cell<Option<usize>>,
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
        self.limit
            .set(Some(writer.measure(writer.width(), &content).saturating_sub(writer.rows_left())));
        writer.hide_next(self.offset());
        content(writer);
    }

    /// The lines of a log that are in view, in a panel with this many `rows`.
    pub(crate) fn tail<T>(&self, lines: Vec<T>, rows: usize) -> impl Iterator<Item = T> {
        let limit = lines.len().saturating_sub(rows);
        self.limit.set(Some(limit));
        lines.into_iter().skip(limit - self.offset()).take(rows)
    }

    fn offset(&self) -> usize {
        let offset = self.offset.get();
        self.limit.get().map_or(offset, |limit| offset.min(limit))
    }
}
