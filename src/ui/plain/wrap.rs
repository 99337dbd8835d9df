//! Breaks long lines for a terminal, but never inside a command, which the user may copy.

use textwrap::core::display_width;

/// Longer lines are hard to read, however wide the window is.
const MAX_COLUMNS: usize = 120;
/// Where the text of a finding's row begins, after a label such as `cause`.
const ROW_INDENT: usize = 14;

/// A `width` of `usize::MAX` stands for a pipe or a file, where each message stays one line for `grep`.
pub(crate) fn wrap(text: &str, width: usize) -> String {
    if width == usize::MAX {
        return text.to_owned();
    }
    let lines: Vec<_> =
        text.split('\n').map(|line| wrap_line(line, width.min(MAX_COLUMNS))).collect();
    lines.join("\n")
}

fn wrap_line(line: &str, width: usize) -> String {
    let is_table = line.starts_with(['|', '+']);
    if is_table || display_width(line) <= width {
        return line.to_owned();
    }

    let indent = if line.starts_with("    ") { ROW_INDENT } else { 2 };
    let mut rows = Vec::new();
    let mut row = String::new();
    for piece in unbreakable_pieces(line) {
        let used = display_width(&row);
        if used > indent && used + display_width(piece.trim_end()) > width {
            rows.push(row.trim_end().to_owned());
            row = " ".repeat(indent);
        }
        row.push_str(piece);
    }
    rows.push(row);
    rows.join("\n")
}

/// Words and commands, each with the space after it. A command is in backticks, or follows a colon
/// at the end of a line that has no period.
fn unbreakable_pieces(line: &str) -> Vec<&str> {
    let mut is_quoted = false;
    let mut pieces: Vec<_> = Vec::new();
    let last_sentence = line.rfind(". ").unwrap_or_default();
    let ends_in_command = !line.trim_end_matches("\x1b[0m").ends_with('.');
    let colon = line.match_indices(": ").find(|(at, _)| ends_in_command && *at > last_sentence);
    let (prose, command) = line.split_at(colon.map_or(line.len(), |(at, colon)| at + colon.len()));

    pieces.extend(prose.split_inclusive(|c| {
        is_quoted ^= c == '`';
        c == ' ' && !is_quoted
    }));
    pieces.extend(Some(command).filter(|command| !command.is_empty()));
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prose_is_wrapped_and_commands_stay_whole() {
        let line = "! Full: on n1, `df -h /var` shows why. Then run: chown etcd: /var/lib/etcd";
        let rows = [
            "! Full: on n1,",
            "  `df -h /var` shows",
            "  why. Then run:",
            "  chown etcd: /var/lib/etcd",
        ];
        assert_eq!(wrap(line, 22), rows.join("\n"));
        assert_eq!(wrap(line, usize::MAX), line);
    }
}
