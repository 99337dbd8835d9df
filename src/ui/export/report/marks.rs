//! Many verified reports side by side, for marking a class.

mod answer_sheet;
mod spreadsheet;
mod table;

use std::{cmp::Reverse, collections::BTreeMap};

use serde::Serialize;

pub use self::{
    answer_sheet::answer_sheet,
    spreadsheet::csv,
    table::{rows_of_table, table},
};
use super::{
    answers::{self, Answer},
    course_version,
    totals::Totals,
    verify::{self, Verdict},
};
use crate::{
    base::sanitize, cluster::ClusterId, event::RunStarted, logic::record::syllabus::Syllabus,
};

/// A damaged file can have lines of any length, and any number of faults.
const MAX_TEXT_CHARS: usize = 300;
const MAX_ITEMS: usize = 100;
const MAX_PROBLEMS: usize = 5;
/// How many reports a row lists for each relation. All pairs of a large class would not fit in memory.
const MAX_LINKS: usize = 10;

/// One file. `None` is unknown, and all text is sanitized. `--json` prints these fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Row {
    pub student: Option<String>,
    pub file: String,
    /// The file is a report, and every check that could be made has passed.
    pub verified: bool,
    /// It verifies, follows the teacher's course, and lacks nothing that is required.
    pub complete: Option<bool>,
    /// It follows another course than the teacher's, or another version of it.
    pub other_course: bool,
    /// Why it does not verify.
    pub problems: Vec<String>,
    pub not_checked: Vec<SkippedCheck>,
    /// The first few of the other reports from its cluster.
    pub same_cluster: Vec<SameCluster>,
    pub totals: Option<Totals>,
    /// The report's own words, if it has no totals.
    pub summary: Option<String>,
    /// What the course requires, and the report lacks.
    pub missing: Option<Vec<String>>,
    /// The numbers of the questions without an answer.
    pub unanswered: Option<Vec<usize>>,
    pub course: Option<String>,
    pub course_version: Option<String>,
    pub cluster_id: Option<ClusterId>,
    pub first_run: Option<String>,
    pub last_run: Option<String>,
    /// The token, and so the cluster's ID, is derived from the name that the report has or had.
    #[serde(skip)]
    has_own_token: bool,
    /// How many reports have each relation to this one, including those that are not listed.
    #[serde(skip)]
    related: BTreeMap<Relation, usize>,
    #[serde(skip)]
    answers: Vec<Answer>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SkippedCheck {
    /// The token is not derived from a name.
    Name,
    /// The report has no checksums.
    Edits,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct SameCluster {
    pub relation: Relation,
    pub student: Option<String>,
    pub file: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Relation {
    /// The same name: a second upload, or a later version.
    Duplicate,
    OtherName,
    /// One of the two reports has no name.
    Unnamed,
}

impl Row {
    /// Verifies `report`. `demo` is the start of the recorded run.
    pub fn verify(file: &str, report: &str, demo: &RunStarted) -> Self {
        match verify::verify(report, demo) {
            Ok(verdict) => Self::from_verdict(file, report, &verdict).judged_against(None),
            Err(error) => Self::unreadable(file, &error.to_string()),
        }
    }

    /// Compares the report's course with the teacher's. A student can edit their own copy.
    #[must_use]
    pub fn judged_against(mut self, course: Option<&Syllabus>) -> Self {
        let is_other = |course| self.course_version != Some(course_version(course));
        self.other_course = self.verified && course.is_some_and(is_other);
        self.complete = self.judge_completeness();
        self
    }

    /// Keeps the answers of `report`, for [`answer_sheet`].
    #[must_use]
    pub fn with_answers(self, report: &str) -> Self {
        Self { answers: answers::list(report, self.totals.map(|totals| totals.questions)), ..self }
    }

    fn judge_completeness(&self) -> Option<bool> {
        if !self.verified || self.other_course || !self.missing.as_ref()?.is_empty() {
            return Some(false);
        }
        Some(!self.totals?.questions_required || self.unanswered.as_ref()?.is_empty())
    }

    /// The row of a file that is no report.
    pub fn unreadable(file: &str, reason: &str) -> Self {
        let file = sanitize::line(file.as_bytes());
        Self { file, complete: Some(false), problems: vec![clean(reason)], ..Self::default() }
    }

    fn from_verdict(file: &str, report: &str, verdict: &Verdict) -> Self {
        let stated = &verdict.stated_work;
        let student = verdict.student.as_ref().map(ToString::to_string);
        let not_checked = [
            (student.is_none(), SkippedCheck::Name),
            (verdict.edits.is_none(), SkippedCheck::Edits),
        ];
        let text = |text: &Option<String>| text.as_deref().map(clean);
        let texts = |texts: &[String], limit| texts.iter().take(limit).map(|t| clean(t)).collect();
        Self {
            has_own_token: student.is_some(),
            student: text(&student.or_else(|| stated.submitted_by.clone())),
            file: sanitize::line(file.as_bytes()),
            verified: verdict.has_passed(),
            problems: texts(&verdict.failures(), MAX_PROBLEMS),
            not_checked: not_checked.iter().filter(|check| check.0).map(|check| check.1).collect(),
            totals: stated.totals,
            summary: text(&stated.summary),
            missing: stated.missing.as_deref().map(|missing| texts(missing, MAX_ITEMS)),
            unanswered: answers::unanswered(report, stated.totals.map(|totals| totals.questions)),
            course: text(&stated.course),
            course_version: text(&stated.course_version),
            cluster_id: Some(verdict.cluster),
            first_run: text(&stated.first_run),
            last_run: text(&stated.last_run),
            ..Self::default()
        }
    }

    /// Whether a teacher has to look into it: it does not verify, follows another course, or shares
    /// a cluster with another name.
    pub fn is_suspect(&self) -> bool {
        !self.verified
            || self.other_course
            || self.same_cluster.iter().any(|other| other.relation == Relation::OtherName)
    }

    fn name_key(&self) -> Option<String> {
        self.student.as_deref().map(str::to_lowercase)
    }

    /// `other` has the same cluster ID. Everyone who keeps the default token and addresses gets the
    /// same ID, so only the time of the first run tells their clusters apart.
    fn relation_to(&self, other: &Self, names: (Option<&str>, Option<&str>)) -> Option<Relation> {
        let is_same_start = self.first_run.is_some() && self.first_run == other.first_run;
        let relation = match names {
            (Some(name), Some(other)) if name == other => return Some(Relation::Duplicate),
            (Some(_), Some(_)) => Relation::OtherName,
            _ => Relation::Unnamed,
        };
        (is_same_start || self.has_own_token || other.has_own_token).then_some(relation)
    }

    /// A clause about the other reports from its cluster with this relation, if there are any.
    fn describe(&self, relation: Relation) -> Option<String> {
        const MAX_NAMED: usize = 3;
        let others: Vec<_> =
            self.same_cluster.iter().filter(|other| other.relation == relation).collect();
        let describe = |other: &&SameCluster| match (&other.student, relation) {
            (Some(name), Relation::OtherName | Relation::Unnamed) => {
                format!("{name} ({})", other.file)
            }
            _ => other.file.clone(),
        };
        let mut names: Vec<_> = others.iter().take(MAX_NAMED).map(describe).collect();
        let total = self.related.get(&relation).copied().unwrap_or(others.len());
        if total > MAX_NAMED {
            names.push(format!("and {} more", total - MAX_NAMED));
        }
        let lead = match relation {
            Relation::Duplicate => "same student and cluster as",
            Relation::OtherName => "same cluster, under another name, as",
            Relation::Unnamed => "same cluster as",
        };
        (!names.is_empty()).then(|| format!("{lead} {}", names.join(", ")))
    }

    fn link(&mut self, relation: Relation, student: Option<&str>, file: &str) {
        let total = self.related.entry(relation).or_default();
        *total += 1;
        if *total <= MAX_LINKS {
            let (student, file) = (student.map(str::to_owned), file.to_owned());
            self.same_cluster.push(SameCluster { relation, student, file });
        }
    }

    fn describe_unchecked(&self) -> Vec<&'static str> {
        let describe = |check: &SkippedCheck| match check {
            SkippedCheck::Name => "whose cluster this is",
            SkippedCheck::Edits => "who did what",
        };
        self.not_checked.iter().map(describe).collect()
    }
}

impl Relation {
    const ALL: [Self; 3] = [Self::OtherName, Self::Unnamed, Self::Duplicate];
}

fn clean(text: &str) -> String {
    sanitize::truncated_line(text, MAX_TEXT_CHARS)
}

/// Makes one row for each student, sorted by name with the nameless ones last, and links those
/// from the same cluster.
pub fn compare(rows: impl Iterator<Item = Row>) -> Vec<Row> {
    let mut rows = merge_copies(rows.collect());
    rows.sort_by_cached_key(|row| (row.student.is_none(), row.name_key(), row.file.clone()));
    let mut clusters: BTreeMap<String, Vec<(usize, Option<String>, Row)>> = BTreeMap::new();
    for (index, row) in rows.iter().enumerate() {
        if let Some(id) = row.cluster_id {
            clusters.entry(id.to_string()).or_default().push((index, row.name_key(), row.clone()));
        }
    }
    for group in clusters.values() {
        for (index, name, _) in group {
            let Some(row) = rows.get_mut(*index) else { continue };
            for (_, other_name, other) in group.iter().filter(|(other, ..)| other != index) {
                if let Some(relation) =
                    row.relation_to(other, (name.as_deref(), other_name.as_deref()))
                {
                    row.link(relation, other.student.as_deref(), &other.file);
                }
            }
        }
    }
    rows
}

/// Of a student's verified reports from one cluster, keeps the one that has got furthest. It
/// names the others.
fn merge_copies(mut rows: Vec<Row>) -> Vec<Row> {
    let owner = |row: &Row| {
        row.name_key().zip(row.cluster_id.map(|id| id.to_string())).filter(|_| row.verified)
    };
    rows.sort_by_cached_key(|row| {
        let open_questions = row.unanswered.as_ref().map_or(usize::MAX, Vec::len);
        (
            owner(row),
            Reverse((row.complete, row.last_run.clone())),
            open_questions,
            row.file.clone(),
        )
    });
    rows.dedup_by(|copy, kept| {
        let is_copy = owner(copy).is_some() && owner(copy) == owner(kept);
        if is_copy {
            kept.link(Relation::Duplicate, copy.student.as_deref(), &copy.file);
        }
        is_copy
    });
    rows
}
