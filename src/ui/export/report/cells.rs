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

/// The rows of the first table whose header begins with `columns`. A `|` in a cell becomes `¦`.
pub(super) fn table_body(lines: &[&str], columns: &[&str]) -> impl Iterator<Item = Vec<String>> {
    let is_header = move |line: &&&str| {
        cells(line).is_some_and(|row| row.get(..columns.len()).is_some_and(|row| row == columns))
    };
    // The row below the header is the table's delimiter.
    let body = lines.iter().skip_while(move |line| !is_header(line)).skip(2);
    body.map_while(|line| cells(&line.replace("\\|", "¦")))
}
