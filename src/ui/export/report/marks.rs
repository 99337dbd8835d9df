//! Many verified reports side by side, for marking a class.

mod answer_sheet;
mod common_errors;
mod folders;
mod spreadsheet;
mod table;

use std::{cmp::Reverse, collections::BTreeMap};

use serde::Serialize;
use unicode_normalization::UnicodeNormalization;

pub use self::{
    answer_sheet::answer_sheet,
    spreadsheet::csv,
    table::{rows_of_table, table},
};
use super::{
    answers::{self, Writing},
    mistakes::StatedMistake,
    predictions::GradedPrediction,
    short_digest,
    statement::StatedWork,
    totals::Totals,
    verify::{self, Verdict},
};
use crate::{
    base::sanitize,
    cluster::ClusterId,
    logic::{
        record::{RunStarted, syllabus::Syllabus},
        training::course::Course,
    },
};

/// A damaged file can have lines of any length, and any number of faults.
const MAX_TEXT_CHARS: usize = 300;
const MAX_ITEMS: usize = 100;
const MAX_PROBLEMS: usize = 5;
/// How many reports a row lists for each relation. All pairs of a large class would not fit in memory.
const MAX_LINKS: usize = 10;
/// The built-in course of earlier releases, whose reports still follow it: its criteria, or its
/// version from before reports had criteria.
const EARLIER_BUILT_IN: &[&str] = &["c2feefe4", "006512d7"];

/// One file. `None` is unknown, and all text is sanitized. `--json` prints these fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Row {
    /// The name in the report, unless it has none, or another student has handed it in.
    pub student: Option<String>,
    pub file: String,
    /// The file is a report, and every check that could be made has passed.
    pub verified: bool,
    /// Whether the report is valid and meets the course's requirements.
    pub complete: Option<bool>,
    /// Its course is not known to have the teacher's requirements and checks.
    pub other_course: bool,
    /// Why it does not verify.
    pub problems: Vec<String>,
    pub not_checked: Vec<SkippedCheck>,
    /// The copies that share this row, and then the first few other reports from its cluster.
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
    /// The folder that has only this student's files; for Moodle, its name and ID.
    pub folder: Option<String>,
    pub name_in_report: Option<String>,
    /// The required exercises that were locked on the student's machines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waived: Option<String>,
    #[serde(skip)]
    fingerprint: Option<String>,
    #[serde(skip)]
    predictions: Vec<GradedPrediction>,
    #[serde(skip)]
    mistakes: Vec<StatedMistake>,
    /// How many other files share this row.
    #[serde(skip)]
    copies: usize,
    /// The token, and so the cluster's ID, is derived from the name that the report has or had.
    #[serde(skip)]
    has_own_token: bool,
    /// How many reports have each relation to this one, including those that are not listed.
    #[serde(skip)]
    related: BTreeMap<Relation, usize>,
    /// `None` if the file is not a report, and has no questions either.
    #[serde(skip)]
    writing: Option<Writing>,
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
    /// The same name or none, in the folders of two students.
    OtherFolder,
    /// One of the two reports has no name.
    Unnamed,
}

impl Row {
    /// Verifies `report`. `demo` is the start of the recorded run. `course` is the teacher's copy,
    /// since a student can edit their own.
    pub fn verify(file: &str, report: &str, demo: &RunStarted, course: Option<&Syllabus>) -> Self {
        let verdict = match verify::verify(report, demo) {
            Ok(verdict) => verdict,
            Err(error) => {
                let writing = Some(Writing::read(report, None, &[]));
                let writing = writing.filter(|writing| !writing.answers.is_empty());
                return Self { writing, ..Self::unreadable(file, &error.to_string()) };
            }
        };
        let mut row = Self::from_verdict(file, report, &verdict);

        let handout = &Course::handout().syllabus;
        let handout = follows(&verdict.stated_work, handout).then_some(handout);
        let syllabus = course.or(handout).unwrap_or(&Course::built_in().syllabus);
        let is_followed = follows(&verdict.stated_work, syllabus);
        row.other_course = row.verified && course.is_some() && !is_followed;

        let asked = if is_followed { syllabus.questions.as_slice() } else { &[] };
        let writing = Writing::read(report, row.totals.map(|totals| totals.questions), asked);
        if let Some(unanswered) = &mut row.unanswered {
            unanswered.retain(|number| !writing.has_answer(*number));
        }
        Self { writing: Some(writing), ..row }
    }

    fn judge_completeness(&self) -> Option<bool> {
        if !self.verified || self.other_course || !self.missing.as_ref()?.is_empty() {
            return Some(false);
        }
        if self.totals?.questions_required && !self.unanswered.as_ref()?.is_empty() {
            return Some(false);
        }

        let is_up_to_the_teacher = self.other_name().is_some();
        if is_up_to_the_teacher { None } else { Some(true) }
    }

