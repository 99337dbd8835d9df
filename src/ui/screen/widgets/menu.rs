//! A menu below a page. The page's status line has the sentence about the selected entry.

use ratatui::{buffer::Buffer, layout::Rect, text::Span};

use super::{header::cells, layout::split_bottom, row_writer::RowWriter, text, theme::Theme};
use crate::ui::screen::{Context, input::mouse::Target};

/// The status line of a menu that has lost its selected entry.
pub(crate) const NOTHING_SELECTED: &str = "The menu has changed. Choose again with the arrow keys.";

/// The selected entry: the first one by default, and none if it has left the menu.
pub(crate) fn selected<T: Copy + PartialEq>(entries: &[T], choice: Option<T>) -> Option<T> {
    entries.iter().copied().find(|entry| choice.is_none_or(|choice| choice == *entry))
}

/// The entry after `selected`, without wrapping around. Without a selection, the first entry.
pub(crate) fn next<T: Copy + PartialEq>(entries: &[T], selected: Option<T>) -> Option<T> {
    let index = entries.iter().position(|entry| Some(*entry) == selected);
    entries.get(index.map_or(0, |index| index + 1)).copied().or(selected)
}

/// The entry before `selected`. Without one, the first.
pub(crate) fn previous<T: Copy + PartialEq>(entries: &[T], selected: Option<T>) -> Option<T> {
    let index = entries.iter().position(|entry| Some(*entry) == selected);
    entries.get(index.map_or(0, |index| index.saturating_sub(1))).copied()
}

/// Draws the entries side by side, in as many of the last rows of `area` as they need, and returns
/// the area above. `selected` is `None` while the focus is elsewhere. An export has no menu.
pub(crate) fn draw(
    cx: &Context,
    theme: &Theme,
    labels: &[String],
    selected: Option<usize>,
    area: Rect,
    buf: &mut Buffer,
) -> Rect {
    if !theme.has_keys {
        return area;
    }
    let mut places = Vec::new();
    let mut column = 1;
    let mut row = 0;
    for label in labels {
        // Each entry has room for the pointer before it, and a space after it.
        let width = cells(text::width(label) + 3);
        if column > 1 && width > area.width.saturating_sub(column) {
            (column, row) = (1, row + 1);
        }
        places.push(Rect::new(area.x + column, row, width, 1));
        column = column.saturating_add(width);
    }
    let (rest, menu) = split_bottom(area, row + 1);
    for (index, (label, place)) in labels.iter().zip(places).enumerate() {
        let place = Rect { y: menu.y + place.y, ..place }.intersection(menu);
        cx.add_target(place, Target::Entry(index));
        RowWriter::new(place, buf).put(
            0,
            if selected == Some(index) {
                Span::styled(format!("▸ {label} "), theme.selected)
            } else {
                Span::raw(format!("  {label} "))
            },
        );
    }
    rest
}
