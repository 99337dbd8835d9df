//! The report's section on what the course requires, and what is missing.

use super::super::markdown::{escape_markdown, row, table_header};
use crate::{
    event::words::count,
    logic::{record::syllabus::Requirements, run_view::lab_work::LabWork},
    runtime::history::exercises::ExerciseRecord,
};

/// Begins the row of each requirement that is not met. Marking reads these rows.
pub(super) const MISSING_ROW: &str = "missing";

/// The requirements, each as a few words.
pub(super) struct Standing {
    met: Vec<String>,
    pub(super) missing: Vec<String>,
    requires_answers: bool,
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
            (exercises.iter().any(is_done), wanted.title.clone())
        });
        let mut standing =
            Self { met: Vec::new(), missing: Vec::new(), requires_answers: required.questions };
        for (is_met, text) in steps.chain(predictions).chain(exercises) {
            if is_met { standing.met.push(text) } else { standing.missing.push(text) }
        }
        standing
    }

    /// Renders nothing if the course requires nothing.
    pub(super) fn render(&self, questions: usize) -> String {
        let met = (!self.met.is_empty()).then(|| ["done".to_owned(), self.met.join("; ")]);
        let missing = self.missing.iter().map(|text| [MISSING_ROW.to_owned(), text.clone()]);
        let answers = (self.requires_answers && questions > 0)
            .then(|| ["below".to_owned(), format!("answers to {}", count(questions, "question"))]);
        let rows = met.into_iter().chain(missing).chain(answers);
        let rows: String =
            rows.map(|cells| row(cells.map(|cell| escape_markdown(&cell)))).collect();
        if rows.is_empty() {
            return rows;
        }
        format!("## Required\n\n{}{rows}\n", table_header(&["status", "what the course requires"]))
    }
}
