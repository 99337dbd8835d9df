//! The marks in a terminal: one row for each report, and its remarks below it.

use std::{collections::BTreeSet, fmt::Write};

use itertools::Itertools;
use textwrap::{Options, WordSplitter};
use unicode_width::UnicodeWidthStr;

use super::{super::required::WAIVED_ROW, Relation, Row, SkippedCheck, common_errors};
use crate::base::{columns::Columns, words::count};

const COLUMNS: [&str; 9] = [
    "",
    "student",
    "complete",
    "by hand",
    "help",
    "predictions",
    "exercises",
    "unanswered",
    "file",
];
const LIMITS: &str =
    "? Cannot be checked: who was at the keyboard, help from elsewhere, and the answers.";
const PREDICTIONS: &str =
    "Predictions: right, of those asked. For \"complete\", wrong ones count too.";
const SHARED_TOKENS: &str =
    "? Not checked: whose clusters these are. No token is derived from a name.";
const MOSTLY_SHARED_TOKENS: &str =
    "? Not checked: whose clusters most of these are. Their tokens are not derived from a name.";
const UNKNOWN: &str = "?";
/// A longer name shifts only its own row.
const MAX_COLUMN_WIDTH: usize = 30;

/// The rows, what is true of all of them, and what the class got wrong most often.
pub fn table(rows: &[Row], max_width: usize) -> String {
    let mut out = rows_of_table(rows, max_width);
    out.push_str(&paragraph("", &conclusion(rows), max_width));
    if let Ok(name) = courses(rows).iter().exactly_one() {
        out.push_str(&paragraph("", &format!("Course: {name}."), max_width));
    }
    if has_mostly_shared_tokens(rows) {
        let has_own = rows.iter().any(|row| row.has_own_token);
        out.push_str(&paragraph(
            "",
            if has_own { MOSTLY_SHARED_TOKENS } else { SHARED_TOKENS },
            max_width,
        ));
    }
    out.push_str(&paragraph("", LIMITS, max_width));

    for ranking in common_errors::rankings(rows) {
        let _ = writeln!(out, "\n{}", ranking.headline);
        out.extend(ranking.lines.iter().map(|line| paragraph("  ", line, max_width)));
    }
    out
}

/// If a row would be wider than `max_width`, each file's name goes below its row.
pub fn rows_of_table(rows: &[Row], max_width: usize) -> String {
    let cells: Vec<_> = rows.iter().map(cells).collect();
    let mut columns = Columns::new(2).with_max_width(MAX_COLUMN_WIDTH);
    columns.fit(&COLUMNS);
    for cells in &cells {
        columns.fit(cells);
    }
    let fits = cells.iter().all(|cells| columns.format(cells).width() <= max_width);
    let shown = COLUMNS.len() - usize::from(!fits);

    let has_several_courses = courses(rows).len() > 1;
    let is_token_shared = has_mostly_shared_tokens(rows);
    let mut out = columns.format(&COLUMNS[..shown]) + "\n";
    for (row, cells) in rows.iter().zip(&cells) {
        let _ = writeln!(out, "{}", columns.format(&cells[..shown]));

        let mut remarks = remarks(row);
        let is_said_below = is_token_shared && row.not_checked == [SkippedCheck::Name];
        if !is_said_below && !row.not_checked.is_empty() {
            remarks.push(format!("not checked: {}", row.describe_unchecked().join(", and ")));
        }
        remarks.extend(row.summary.clone());
        if !fits {
            remarks.insert(0, format!("file: {}", row.file));
        }
        if (has_several_courses || row.other_course)
            && let Some(name) = course(row)
        {
            remarks.push(format!("course: {name}"));
        }
        for remark in remarks {
            out.push_str(&paragraph("     ", &remark, max_width));
        }
    }

    out.push('\n');
    if rows.iter().filter_map(|row| row.totals).any(|totals| totals.predictions_asked > 0) {
        out.push_str(&paragraph("", PREDICTIONS, max_width));
    }
    out
}

