//! The report's section on predictions: each question, the student's answer, and the cluster's.

use itertools::Itertools;

use super::{
    super::markdown::{escape_markdown, row, table_header},
    cells::table_body,
    checksums::significant_text,
};
use crate::{logic::run_view::predictions::Prediction, runtime::history::runs::Run};

/// Marking finds the table by these columns, which every version has.
const COLUMNS: [&str; 5] = ["before", "question", "predicted", "the cluster", "result"];

/// A prediction in a report that was either right or wrong. Untrusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GradedPrediction {
    pub question: String,
    pub answer: String,
    pub is_right: bool,
}

/// Each question whose step has begun, once. A later visit or drill can ask it again, so the first
/// attempt with a result counts, or else the first one with an answer.
pub(super) fn list(runs: &[Run]) -> Vec<&Prediction> {
    let rank =
        |prediction: &Prediction| (prediction.is_right().is_some(), prediction.predicted.is_some());
    let mut listed: Vec<&Prediction> = Vec::new();
    for prediction in runs
        .iter()
        .flat_map(|run| run.state.predictions.all())
        .filter(|prediction| prediction.has_begun)
    {
        let is_same = |earlier: &&mut &Prediction| {
            earlier.question.step == prediction.question.step
                && earlier.question.text == prediction.question.text
        };
        match listed.iter_mut().find(is_same) {
            Some(earlier) if rank(prediction) > rank(earlier) => *earlier = prediction,
            Some(_) => {}
            None => listed.push(prediction),
        }
    }
    listed
}

/// `3 right, 1 wrong, 2 skipped`; `None` if no question was asked.
pub(super) fn summary(runs: &[Run]) -> Option<String> {
    let results: Vec<_> = list(runs).into_iter().map(result).collect();
    let mut counts = RESULTS.into_iter().filter_map(|result| {
        let count = results.iter().filter(|other| **other == result).count();
        (count > 0).then(|| format!("{count} {}", result.1))
    });
    (!results.is_empty()).then(|| counts.join(", "))
}

/// The symbol and the word for each result. Marking reads the words, so they never change.
const RESULTS: [(&str, &str); 4] =
    [("✓", "right"), ("✗", "wrong"), ("?", "not observed"), ("·", "skipped")];

fn result(prediction: &Prediction) -> (&'static str, &'static str) {
    let [right, wrong, unobserved, skipped] = RESULTS;
    match (prediction.is_right(), &prediction.predicted) {
        (Some(true), _) => right,
        (Some(false), _) => wrong,
        (None, Some(_)) => unobserved,
        (None, None) => skipped,
    }
}

/// Renders nothing if no question was asked.
pub(super) fn render(runs: &[Run]) -> String {
    let predictions = list(runs);
    if predictions.is_empty() {
        return String::new();
    }
    let mut out = "## Predictions\n\n".to_owned();
    out.push_str(&table_header(&COLUMNS));
    for prediction in predictions {
        let observed = prediction.observed.as_ref().map(|observed| match &observed.answer {
            Some(answer) => format!("{answer}. {}.", observed.evidence),
            None => format!("{}.", observed.evidence),
        });
        let (symbol, word) = result(prediction);
        let cells = [
            prediction.question.step.title(),
            &prediction.question.text,
            prediction.predicted.as_deref().unwrap_or_default(),
            &observed.unwrap_or_default(),
            &format!("{symbol} {word}"),
        ];
        out.push_str(&row(cells.map(escape_markdown)));
    }
    out + "\n"
}

/// Reads what [`render`] has listed, without the skipped and the unobserved ones.
pub(super) fn read(lines: &[&str]) -> Vec<GradedPrediction> {
    let [(_, right), (_, wrong), ..] = RESULTS;
    let graded = |row: Vec<String>| {
        let (_, question, answer, _, result) = row.into_iter().collect_tuple()?;
        // The checksums do not cover the symbol.
        let word = significant_text(&result);
        let is_right = word == right;
        (is_right || word == wrong).then_some(GradedPrediction { question, answer, is_right })
    };
    table_body(lines, &COLUMNS).filter_map(graded).collect()
}
