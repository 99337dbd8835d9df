//! Breaks a long command line into rows that a shell reads as the same words: first between commands,
//! then between flags, and inside a word only if that is wider than a row.

use unicode_width::UnicodeWidthStr;

const CONTINUATION_INDENT: &str = "  ";
/// The room that a row keeps for ` \` or ` &&`.
const END_COLUMNS: usize = 3;

/// Each row begins with `indent`, except for the rest of a split word: spaces would end that word.
pub fn wrap(line: &str, indent: &str, width: usize) -> Vec<String> {
    if indent.width() + line.width() <= width {
        return vec![format!("{indent}{line}")];
    }

    let mut rows = Vec::new();
    let ends_command = |word: &&str| matches!(*word, "&&" | "||" | ";");
    for command in words(line).split_inclusive(ends_command) {
        let (command, end) = match command {
            [command @ .., ";"] => (command, String::new()),
            [command @ .., operator] if ends_command(operator) => (command, format!(" {operator}")),
            _ => (command, String::new()),
        };
        let whole = format!("{indent}{}{end}", command.join(" "));
        if whole.width() <= width {
            rows.push(whole);
        } else {
            let last = wrap_words(command, indent, width.saturating_sub(END_COLUMNS), &mut rows);
            rows.push(last + &end);
        }
    }
    rows
}

/// Adds the full rows to `rows`, and returns the last one.
fn wrap_words(words: &[&str], indent: &str, width: usize, rows: &mut Vec<String>) -> String {
    let hanging = format!("{indent}{CONTINUATION_INDENT}");
    let is_flag_with_value = |flag: &&str, value: &&str| {
        let fits = hanging.width() + flag.width() + value.width() < width;
        flag.starts_with('-') && !flag.contains('=') && !value.starts_with('-') && fits
    };

    let mut row = indent.to_owned();
    for (index, piece) in words.chunk_by(is_flag_with_value).enumerate() {
        let piece = piece.join(" ");
        if index > 0 && row.width() + piece.width() >= width {
            rows.push(std::mem::replace(&mut row, hanging.clone()) + " \\");
        } else if index > 0 {
            row.push(' ');
        }
        add_word(&piece, width, &mut row, rows);
    }
    row
}

/// Splits the word where it has to, after a comma or a space if there is one.
fn add_word(word: &str, width: usize, row: &mut String, rows: &mut Vec<String>) {
    let mut quoting = Quoting::default();
    for (index, part) in word.split_inclusive([',', ' ']).enumerate() {
        let mut moves_down = index > 0 && row.width() + part.width() > width;
        for character in part.chars() {
            if (moves_down || row.width() >= width) && !quoting.is_escaped {
                // Between single quotes, a backslash continues nothing.
                let quote = if quoting.open.last() == Some(&'\'') { "'" } else { "" };
                rows.push(format!("{}{quote}\\", std::mem::replace(row, quote.to_owned())));
                moves_down = false;
            }
            quoting.read(character);
            row.push(character);
        }
    }
}

/// The words as they are written. A `;` at the end of one becomes a word of its own.
fn words(line: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut quoting = Quoting::default();
    let mut start = 0;
    for (at, character) in line.char_indices() {
        let is_plain = quoting.open.is_empty() && !quoting.is_escaped;
        let is_separator = line[at..].starts_with("; ") && quoting.last != ';';
        if is_plain && (character == ' ' || is_separator) {
            words.extend([&line[start..at], line[at..=at].trim()]);
            start = at + 1;
        }
        quoting.read(character);
    }
    words.push(&line[start..]);
    words.retain(|word| !word.is_empty());
    words
}

/// What the next character is inside of.
#[derive(Default)]
struct Quoting {
    /// Quotes, and `(` for a command substitution. The innermost is last.
    open: Vec<char>,
    is_escaped: bool,
    last: char,
}

impl Quoting {
    fn read(&mut self, character: char) {
        if std::mem::take(&mut self.is_escaped) {
            return;
        }
        match (self.open.last(), character) {
            (Some('\''), '\'') | (Some('"'), '"') | (Some('('), ')') => drop(self.open.pop()),
            (Some('\''), _) | (Some('"'), '\'') => {}
            (_, '\\') => self.is_escaped = true,
            (_, '\'' | '"') => self.open.push(character),
            (_, '(') if self.last == '$' => self.open.push(character),
            _ => {}
        }
        self.last = character;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_breaks_between_commands_then_between_flags_and_last_inside_a_word() {
        for (line, rows) in [
            ("cd /srv; ls", &[" cd /srv; ls"][..]),
            (
                "chgrp etcd key; chmod 640 key && ls",
                &[" chgrp etcd key", " chmod 640 key &&", " ls"],
            ),
            ("ctl defrag --timeout 120s", &[" ctl defrag \\", "   --timeout 120s"]),
            ("a 'one=1.1.1.1,two=2.2.2.2'", &[" a \\", "   'one=1.1.1.1,'\\", "'two=2.2.2.2'"]),
        ] {
            assert_eq!(wrap(line, " ", 24), rows);
        }
    }
}
