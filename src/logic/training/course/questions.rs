//! Reads `questions.md`: the report's questions, as a list under the heading of each step.

use itertools::Itertools;

use super::{CourseError, CourseFiles, Location, files::QUESTIONS};
use crate::logic::{record::syllabus::ReportQuestion, script::Step};

/// Text before the first step's heading is for the teacher, and is skipped.
pub(super) fn read(files: &CourseFiles) -> Result<Vec<ReportQuestion>, CourseError> {
    let mut questions: Vec<ReportQuestion> = Vec::new();
    let mut step = None;
    let mut is_in_question = false;

    for (number, line) in (1..).zip(files.text(QUESTIONS).lines()) {
        let error = |problem: String| Location::line(QUESTIONS, number).error(problem);
        let words = line.split_whitespace().join(" ");

        if let Some(heading) = line.strip_prefix("##") {
            step = Some(parse_step(heading.trim_matches(['#', ' ', '\t'])).map_err(error)?);
            is_in_question = false;
        } else if let Some(text) = list_item(&words)
            && (!is_in_question || line.trim_start() == line)
        {
            let problem = "this question has no step; put a heading such as \"## verify\" above it";
            let step = step.ok_or_else(|| error(problem.to_owned()))?;
            if text.is_empty() {
                return Err(error(
                    "this question is empty; write it, or delete the line".to_owned(),
                ));
            }
            questions.push(ReportQuestion { step, text: text.to_owned() });
            is_in_question = true;
        } else if step.is_some() && !words.is_empty() {
            let problem = "this line is not part of a question; begin a question with \"- \"";
            let question = if is_in_question { questions.last_mut() } else { None };
            question.ok_or_else(|| error(problem.to_owned()))?.text.extend([" ", &words]);
        }
    }
    Ok(questions)
}

fn parse_step(heading: &str) -> Result<Step, String> {
    let steps = || Step::BOOTSTRAP.into_iter().chain([Step::Reset]);
    steps().find(|step| step.id().eq_ignore_ascii_case(heading)).ok_or_else(|| {
        let ids: Vec<_> = steps().map(Step::id).collect();
        format!("the heading {heading:?} is not a step; choose from {}", ids.join(", "))
    })
}

/// The text after a bullet or a number.
fn list_item(line: &str) -> Option<&str> {
    let (marker, text) = line.split_once(' ').unwrap_or((line, ""));
    let is_number = marker.strip_suffix('.').is_some_and(|number| number.parse::<u8>().is_ok());
    (is_number || matches!(marker, "-" | "*" | "+")).then_some(text)
}
