//! The row of buttons below a page. The page's status line has the sentence about the selected one.

use std::ops::Range;

use ratatui::{buffer::Buffer, layout::Rect, text::Span};

use super::{Context, mouse::Target};
use crate::ui::screen::kit::{
    RowWriter, Theme,
    outline::Outline,
    text::{self, cells},
};

/// The status line of a menu that has lost its selected entry.
pub(crate) const NOTHING_SELECTED: &str = "The menu has changed. Choose again with the arrow keys.";

const EARLIER: &str = "← ";
const MORE: &str = "  More ";
/// The most entries in a row, with *More*.
const MAX_ENTRIES: usize = 6;

/// Draws the buttons side by side. Those that do not fit are behind *More*.
pub(crate) fn draw_buttons(
    cx: &Context,
    outline: &Outline,
    theme: &Theme,
    row: Rect,
    buf: &mut Buffer,
) {
    let Some(first) = outline.first_button() else { return };
    let labels = outline.button_labels();
    let shown = shown_buttons(outline, row.width);
    let button = |label: &str, has_focus: bool| {
        if has_focus {
            Span::styled(format!("▸ {label} "), theme.selected)
        } else {
            Span::raw(format!("  {label} "))
        }
    };

    let mut spans = Vec::new();
    if shown.start > 0 {
        spans.push((Target::Fold(first + shown.start - 1), theme.muted(EARLIER)));
    }
    for (index, label) in (first..).zip(&labels).take(shown.end).skip(shown.start) {
        let has_focus = outline.focus == Some(index) && !outline.is_on_more;
        spans.push((Target::Entry(index), button(label, has_focus)));
    }
    if shown.end < labels.len() {
        spans.push((Target::Fold(first + shown.end), button(MORE.trim(), outline.is_on_more)));
    }

    let mut writer = RowWriter::new(row, buf);
    let mut column = 1;
    for (target, span) in spans {
        let width = span.width();
        cx.add_target(writer.next_cells(column, width), target);
        writer.put(cells(column), span);
        column += width;
    }
}

/// Whether the focus is on the button in front of *More*.
pub(crate) fn is_before_more(cx: &Context, outline: &Outline) -> bool {
    let end = shown_buttons(outline, cx.columns()).end;
    focused_button(outline).is_some_and(|index| index + 1 == end)
        && end < outline.button_labels().len()
}

/// Whether the row shows the buttons behind *More*.
pub(crate) fn is_behind_more(cx: &Context, outline: &Outline) -> bool {
    shown_buttons(outline, cx.columns()).start > 0
}

/// The position of the focus among the buttons.
fn focused_button(outline: &Outline) -> Option<usize> {
    outline.focus?.checked_sub(outline.first_button()?)
}

fn shown_buttons(outline: &Outline, columns: u16) -> Range<usize> {
    let labels = outline.button_labels();
    let fold = outline.fold.unwrap_or(labels.len());
    let width = usize::from(columns).saturating_sub(1);
    visible(&labels, fold, focused_button(outline).unwrap_or(0), width)
}

/// The entries that share a row of `width` cells with the selected one.
fn visible(labels: &[String], fold: usize, selected: usize, width: usize) -> Range<usize> {
    let mut start = 0;
    loop {
        let longest = (start + 1..=labels.len())
            .map(|end| start..end)
            .rfind(|range| fits(labels, range, fold, width));
        let row = longest.unwrap_or(start..labels.len().min(start + 1));
        if selected < row.end || row.end == labels.len() {
            return row;
        }
        start = row.end;
    }
}

/// Whether the entries in `range` can share a row of `width` cells with their markers.
fn fits(labels: &[String], range: &Range<usize>, fold: usize, width: usize) -> bool {
    let has_earlier = range.start > 0;
    let has_more = range.end < labels.len();
    let crosses_fold = !has_earlier && range.end > fold;
    if range.len() + usize::from(has_more) > MAX_ENTRIES || crosses_fold {
        return false;
    }

    // Each entry has room for the pointer before it, and a space after it.
    let entries = labels.iter().take(range.end).skip(range.start);
    let mut needed: usize = entries.map(|label| text::width(label) + 3).sum();
    if has_earlier {
        needed += text::width(EARLIER);
    }
    if has_more {
        needed += text::width(MORE);
    }
    needed <= width
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_row_has_the_selected_entry_and_room_for_the_way_to_the_others() {
        let labels = ["Drill", "Exercises", "Report", "Leave"].map(str::to_owned);
        assert_eq!(visible(&labels, 4, 3, 37), 0..4);
        assert_eq!(visible(&labels, 4, 1, 35), 0..2);
        assert_eq!(visible(&labels, 4, 2, 35), 2..4);
        assert_eq!(visible(&labels, 4, 2, 5), 2..3);
        assert_eq!(visible(&labels, 1, 0, 80), 0..1);
        assert_eq!(visible(&[], 0, 0, 80), 0..0);
    }
}
