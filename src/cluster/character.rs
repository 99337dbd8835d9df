//! Names for characters that are invisible, or easily mistaken for ASCII.

/// Returns a noun phrase without an article.
pub(crate) fn name(ch: char) -> String {
    let kind = match ch {
        ' ' => return "space".to_owned(),
        '\t' => return "tab".to_owned(),
        '\r' => "carriage return",
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "non-breaking space",
        '\u{ad}' => "soft hyphen",
        '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => "zero-width character",
        '\u{2010}'..='\u{2015}' | '\u{2212}' => "typographic dash",
        _ if ch.is_control() => "control character",
        _ if ch.is_whitespace() => "typographic space",
        _ => return format!("character {ch:?}"),
    };
    format!("{kind} (U+{:04X})", u32::from(ch))
}

/// Quotes `ch`, or names it if quoting would not show the problem.
pub(super) fn describe(ch: char) -> String {
    if ch.is_ascii() || ch.is_alphanumeric() {
        format!("{ch:?}")
    } else {
        format!("a {}", name(ch))
    }
}
