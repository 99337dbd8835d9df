//! The marks as CSV, written so that a spreadsheet shows every text as it is. An unknown value is
//! an empty cell.

use csv::{Terminator, WriterBuilder};
use itertools::Itertools;

use super::{Relation, Row};

/// Without it, Excel reads UTF-8 in the system's code page.
const BYTE_ORDER_MARK: &str = "\u{feff}";
const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];

/// # Errors
/// Never, since it writes to memory, and all rows have the same columns.
pub fn csv(rows: &[Row]) -> Result<Vec<u8>, csv::Error> {
    let start = BYTE_ORDER_MARK.as_bytes().to_vec();
    let mut writer = WriterBuilder::new().terminator(Terminator::CRLF).from_writer(start);
    writer.write_record(columns(&Row::default()).into_iter().map(|(name, _)| name))?;
    for row in rows {
        writer.write_record(columns(row).into_iter().map(|(_, cell)| cell.unwrap_or_default()))?;
    }
    writer.into_inner().map_err(|error| error.into_error().into())
}

fn columns(row: &Row) -> Vec<(&'static str, Option<String>)> {
    let text = |text: &Option<String>| text.as_deref().map(as_text);
    let number = |number: Option<usize>| number.map(|number| number.to_string());
    let yes_or_no = |is_true: bool| if is_true { "yes" } else { "no" }.to_owned();

    let same_cluster: Vec<_> =
        Relation::DISPLAY_ORDER.iter().filter_map(|relation| row.describe(*relation)).collect();
    let missing = row.missing.as_ref().map(|missing| match missing.as_slice() {
        [] => "nothing".to_owned(),
        missing => missing.join("; "),
    });
    let unanswered = row.unanswered.iter().flatten().map(|number| format!("Q{number}")).join(" ");
    let totals = row.totals;

    vec![
        ("student", text(&row.student)),
        ("verified", Some(yes_or_no(row.verified))),
        ("problems", Some(as_text(&row.problems.join("; ")))),
        ("same_cluster", Some(as_text(&same_cluster.join("; ")))),
        ("steps_by_hand", number(totals.map(|totals| totals.steps_by_hand))),
        ("procedures_by_hand", number(totals.map(|totals| totals.procedures_by_hand))),
        ("help_uses", number(totals.map(|totals| totals.help_uses))),
        ("mistakes", number(totals.and_then(|totals| totals.mistakes))),
        ("predictions_right", number(totals.map(|totals| totals.predictions_right))),
        ("predictions_answered", number(totals.map(|totals| totals.predictions_answered))),
        ("predictions_asked", number(totals.map(|totals| totals.predictions_asked))),
        ("exercises_done", number(totals.map(|totals| totals.exercises_done))),
        ("exercises_begun", number(totals.map(|totals| totals.exercises_begun))),
        ("missing", text(&missing)),
        ("questions", number(totals.map(|totals| totals.questions))),
        ("questions_required", totals.map(|totals| yes_or_no(totals.questions_required))),
        ("unanswered", number(row.unanswered.as_ref().map(Vec::len))),
        ("unanswered_questions", Some(unanswered)),
        ("not_checked", Some(row.describe_unchecked().join("; "))),
        ("summary", text(&row.summary)),
        ("course", text(&row.course)),
        ("course_version", text(&row.course_version)),
        ("cluster_id", text(&row.cluster_id.map(|id| id.to_string()))),
        ("last_run", text(&row.last_run)),
        ("file", Some(as_text(&row.file))),
        ("complete", row.complete.map(yes_or_no)),
        ("other_course", Some(yes_or_no(row.other_course))),
        ("folder", text(&row.folder)),
        ("name_in_report", text(&row.name_in_report)),
        ("waived", text(&row.waived)),
    ]
}

/// Puts an apostrophe before text that a spreadsheet would run as a formula, or convert to a number,
/// a date or a truth value. Quotes in the CSV prevent none of that.
fn as_text(text: &str) -> String {
    let lower = text.to_lowercase();
    let letters: String = lower.chars().filter(|c| c.is_alphabetic()).collect();
    let is_date = letters.len() >= 3
        && MONTHS.iter().any(|month| month.starts_with(&letters))
        && text.contains(|c: char| c.is_ascii_digit());
    let is_word = text.is_empty() || text.starts_with(|c: char| c.is_alphabetic() || c == '/');
    let is_safe = is_word && !is_date && !["true", "false"].contains(&lower.trim());

    // Where the list separator is a semicolon, Excel begins a new cell after each.
    let text = text.split(';').map(str::trim_start).enumerate().map(|(index, part)| match index {
        0 => part.to_owned(),
        _ if part.starts_with(['=', '+', '-', '@', '"']) => format!("; '{part}"),
        _ => format!("; {part}"),
    });
    format!("{}{}", if is_safe { "" } else { "'" }, text.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text() {
        for text in [
            "=1+1", "+49 30", "-2", "@SUM(A1)", "＝1", "007", "1e5", "3/4", "(5)", "$5", "TRUE",
            "March 3", "sep-1", "'a",
        ] {
            assert_eq!(as_text(text), format!("'{text}"));
        }
        for text in ["", "Zoë O'Neil", "李娜", "April", "May Lee 2", "/class/a.md", "a; b"] {
            assert_eq!(as_text(text), text);
        }
        assert_eq!(as_text(" =1"), "'=1");
        assert_eq!(as_text("a;=1+1"), "a; '=1+1");
    }
}
