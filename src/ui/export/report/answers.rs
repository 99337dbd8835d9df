//! The form at the end of a report: numbered questions, each with a label for its answer.
//!
//! Students type beside the label, below it or in its place, and their answers have numbered lists
//! of their own. The form is a stored format, which all versions have written the same way.

use std::{collections::BTreeSet, fmt::Write, ops::Range};

use itertools::Itertools;

use super::{
    cells::{cells, is_row},
    checksums::{self, is_blank_row, significant_text},
    commands,
};
use crate::{cluster::Digest, logic::record::syllabus::ReportQuestion};

const HEADING: &str = "## Questions";
const TITLE: &str = "# Report: ";
const LABEL: &str = "Answer";
/// Up to version 0.3, a line with this followed the last answer.
const OLD_FOOTER: &str = "To add every command that ran:";

/// Renders nothing without questions.
pub(super) fn render(questions: &[&str]) -> String {
    let mut out = if questions.is_empty() { String::new() } else { format!("{HEADING}\n\n") };
    for (number, question) in (1..).zip(questions) {
        let _ = writeln!(out, "{number}. {question}\n\n   {LABEL}:\n");
    }
    out
}

/// The numbers of the questions without an answer. With the `expected` count, that includes
/// questions that were deleted; without it, a report that has no questions gives `None`. So does one
/// whose form was replaced by other text.
pub fn unanswered(report: &str, expected: Option<usize>) -> Option<Vec<usize>> {
    // The count comes from the file. No course has more questions.
    const MAX_QUESTIONS: usize = 999;
    let form = Form::read(report, expected);
    if form.is_replaced() {
        return None;
    }
    let last = expected.or(form.items.last().map(|item| item.number))?.min(MAX_QUESTIONS);
    let answered = form.items.iter().filter(|item| form.is_answered(item));
    let answered: BTreeSet<_> = answered.map(|item| item.number).collect();
    Some((1..=last).filter(|number| !answered.contains(number)).collect())
}

/// All text of a report that the checksums do not cover.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Writing {
    /// One for each question, even if it is blank.
    pub(super) answers: Vec<Answer>,
    /// The text that belongs to no question.
    pub(super) other: String,
    /// The appendix with the commands, in which a student's text cannot be told from quorate's.
    pub(super) appendix: Option<Digest>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Answer {
    pub(super) number: usize,
    /// As the report has it, so it can include text of the student's.
    pub(super) question: String,
    pub(super) text: String,
}

impl Writing {
    /// `asked` has the course's questions, if they are known. They show where a question ends, if
    /// its answer is in the same paragraph.
    pub(super) fn read(report: &str, expected: Option<usize>, asked: &[ReportQuestion]) -> Self {
        let form = Form::read(report, expected);
        let appendix = form.lines.get(form.extent.end..).filter(|lines| !lines.is_empty());
        let appendix = appendix.map(|lines| Digest::of(lines.join("\n").as_bytes()));
        let items = if form.is_replaced() { &[] } else { form.items.as_slice() };

        let answer = |item: &Item| {
            let known = asked.iter().map(|question| question.text.as_str());
            let known = known.filter(|text| item.text.starts_with(*text));
            let question = known.max_by_key(|text| text.len()).unwrap_or(&item.text);

            let lines = item.text.strip_prefix(question).into_iter().chain(form.answer(item));
            let lines: Vec<_> =
                lines.map(|line| after_label(line).unwrap_or(line).trim()).collect();
            let text = lines.join("\n").trim().to_owned();
            Answer { number: item.number, question: question.to_owned(), text }
        };

        let other = form.other_text(items.first().map_or(form.extent.end, |first| first.at));
        Self { answers: items.iter().map(answer).collect(), other, appendix }
    }

    pub(super) fn has_answer(&self, number: usize) -> bool {
        let mut answers = self.answers.iter().filter(|answer| answer.number == number);
        answers.any(|answer| answer.text.contains(char::is_alphanumeric))
    }

    /// Whether `copy` has no text that this lacks.
    pub(super) fn includes(&self, copy: &Self) -> bool {
        let is_included = |copied: &Answer| {
            let mut same = self.answers.iter().filter(|answer| answer.question == copied.question);
            same.any(|answer| copied.text.is_empty() || answer.text == copied.text)
        };
        copy.answers.iter().all(is_included)
            && (copy.other.is_empty() || copy.other == self.other)
            && (copy.appendix.is_none() || copy.appendix == self.appendix)
    }
}

