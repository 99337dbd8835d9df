//! One checksum for each section that quorate writes, so that an edit shows, and where it is.
//!
//! Only the letters and numbers count, because editors reflow tables and change encodings. There
//! is no secret key: these checksums reveal an edit, but not a forgery by someone who recomputes
//! them. Reports are verified with this code, so what it computes must never change.

use super::verify::cells;
use crate::cluster::Digest;

/// Begins the line with the checksums. They cover what is above it.
const LABEL: &str = "Checksums:";
/// Follows the checksums.
pub(super) const NOTE: &str = "They cover everything above them, so write only below this line.";
/// The row that the user fills in, in a report without a student.
pub(super) const BLANK_ROW: &str = "submitted by";
const DIGITS: usize = 6;

/// The lines that close `report`.
pub(super) fn render(report: &str) -> String {
    let sums: Vec<_> = sections(report.lines()).into_iter().map(|(_, sum)| sum).collect();
    format!("{LABEL} `{}`\n{NOTE}\n", sums.join(" "))
}

/// A sentence about each edit; `None` if the report has no checksums.
pub(super) fn find_edits(report: &str) -> Option<Vec<String>> {
    let (end, line) = report.lines().enumerate().find(|(_, line)| line.contains(LABEL))?;
    let (_, listed) = line.split_once(LABEL)?;
    let listed: Vec<_> = listed.split(['`', ' ']).filter(|sum| !sum.is_empty()).collect();
    let sections = sections(report.lines().take(end));
    let edited = sections.iter().filter(|(_, sum)| !listed.contains(&sum.as_str()));
    let mut edits: Vec<_> = edited.map(|(title, _)| format!("{title} was edited")).collect();
    if edits.is_empty() && !sections.iter().map(|(_, sum)| sum).eq(&listed) {
        edits.push("a section was removed, repeated or moved".to_owned());
    }
    Some(edits)
}

/// Each section's name and checksum. A title or a note above the first table does not count.
fn sections<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<(String, String)> {
    let mut sections = vec![("the table at the top".to_owned(), String::new())];
    for line in lines.skip_while(|line| cells(line).is_none()) {
        if let Some(title) = line.strip_prefix("## ") {
            sections.push((format!("the section {:?}", title.trim()), String::new()));
        }
        let is_blank_row =
            cells(line).is_some_and(|row| row.first().is_some_and(|c| c == BLANK_ROW));
        if let Some((_, content)) = sections.last_mut().filter(|_| !is_blank_row) {
            content.push_str(&significant_text(line));
        }
    }
    let sum =
        |content: String| Digest::of(content.as_bytes()).as_str().chars().take(DIGITS).collect();
    sections.into_iter().map(|(title, content)| (title, sum(content))).collect()
}

/// The ASCII letters and digits of a line, and the punctuation inside numbers such as `1.2`. A
/// checksum covers only these, so that it survives an editor that reformats the report.
fn significant_text(line: &str) -> String {
    let words = line.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '.' | ':'));
    words.map(|word| word.trim_matches(['.', ':'])).collect()
}
