//! Aligns the cells of a plain-text table. Pure.

use std::iter;

use unicode_width::UnicodeWidthStr;

/// The layout of a table. Pass every row to [`Self::fit`] before any to [`Self::format`].
#[derive(Clone, Debug)]
pub(crate) struct Columns {
    /// In terminal columns, like the other fields.
    widths: Vec<usize>,
    gap: usize,
    max_width: usize,
}

impl Columns {
    pub(crate) fn new(gap: usize) -> Self {
        Self { widths: Vec::new(), gap, max_width: usize::MAX }
    }

    /// Limits the width of each column. A wider cell shifts only the rest of its own row.
    pub(crate) fn with_max_width(self, max_width: usize) -> Self {
        Self { max_width, ..self }
    }

    /// Widens the first columns to hold `cells`.
    pub(crate) fn fit(&mut self, cells: &[impl AsRef<str>]) {
        if self.widths.len() < cells.len() {
            self.widths.resize(cells.len(), 0);
        }
        for (width, cell) in self.widths.iter_mut().zip(cells) {
            *width = cell.as_ref().width().min(self.max_width).max(*width);
        }
    }

    /// Returns one row, without trailing spaces or a newline. No cell is cut.
    pub(crate) fn format(&self, cells: &[impl AsRef<str>]) -> String {
        let widths = self.widths.iter().copied().chain(iter::repeat(0));
        let mut row = String::new();
        for (cell, width) in cells.iter().map(AsRef::as_ref).zip(widths) {
            row.push_str(cell);
            row.push_str(&" ".repeat(width.saturating_sub(cell.width()) + self.gap));
        }
        row.trim_end().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_aligned_by_their_width_on_the_screen() {
        let mut columns = Columns::new(2).with_max_width(5);
        let rows = [["李明", "1"], ["Lovelace", "2"], ["Jo", ""]];
        for row in &rows {
            columns.fit(row);
        }

        assert_eq!(rows.map(|row| columns.format(&row)), ["李明   1", "Lovelace  2", "Jo"]);
        assert_eq!(columns.format(&["a", "b", "not fitted"]), "a      b  not fitted");
    }
}