    /// The row of a file that is not a report.
    pub fn unreadable(file: &str, reason: &str) -> Self {
        let file = sanitize::line(file.as_bytes());
        Self { file, complete: Some(false), problems: vec![clean(reason)], ..Self::default() }
    }

    fn from_verdict(file: &str, report: &str, verdict: &Verdict) -> Self {
        let stated = &verdict.stated_work;
        let student = verdict.student.as_ref().map(ToString::to_string);

        let mut not_checked = Vec::new();
        if student.is_none() {
            not_checked.push(SkippedCheck::Name);
        }
        if verdict.edits.is_none() {
            not_checked.push(SkippedCheck::Edits);
        }

        let text = |text: &Option<String>| text.as_deref().map(clean);
        let texts = |texts: &[String], limit| texts.iter().take(limit).map(|t| clean(t)).collect();
        let name = text(&student).or_else(|| text(&stated.submitted_by));
        let predictions =
            stated.predictions.iter().take(MAX_ITEMS).map(|graded| GradedPrediction {
                question: clean(&graded.question),
                answer: clean(&graded.answer),
                is_right: graded.is_right,
            });
        let mistakes = stated.mistakes.iter().take(MAX_ITEMS).map(|mistake| StatedMistake {
            place: clean(&mistake.place),
            reason: clean(&mistake.reason),
            kind: text(&mistake.kind),
        });
        Self {
            has_own_token: student.is_some(),
            student: name.clone(),
            name_in_report: name,
            fingerprint: text(&stated.fingerprint),
            file: sanitize::line(file.as_bytes()),
            verified: verdict.has_passed(),
            problems: texts(&verdict.failures(), MAX_PROBLEMS),
            not_checked,
            totals: stated.totals,
            summary: text(&stated.summary),
            missing: stated.missing.as_deref().map(|missing| texts(missing, MAX_ITEMS)),
            unanswered: answers::unanswered(report, stated.totals.map(|totals| totals.questions)),
            waived: text(&stated.waived),
            predictions: predictions.collect(),
            mistakes: mistakes.collect(),
            course: text(&stated.course),
            course_version: text(&stated.course_version),
            cluster_id: Some(verdict.cluster),
            first_run: text(&stated.first_run),
            last_run: text(&stated.last_run),
            ..Self::default()
        }
    }

    /// Whether a teacher has to look into it: it does not verify, follows another course, or shares
    /// a cluster with another student.
    pub fn is_suspect(&self) -> bool {
        !self.verified
            || self.other_course
            || self
                .same_cluster
                .iter()
                .any(|link| matches!(link.relation, Relation::OtherName | Relation::OtherFolder))
    }

    fn name_key(&self) -> Option<String> {
        self.name_in_report.as_deref().map(str::to_lowercase)
    }

    /// The name in the report, if it is not that of the student who has handed it in.
    fn other_name(&self) -> Option<&str> {
        if self.name_in_report == self.student { None } else { self.name_in_report.as_deref() }
    }

    /// Everyone who keeps the default token and addresses gets the same ID, and so do namesakes.
    /// Only the first run tells their clusters apart.
    fn is_same_lab(&self, other: &Self) -> bool {
        let fingerprints = self.fingerprint.as_ref().zip(other.fingerprint.as_ref());
        self.cluster_id == other.cluster_id
            && self.first_run == other.first_run
            && fingerprints.is_none_or(|(first, second)| first == second)
    }

    /// `other` has the same cluster ID, and `names` has the name keys of both.
    fn relation_to(&self, other: &Self, names: Option<(&str, &str)>) -> Option<Relation> {
        let is_same_lab = self.first_run.is_some() && self.is_same_lab(other);
        let is_same_cluster = is_same_lab || self.has_own_token || other.has_own_token;
        let folders = self.folder.as_ref().zip(other.folder.as_ref());

        match (names, folders) {
            (Some((name, other_name)), _) if name != other_name => {
                is_same_cluster.then_some(Relation::OtherName)
            }
            (_, Some((folder, other_folder))) if folder != other_folder => {
                is_same_lab.then_some(Relation::OtherFolder)
            }
            (None, None) => is_same_cluster.then_some(Relation::Unnamed),
            _ => Some(Relation::Duplicate),
        }
    }

    /// A clause for each reason to look at the file, or at another one.
    fn doubts(&self) -> Vec<String> {
        let mut doubts = self.problems.clone();
        if self.other_course {
            doubts.push("not your course, or another version of it".to_owned());
        }
        doubts.extend(self.other_name().map(|name| format!("the name in the report is {name}")));
        doubts.extend(
            Relation::DISPLAY_ORDER.into_iter().filter_map(|relation| self.describe(relation)),
        );
        doubts
    }