/// Fills what is blank in `report` from an `earlier` one: the answers to the same questions, and
/// the name in the table at the top.
pub fn carry_over(report: &str, earlier: &str) -> String {
    let new = Form::read(report, None);
    let old = Form::read(earlier, None);
    let mut lines = new.lines.clone();
    // From the end, so that the other ranges stay valid.
    for item in new.items.iter().rev().filter(|item| !new.is_answered(item)) {
        let is_source = |other: &&Item| other.question == item.question && old.is_answered(other);
        if let Some(source) = old.items.iter().find(is_source) {
            let mut answer: Vec<_> = old.answer(source).collect();
            while answer.pop_if(|line| line.trim().is_empty()).is_some() {}
            lines.splice(item.answer.clone(), answer.into_iter().chain([""]));
        }
    }
    let has_name =
        |line: &str| cells(line).is_some_and(|row| row.get(1).is_some_and(|c| !c.is_empty()));
    let named = old.lines.iter().find(|line| is_blank_row(line) && has_name(line));
    let blank = lines.iter_mut().find(|line| is_blank_row(line) && !has_name(line));
    if let Some((blank, named)) = blank.zip(named) {
        *blank = named;
    }
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// Whether `earlier` is a report with text that someone has typed, and that `report` lacks.
pub fn has_other_text(earlier: &str, report: &str) -> bool {
    let old = Form::read(earlier, None);
    let comparison = checksums::compare(earlier);
    if comparison.is_none() && old.items.is_empty() {
        return false;
    }
    let is_edited = comparison.is_none_or(|comparison| !comparison.edits.is_empty());
    let kept: BTreeSet<_> = report.lines().map(str::trim).collect();
    // The checksums cover neither what is above the first table, nor the name, nor the form.
    let above = old.lines.iter().take_while(|line| cells(line).is_none());
    let name = old.lines.iter().filter(|line| is_blank_row(line));
    let name =
        name.filter(|line| cells(line).is_some_and(|row| row.concat() != checksums::BLANK_ROW));
    let below = old.lines.iter().skip(checksums::position(earlier).map_or(0, |line| line + 1));
    let is_lost = |line: &&str| !kept.contains(line.trim()) && !is_old_footer(line);
    is_edited || above.chain(name).chain(below).any(is_lost)
}

struct Form<'a> {
    lines: Vec<&'a str>,
    /// The lines from the checksums to the appendix.
    extent: Range<usize>,
    items: Vec<Item>,
}

struct Item {
    /// The line on which the question begins.
    at: usize,
    number: usize,
    text: String,
    /// Its letters and digits, which survive reformatting.
    question: String,
    /// The lines after the question, including the label.
    answer: Range<usize>,
}

impl<'a> Form<'a> {
    fn read(report: &'a str, expected: Option<usize>) -> Self {
        let lines: Vec<_> = report.lines().collect();
        let heading = || lines.iter().position(|line| line.trim() == HEADING);
        let start = checksums::position(report).or_else(heading).unwrap_or(lines.len());
        let is_appendix = |line: &&str| {
            line.strip_prefix(commands::HEADING).is_some_and(|rest| rest.contains("quorate"))
        };
        let end = start + lines.iter().skip(start).take_while(|line| !is_appendix(line)).count();

        let questions = select(candidates(&lines, start..end), expected);
        let ends = questions.iter().skip(1).map(|next| next.at).chain([end]);
        let items = questions.iter().zip(ends).map(|(question, end)| Item {
            at: question.at,
            number: question.number,
            text: question.text.split_whitespace().join(" "),
            question: significant_text(&question.text).replace(['.', ':'], ""),
            answer: question.answer..end,
        });
        Self { items: items.collect(), extent: start..end, lines }
    }

