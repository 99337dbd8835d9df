//! A menu on one line. The page's status line has the sentence about the selected entry.

use ratatui::text::{Line, Span};

use super::{text, theme::Theme};

/// An arrow and its space at each end, for entries that are scrolled out of view.
const ARROWS_WIDTH: usize = 4;

/// The status line of a menu that has lost its selected entry.
pub(crate) const NOTHING_SELECTED: &str = "The menu has changed. Choose again with the arrow keys.";

/// The selected entry: the first one by default, and none if it has left the menu.
pub(crate) fn selected<T: Copy + PartialEq>(entries: &[T], choice: Option<T>) -> Option<T> {
    entries.iter().copied().find(|entry| choice.is_none_or(|choice| choice == *entry))
}

/// The entry after `selected`, which stays at the end. Without a selection, the first one.
pub(crate) fn next<T: Copy + PartialEq>(entries: &[T], selected: Option<T>) -> Option<T> {
    let index = entries.iter().position(|entry| Some(*entry) == selected);
    entries.get(index.map_or(0, |index| index + 1)).copied().or(selected)
}

/// The entry before `selected`. Without one, the first.
pub(crate) fn previous<T: Copy + PartialEq>(entries: &[T], selected: Option<T>) -> Option<T> {
    let index = entries.iter().position(|entry| Some(*entry) == selected);
    entries.get(index.map_or(0, |index| index.saturating_sub(1))).copied()
}

/// The entries side by side in `width` cells. If they do not fit, the line scrolls to the selected
/// one. `selected` is `None` while the focus is elsewhere.
pub(crate) fn line<S: AsRef<str>>(
    theme: &Theme,
    labels: &[S],
    selected: Option<usize>,
    width: usize,
) -> Line<'static> {
    // Each entry has room for the pointer before it, and a space after it.
    let widths: Vec<_> = labels.iter().map(|label| text::width(label.as_ref()) + 3).collect();
    let fits = |first: usize, end: usize| {
        let arrows = if (first, end) == (0, labels.len()) { 0 } else { ARROWS_WIDTH };
        widths.iter().take(end).skip(first).sum::<usize>() + arrows <= width
    };
    let focus = selected.unwrap_or(0);
    let last_from = |first| (focus + 1..=labels.len()).rfind(|end| fits(first, *end));
    let (first, end) = (0..=focus)
        .find_map(|first| Some((first, last_from(first)?)))
        .unwrap_or((focus, focus + 1));

    let mut line = Line::default();
    line.extend((first > 0).then(|| Span::styled("← ", theme.accent)));
    for (index, label) in labels.iter().enumerate().take(end).skip(first) {
        let label = label.as_ref();
        line.push_span(if selected == Some(index) {
            Span::styled(format!("▸ {label} "), theme.selected)
        } else {
            Span::raw(format!("  {label} "))
        });
    }
    line.extend((end < labels.len()).then(|| Span::styled(" →", theme.accent)));
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_menu_that_does_not_fit_scrolls_to_the_selected_entry() {
        let labels = ["Drill", "Backups", "Check", "More"];
        for (selected, width, expected) in [
            (Some(0), 33, "▸ Drill   Backups   Check   More "),
            (None, 24, "  Drill   Backups  →"),
            (Some(2), 24, "←   Backups ▸ Check  →"),
            (Some(3), 24, "←   Check ▸ More "),
        ] {
            assert_eq!(line(&Theme::new(true), &labels, selected, width).to_string(), expected);
        }
    }
}
