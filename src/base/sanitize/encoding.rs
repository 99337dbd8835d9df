//! Turns the bytes of a user's file into text. The file is UTF-8, unless a byte order mark says
//! UTF-16. No other encoding is guessed, because a wrong guess would change a value unnoticed.

use std::char::REPLACEMENT_CHARACTER;

use encoding_rs::{Encoding, UTF_8};
use toml_parser::lexer::TokenKind;

/// The comments of a file's format. Only they can have bytes that are not UTF-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Comments {
    None,
    Toml,
    Shell,
}

/// Why a file cannot be read as text. A message follows the file's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NotText {
    #[error("this is a word processor's document; save it as plain text")]
    Document,
    #[error("it is not UTF-8 in line {line}; save it as UTF-8")]
    NotUtf8 { line: usize },
    #[error("it is not UTF-8 in line 1, but UTF-16 without a byte order mark; save it as UTF-8")]
    UnmarkedUtf16,
}

/// Drops the byte order mark. An invalid byte in a comment becomes U+FFFD. The result is not
/// sanitized.
pub(crate) fn decode(bytes: &[u8], comments: Comments) -> Result<String, NotText> {
    if bytes.starts_with(b"{\\rtf") || bytes.starts_with(b"PK\x03\x04") {
        return Err(NotText::Document);
    }
    if is_unmarked_utf16(bytes) {
        return Err(NotText::UnmarkedUtf16);
    }
    // The mark of UTF-32 begins like that of UTF-16.
    if bytes.starts_with(b"\xff\xfe\0\0") {
        return Err(NotText::NotUtf8 { line: 1 });
    }

    let (text, is_damaged) = decode_lossy(bytes);
    let line = match comments {
        _ if !is_damaged => None,
        Comments::None => text.find(REPLACEMENT_CHARACTER).map(|at| line_at(&text, at)),
        Comments::Toml => damage_in_toml(&text).map(|at| line_at(&text, at)),
        Comments::Shell => damaged_line_in_shell(&text),
    };
    line.map_or(Ok(text), |line| Err(NotText::NotUtf8 { line }))
}

/// For a file in which only ASCII matters. Also returns whether an invalid byte became U+FFFD.
pub(crate) fn decode_lossy(bytes: &[u8]) -> (String, bool) {
    let mut decoder = UTF_8.new_decoder();
    // Allocate once: growing the buffer would leave part of a key in freed memory.
    let mut text = String::with_capacity(decoder.max_utf8_buffer_length(bytes.len()).unwrap_or(0));
    let (_, _, is_damaged) = decoder.decode_to_string(bytes, &mut text, true);
    (text, is_damaged)
}

pub(crate) fn is_utf16(bytes: &[u8]) -> bool {
    Encoding::for_bom(bytes).is_some_and(|(encoding, _)| encoding != UTF_8)
        || is_unmarked_utf16(bytes)
}

/// The first two characters each have one zero byte. Such a file can even be valid UTF-8.
pub(crate) fn is_unmarked_utf16(bytes: &[u8]) -> bool {
    matches!(bytes, [1..=0xff, 0, 1..=0xff, 0, ..] | [0, 1..=0xff, 0, 1..=0xff, ..])
}

fn line_at(text: &str, offset: usize) -> usize {
    text[..offset].split('\n').count()
}

/// The offset of the first U+FFFD outside the comments.
fn damage_in_toml(text: &str) -> Option<usize> {
    let code =
        toml_parser::Source::new(text).lex().filter(|token| token.kind() != TokenKind::Comment);
    code.map(|token| token.span()).find_map(|span| {
        Some(span.start() + text.get(span.start()..span.end())?.find(REPLACEMENT_CHARACTER)?)
    })
}

