//! The answers of a class as one Markdown file, question by question.

use std::{collections::BTreeMap, fmt::Write};

use super::Row;
use crate::{base::sanitize, ui::export::markdown::escape_markdown};

const LIMITS: &str = "The part of each report from its first table to its checksums is not shown.";

/// What the class has written under one wording of a question.
#[derive(Default)]
struct Section {
    answers: String,
    /// The students who have written nothing below it.
    blank: Vec<String>,
}

/// Ends with a list of all files, which says what the sheet lacks of each.
pub fn answer_sheet(rows: &[Row]) -> String {
    let mut sections: BTreeMap<_, Section> = BTreeMap::new();
    let mut other = String::new();
    for row in rows {
        let Some(writing) = &row.writing else { continue };
        let name = escape_markdown(&author(row, rows));
        for answer in &writing.answers {
            let section = sections.entry((answer.number, &answer.question)).or_default();
            if answer.text.is_empty() {
                section.blank.push(name.clone());
            } else {
                let _ = write!(section.answers, "\n### {name}\n{}", block(&answer.text));
            }
        }
        if !writing.other.is_empty() {
            let _ = write!(other, "\n### {name}\n{}", block(&writing.other));
        }
    }

    let mut out = "# Answers\n".to_owned();
    for ((number, question), Section { answers, blank }) in sections {
        let _ = writeln!(out, "\n## {number}. {}", escape_markdown(&sanitize::text(question)));
        if !blank.is_empty() {
            let _ = writeln!(out, "\nNothing below this question: {}", blank.join("; "));
        }
        out.push_str(&answers);
    }
    if !other.is_empty() {
        let _ = write!(out, "\n## Outside the form\n{other}");
    }

    let files: String = rows.iter().map(describe_file).collect();
    let _ = write!(out, "\n## Files\n\n{LIMITS}\n{}", block(&files));
    out
}

/// The student's name, and the file if the name alone could mislead.
fn author(row: &Row, rows: &[Row]) -> String {
    let Some(name) = &row.student else { return row.file.clone() };
    let is_unique = rows.iter().filter(|other| other.student == row.student).count() == 1;
    if is_unique && !row.is_suspect() { name.clone() } else { format!("{name} ({})", row.file) }
}

fn describe_file(row: &Row) -> String {
    let mut remarks = row.doubts();
    if row.writing.as_ref().is_none_or(|writing| writing.answers.is_empty()) {
        remarks.push("no questions were found in it; open it yourself".to_owned());
    }
    if row.writing.as_ref().is_some_and(|writing| writing.appendix.is_some()) {
        remarks.push("not shown: its appendix of commands, and any text in or after it".to_owned());
    }

    let remarks: String = remarks.iter().map(|remark| format!("  {remark}\n")).collect();
    format!("{}\n{remarks}", row.file)
}

/// An indented block, so that nothing in it counts as Markdown.
fn block(text: &str) -> String {
    let mut out = "\n".to_owned();
    for line in sanitize::text(text).lines() {
        let _ = writeln!(out, "{}", format!("    {line}").trim_end());
    }
    out
}
