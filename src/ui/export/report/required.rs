//! The report's rows on what the course requires, and what is missing.

use super::super::markdown::{escape_markdown, row};
use crate::{
    event::words::count,
    logic::{record::syllabus::Requirements, run_view::lab_work::LabWork},
    runtime::history::exercises::ExerciseRecord,
};

/// Begins the row of the requirements that are not met, which marking reads.
pub(super) const MISSING_ROW: &str = "missing";

pub(super) const SEPARATOR: &str = "; ";

/// The requirements, each as a few words.
pub(super) struct Standing {
    met: Vec<String>,
    pub(super) missing: Vec<String>,
}

impl Standing {
    pub(super) fn new(
        required: &Requirements,
        work: &LabWork,
        exercises: &[ExerciseRecord],
    ) -> Self {
        let steps = required
            .by_hand
            .iter()
            .map(|step| (work.has_step(*step), format!("{} by hand", step.title())));
        let predictions = (required.predictions > 0).then(|| {
            match required.predictions.saturating_sub(work.predictions.len()) {
                0 => (true, count(required.predictions, "prediction")),
                left => (false, format!("{left} of {}", count(required.predictions, "prediction"))),
            }
        });
        let exercises = required.exercises.iter().map(|wanted| {
            let is_done = |own: &ExerciseRecord| own.id.name == wanted.name && own.is_done();
            (exercises.iter().any(is_done), wanted.title.replace(';', ","))
        });
        let mut standing = Self { met: Vec::new(), missing: Vec::new() };
        for (is_met, text) in steps.chain(predictions).chain(exercises) {
            if is_met { standing.met.push(text) } else { standing.missing.push(text) }
        }
        standing
    }

    /// Rows for the table at the top; none if the course requires nothing.
    pub(super) fn render(&self) -> String {
        let lists = [("required, and done", &self.met), (MISSING_ROW, &self.missing)].into_iter();
        let lists = lists.filter(|(_, list)| !list.is_empty());
        lists.map(|(label, list)| row([label, &escape_markdown(&list.join(SEPARATOR))])).collect()
    }
}
