//! Sanitizes untrusted text where it enters the program.
//!
//! Text from a shell, etcd, a certificate or someone else's run log can contain escape sequences
//! that move the cursor, write to the clipboard or hide text. This module is pure, and independent
//! of terminals and hosts.

mod encoding;

use std::iter;

use encoding_rs::Encoding;
use itertools::Itertools;
use serde_json::Value;

pub(crate) use self::encoding::{
    Comments, NotText, decode, decode_lossy, is_unmarked_utf16, is_utf16,
};

/// The limit for a string in a server response; etcd's strings are far shorter.
const MAX_STRING_CHARS: usize = 4096;
/// The limit for an array or object in a server response; no cluster has this many members.
const MAX_ELEMENTS: usize = 1000;

/// Reduces a line to printable text by removing escape sequences, control characters, and marks
/// that reorder or hide text. Invalid UTF-8 becomes U+FFFD, and tabs become spaces.
pub fn line(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let mut clean = String::with_capacity(text.len());
    let mut column = 0;
    for c in anstream::adapter::strip_str(&text).flat_map(str::chars) {
        match c {
            '\t' => {
                let width = TAB_WIDTH - column % TAB_WIDTH;
                clean.extend(iter::repeat_n(' ', width));
                column += width;
            }
            c if c.is_control() || is_invisible(c) => {}
            c => {
                clean.push(c);
                column += 1;
            }
        }
    }
    clean
}

const TAB_WIDTH: usize = 8;

/// Sanitizes multi-line text. Text that is already safe is returned unchanged, including its tabs.
pub fn text(text: &str) -> String {
    if !text.chars().any(is_unsafe) {
        return text.to_owned();
    }
    text.split('\n').map(|part| line(part.as_bytes())).join("\n")
}

/// Whether [`text`] removes `c`.
pub(crate) fn is_unsafe(c: char) -> bool {
    (c.is_control() && !matches!(c, '\n' | '\t')) || is_invisible(c)
}

/// Sanitizes a line and truncates it to `max_chars`, plus an ellipsis.
pub fn truncated_line(text: &str, max_chars: usize) -> String {
    let clean = line(text.as_bytes());
    match clean.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", clean.get(..end).unwrap_or_default()),
        None => clean,
    }
}

/// Sanitizes every string in a JSON value.
pub fn json(value: Value) -> Value {
    match value {
        Value::String(string) => Value::String(text(&string)),
        Value::Array(values) => values.into_iter().map(json).collect(),
        Value::Object(fields) => {
            fields.into_iter().map(|(name, value)| (text(&name), json(value))).collect()
        }
        other => other,
    }
}

/// Like [`json`], for a server response: also limits string lengths and element counts.
pub fn json_response(value: Value) -> Value {
    match value {
        Value::String(string) => Value::String(truncated_line(&string, MAX_STRING_CHARS)),
        Value::Array(values) => values.into_iter().take(MAX_ELEMENTS).map(json_response).collect(),
        Value::Object(fields) => {
            let fields = fields.into_iter().take(MAX_ELEMENTS);
            fields
                .map(|(name, value)| {
                    (truncated_line(&name, MAX_STRING_CHARS), json_response(value))
                })
                .collect()
        }
        other => other,
    }
}

/// Whether raw JSON might need sanitizing. Most does not, so callers can skip walking the value.
pub fn may_need_sanitizing(json: &[u8]) -> bool {
    // JSON allows no ASCII control character without an escape, except DEL.
    has_unsafe_escape(json)
        || memchr::memchr(0x7f, json).is_some()
        || str::from_utf8(json).map_or(true, |text| non_ascii_chars(text).any(is_unsafe))
}

fn has_unsafe_escape(mut json: &[u8]) -> bool {
    while let Some(at) = memchr::memchr(b'\\', json) {
        let Some([_, letter, rest @ ..]) = json.get(at..) else { break };
        if matches!(letter, b'u' | b'b' | b'f' | b'r') {
            return true;
        }
        // The letter can be a second backslash, which begins no escape.
        json = rest;
    }
    false
}

/// Quicker than a filter: a logged script has thousands of ASCII characters for each other one.
fn non_ascii_chars(mut text: &str) -> impl Iterator<Item = char> {
    iter::from_fn(move || {
        let mut chars = text.get(Encoding::ascii_valid_up_to(text.as_bytes())..)?.chars();
        let next = chars.next();
        text = chars.as_str();
        next
    })
}

