//! What a report says about its student's work, read from the rows that are meant for it.

use itertools::Itertools;

use super::{
    cells::cells,
    checksums::{self, BLANK_ROW},
    mistakes::{self, StatedMistake},
    predictions::{self, GradedPrediction},
    required::{MISSING_ROW, SEPARATOR, WAIVED_ROW},
    totals::Totals,
};

/// The columns of the table at the top, since the first report that had it.
pub(super) const SUMMARY_COLUMNS: [&str; 3] = ["done by hand", "predictions", "help used"];
pub(super) const COURSE_ROW: &str = "course";
pub(super) const COURSE_VERSION_ROW: &str = "course version";
pub(super) const CRITERIA_ROW: &str = "course criteria";
pub(super) const FINGERPRINT_ROW: &str = "lab fingerprint";

/// The work that a report states. A field is `None` if the report lacks its row. The course,
/// totals, missing requirements, summary, predictions and mistakes are read only from sections that
/// match their checksums.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatedWork {
    /// The name that someone typed into a report without a student. Nothing checks it.
    pub submitted_by: Option<String>,
    pub first_run: Option<String>,
    pub last_run: Option<String>,
    pub course: Option<String>,
    pub course_version: Option<String>,
    pub criteria: Option<String>,
    pub fingerprint: Option<String>,
    pub totals: Option<Totals>,
    /// The requirements that are not met.
    pub missing: Option<Vec<String>>,
    /// The required exercises that were locked on the student's machines.
    pub waived: Option<String>,
    /// The summary in the report's own words, for a report without totals.
    pub summary: Option<String>,
    pub predictions: Vec<GradedPrediction>,
    pub mistakes: Vec<StatedMistake>,
}

impl StatedWork {
    /// Reads a report without verifying its IDs.
    pub fn of(report: &str) -> Self {
        let comparison = checksums::compare(report);
        Self::read(report, comparison.as_ref().map(|comparison| comparison.intact.as_slice()))
    }

    /// `intact` has the lines that match their checksums, if the report has checksums.
    pub(super) fn read(report: &str, intact: Option<&[&str]>) -> Self {
        let intact = intact.unwrap_or_default();
        let rows: Vec<_> = intact.iter().filter_map(|line| cells(line)).collect();
        let values = |key: &'static str| rows.iter().filter_map(move |row| value(row, key));
        // These identify a copy even if it was edited.
        let anywhere = |key| {
            let mut lines = report.lines().filter(|line| line.contains(key));
            lines.find_map(|line| value(&cells(line)?, key))
        };

        let totals = Totals::read(intact);
        let missing = values(MISSING_ROW).next();
        let missing: Vec<_> =
            missing.iter().flat_map(|list| list.split(SEPARATOR)).map(str::to_owned).collect();
        let course = values(COURSE_ROW).next();
        let is_listed =
            course.is_some() && totals.is_some_and(|totals| totals.missing == missing.len());
        let summary = if totals.is_none() { summary(&rows) } else { None };

        Self {
            submitted_by: anywhere(BLANK_ROW),
            first_run: anywhere("first run"),
            last_run: anywhere("last run"),
            course,
            course_version: values(COURSE_VERSION_ROW).next(),
            criteria: values(CRITERIA_ROW).next(),
            fingerprint: anywhere(FINGERPRINT_ROW),
            totals,
            missing: is_listed.then_some(missing),
            waived: values(WAIVED_ROW).next(),
            summary,
            predictions: predictions::read(intact),
            mistakes: mistakes::read(intact),
        }
    }
}

/// The table at the top as one line.
fn summary(rows: &[Vec<String>]) -> Option<String> {
    // The row below the header is the table's delimiter.
    let row = rows.iter().skip_while(|row| **row != SUMMARY_COLUMNS).nth(2)?;
    Some(SUMMARY_COLUMNS.iter().zip(row).map(|(name, cell)| format!("{name}: {cell}")).join("; "))
}

/// The rest of a row that begins with `key`, unless it is empty. A value can contain `|`.
fn value(row: &[String], key: &str) -> Option<String> {
    let (_, rest) = row.split_first().filter(|(first, _)| *first == key)?;
    Some(rest.join("|")).filter(|value| !value.is_empty())
}
