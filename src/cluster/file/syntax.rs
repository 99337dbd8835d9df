//! Explains TOML syntax errors whose cause the parser's message does not reveal.

use crate::cluster::character;

const CURLY_QUOTES: [char; 8] = ['“', '”', '„', '‘', '’', '‚', '«', '»'];

/// Returns the cause and the fix of an error in the 1-based line `number`.
pub(crate) fn explain(text: &str, number: usize) -> Option<String> {
    let line = text.lines().nth(number.checked_sub(1)?)?;
    let code = outside_strings(line);
    let message = if line.contains('\r') {
        "a line ends with a lone carriage return; save the file with LF or CRLF line endings"
    } else if code.contains(CURLY_QUOTES) {
        "found curly quotes; use straight quotes (\")"
    } else if let Some(ch) = code.chars().find(|c| !c.is_ascii() && !c.is_alphanumeric()) {
        return Some(format!("found {}; delete it or retype the line", character::describe(ch)));
    } else if code.trim() == "[members]" {
        "[members] has single brackets; use [[members]] for each member"
    } else if code.trim() == "[step]" {
        "[step] has single brackets; write [[step]] for each step"
    } else if ["yes", "no", "on", "off", "True", "False"].contains(&value(&code)) {
        "write true or false, or put a text in quotes"
    } else if code.starts_with('>') {
        "the line is quoted as in an email; remove the '>' from each line"
    } else if code.starts_with("```") {
        "found a Markdown code fence; delete this line"
    } else if line.contains('"') && has_unknown_escape(line) {
        "a backslash starts an escape; write it twice, or use single quotes"
    } else if has_inner_quotes(value(line)) {
        "a quote inside the text ends it; use ''' around a text with quotes"
    } else {
        return None;
    };
    Some(message.to_owned())
}

/// What follows the first `=`.
fn value(line: &str) -> &str {
    line.split_once('=').map_or("", |(_, value)| value.trim())
}

fn has_inner_quotes(value: &str) -> bool {
    ['"', '\''].into_iter().any(|quote| {
        let inner = value.strip_prefix(quote).and_then(|rest| rest.strip_suffix(quote));
        inner.is_some_and(|inner| {
            !inner.starts_with(quote) && inner.replace("\\\"", "").contains(quote)
        })
    })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_teachers_slips_get_their_correction() {
        for (line, advice) in [
            (r#"command = "etcdctl put a "b c"" "#, "use ''' around"),
            ("questions = yes", "write true or false"),
            ("[step]", "write [[step]]"),
        ] {
            assert!(explain(line, 1).is_some_and(|message| message.contains(advice)), "{line}");
        }
    }
}