    /// The lines after the paragraph with the checksums.
    fn body(&self) -> impl Iterator<Item = &'a str> {
        let lines = self.lines.get(self.extent.clone()).unwrap_or_default().iter().copied();
        lines.skip_while(|line| !line.trim().is_empty())
    }

    /// Whether there is text in the form's place, but neither its heading nor any label.
    fn is_replaced(&self) -> bool {
        let has_heading = self.lines.iter().any(|line| line.trim() == HEADING);
        let has_form = has_heading || self.body().any(|line| after_label(line).is_some());
        let has_question = self.items.iter().any(|item| item.text.contains('?'));
        !has_form && !has_question && self.body().any(|line| line.contains(char::is_alphanumeric))
    }

    /// The text above the first table, and from the checksums up to line `end`, without quorate's own.
    fn other_text(&self, end: usize) -> String {
        let above = self.lines.iter().take(self.extent.start).take_while(|line| !is_row(line));
        let below = self.lines.get(self.extent.start..end).unwrap_or_default();
        let is_typed = |line: &&str| {
            let is_title = line.strip_prefix(TITLE).is_some_and(|name| !name.trim().contains(' '));
            !is_title && line.trim() != HEADING && !is_old_footer(line)
        };

        let lines: Vec<_> = above.chain(below).copied().filter(is_typed).collect();
        checksums::remove_from(&lines.join("\n")).trim().to_owned()
    }

    fn answer(&self, item: &Item) -> impl Iterator<Item = &'a str> {
        let lines = self.lines.get(item.answer.clone()).unwrap_or_default().iter().copied();
        lines.filter(|line| !is_old_footer(line))
    }

    fn is_answered(&self, item: &Item) -> bool {
        self.answer(item)
            .any(|line| after_label(line).unwrap_or(line).contains(char::is_alphanumeric))
    }
}

/// A numbered paragraph: a question, or a part of an answer.
struct Candidate {
    at: usize,
    number: usize,
    text: String,
    /// The line after the paragraph.
    answer: usize,
    has_label: bool,
}

/// The numbered paragraphs among the `lines` in `extent`.
fn candidates(lines: &[&str], extent: Range<usize>) -> Vec<Candidate> {
    let part = |range: Range<usize>| lines.get(range).unwrap_or_default();
    let numbered = extent.clone().zip(part(extent.clone()));
    let numbered: Vec<_> =
        numbered.filter_map(|(at, line)| Some((at, split_number(line)?))).collect();
    let ends = numbered.iter().skip(1).map(|(at, _)| *at).chain([extent.end]);

    let mut candidates = Vec::new();
    for (&(at, (number, first_line)), end) in numbered.iter().zip(ends) {
        let rest = part(at + 1..end);
        let is_question = |line: &&str| !line.trim().is_empty() && after_label(line).is_none();
        let wrapped: Vec<_> = rest.iter().copied().take_while(is_question).collect();
        candidates.push(Candidate {
            at,
            number,
            text: [first_line, &wrapped.join(" ")].join(" "),
            answer: at + 1 + wrapped.len(),
            has_label: rest.iter().any(|line| after_label(line).is_some()),
        });
    }
    candidates
}

/// The questions: each paragraph that a label follows, and those whose label was typed over. The
/// latter have the next number, which no paragraph with a label has.
fn select(candidates: Vec<Candidate>, expected: Option<usize>) -> Vec<Candidate> {
    let labeled: BTreeSet<_> = candidates
        .iter()
        .filter(|candidate| candidate.has_label)
        .map(|candidate| candidate.number)
        .collect();

    let mut questions: Vec<Candidate> = Vec::new();
    for mut candidate in candidates {
        let next = questions.last().map_or(1, |last| last.number.saturating_add(1));
        let is_plausible = expected.map_or(candidate.text.contains('?'), |count| next <= count);
        let has_lost_label = candidate.number == next && !labeled.contains(&next) && is_plausible;
        if candidate.has_label || has_lost_label {
            // Some formatters give every item of a list the number 1.
            candidate.number = candidate.number.max(next);
            questions.push(candidate);
        }
    }
    questions
}

fn is_old_footer(line: &str) -> bool {
    line.trim_start().starts_with(OLD_FOOTER) && line.trim_end().ends_with("--commands`")
}

