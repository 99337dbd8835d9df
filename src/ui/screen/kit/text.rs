//! Measures, truncates, pads and wraps text by terminal cells.
//!
//! Nothing here strips escape sequences: the SSH transport has already sanitized the text.

use unicode_segmentation::UnicodeSegmentation;
use unicode_truncate::UnicodeTruncateStr;
use unicode_width::UnicodeWidthStr;

use crate::base::units::bytes;

pub(crate) fn width(text: &str) -> usize {
    text.width()
}

/// Truncates `text` to a width of `cells`, ending in `…` if it was too long.
pub(crate) fn fit(text: &str, cells: usize) -> String {
    if width(text) <= cells {
        return text.to_owned();
    }
    cells.checked_sub(1).map_or_default(|room| format!("{}…", text.unicode_truncate(room).0))
}

/// Truncates `text` from the left to a width of `cells`, starting with `…` if it was too long.
pub(crate) fn fit_end(text: &str, cells: usize) -> String {
    if width(text) <= cells {
        return text.to_owned();
    }
    cells.checked_sub(1).map_or_default(|room| format!("…{}", text.unicode_truncate_start(room).0))
}

/// Pads or truncates `text` to a width of exactly `cells`.
pub(crate) fn pad_to_width(text: &str, cells: usize) -> String {
    let mut text = fit(text, cells);
    text.push_str(&" ".repeat(cells.saturating_sub(width(&text))));
    text
}

pub(crate) fn align_right(text: &str, cells: usize) -> String {
    let text = fit(text, cells);
    " ".repeat(cells.saturating_sub(width(&text))) + &text
}

/// Wraps `text` to a width of `cells`, splitting overlong words. Names and paths are not broken at
/// their hyphens.
pub(crate) fn wrap(text: &str, cells: usize, first: &str, rest: &str) -> Vec<String> {
    let available = cells.max(width(rest) + 1);
    let options = textwrap::Options::new(available)
        .word_splitter(textwrap::WordSplitter::NoHyphenation)
        .initial_indent(first)
        .subsequent_indent(rest);
    textwrap::wrap(text, options).into_iter().map(std::borrow::Cow::into_owned).collect()
}

/// Keeps at most `max_lines` lines. The last one takes the rest, truncated to fit.
pub(crate) fn truncate_lines(lines: &mut Vec<String>, max_lines: usize, cells: usize) {
    if lines.len() > max_lines {
        let rest = lines.split_off(max_lines.saturating_sub(1));
        lines.push(fit(&rest.join(" "), cells));
    }
}

/// Wraps a line of code or log output to a width of `cells`. A hanging indent marks the
/// continuation lines.
pub(crate) fn wrap_code(line: &str, cells: usize) -> Vec<String> {
    let indent = line.len() - line.trim_start_matches(' ').len();
    let inset = " ".repeat((indent + 2).min(cells / 2));

    let mut lines = Vec::new();
    let mut remaining = line.to_owned();
    while width(&remaining) > cells {
        let min_offset = if lines.is_empty() { indent } else { inset.len() };
        // A backslash that continues a command stays with the word before it.
        let is_whole = |offset: &usize| remaining.get(*offset..) != Some("\\");
        let offset = |cells| break_offset(&remaining, cells, min_offset);
        let earlier = || offset(cells.saturating_sub(2));
        let Some(offset) = offset(cells).filter(is_whole).or_else(earlier) else { break };

        let rest = remaining.split_off(offset);
        lines.push(remaining.trim_end().to_owned());
        remaining = format!("{inset}{}", rest.trim_start_matches(' '));
    }
    lines.push(remaining);
    lines
}

/// The byte offset at which to break `line`: after a space or comma, else after `=`, else at the
/// width limit.
fn break_offset(line: &str, cells: usize, min_offset: usize) -> Option<usize> {
    let mut after_word = None;
    let mut after_equals = None;
    let mut any = None;
    let mut used = 0;
    for (offset, grapheme) in line.grapheme_indices(true) {
        let end = offset + grapheme.len();
        used += width(grapheme);
        // A space at the end needs no cell.
        if used - usize::from(grapheme == " ") > cells {
            break;
        }
        if end > min_offset {
            any = Some(end);
            match grapheme {
                " " | "," => after_word = Some(end),
                "=" => after_equals = Some(end),
                _ => {}
            }
        }
    }
    after_word.or(after_equals).or(any)
}

/// Formats usage as `612 MB of 8 GB`, or only the size if the limit is unknown.
pub(crate) fn bytes_of(size: u64, limit: Option<u64>) -> String {
    let suffix = limit.map_or_else(String::new, |limit| format!(" of {}", bytes(limit)));
    format!("{}{suffix}", bytes(size))
}

/// Converts a cell count to ratatui's `u16`, saturating.
pub(crate) fn cells(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_cut_between_characters_and_never_too_wide() {
        for (text, cells, expected) in [
            ("icc-etcd-1", 10, "icc-etcd-1"),
            ("icc-etcd-1", 6, "icc-e…"),
            ("日本語", 4, "日…"),
            ("日本語", 5, "日本…"),
            ("e\u{301}tcd", 2, "e\u{301}…"),
            ("x", 0, ""),
        ] {
            assert_eq!(fit(text, cells), expected, "{text:?} in {cells}");
            assert_eq!(width(&pad_to_width(text, cells)), cells, "{text:?} in {cells}");
        }
    }

    #[test]
    fn the_end_of_a_path_is_kept() {
        for (text, cells, expected) in [
            ("~/icc-certs", 11, "~/icc-certs"),
            ("~/icc-certs", 8, "…c-certs"),
            ("/日本語", 4, "…語"),
            ("ab", 1, "…"),
            ("ab", 0, ""),
        ] {
            assert_eq!(fit_end(text, cells), expected, "{text:?} in {cells}");
        }
    }

    #[test]
    fn text_can_be_wrapped_at_any_width() {
        for cells in 0..20 {
            let lines = wrap("日本語 averyveryverylongword and short", cells, "  ", "    ");
            assert!(!lines.is_empty());
        }
    }

    #[test]
    fn code_is_broken_after_a_word_an_address_or_a_flag() {
        for (line, cells, expected) in [
            ("  apt-get install etcd", 22, vec!["  apt-get install etcd"]),
            ("  sudo systemctl status etcd", 18, vec!["  sudo systemctl", "    status etcd"]),
            ("  --key=/etc/etcd/key.pem", 20, vec!["  --key=", "    /etc/etcd/key.pe", "    m"]),
            ("a=1.1.1.1,2.2.2.2,3.3.3.3", 18, vec!["a=1.1.1.1,2.2.2.2,", "  3.3.3.3"]),
            ("日本語", 4, vec!["日本", "  語"]),
            ("apt-get install -y \\", 18, vec!["apt-get install", "  -y \\"]),
        ] {
            assert_eq!(wrap_code(line, cells), expected, "{line:?} in {cells}");
        }
        for cells in 0..20 {
            let all = wrap_code("  --etcd-servers=https://10.0.0.1:2379,日本語 x", cells).concat();
            assert_eq!(all.replace(' ', ""), "--etcd-servers=https://10.0.0.1:2379,日本語x");
        }
    }
}