/// The number of the first line with U+FFFD outside the comments. Between quotes and in a
/// here-document, a `#` begins no comment.
fn damaged_line_in_shell(text: &str) -> Option<usize> {
    let mut is_quoted = false;
    let mut here_document_end = None;
    let index = text.lines().position(|line| {
        if let Some(end) = &here_document_end {
            if line.trim() == end {
                here_document_end = None;
            }
            return line.contains(REPLACEMENT_CHARACTER);
        }

        let words = shlex::split(line.trim_end_matches('\\'));
        is_quoted ^= words.is_none();
        let code =
            words.filter(|_| !is_quoted).map_or_else(|| line.to_owned(), |words| words.join(" "));
        let after = code.split_once("<<").map(|(_, after)| after.trim_start_matches('-'));
        here_document_end = after.and_then(|after| shlex::Shlex::new(after).next());
        code.contains(REPLACEMENT_CHARACTER)
    });
    Some(index? + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "a = 'Jörg “€” 李 \u{fffd}'\r\n";

    fn utf16(text: &str) -> [Vec<u8>; 2] {
        [u16::to_le_bytes, u16::to_be_bytes]
            .map(|order| text.encode_utf16().flat_map(order).collect())
    }

    /// The line that is refused in the Windows-1252 form of `text`.
    fn refused_line(text: &str, comments: Comments) -> Option<usize> {
        match decode(&encoding_rs::WINDOWS_1252.encode(text).0, comments) {
            Ok(_) => None,
            Err(NotText::NotUtf8 { line }) => Some(line),
            Err(other) => panic!("{other}"),
        }
    }

    #[test]
    fn utf8_and_every_byte_order_mark_give_the_same_text() {
        let marked = format!("\u{feff}{TEXT}");
        for bytes in utf16(&marked).into_iter().chain([marked.clone().into(), TEXT.into()]) {
            assert_eq!(decode(&bytes, Comments::None).as_deref(), Ok(TEXT));
        }
    }

    #[test]
    fn utf16_is_refused_without_its_mark_or_with_half_a_character() {
        for bytes in utf16(TEXT).into_iter().chain(utf16("# only ASCII")) {
            assert_eq!(decode(&bytes, Comments::Toml), Err(NotText::UnmarkedUtf16));
        }
        assert_eq!(decode(b"\xff\xfe\n\0a", Comments::None), Err(NotText::NotUtf8 { line: 2 }));
    }

    #[test]
    fn utf32_and_documents_are_refused() {
        for bytes in [b"\xff\xfe\0\0a\0\0\0", b"\0\0\xfe\xff\0\0\0a"] {
            assert_eq!(decode(bytes, Comments::Toml), Err(NotText::NotUtf8 { line: 1 }));
        }
        for bytes in [&b"{\\rtf1"[..], b"PK\x03\x04\xff"] {
            assert_eq!(decode(bytes, Comments::Toml), Err(NotText::Document));
        }
    }

    #[test]
    fn in_toml_only_a_comment_can_have_another_encoding() {
        for (text, expected) in [
            ("# Jörg\r\na = 'x' # it's Jörg\r\nb = [ # ü\r\n]", None),
            ("# Jörg\na = 'Jörg'", Some(2)),
            ("a = \"# Jörg\"", Some(1)),
            ("a = '''\ntext\n# Jörg\n'''", Some(3)),
            ("\n\nJörg = 1", Some(3)),
            ("a = “x”", Some(1)),
        ] {
            assert_eq!(refused_line(text, Comments::Toml), expected, "{text}");
        }
        assert_eq!(refused_line("a\n# Jörg", Comments::None), Some(2));
    }

    #[test]
    fn in_a_script_only_a_comment_can_have_another_encoding() {
        for (text, expected) in [
            ("# Jörg's\r\ncp a \\\r\n  b # Jörg\r\n", None),
            ("cat <<-'END' >f\nit's\n\tEND\n# Jörg", None),
            ("echo 'a\nb'\n# Jörg", None),
            ("# Jörg\necho Jörg", Some(2)),
            ("echo ' # Jörg'", Some(1)),
            ("echo a#ö", Some(1)),
            ("echo 'a\n# Jörg\n'", Some(2)),
            ("cat << END\n# Jörg\nEND", Some(2)),
        ] {
            assert_eq!(refused_line(text, Comments::Shell), expected, "{text}");
        }
    }
}
