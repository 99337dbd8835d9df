//! Measures, truncates, pads and wraps text by terminal cells.
//!
//! Nothing here strips escape sequences: the SSH transport has already sanitized the text.

use unicode_segmentation::UnicodeSegmentation;
use unicode_width::UnicodeWidthStr;

pub(crate) use crate::event::words::capitalize;

pub(crate) fn width(text: &str) -> usize {
    text.width()
}

/// Truncates `text` to a width of `cells`, ending in `…` if it was too long.
pub(crate) fn fit(text: &str, cells: usize) -> String {
    if width(text) <= cells {
        return text.to_owned();
    }
    let mut truncated = String::new();
    let mut used = 0;
    for grapheme in text.graphemes(true) {
        used += width(grapheme);
        // Keep one cell for the `…`.
        if used + 1 > cells {
            break;
        }
        truncated.push_str(grapheme);
    }
    if cells > 0 {
        truncated.push('…');
    }
    truncated
}

/// Truncates `text` from the left to a width of `cells`, starting with `…` if it was too long.
pub(crate) fn fit_end(text: &str, cells: usize) -> String {
    if width(text) <= cells {
        return text.to_owned();
    }
    let mut from = text.len();
    let mut used = 1;
    for (offset, grapheme) in text.grapheme_indices(true).rev() {
        used += width(grapheme);
        if used > cells {
            break;
        }
        from = offset;
    }
    let end = text.get(from..).unwrap_or_default();
    if cells > 0 { format!("…{end}") } else { String::new() }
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

/// Wraps a line of code or log output to a width of `cells`. A hanging indent marks the
/// continuation lines.
pub(crate) fn wrap_code(line: &str, cells: usize) -> Vec<String> {
    let indent = line.len() - line.trim_start_matches(' ').len();
    let inset = " ".repeat((indent + 2).min(cells / 2));
    let mut lines = Vec::new();
    let mut remaining = line.to_owned();
    while width(&remaining) > cells {
        let min_offset = if lines.is_empty() { indent } else { inset.len() };
        let Some(offset) = break_offset(&remaining, cells, min_offset) else { break };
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
    let (mut after_word, mut after_equals, mut any, mut used) = (None, None, None, 0);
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

/// Formats a duration as `0:21` or `1:02:03`.
pub(crate) fn elapsed(ms: u64) -> String {
    let (s, m) = (ms / 1000 % 60, ms / 60_000);
    if m < 60 { format!("{m}:{s:02}") } else { format!("{}:{:02}:{s:02}", m / 60, m % 60) }
}

/// Formats a duration as `17 s`, `3 min 30 s` or `1 h 2 min`.
pub(crate) fn duration(ms: u64) -> String {
    match ms / 1000 {
        s @ ..60 => format!("{s} s"),
        s @ 60..3600 => format!("{} min {} s", s / 60, s % 60),
        s => format!("{} h {} min", s / 3600, s / 60 % 60),
    }
}

/// Formats a duration as `2.1 s`.
pub(crate) fn seconds(ms: u64) -> String {
    format!("{}.{} s", ms / 1000, ms % 1000 / 100)
}

/// Formats a duration as `3 ms` or `0.4 ms`.
pub(crate) fn millis(us: u64) -> String {
    let whole = us / 1000 + u64::from(us % 1000 >= 500);
    if us < 1000 { format!("0.{} ms", us / 100) } else { format!("{whole} ms") }
}

/// Bytes as etcd prints them: `20 kB`, `1.2 GB`.
pub(crate) fn bytes(bytes: u64) -> String {
    let units = [(1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    let Some((size, unit)) = units.into_iter().find(|(size, _)| bytes >= *size) else {
        return format!("{bytes} B");
    };
    let tenths = bytes / (size / 10);
    if tenths < 100 && !tenths.is_multiple_of(10) {
        format!("{}.{} {unit}", tenths / 10, tenths % 10)
    } else {
        format!("{} {unit}", bytes / size)
    }
}

/// Formats usage as `612 MB of 8 GB`, or only the size if the limit is unknown.
pub(crate) fn bytes_of(size: u64, limit: Option<u64>) -> String {
    let suffix = limit.map_or_else(String::new, |limit| format!(" of {}", bytes(limit)));
    format!("{}{suffix}", bytes(size))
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
        ] {
            assert_eq!(wrap_code(line, cells), expected, "{line:?} in {cells}");
        }
        for cells in 0..20 {
            let all = wrap_code("  --etcd-servers=https://10.0.0.1:2379,日本語 x", cells).concat();
            assert_eq!(all.replace(' ', ""), "--etcd-servers=https://10.0.0.1:2379,日本語x");
        }
    }

    #[test]
    fn amounts_are_easy_to_read() {
        assert_eq!(elapsed(21_400), "0:21");
        assert_eq!(elapsed(3_723_000), "1:02:03");
        let formatted = [17_900, 210_000, 3_723_000].map(duration);
        assert_eq!(formatted, ["17 s", "3 min 30 s", "1 h 2 min"]);
        assert_eq!(seconds(2_149), "2.1 s");
        assert_eq!((millis(3_400).as_str(), millis(400).as_str()), ("3 ms", "0.4 ms"));
        assert_eq!(millis(u64::MAX), "18446744073709552 ms");
        assert_eq!(bytes(u64::MAX), "18446744073 GB");
        assert_eq!((bytes(20_480).as_str(), bytes(1_200_000_000).as_str()), ("20 kB", "1.2 GB"));
    }
}
