//! Reads the rows of a report's tables, however an editor has reformatted them.

fn inside(line: &str) -> Option<&str> {
    line.trim_start_matches([' ', '>', '\t']).trim_end().strip_prefix('|')
}

pub(super) fn is_row(line: &str) -> bool {
    inside(line).is_some()
}

/// Splits a table row into cells, without padding or markup.
pub(super) fn cells(line: &str) -> Option<Vec<String>> {
    let inside = inside(line)?;
    let inside = inside.strip_suffix('|').unwrap_or(inside);
    let strip_markup = |cell: &str| {
        cell.trim_matches(|c: char| c.is_whitespace() || c == '`' || c == '*').replace('\\', "")
    };
    Some(inside.split('|').map(strip_markup).collect())
}
