//! Draws a text field: in reverse video when focused, and scrolled to the cursor when edited.

use ratatui::{style::Style, text::Span};

use super::{text, theme::Theme};
use crate::{
    runtime::ssh::prompt::Prompt,
    ui::screen::{
        PendingPrompt,
        input::{field::Field, old_form::Form},
    },
};

/// Renders a field exactly `cells` wide, including at least one cell of padding.
pub(crate) fn spans(form: &Form, index: usize, cells: usize, theme: &Theme) -> Vec<Span<'static>> {
    let Some(field) = form.fields.get(index) else { return vec![" ".repeat(cells).into()] };
    let available = cells.saturating_sub(1);
    let value = field.input.value();
    let selected = form.focus == index;

    if !selected || !form.editing() {
        let style = if selected { theme.selected } else { Style::new() };
        // Paths and names tend to share a prefix, so keep the end.
        let shown = text::fit_end(value, available);
        // Give an empty field one cell, so that its focus highlight is visible.
        let shown = if selected && shown.is_empty() { " ".to_owned() } else { shown };
        let pad = " ".repeat(cells.saturating_sub(text::width(&shown)));
        return vec![Span::styled(shown, style), pad.into()];
    }

    let style = if field.is_suggestion { theme.selected } else { Style::new() };
    editing_spans(value, field.input.cursor(), cells, [style, theme.selected])
}

/// Renders a field exactly `cells` wide, including at least one cell of padding. A default is dim.
pub(crate) fn render(
    field: &Field,
    has_focus: bool,
    cells: usize,
    theme: &Theme,
) -> Vec<Span<'static>> {
    let style = if field.is_suggestion() { theme.dim } else { theme.plain };
    if has_focus {
        return editing_spans(
            &field.display(),
            field.cursor(),
            cells,
            [style, theme.plain.reversed()],
        );
    }
    // Paths and names tend to share a prefix, so keep the end.
    let shown = text::fit_end(&field.display(), cells.saturating_sub(1));
    vec![Span::styled(text::pad_to_width(&shown, cells), style)]
}

/// Renders text with a cursor, exactly `cells` wide, including at least one cell of padding.
pub(crate) fn editing_spans(
    text: &str,
    cursor: usize,
    cells: usize,
    [plain, under_cursor]: [Style; 2],
) -> Vec<Span<'static>> {
    let [before, under, after] = split_at_cursor(text, cursor, cells.saturating_sub(1));
    let used: usize = [&before, &under, &after].into_iter().map(|part| text::width(part)).sum();
    vec![
        Span::styled(before, plain),
        Span::styled(under, under_cursor),
        Span::styled(after, plain),
        " ".repeat(cells.saturating_sub(used)).into(),
    ]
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

/// Masks the input with dots, unless the server allows an echo.
pub(crate) fn masked_input(pending: &PendingPrompt) -> String {
    let typed = pending.input.0.value();
    match pending.prompt {
        Prompt::Interactive { echo: true, .. } => typed.to_owned(),
        _ => "•".repeat(typed.chars().count()),
    }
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
