//! Breaks long lines for a terminal, but never inside a command, which the user may copy.

use textwrap::core::display_width;

use crate::logic::findings::{Diagnosis, ManualStep};

/// Longer lines are hard to read, however wide the window is.
const MAX_COLUMNS: usize = 120;
/// Where the text of a finding's row begins, after a label such as `cause`.
const ROW_INDENT: usize = 14;

/// After a colon, one of these tells a clause from a command.
const PROSE_WORDS: [&str; 12] = [
    " the ",
    " a ",
    " an ",
    " is ",
    " are ",
    " has ",
    " not ",
    " no ",
    " it ",
    " to ",
    ", ",
    " retrying",
];

/// Like [`wrap`], and lays out the remedies of these `findings` as steps, if they have any.
pub(crate) fn for_terminal<'a>(
    text: &str,
    findings: impl IntoIterator<Item = &'a Diagnosis>,
    width: usize,
) -> String {
    let mut text = text.to_owned();
    for found in findings.into_iter().filter(|_| width != usize::MAX) {
        let rows = ManualStep::plain_rows(&found.manual_steps(), width.min(MAX_COLUMNS));
        if !rows.is_empty()
            && let Some((before, after)) = text.split_once(&found.finding().remedy)
        {
            let pointer = found.remedy_without_steps("Follow the steps below.");
            let after = after.strip_prefix([' ', '\n']).unwrap_or(after);
            text = format!("{before}{pointer}\n\n{}\n\n{after}", rows.join("\n"));
        }
    }
    wrap(&text, width)
}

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
    // An indented row with a label and a command, or a command alone.
    let is_command = line.starts_with(' ') && !line.ends_with('.') && !is_prose(line);
    if is_table || is_command || display_width(line) <= width {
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

fn is_prose(text: &str) -> bool {
    PROSE_WORDS.iter().any(|word| text.contains(word))
}

/// Words and commands, each with the space after it. A command is in backticks, or follows a colon
/// at the end of a line that has no period.
fn unbreakable_pieces(line: &str) -> Vec<&str> {
    let mut is_quoted = false;
    let mut pieces: Vec<_> = Vec::new();
    let last_sentence = line.rfind(". ").unwrap_or_default();
    let ends_in_command = !line.trim_end_matches("\x1b[0m").ends_with('.');
    let colon = line
        .match_indices(": ")
        .find(|(at, _)| ends_in_command && *at > last_sentence && !is_prose(&line[*at..]));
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
