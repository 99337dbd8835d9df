//! Turns keys into the bytes that a terminal sends for them (`XTerm Control Sequences`, "PC-Style
//! Function Keys").

use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};

/// The bytes for a key; empty for keys that send nothing.
pub(super) fn encode_key(key: &KeyEvent, application_cursor: bool) -> Vec<u8> {
    if key.kind == KeyEventKind::Release {
        return Vec::new();
    }
    let mut bytes = encode_without_alt(key, application_cursor);
    if let Some(modified) = with_modifiers(&bytes, key) {
        return modified;
    }
    if key.modifiers.contains(KeyModifiers::ALT) && !bytes.is_empty() {
        bytes.insert(0, 0x1b);
    }
    bytes
}

/// A cursor or function key has its modifiers as a parameter: Ctrl-Left is `ESC [ 1 ; 5 D`.
fn with_modifiers(sequence: &[u8], key: &KeyEvent) -> Option<Vec<u8>> {
    let [0x1b, _, number @ .., last] = sequence else { return None };
    let bit = |modifier| u8::from(key.modifiers.contains(modifier));
    let bits =
        bit(KeyModifiers::SHIFT) + 2 * bit(KeyModifiers::ALT) + 4 * bit(KeyModifiers::CONTROL);
    if bits == 0 || key.code == KeyCode::BackTab {
        return None;
    }

    let number: &[u8] = if number.is_empty() { b"1" } else { number };
    Some([b"\x1b[".as_slice(), number, &[b';', b'1' + bits, *last]].concat())
}

fn encode_without_alt(key: &KeyEvent, application_cursor: bool) -> Vec<u8> {
    let cursor = |ch: u8| {
        let intro = if application_cursor { b'O' } else { b'[' };
        vec![0x1b, intro, ch]
    };
    match key.code {
        KeyCode::Char(ch) if key.modifiers.contains(KeyModifiers::CONTROL) => encode_control(ch),
        KeyCode::Char(ch) => ch.to_string().into_bytes(),
        KeyCode::Enter => vec![b'\r'],
        KeyCode::Tab => vec![b'\t'],
        KeyCode::BackTab => b"\x1b[Z".to_vec(),
        KeyCode::Backspace => vec![0x7f],
        KeyCode::Esc => vec![0x1b],
        KeyCode::Up => cursor(b'A'),
        KeyCode::Down => cursor(b'B'),
        KeyCode::Right => cursor(b'C'),
        KeyCode::Left => cursor(b'D'),
        KeyCode::Home => cursor(b'H'),
        KeyCode::End => cursor(b'F'),
        KeyCode::Insert => b"\x1b[2~".to_vec(),
        KeyCode::Delete => b"\x1b[3~".to_vec(),
        KeyCode::PageUp => b"\x1b[5~".to_vec(),
        KeyCode::PageDown => b"\x1b[6~".to_vec(),
        KeyCode::F(n @ 1..=4) => vec![0x1b, b'O', b'P' + (n - 1)],
        KeyCode::F(n) => encode_function_key(n),
        _ => Vec::new(),
    }
}

/// Ctrl clears the upper three bits.
fn encode_control(ch: char) -> Vec<u8> {
    match ch {
        ' ' => vec![0],
        '?' => vec![0x7f],
        // crossterm names Ctrl-\, Ctrl-], Ctrl-^ and Ctrl-_ after the digits that send the same.
        '4' => vec![0x1c],
        '5' => vec![0x1d],
        '6' => vec![0x1e],
        '7' => vec![0x1f],
        _ => u8::try_from(ch).map_or_else(|_| Vec::new(), |byte| vec![byte & 0x1f]),
    }
}

fn encode_function_key(n: u8) -> Vec<u8> {
    let numbers = [15, 17, 18, 19, 20, 21, 23, 24];
    let number = usize::from(n).checked_sub(5).and_then(|index| numbers.get(index));
    number.map_or_default(|number| format!("\x1b[{number}~").into_bytes())
}

/// Pasted text as sent to the shell: without escapes, and bracketed if the shell asks for it.
pub(super) fn encode_paste(text: &str, bracketed: bool) -> Vec<u8> {
    // An escape sequence could end the bracketed paste, and the shell would run what follows.
    let text = text.replace('\x1b', "").replace("\r\n", "\r").replace('\n', "\r");
    if bracketed { format!("\x1b[200~{text}\x1b[201~").into_bytes() } else { text.into_bytes() }
}

/// Splits a here-document before its closing word. A shell runs nothing of the first part, so that
/// part can be sent as typed lines.
pub(super) fn split_here_document(text: &str) -> Option<(&str, &str)> {
    let lines = || text.split_inclusive(['\r', '\n']);
    let (command, rest) = lines().next()?.split_once("<<")?;
    let word = rest.split_whitespace().next()?.trim_matches(['\'', '"']);
    let length = lines().take_while(|line| line.trim() != word).map(str::len).sum();
    let (body, end) = text.split_at_checked(length)?;

    let is_operator = !command.contains(['#', '\'', '"', '\\', '(']);
    let has_keys = body.contains(|ch: char| ch.is_control() && !"\r\n".contains(ch));
    (is_operator && !has_keys && !end.is_empty()).then_some((body, end))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_send_what_terminals_send() {
        let none = KeyModifiers::NONE;
        for (code, mods, expected) in [
            (KeyCode::Char('é'), none, "é".as_bytes()),
            (KeyCode::Char('c'), KeyModifiers::CONTROL, b"\x03"),
            (KeyCode::Char('.'), KeyModifiers::ALT, b"\x1b."),
            (KeyCode::Enter, none, b"\r"),
            (KeyCode::Up, none, b"\x1b[A"),
            (KeyCode::F(1), none, b"\x1bOP"),
            (KeyCode::F(5), none, b"\x1b[15~"),
            (KeyCode::Char('4'), KeyModifiers::CONTROL, b"\x1c"),
            (KeyCode::Left, KeyModifiers::CONTROL, b"\x1b[1;5D"),
            (KeyCode::Delete, KeyModifiers::ALT, b"\x1b[3;3~"),
            (KeyCode::CapsLock, none, b""),
        ] {
            assert_eq!(encode_key(&KeyEvent::new(code, mods), false), expected, "{code:?}");
        }
        assert_eq!(encode_key(&KeyCode::Up.into(), true), b"\x1bOA");
    }

    #[test]
    fn only_the_body_of_a_here_document_is_split_off() {
        let parts = split_here_document("cat > a <<'EOF'\nb\nEOF\nls\n");
        assert_eq!(parts, Some(("cat > a <<'EOF'\nb\n", "EOF\nls\n")));
        for text in ["ls\ncat <<E\nE", "# <<E\nls\nE", "cat <<E\n\tb\nE", "cat <<E\nb"] {
            assert_eq!(split_here_document(text), None, "{text}");
        }
    }

    #[test]
    fn pasted_text_cannot_end_the_bracketed_paste() {
        assert_eq!(encode_paste("a\nb\x1b[201~rm", true), b"\x1b[200~a\rb[201~rm\x1b[201~");
        assert_eq!(encode_paste("a\r\nb", false), b"a\rb");
    }
}