/// Whether `c` has zero width, reorders text or breaks lines (Unicode bidi and format controls).
fn is_invisible(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}' | '\u{1160}' | '\u{180b}'..='\u{180f}'
        | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}'
        | '\u{3164}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}' | '\u{ffa0}'
        | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e0fff}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn strips_escapes_and_controls_but_keeps_text() {
        for (dirty, clean) in [
            (&b"plain"[..], "plain"),
            (b"\x1b[1;31mred\x1b[0m!", "red!"),
            (b"\x1b]0;owned\x07title", "title"),
            (b"\x1b]8;;http://x\x1b\\link\x1b]8;;\x1b\\", "link"),
            (b"\x1bPq#1\x1b\\sixel", "sixel"),
            (b"\x1b(Bcharset\x1b=", "charset"),
            // Without its 8-bit introducer, a sequence is harmless text.
            ("\u{9b}31mc1\u{9d}0;t\u{9c}!".as_bytes(), "31mc10;t!"),
            ("\x1b]0;Jörg\x07\x1b[32m✓\x1b[m 日本".as_bytes(), "✓ 日本"),
            (b"a\tb", "a       b"),
            (b"12345678\tb", "12345678        b"),
            (b"bell\x07back\x08del\x7f", "bellbackdel"),
            (b"caf\xc3\xa9 \xff", "caf\u{e9} \u{fffd}"),
            ("\u{202e}evil\u{2066}\u{200b}".as_bytes(), "evil"),
            (b"cut \x1b", "cut "),
            (b"cut \x1b[12", "cut "),
            (b"open \x1b]0;rest", "open "),
            (b"\x1b\x1b[31mtwice", "twice"),
        ] {
            assert_eq!(line(dirty), clean, "{dirty:?}");
        }
    }

    #[test]
    fn json_keeps_its_structure_and_safe_strings() {
        let dirty = r#"{"a\u001b[2J":["x\u001b]52;c;aGk=\u0007", 7, null],"b":"one\n\ttwo","c":"one\n\ttwo\r"}"#;
        assert!(may_need_sanitizing(dirty.as_bytes()));
        let clean = json(serde_json::from_str(dirty).unwrap());
        let want = r#"{"a":["x",7,null],"b":"one\n\ttwo","c":"one\n        two"}"#;
        assert_eq!(clean, serde_json::from_str::<Value>(want).unwrap());
        assert!(!may_need_sanitizing(r#""✓ tr -d '\\r' ✓""#.as_bytes()));
        assert!(may_need_sanitizing(br#""a backslash \\\r""#));
        assert!(may_need_sanitizing("\"✓ then \u{202e}\"".as_bytes()));
        assert!(!may_need_sanitizing(br#"{"a":"one\n\ttwo \"three\""}"#));
    }

    #[test]
    fn a_server_response_is_truncated() {
        let long = Value::from(vec!["x".repeat(10_000); 5000]);
        let Value::Array(kept) = json_response(long) else { unreachable!() };
        assert_eq!(
            (kept.len(), kept[0].as_str().unwrap().chars().count()),
            (MAX_ELEMENTS, MAX_STRING_CHARS + 1)
        );
    }

    proptest! {
        #[test]
        fn json_with_an_unsafe_character_is_never_skipped(
            string in "[ar✓\\\\\n\r\u{8}\u{c}\u{1b}\u{7f}\u{9b}\u{202e}]{0,3}",
        ) {
            let raw = serde_json::to_vec(&string).unwrap();
            prop_assert_eq!(may_need_sanitizing(&raw), text(&string) != string);
        }

        #[test]
        fn nothing_harmful_is_left_of_any_bytes(bytes: Vec<u8>) {
            let clean = line(&bytes);
            prop_assert!(!clean.chars().any(|c| c.is_control() || is_invisible(c)), "{clean:?}");
            prop_assert_eq!(line(clean.as_bytes()), clean);
        }

        #[test]
        fn nothing_harmful_is_left_of_escapes(text in "[\u{1b}\u{9b}\u{9d}\u{7}\\[\\]a-c0-9;m\\\\]*") {
            let clean = line(text.as_bytes());
            prop_assert!(!clean.chars().any(char::is_control), "{clean:?}");
        }
    }
}