/// Splits `3. text`, `**3.** text` or `### 3) text`.
fn split_number(line: &str) -> Option<(usize, &str)> {
    let line = line.trim_start_matches([' ', '\t', '>', '#', '*']);
    let (digits, rest) = line.split_at_checked(line.find(|c: char| !c.is_ascii_digit())?)?;
    let text = rest.trim_start_matches('\\').strip_prefix(['.', ')'])?;
    if !text.starts_with(|c: char| c.is_whitespace() || c == '*') {
        return None;
    }
    Some((digits.parse().ok()?, text))
}

/// The rest of a line that begins with the label.
fn after_label(line: &str) -> Option<&str> {
    let line = line.trim_start_matches(|c: char| c.is_whitespace() || ">*_".contains(c));
    let (word, rest) = line.split_at_checked(LABEL.len())?;
    if !word.eq_ignore_ascii_case(LABEL) {
        return None;
    }
    rest.trim_start_matches(['*', '_', ' ']).strip_prefix(':')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(questions: &[&str]) -> String {
        let covered = "# Report\n\n| submitted by |  |\n| runs | 1 |\n\n";
        format!("{covered}{}\n{}", checksums::render(covered), render(questions))
    }

    /// A report with three questions, and `typed` in place of the first label.
    fn answered(typed: &str) -> String {
        report(&["Why?", "How?", "When?"]).replacen("   Answer:", typed, 1)
    }

    #[test]
    fn an_answer_counts_wherever_it_is_typed() {
        for typed in [
            "   Answer: because",
            "   Answer:\n\n   因为",
            "**Answer:** because",
            "because",
            "because\n\n   Answer:",
            "   Answer:\n1. one\n2. two\n3. three\n4. four",
            "   Answer:\n\n## My heading",
        ] {
            for expected in [Some(3), None] {
                assert_eq!(unanswered(&answered(typed), expected), Some(vec![2, 3]), "{typed}");
            }
        }
    }

    #[test]
    fn reformatting_is_no_answer() {
        let blank = answered("   Answer:");
        for text in [
            blank.replace("Answer:", "**Answer:** ..."),
            blank.replace("Why?", "Why,\n   and why not?"),
            blank.replace("2. ", "1. ").replace("3. ", "1. ").replace('\n', "\r\n"),
            blank.replace("\n\n", "\n"),
            format!("{blank}{OLD_FOOTER} `quorate report --commands`\n"),
            format!("{blank}{} `quorate up`\n\n1. text\n", commands::HEADING),
        ] {
            assert_eq!(unanswered(&text, None), Some(vec![1, 2, 3]), "{text}");
        }
    }

    #[test]
    fn a_deleted_question_has_no_answer() {
        let text = report(&["Why?", "How?", "When?"]).replace("Answer:", "Answer: so");
        let text = text.replace("2. How?\n\n   Answer: so\n", "");
        assert_eq!(unanswered(&text, Some(4)), Some(vec![2, 4]));
        assert_eq!(unanswered(&report(&[]), None), None);
    }

    #[test]
    fn answers_follow_their_questions_into_a_new_report() {
        let earlier = answered("   Answer: because\n\n   1. one\n   2. two")
            .replace("| submitted by |  |", "| submitted by | Ada |");
        let blank = report(&["What?", "Why?", "How?", "When?"]);
        let merged = carry_over(&blank, &earlier.replace('\n', "\r\n"));
        assert!(
            merged.contains("2. Why?\n\n   Answer: because\n\n   1. one\n   2. two\n\n3. How?")
        );
        assert!(merged.contains("| submitted by | Ada |"), "{merged}");
        assert_eq!(checksums::compare(&merged).unwrap().edits, Vec::<String>::new());
        assert_eq!(carry_over(&merged, &answered("older")), merged, "the first answer stays");
    }

    #[test]
    fn text_that_cannot_be_carried_over_is_noticed() {
        let blank = answered("   Answer:");
        let is_lost = |earlier: &str| has_other_text(earlier, &carry_over(&blank, earlier));
        assert!(!is_lost(&blank) && !is_lost(&answered("because")) && !is_lost("no report"));
        for earlier in [
            answered("because").replace("Why?", "What for?"),
            blank.replace("Why?", "Why? Because."),
            blank.replace("# Report", "# Report\n\nFor Dr. Smith"),
            blank.replace("| runs | 1 |", "| runs | 1 |\n\nMy answer"),
        ] {
            assert!(is_lost(&earlier), "{earlier}");
        }
    }
}
