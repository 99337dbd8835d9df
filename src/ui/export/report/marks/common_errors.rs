//! What a class got wrong most often: a few predictions, and a few mistakes.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use itertools::Itertools;

use super::Row;
use crate::{
    base::{sanitize, words::count},
    cluster::ClusterId,
    ui::export::report::{mistakes::StatedMistake, predictions::GradedPrediction},
};

/// How many predictions are listed, and how many mistakes.
const LISTED: usize = 3;
/// Two rows of a narrow terminal.
const MAX_QUOTE_CHARS: usize = 110;

/// A headline, and the lines below it.
pub(super) struct Ranking {
    pub(super) headline: &'static str,
    pub(super) lines: Vec<String>,
}

/// Whoever has handed in a report, as far as the files tell.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Author<'a> {
    Folder(&'a str),
    Name(String),
    /// The cluster, its first run, and its fingerprint.
    Lab(Option<ClusterId>, Option<&'a str>, Option<&'a str>),
}

impl<'a> Author<'a> {
    fn of(row: &'a Row) -> Self {
        match (&row.folder, row.name_key()) {
            (Some(folder), _) => Self::Folder(folder),
            (None, Some(name)) => Self::Name(name),
            (None, None) => {
                Self::Lab(row.cluster_id, row.first_run.as_deref(), row.fingerprint.as_deref())
            }
        }
    }
}

/// What makes two mistakes the same.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Sameness<'a> {
    Kind(&'a str),
    /// Reports up to version 0.9 name no kinds.
    Wording(&'a StatedMistake),
}

/// Leaves out the suspect reports, and a ranking about which no report has data.
pub(super) fn rankings(rows: &[Row]) -> Vec<Ranking> {
    let trusted: Vec<_> = rows.iter().filter(|row| !row.is_suspect()).collect();
    [rank_predictions(&trusted), rank_mistakes(&trusted)].into_iter().flatten().collect()
}

fn rank_predictions(rows: &[&Row]) -> Option<Ranking> {
    let mut questions: BTreeMap<&str, BTreeMap<Author<'_>, &GradedPrediction>> = BTreeMap::new();
    // A student who repeats the lab knows the answers, so the earliest one counts.
    for row in rows.iter().sorted_by_key(|row| &row.first_run) {
        for prediction in &row.predictions {
            let answers = questions.entry(&prediction.question).or_default();
            answers.entry(Author::of(row)).or_insert(prediction);
        }
    }
    if questions.is_empty() {
        return None;
    }

    let tallies = questions.iter().filter_map(|(question, answers)| {
        let wrong = answers.values().filter(|prediction| !prediction.is_right);
        let wrong: Vec<_> = wrong.map(|prediction| prediction.answer.as_str()).collect();
        let (usual, is_only) = most_common(&wrong)?;
        let lead = if is_only { "Predicted" } else { "Most often predicted" };
        let text = format!("{} {lead}: {}", quote(question), quote(usual));
        Some(Tally { students: wrong.len(), out_of: answers.len(), text })
    });
    Some(rank(tallies, "Most common wrong predictions:", "No prediction was wrong."))
}

fn rank_mistakes(rows: &[&Row]) -> Option<Ranking> {
    let has_data = |row: &&&Row| {
        !row.mistakes.is_empty() || row.totals.is_some_and(|totals| totals.mistakes.is_some())
    };
    let class: BTreeSet<_> = rows.iter().filter(has_data).map(|row| Author::of(row)).collect();
    if class.is_empty() {
        return None;
    }

    let mut kinds: BTreeMap<Sameness<'_>, BTreeMap<Author<'_>, &StatedMistake>> = BTreeMap::new();
    for row in rows {
        for mistake in &row.mistakes {
            let kind = mistake.kind.as_deref().map_or(Sameness::Wording(mistake), Sameness::Kind);
            kinds.entry(kind).or_default().entry(Author::of(row)).or_insert(mistake);
        }
    }

    let tallies = kinds.values().filter_map(|made| {
        let wordings: Vec<_> =
            made.values().map(|mistake| (&mistake.place, &mistake.reason)).collect();
        let ((place, reason), is_only) = most_common(&wordings)?;
        let lead = if is_only { "" } else { ", for example" };
        let text = format!("{}{lead}: {}", quote(place), quote(reason));
        Some(Tally { students: made.len(), out_of: class.len(), text })
    });
    Some(rank(tallies, "Most common mistakes:", "The checks caught no mistake."))
}

struct Tally {
    students: usize,
    out_of: usize,
    text: String,
}

fn rank(
    tallies: impl Iterator<Item = Tally>,
    headline: &'static str,
    if_none: &'static str,
) -> Ranking {
    let worst = tallies.sorted_by_key(|tally| (Reverse(tally.students), tally.out_of)).take(LISTED);
    let line = |Tally { students, out_of, text }| {
        format!("{students} of {}: {text}", count(out_of, "student"))
    };
    let lines: Vec<_> = worst.map(line).collect();
    Ranking { headline: if lines.is_empty() { if_none } else { headline }, lines }
}

/// The most frequent value, and whether there is no other.
fn most_common<T: Copy + Ord>(values: &[T]) -> Option<(T, bool)> {
    let runs = values.iter().copied().sorted().dedup_with_count();
    let (times, value) = runs.min_by_key(|(times, _)| Reverse(*times))?;
    Some((value, times == values.len()))
}

fn quote(text: &str) -> String {
    sanitize::truncated_line(text, MAX_QUOTE_CHARS)
}