/// Whether most tokens have no name in them, as on a university's machines.
fn has_mostly_shared_tokens(rows: &[Row]) -> bool {
    let shared = rows.iter().filter(|row| row.not_checked.contains(&SkippedCheck::Name));
    shared.count() > rows.iter().filter(|row| row.has_own_token).count()
}

/// Wraps only at spaces, so that a path can be copied.
fn paragraph(indent: &str, text: &str, max_width: usize) -> String {
    let hanging = format!("{indent}  ");
    let options = Options::new(max_width)
        .initial_indent(indent)
        .subsequent_indent(&hanging)
        .word_splitter(WordSplitter::NoHyphenation)
        .break_words(false);
    textwrap::fill(text, options) + "\n"
}

fn courses(rows: &[Row]) -> BTreeSet<String> {
    rows.iter().filter_map(course).collect()
}

fn course(row: &Row) -> Option<String> {
    Some(format!("{}, version {}", row.course.as_ref()?, row.course_version.as_ref()?))
}

fn cells(row: &Row) -> [String; 9] {
    let symbol = match (row.verified, row.is_suspect(), row.complete) {
        (false, ..) => "✗",
        (true, true, _) => "!",
        (true, false, Some(true)) => "✓",
        (true, false, Some(false) | None) => "·",
    };

    let totals = row.totals;
    [
        Some(symbol.to_owned()),
        row.student.clone(),
        row.complete.map(|is_complete| if is_complete { "yes" } else { "no" }.to_owned()),
        totals.map(|totals| match totals.procedures_by_hand {
            0 => totals.steps_by_hand.to_string(),
            procedures => format!("{} + {procedures}", totals.steps_by_hand),
        }),
        totals.map(|totals| totals.help_uses.to_string()),
        totals.map(|totals| match totals.predictions_asked {
            0 => "none".to_owned(),
            asked => format!("{} of {asked} right", totals.predictions_right),
        }),
        totals.map(|totals| totals.exercises_done.to_string()),
        row.unanswered.as_ref().map(|numbers| numbers.len().to_string()),
        Some(row.file.clone()),
    ]
    .map(|cell| cell.unwrap_or_else(|| UNKNOWN.to_owned()))
}

fn remarks(row: &Row) -> Vec<String> {
    let labeled =
        |label: &str, text: String| (!text.is_empty()).then(|| format!("{label}: {text}"));
    let mut remarks = row.doubts();
    remarks.extend(row.missing.as_ref().and_then(|missing| labeled("missing", missing.join("; "))));
    remarks.extend(row.waived.clone().and_then(|waived| labeled(WAIVED_ROW, waived)));
    remarks
}

fn conclusion(rows: &[Row]) -> String {
    let copies: usize = rows.iter().map(|row| row.copies).sum();
    let verified = rows.iter().filter(|row| row.verified).count() + copies;
    let mut out = format!("Verified: {verified} of {}.", count(rows.len() + copies, "file"));
    let complete = rows.iter().filter(|row| row.complete == Some(true)).count();
    let _ = write!(out, " Complete: {complete}.");

    for (relation, label) in [
        (Relation::OtherName, "From a cluster with more than one name"),
        (Relation::OtherFolder, "From a cluster in more than one folder"),
        (Relation::Duplicate, "From a student with more than one report"),
    ] {
        let has_relation =
            |row: &&Row| row.same_cluster.iter().any(|other| other.relation == relation);
        let related = rows.iter().filter(has_relation).count();
        if related > 0 {
            let _ = write!(out, " {label}: {related}.");
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_narrow_terminal_gets_the_file_below_its_row() {
        let rows = [Row {
            student: Some("Ada Lovelace".to_owned()),
            missing: Some(vec!["Certificates by hand".to_owned(); 5]),
            ..Row::unreadable("class/ada-lovelace.md", "it was edited")
        }];
        let narrow = table(&rows, 80);
        let wide = table(&rows, usize::MAX);

        assert!(narrow.lines().all(|line| line.width() <= 80), "{narrow}");
        assert_eq!(narrow.lines().nth(2), Some("     file: class/ada-lovelace.md"));
        assert!(wide.lines().nth(1).unwrap().ends_with("  class/ada-lovelace.md"), "{wide}");
    }
}