    /// A clause about the other reports from its cluster with this relation, if there are any.
    fn describe(&self, relation: Relation) -> Option<String> {
        const MAX_NAMED: usize = 3;
        let others: Vec<_> =
            self.same_cluster.iter().filter(|other| other.relation == relation).collect();
        let describe = |other: &&SameCluster| match (&other.student, relation) {
            (Some(name), Relation::OtherName | Relation::OtherFolder | Relation::Unnamed) => {
                format!("{name} ({})", other.file)
            }
            _ => other.file.clone(),
        };

        // A copy has no row of its own, so this is the only place that names it.
        let limit = MAX_NAMED + if relation == Relation::Duplicate { self.copies } else { 0 };
        let mut names: Vec<_> = others.iter().take(limit).map(describe).collect();
        let total = self.related.get(&relation).copied().unwrap_or(others.len());
        if total > limit {
            names.push(format!("and {} more", total - limit));
        }

        let lead = match relation {
            Relation::Duplicate => "same student and cluster as",
            Relation::OtherName => "same cluster, under another name, as",
            Relation::OtherFolder => "same cluster, in another folder, as",
            Relation::Unnamed => "same cluster as",
        };
        (!names.is_empty()).then(|| format!("{lead} {}", names.join(", ")))
    }

    fn link(&mut self, relation: Relation, student: Option<&str>, file: &str) {
        let total = self.related.entry(relation).or_default();
        *total += 1;
        if *total <= MAX_LINKS + self.copies {
            let student = student.map(str::to_owned);
            self.same_cluster.push(SameCluster { relation, student, file: file.to_owned() });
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
    const DISPLAY_ORDER: [Self; 4] =
        [Self::OtherName, Self::OtherFolder, Self::Unnamed, Self::Duplicate];
}

fn clean(text: &str) -> String {
    sanitize::truncated_line(text, MAX_TEXT_CHARS).nfc().collect()
}

/// Whether a report's course requires and checks the same as `course`.
fn follows(stated: &StatedWork, course: &Syllabus) -> bool {
    let Some(version) = stated.course_version.as_deref() else { return false };
    let is_built_in = course.criteria == Course::built_in().syllabus.criteria;
    let is_earlier_built_in =
        is_built_in && EARLIER_BUILT_IN.contains(&stated.criteria.as_deref().unwrap_or(version));
    let has_same_criteria =
        stated.criteria.is_some() && stated.criteria == course.criteria.as_ref().map(short_digest);
    version == short_digest(&course.digest) || has_same_criteria || is_earlier_built_in
}

/// Judges the files of a class. Sorts them by student with the nameless ones last, and links those
/// from the same cluster. Each file has a row, or is named in the row that has all its answers.
pub fn compare(mut rows: Vec<Row>) -> Vec<Row> {
    folders::assign(&mut rows);
    for row in &mut rows {
        row.complete = row.judge_completeness();
    }

    let mut rows = merge_copies(rows);
    rows.sort_by_cached_key(|row| {
        (row.student.is_none(), row.student.as_deref().map(str::to_lowercase), row.file.clone())
    });

    let names: Vec<_> = rows.iter().map(Row::name_key).collect();
    for (index, name) in names.iter().enumerate() {
        for (other_index, other_name) in names.iter().enumerate() {
            if let Ok([row, other]) = rows.get_disjoint_mut([index, other_index])
                && row.cluster_id.is_some()
                && row.cluster_id == other.cluster_id
                && let Some(relation) =
                    row.relation_to(other, name.as_deref().zip(other_name.as_deref()))
            {
                row.link(relation, other.student.as_deref(), &other.file);
            }
        }
    }
    rows
}

/// Of a student's reports from one lab, keeps the one that has got furthest, and those with
/// other answers. They name the rest.
fn merge_copies(mut rows: Vec<Row>) -> Vec<Row> {
    rows.sort_by_cached_key(|row| {
        let open_questions = row.unanswered.as_ref().map_or(usize::MAX, Vec::len);
        (Reverse((row.complete, row.last_run.clone())), open_questions, row.file.clone())
    });
    let (owned, mut kept): (Vec<_>, Vec<_>) =
        rows.into_iter().partition(|row| row.verified && row.student.is_some());

    let mut groups: BTreeMap<_, Vec<Row>> = BTreeMap::new();
    for row in owned {
        let group = groups.entry((row.folder.clone(), row.name_key())).or_default();

        let includes_row = |further: &&mut Row| {
            let writings = further.writing.as_ref().zip(row.writing.as_ref());
            further.is_same_lab(&row) && writings.is_some_and(|(all, copy)| all.includes(copy))
        };
        if let Some(further) = group.iter_mut().find(includes_row) {
            further.copies += 1;
            further.link(Relation::Duplicate, row.student.as_deref(), &row.file);
        } else {
            group.push(row);
        }
    }

    kept.extend(groups.into_values().flatten());
    kept
}
