//! Explains TOML syntax errors whose cause the parser's message does not reveal.

use crate::cluster::character;

const CURLY_QUOTES: [char; 8] = ['“', '”', '„', '‘', '’', '‚', '«', '»'];

/// Returns the cause and the fix of an error in the 1-based line `number`.
pub(crate) fn explain(text: &str, number: usize) -> Option<String> {
    if text.starts_with("{\\rtf") || text.starts_with("PK\u{3}\u{4}") {
        return Some("this is a word processor's document; save it as plain text".to_owned());
    }
    let line = text.trim_start_matches('\u{feff}').lines().nth(number.checked_sub(1)?)?;
    let code = outside_strings(line);
    let message = if line.contains('\r') {
        "a line ends with a lone carriage return; save the file with LF or CRLF line endings"
    } else if code.contains(CURLY_QUOTES) {
        "found curly quotes; use straight quotes (\")"
    } else if let Some(ch) = code.chars().find(|c| !c.is_ascii() && !c.is_alphanumeric()) {
        return Some(format!("found {}; delete it or retype the line", character::describe(ch)));
    } else if code.trim() == "[members]" {
        "[members] has single brackets; use [[members]] for each member"
    } else if code.starts_with('>') {
        "the line is quoted as in an email; remove the '>' from each line"
    } else if code.starts_with("```") {
        "found a Markdown code fence; delete this line"
    } else if line.contains('"') && has_unknown_escape(line) {
        "a backslash starts an escape; write it twice, or use single quotes"
    } else {
        return None;
    };
    Some(message.to_owned())
}

/// Removes the comment and all complete strings, where any character is valid.
fn outside_strings(line: &str) -> String {
    let mut code = String::new();
    let mut chars = line.chars();
    while let Some(ch) = chars.next().filter(|ch| *ch != '#') {
        if matches!(ch, '"' | '\'')
            && let Some((_, rest)) = chars.as_str().split_once(ch)
        {
            chars = rest.chars();
        } else {
            code.push(ch);
        }
    }
    code
}

fn has_unknown_escape(line: &str) -> bool {
    let code = line.split('#').next().unwrap_or_default().replace("\\\\", "");
    code.split('\\').skip(1).any(|rest| !rest.starts_with(['b', 't', 'n', 'f', 'r', '"']))
}
