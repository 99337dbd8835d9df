//! Decodes text files in the encodings that editors and shells save them in.

/// Windows-1252 from 0x80 to 0x9F. All its other bytes equal their Unicode code points.
const WINDOWS_1252: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";

/// Decodes UTF-8 or UTF-16, and drops the byte order mark. Bytes that are invalid in UTF-8 are read
/// as Windows-1252. The result is not sanitized.
pub(crate) fn decode(bytes: &[u8]) -> String {
    // Allocate once: growing the buffer would leave part of a key in freed memory.
    let non_ascii = bytes.iter().filter(|byte| !byte.is_ascii()).count();
    let mut text = String::with_capacity(bytes.len() * 3 / 2 + non_ascii * 2);
    if let Some(read_unit) = utf16_byte_order(bytes) {
        let units = bytes.as_chunks().0.iter().copied().map(read_unit);
        text.extend(char::decode_utf16(units).map(|ch| ch.unwrap_or(char::REPLACEMENT_CHARACTER)));
    } else {
        for chunk in bytes.utf8_chunks() {
            text.push_str(chunk.valid());
            text.extend(chunk.invalid().iter().map(|&byte| match byte {
                0x80..=0x9f => {
                    WINDOWS_1252.chars().nth(usize::from(byte - 0x80)).unwrap_or_default()
                }
                _ => char::from(byte),
            }));
        }
    }
    if text.starts_with('\u{feff}') {
        text.remove(0);
    }
    text
}

pub(crate) fn is_utf16(bytes: &[u8]) -> bool {
    utf16_byte_order(bytes).is_some()
}

/// Without a byte order mark, the zero bytes of the first two characters show the order.
fn utf16_byte_order(bytes: &[u8]) -> Option<fn([u8; 2]) -> u16> {
    match bytes {
        [0xff, 0xfe, ..] | [1..=0xff, 0, 1..=0xff, 0, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=0xff, 0, 1..=0xff, ..] => Some(u16::from_be_bytes),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_gives_the_same_text() {
        let text = "Jörg “€” Ÿ";
        assert_eq!(decode(b"J\xf6rg \x93\x80\x94 \x9f"), text);
        for saved in [text.to_owned(), format!("\u{feff}{text}")] {
            assert_eq!(decode(saved.as_bytes()), text);
            for order in [u16::to_le_bytes, u16::to_be_bytes] {
                assert_eq!(decode(&saved.encode_utf16().flat_map(order).collect::<Vec<_>>()), text);
            }
        }
    }
}
