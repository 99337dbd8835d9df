//! Minimal patterns for extracting names from log lines: literal text with `{captures}`.

/// Pairs of capture name and value.
pub(super) type Captures = Vec<(String, String)>;

/// Captures are truncated because log lines are untrusted.
const MAX_CAPTURE_CHARS: usize = 120;

/// Returns the captures if the pattern's literals occur in `text` in order. A trailing capture
/// extends to the end of the word.
pub(super) fn find(pattern: &str, text: &str) -> Option<Captures> {
    let mut captures = Captures::new();
    let mut pieces = pattern.split('{');
    let mut rest = text.split_once(pieces.next()?)?.1;
    for piece in pieces {
        let (name, literal) = piece.split_once('}')?;
        let (value, after) = if literal.is_empty() {
            let end = rest.find(|c: char| c.is_whitespace() || "\"',;)".contains(c));
            rest.split_at(end.unwrap_or(rest.len()))
        } else {
            rest.split_once(literal)?
        };
        captures.push((name.to_owned(), value.chars().take(MAX_CAPTURE_CHARS).collect()));
        rest = after;
    }
    Some(captures)
}

/// Substitutes `captures` into `text`. A missing capture becomes "…".
pub(super) fn fill(text: &str, captures: &[(String, String)]) -> String {
    let mut pieces = text.split('{');
    let mut filled = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (name, literal) = piece.split_once('}').unwrap_or((piece, ""));
        let value = captures.iter().find(|(key, _)| key == name).map(|(_, value)| value);
        filled.push_str(value.map_or("…", String::as_str));
        filled.push_str(literal);
    }
    filled
}

/// The names of the captures in `text`.
pub(super) fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split('{').skip(1).filter_map(|piece| Some(piece.split_once('}')?.0))
}

/// Whether `captures` has a value for every capture in `text`.
pub(super) fn can_fill(text: &str, captures: &[(String, String)]) -> bool {
    names(text).all(|name| captures.iter().any(|(key, _)| key == name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn captures_end_at_the_next_literal_or_word() {
        let cases = [
            ("a {x} c", "say a b c", Some("b")),
            ("open {x}: denied", "open /etc/k: denied", Some("/etc/k")),
            ("not {x}", "valid, not 10.0.0.1\", more", Some("10.0.0.1")),
            ("a {x} c", "a b", None),
        ];
        for (pattern, text, want) in cases {
            let found = find(pattern, text).and_then(|c| c.first().map(|(_, v)| v.clone()));
            assert_eq!(found.as_deref(), want, "{pattern}");
        }
        assert_eq!(fill("{a} and {b}", &[("a".to_owned(), "1".to_owned())]), "1 and …");
    }
}
