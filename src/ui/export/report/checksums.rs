//! One checksum for each section that quorate writes, so that an edit shows, and where it is.
//!
//! Only the letters and numbers count, because editors reflow tables and change encodings. There
//! is no secret key: these checksums reveal an edit, but not a forgery by someone who recomputes
//! them. Reports are verified with this code, so what it computes must never change.

use std::collections::BTreeSet;

use super::cells::{cells, is_row};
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
    let sums: Vec<_> = sections(report.lines()).iter().map(Section::checksum).collect();
    format!("{LABEL} `{}`\n{NOTE}\n", sums.join(" "))
}

/// What the checksums of a report show.
pub(super) struct Comparison<'a> {
    /// A sentence about each edit.
    pub(super) edits: Vec<String>,
    /// The lines of the sections that match their checksums.
    pub(super) intact: Vec<&'a str>,
}

/// The index of the line with the checksums. A table can quote anything that the user has typed.
pub(super) fn position(report: &str) -> Option<usize> {
    positions(report).next()
}

/// There are several in a file with more than one report.
pub(super) fn positions(report: &str) -> impl Iterator<Item = usize> {
    let lines = report.lines().enumerate();
    lines.filter(|(_, line)| line.contains(LABEL) && !is_row(line)).map(|(index, _)| index)
}

/// What is left of `text` without the lines of [`render`].
pub(super) fn remove_from(text: &str) -> String {
    let Some((before, listed)) = text.split_once(LABEL) else { return text.to_owned() };
    let is_sum = |word: &str| word.len() == DIGITS && word.bytes().all(|b| b.is_ascii_hexdigit());
    let quoted = listed.trim_start().strip_prefix('`').and_then(|rest| rest.split_once('`'));
    let quoted = quoted.filter(|(sums, _)| sums.split_whitespace().all(is_sum));
    let after = quoted.map_or(listed, |(_, after)| after);
    format!("{before}{}", after.replacen(NOTE, "", 1))
}

/// `None` if the report has no checksums.
pub(super) fn compare(report: &str) -> Option<Comparison<'_>> {
    let end = position(report)?;
    // A formatter can wrap the checksums over several lines, and join the note to them.
    let paragraph: Vec<_> =
        report.lines().skip(end).take_while(|line| !line.trim().is_empty()).collect();
    let paragraph = paragraph.join(" ");
    let (_, listed) = paragraph.split_once(LABEL)?;
    let listed = listed.trim_start().trim_start_matches('`').split('`').next().unwrap_or_default();
    let listed: Vec<_> =
        listed.split_whitespace().take_while(|word| NOTE.split(' ').next() != Some(word)).collect();
    let known: BTreeSet<_> = listed.iter().copied().collect();
    let sections = sections(report.lines().take(end));
    let sums: Vec<_> = sections.iter().map(Section::checksum).collect();
    let mut edits = Vec::new();
    let mut intact = Vec::new();
    for (section, sum) in sections.into_iter().zip(&sums) {
        if known.contains(sum.as_str()) {
            intact.extend(section.lines);
        } else {
            edits.push(format!("{} was edited", section.name));
        }
    }
    if edits.is_empty() && sums != listed {
        edits.push("a section was removed, repeated or moved".to_owned());
    }
    Some(Comparison { edits, intact })
}

struct Section<'a> {
    name: String,
    lines: Vec<&'a str>,
}

impl Section<'_> {
    fn checksum(&self) -> String {
        let content: String = self.lines.iter().map(|line| significant_text(line)).collect();
        Digest::of(content.as_bytes()).as_str().chars().take(DIGITS).collect()
    }
}

/// A title or a note above the first table belongs to no section, and neither does the blank row.
fn sections<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Section<'a>> {
    let mut sections = vec![Section { name: "the table at the top".to_owned(), lines: Vec::new() }];
    for line in lines.skip_while(|line| !is_row(line)) {
        if let Some(title) =
            line.strip_prefix("##").filter(|rest| rest.starts_with(char::is_whitespace))
        {
            let name = format!("the section {:?}", title.trim());
            sections.push(Section { name, lines: Vec::new() });
        }
        if !is_blank_row(line)
            && let Some(section) = sections.last_mut()
        {
            section.lines.push(line);
        }
    }
    sections
}

pub(super) fn is_blank_row(line: &str) -> bool {
    line.contains(BLANK_ROW)
        && cells(line).is_some_and(|row| row.first().is_some_and(|cell| cell == BLANK_ROW))
}

/// The ASCII letters and digits of a line, and the punctuation inside numbers such as `1.2`. A
/// checksum covers only these, so that it survives an editor that reformats the report.
pub(super) fn significant_text(line: &str) -> String {
    // One pass over the bytes, because marking a class spends most of its time here.
    let mut text = Vec::with_capacity(line.len());
    let mut settled = 0;
    let mut is_in_word = false;
    for &byte in line.as_bytes() {
        match byte {
            b'0'..=b'9' | b'A'..=b'Z' | b'a'..=b'z' => {
                text.push(byte);
                (settled, is_in_word) = (text.len(), true);
            }
            b'.' | b':' if is_in_word => text.push(byte),
            _ if is_in_word => {
                text.truncate(settled);
                is_in_word = false;
            }
            _ => {}
        }
    }
    text.truncate(settled);
    String::from_utf8(text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    proptest::proptest! {
        #[test]
        fn punctuation_counts_only_inside_a_word(line in "[aZ7.: |é]{0,12}") {
            let words = line.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '.' | ':'));
            let expected: String = words.map(|word| word.trim_matches(['.', ':'])).collect();
            assert_eq!(super::significant_text(&line), expected);
        }
    }
}
