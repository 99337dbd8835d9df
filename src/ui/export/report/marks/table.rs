//! The marks in a terminal: one row for each report, and its remarks below it.

use std::{collections::BTreeSet, fmt::Write};

use unicode_width::UnicodeWidthStr;

use super::{Relation, Row};
use crate::event::words::count;

const COLUMNS: [&str; 9] =
    ["", "student", "by hand", "help", "predictions", "exercises", "missing", "unanswered", "file"];
const UNKNOWN: &str = "?";
/// A longer name shifts only its own row.
const MAX_COLUMN_WIDTH: usize = 30;

#[must_use]
pub fn table(rows: &[Row]) -> String {
    let cells: Vec<_> = rows.iter().map(cells).collect();
    let mut widths = COLUMNS.map(UnicodeWidthStr::width);
    for row in &cells {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.width().min(MAX_COLUMN_WIDTH).max(*width);
        }
    }
    let line = |cells: &[String; 9]| {
        let pad = |(cell, width): (&String, usize)| {
            format!("{cell}{}  ", " ".repeat(width.saturating_sub(cell.width())))
        };
        format!("{}\n", cells.iter().zip(widths).map(pad).collect::<String>().trim_end())
    };
    let courses: BTreeSet<_> = rows.iter().filter_map(course).collect();
    let mut out = line(&COLUMNS.map(str::to_owned));
    for (row, cells) in rows.iter().zip(&cells) {
        out.push_str(&line(cells));
        let course = course(row).filter(|_| courses.len() > 1).map(|own| format!("course: {own}"));
        for remark in remarks(row).into_iter().chain(course) {
            let _ = writeln!(out, "     {remark}");
        }
    }
    let _ = write!(out, "\n{}", conclusion(rows));
    if let Some(course) = courses.first().filter(|_| courses.len() == 1) {
        let _ = writeln!(out, "Course: {course}.");
    }
    out + "? Cannot be checked: who was at the keyboard, help from elsewhere, and the answers.\n"
}

fn course(row: &Row) -> Option<String> {
    Some(format!("{}, version {}", row.course.as_ref()?, row.course_version.as_ref()?))
}

fn cells(row: &Row) -> [String; 9] {
    let symbol = match (row.verified, row.is_suspect()) {
        (false, _) => "✗",
        (true, true) => "!",
        (true, false) => "✓",
    };
    let totals = row.totals;
    [
        Some(symbol.to_owned()),
        row.student.clone(),
        totals.map(|own| match own.procedures_by_hand {
            0 => own.steps_by_hand.to_string(),
            procedures => format!("{} + {procedures}", own.steps_by_hand),
        }),
        totals.map(|own| own.help_uses.to_string()),
        totals.map(|own| format!("{} of {}", own.predictions_right, own.predictions_asked)),
        totals.map(|own| format!("{} of {}", own.exercises_done, own.exercises_begun)),
        row.missing.as_ref().map(|missing| missing.len().to_string()),
        row.unanswered.as_ref().map(|numbers| numbers.len().to_string()),
        Some(row.file.clone()),
    ]
    .map(|cell| cell.unwrap_or_else(|| UNKNOWN.to_owned()))
}

fn remarks(row: &Row) -> Vec<String> {
    let labeled =
        |label: &str, text: String| (!text.is_empty()).then(|| format!("{label}: {text}"));
    let mut remarks = row.problems.clone();
    remarks.extend(Relation::ALL.into_iter().filter_map(|relation| row.describe(relation)));
    remarks.extend(row.missing.as_ref().and_then(|missing| labeled("missing", missing.join("; "))));
    remarks.extend(labeled("not checked", row.describe_unchecked().join(", and ")));
    remarks.extend(row.summary.clone());
    remarks
}

fn conclusion(rows: &[Row]) -> String {
    let verified = rows.iter().filter(|row| row.verified).count();
    let mut out = format!("Verified: {verified} of {}.", count(rows.len(), "file"));
    for (relation, label) in [
        (Relation::OtherName, "From a cluster with more than one name"),
        (Relation::Duplicate, "From a student with more than one report"),
    ] {
        let has_relation = |row: &&Row| row.same_cluster.iter().any(|own| own.relation == relation);
        let related = rows.iter().filter(has_relation).count();
        if related > 0 {
            let _ = write!(out, " {label}: {related}.");
        }
    }
    out + "\n"
}
