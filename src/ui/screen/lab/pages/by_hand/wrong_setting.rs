//! A wrong line of the settings: its value above the right one, with the difference in color,
//! and what it would cause.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::checklist::INDENT;
use crate::{
    base::words::number,
    logic::training::{consequence, feedback::WrongSetting},
    ui::screen::kit::{Theme, text},
};

/// The column of `is` and `should be`, in cells.
const LABEL_WIDTH: usize = 11;
/// In a narrower panel, a value is below its label.
const MIN_WIDTH_FOR_LABELS: usize = 50;
/// A difference is widened to these characters, so that a whole address or name is marked.
const SEPARATORS: [char; 4] = [':', '/', ',', '='];

/// Such as `line 3, and five more`.
pub(super) fn place(line: Option<usize>, others: usize) -> String {
    let first = line.map_or_else(|| "this line".to_owned(), |line| format!("line {line}"));
    if others == 0 { first } else { format!("{first}, and {} more", number(others)) }
}

pub(super) fn lines(setting: &WrongSetting<'_>, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let (actual, expected) = match setting.misspelled {
        Some(typo) => (Some(typo), Some(setting.key)),
        None => (setting.actual, setting.expected),
    };
    let is = value_spans(actual, expected, "missing", theme.bad, theme);
    let should_be = value_spans(expected, actual, "removed", theme.good.patch(theme.strong), theme);

    let mut lines = labeled_rows("is", &is, theme, width);
    lines.extend(labeled_rows("should be", &should_be, theme, width));
    lines
}

pub(super) fn consequence(setting: &WrongSetting<'_>, width: usize) -> Vec<Line<'static>> {
    let sentence = consequence::of(setting).into_iter();
    sentence.flat_map(|text| text::wrap(text, width, INDENT, INDENT)).map(Line::from).collect()
}

/// `value`, with the part that differs from `other` in `style`; or `placeholder` if there is none.
fn value_spans(
    value: Option<&str>,
    other: Option<&str>,
    placeholder: &str,
    style: Style,
    theme: &Theme,
) -> Vec<Span<'static>> {
    let Some(value) = value else { return vec![theme.muted(placeholder)] };
    let [before, differing, after] = split_at_difference(value, other.unwrap_or_default());
    vec![Span::raw(before), Span::styled(differing, style), Span::raw(after)]
}

/// The start that `value` shares with `other`, the part that differs, and the shared end.
fn split_at_difference(value: &str, other: &str) -> [String; 3] {
    let value = tokens(value);
    let other = tokens(other);
    let start = value.iter().zip(&other).take_while(|(a, b)| a == b).count();
    let (before, rest) = value.split_at(start);

    let from_end = rest.iter().rev().zip(other.iter().skip(start).rev());
    let end = from_end.take_while(|(a, b)| a == b).count();
    let (differing, after) = rest.split_at(rest.len() - end);
    [before.concat(), differing.concat(), after.concat()]
}

/// The separators, and the words between them.
fn tokens(value: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    for piece in value.split_inclusive(SEPARATORS) {
        let (word, separator) = piece.split_at(piece.trim_end_matches(SEPARATORS).len());
        tokens.push(word);
        tokens.push(separator);
    }
    tokens
}

/// A long value continues below itself, and breaks between tokens if it can.
fn labeled_rows(
    label: &str,
    value: &[Span<'_>],
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let is_narrow = width < MIN_WIDTH_FOR_LABELS;
    let label_width = if is_narrow { 0 } else { LABEL_WIDTH };
    let begin = |label: &str| Line::from(theme.muted(format!("{INDENT}{label:<label_width$}")));
    let cells = width.saturating_sub(INDENT.len() + label_width);

    let mut rows = Vec::from_iter(is_narrow.then(|| begin(label)));
    let mut row = begin(if is_narrow { "" } else { label });
    for span in value {
        for piece in tokens(&span.content).into_iter().flat_map(|word| text::wrap_code(word, cells))
        {
            if row.width() + text::width(&piece) > width {
                rows.push(std::mem::replace(&mut row, begin("")));
            }
            row.push_span(Span::styled(piece, span.style));
        }
    }
    rows.push(row);
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_difference_is_a_whole_address_or_word() {
        for (value, other, differing) in [
            ("https://<%= $ip %>:2380", "https://10.0.0.1:2380", "<%= $ip %>"),
            ("https://10.0.0.1:2380", "https://10.0.0.11:2380", "10.0.0.1"),
            ("a=https://10.0.0.1:2380,b", "a=https://10.0.0.12380,b", "10.0.0.1:2380"),
            ("né", "", "né"),
        ] {
            let parts = split_at_difference(value, other);
            assert_eq!((parts.concat().as_str(), parts[1].as_str()), (value, differing));
        }
    }
}
