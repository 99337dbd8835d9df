//! Many verified reports side by side, for marking a class.

mod spreadsheet;
mod table;

use std::collections::BTreeMap;

use serde::Serialize;

pub use self::{spreadsheet::csv, table::table};
use super::{
    answers,
    totals::Totals,
    verify::{self, Verdict},
};
use crate::{base::sanitize, cluster::ClusterId, event::RunStarted};

/// A damaged file can have lines of any length, and any number of faults.
const MAX_TEXT_CHARS: usize = 300;
const MAX_ITEMS: usize = 100;
const MAX_PROBLEMS: usize = 5;

/// One file. `None` is unknown, and all text is sanitized. `--json` prints these fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Row {
    pub student: Option<String>,
    pub file: String,
    /// The file is a report, and every check that could be made has passed.
    pub verified: bool,
    /// Why it does not verify.
    pub problems: Vec<String>,
    pub not_checked: Vec<SkippedCheck>,
    /// The other reports from its cluster.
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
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
            Ok(verdict) => Self::from_verdict(file, report, &verdict),
            Err(error) => Self::unreadable(file, &error.to_string()),
        }
    }

    /// The row of a file that is no report.
    pub fn unreadable(file: &str, reason: &str) -> Self {
        let file = sanitize::line(file.as_bytes());
        Self { file, problems: vec![clean(reason)], ..Self::default() }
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
            same_cluster: Vec::new(),
            totals: stated.totals,
            summary: text(&stated.summary),
            missing: stated.missing.as_deref().map(|missing| texts(missing, MAX_ITEMS)),
            unanswered: answers::unanswered(report, stated.totals.map(|totals| totals.questions)),
            course: text(&stated.course),
            course_version: text(&stated.course_version),
            cluster_id: Some(verdict.cluster),
            first_run: text(&stated.first_run),
            last_run: text(&stated.last_run),
        }
    }

    /// Whether a teacher has to look into it: it does not verify, or shares a cluster with another name.
    pub fn is_suspect(&self) -> bool {
        !self.verified
            || self.same_cluster.iter().any(|other| other.relation == Relation::OtherName)
    }

    fn name_key(&self) -> Option<String> {
        self.student.as_deref().map(str::to_lowercase)
    }

    /// `other` has the same cluster ID. Everyone who keeps the default token and addresses gets the
    /// same ID, so only the time of the first run tells their clusters apart.
    fn relation_to(&self, other: &Self) -> Option<Relation> {
        let is_same_start = self.first_run.is_some() && self.first_run == other.first_run;
        let relation = match (self.name_key(), other.name_key()) {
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
        if others.len() > MAX_NAMED {
            names.push(format!("and {} more", others.len() - MAX_NAMED));
        }
        let lead = match relation {
            Relation::Duplicate => "same student and cluster as",
            Relation::OtherName => "same cluster, under another name, as",
            Relation::Unnamed => "same cluster as",
        };
        (!names.is_empty()).then(|| format!("{lead} {}", names.join(", ")))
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

/// Sorts the rows by name, with the nameless ones last, and links those from the same cluster.
pub fn compare(rows: impl Iterator<Item = Row>) -> Vec<Row> {
    let mut rows: Vec<_> = rows.collect();
    rows.sort_by_cached_key(|row| (row.student.is_none(), row.name_key(), row.file.clone()));
    let mut clusters: BTreeMap<String, Vec<(usize, Row)>> = BTreeMap::new();
    for (index, row) in rows.iter().enumerate() {
        if let Some(id) = row.cluster_id {
            clusters.entry(id.to_string()).or_default().push((index, row.clone()));
        }
    }
    for group in clusters.values() {
        for (index, row) in group {
            let others = group.iter().filter(|(other, _)| other != index);
            let links = others.filter_map(|(_, other)| {
                let relation = row.relation_to(other)?;
                Some(SameCluster {
                    relation,
                    student: other.student.clone(),
                    file: other.file.clone(),
                })
            });
            if let Some(listed) = rows.get_mut(*index) {
                listed.same_cluster = links.collect();
            }
        }
    }
    rows
}
