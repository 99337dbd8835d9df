//! Draws a text field, scrolled to its cursor.

use ratatui::text::Span;

use crate::ui::screen::kit::{Field, Theme, text};

/// Renders a field exactly `cells` wide, including at least one cell of padding. A default is dim.
pub(crate) fn render(
    field: &Field,
    has_focus: bool,
    cells: usize,
    theme: &Theme,
) -> Vec<Span<'static>> {
    let style = if field.is_replaceable() { theme.dim } else { theme.plain };
    if has_focus {
        let [before, under, after] =
            split_at_cursor(&field.display(), field.cursor(), cells.saturating_sub(1));
        let rest = cells.saturating_sub(text::width(&before) + text::width(&under));
        // Typing replaces a default, as it does selected text.
        let before_style = if field.is_replaceable() { theme.selected } else { style };
        return vec![
            Span::styled(before, before_style),
            Span::styled(under, theme.plain.reversed()),
            Span::styled(text::pad_to_width(&after, rest), style),
        ];
    }
    // Paths and names tend to share a prefix, so keep the end.
    let shown = text::fit_end(&field.display(), cells.saturating_sub(1));
    vec![Span::styled(text::pad_to_width(&shown, cells), style)]
}

/// Returns the text before, under and after the cursor, truncated to a total width of `cells`.
pub(crate) fn split_at_cursor(text: &str, cursor: usize, cells: usize) -> [String; 3] {
    let mut chars = text.chars();
    let before: String = chars.by_ref().take(cursor).collect();
    let under = chars.next().map_or_else(|| " ".to_owned(), String::from);
    let remaining = cells.saturating_sub(text::width(&under));
    let before = text::fit_end(&before, remaining);
    let after = text::fit(chars.as_str(), remaining.saturating_sub(text::width(&before)));
    [before, under, after]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cursor_is_always_visible_and_each_cut_is_marked() {
        for (cursor, cells, parts) in [
            (0, 9, ["", "a", "bcdefgh"]),
            (8, 9, ["abcdefgh", " ", ""]),
            (0, 5, ["", "a", "bcd…"]),
            (4, 5, ["abcd", "e", ""]),
            (8, 5, ["…fgh", " ", ""]),
            (3, 1, ["", "d", ""]),
            (99, 0, ["", " ", ""]),
        ] {
            assert_eq!(split_at_cursor("abcdefgh", cursor, cells), parts, "{cursor} {cells}");
        }
        // Wide characters take two cells each.
        assert_eq!(split_at_cursor("界界界", 3, 4), ["…界", " ", ""]);
    }
}
