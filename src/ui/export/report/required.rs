//! The report's row on what the course requires, and the student has not done.

use super::super::markdown::{escape_markdown, row};
use crate::{
    base::words::count,
    logic::{
        record::syllabus::{RequiredExercise, Requirements},
        run_view::lab_work::LabWork,
    },
    runtime::history::exercises::ExerciseRecord,
};

/// Begins the row of the requirements that are not met, which marking reads.
pub(super) const MISSING_ROW: &str = "missing";
/// Begins the row of the exercises that the course would require on other machines.
pub(super) const WAIVED_ROW: &str = "not possible on these machines";

pub(super) const SEPARATOR: &str = "; ";

/// The requirements that are not met, each as a few words.
pub(super) fn missing(
    required: &Requirements,
    work: &LabWork,
    exercises: &[ExerciseRecord],
) -> Vec<String> {
    let steps = required.by_hand.iter().filter(|step| !work.has_step(**step));
    let steps = steps.map(|step| format!("{} by hand", step.title()));
    let left = required.predictions.saturating_sub(work.predictions.len());
    let predictions =
        (left > 0).then(|| format!("{left} of {}", count(required.predictions, "prediction")));
    let is_done = |name: &str| {
        exercises.iter().any(|exercise| exercise.id.name == name && exercise.is_done())
    };
    let open = required.exercises.iter().filter(|wanted| !is_done(&wanted.name));
    steps.chain(predictions).chain(open.map(|wanted| wanted.title.replace(';', ","))).collect()
}

pub(super) fn render_waived(waived: &[RequiredExercise]) -> String {
    if waived.is_empty() {
        return String::new();
    }
    let titles: Vec<_> = waived.iter().map(|exercise| exercise.title.as_str()).collect();
    row([WAIVED_ROW, &escape_markdown(&titles.join(SEPARATOR))])
}

/// A row for the table at the top, if anything is missing.
pub(super) fn render(missing: &[String]) -> String {
    if missing.is_empty() {
        return String::new();
    }
    row([MISSING_ROW, &escape_markdown(&missing.join(SEPARATOR))])
}
