//! Exports a lab report to hand in or attach to a ticket. It covers all runs of the lab: the result,
//! who did each step, the predictions, the help, the exercises, and questions with space for answers.

pub mod answers;
mod cells;
mod checksums;
mod commands;
mod drill;
mod effort;
mod help;
mod ids;
mod labeled;
pub mod marks;
mod mistakes;
pub mod name;
mod predictions;
mod required;
mod result;
pub mod statement;
pub mod totals;
pub mod verify;
mod work;

use std::{collections::BTreeSet, fmt::Write};

use jiff::Timestamp;

use self::{
    effort::Effort,
    statement::{COURSE_ROW, COURSE_VERSION_ROW, CRITERIA_ROW, FINGERPRINT_ROW, SUMMARY_COLUMNS},
    totals::Totals,
};
use super::{
    markdown::{escape_markdown, row, table_header},
    run_record::RunRecord,
    transcript::render_findings,
};
use crate::{
    base::{
        units::{TimeStyle, utc_time},
        words::count,
    },
    cluster::Digest,
    logic::{
        findings::{Tag, has_tag},
        record::{Record, RunStarted, syllabus::Syllabus},
        run_view::lab_work::LabWork,
        training::course::Course,
    },
    runtime::history::{
        exercises::{self, ExerciseRecord},
        runs::{self, Run},
    },
};

/// How much of a digest a report shows.
const DIGEST_DIGITS: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// About two pages.
    Summary,
    /// The summary, followed by every command.
    Commands,
}

/// Renders the report on all runs in `events` as Markdown.
pub fn markdown(events: &[Record], detail: Detail) -> String {
    of_runs(&runs::split(events), detail)
}

/// Like [`markdown`]. For [`Detail::Summary`], the runs can be [condensed](Run::condensed).
pub fn of_runs(runs: &[Run], detail: Detail) -> String {
    let records: Vec<_> = runs.iter().map(RunRecord::of).collect();
    let latest = result::latest_run(&records);
    let (Some(first), Some(latest)) = (runs.first(), latest) else { return String::new() };

    let work = LabWork::of(runs.iter().map(|run| &run.state));
    let effort = effort::measure(runs);
    let exercises = exercises::list(runs);

    // A run without a course gets the built-in course's questions, but
    // no requirements.
    let course = runs.iter().rev().find_map(|run| run.state.course.as_ref());
    let syllabus = course.unwrap_or(&Course::built_in().syllabus);
    let steps = work::steps(&records);
    let questions = syllabus.questions.iter().filter(|question| steps.contains(&question.step));
    let questions: Vec<_> = questions.map(|question| question.text.as_str()).collect();
    let mut totals = count_totals(runs, &work, &exercises, questions.len());

    let mut out = render_header(&first.started, runs, latest, course);
    if let Some(Syllabus { required, waived, .. }) = course {
        let missing = required::missing(required, &work, &exercises);
        totals.missing = missing.len();
        totals.questions_required = required.questions;
        out.push_str(&required::render(&missing));
        out.push_str(&required::render_waived(waived));
    }

    out.push_str(&render_summary(runs, &work, &effort));
    out.push_str(&result::render(latest, runs.len(), !work.steps.is_empty()));
    out.push_str(&work::render_steps(&records, &work, &effort));
    out.push_str(&predictions::render(runs));
    out.push_str(&help::render(help::uses(&records)));
    let mistakes = mistakes::list(runs);
    out.push_str(&mistakes::render(&mistakes, &exercises));
    out.push_str(&work::render_exercises(runs));
    out.push_str(&work::render_changes(runs));
    out.extend(runs.iter().map(|run| drill::render_drills(&run.events)));
    out.push_str(&render_problems(latest, !mistakes.is_empty()));

    out.push_str(&ids::render(&first.started, runs, &latest.state));
    if detail == Detail::Summary {
        out.push_str(" To add every command that ran: `quorate report --commands`");
    }
    out.push_str("\n\n");

    // The totals share a section, and so a checksum, with the IDs. Copying another student's
    // totals therefore brings along that student's token.
    if course.is_some()
        || work.summary().is_some()
        || totals.predictions_asked + totals.exercises_begun > 0
    {
        let _ = writeln!(out, "{totals}\n");
    }
    let _ = writeln!(out, "{}", checksums::render(&out));

    out.push_str(&answers::render(&questions));
    if detail == Detail::Commands {
        out.push_str(&commands::render(runs, &records));
    }
    out
}

/// Lists the findings that remain after the latest run.
fn render_problems(latest: &RunRecord<'_>, has_mistakes: bool) -> String {
    // The run has fixed what its final state no longer has, and the user has accepted a plan's costs.
    let problems = latest.findings.iter().filter(|(_, finding)| {
        latest.state.findings.iter().any(|remaining| remaining.reads_like(finding))
            && !has_tag(&finding.id, Tag::Cost)
    });
    let problems: Vec<_> = problems.cloned().collect();

    let mut out = "## Problems\n\n".to_owned();
    if problems.is_empty() && latest.state.change_since_verdict().is_some() {
        out.push_str("The last run found none. The result above is newer.\n\n");
    } else if problems.is_empty() {
        out.push_str(if has_mistakes { "None are left.\n\n" } else { "None.\n\n" });
    } else {
        if latest.state.has_recovered() {
            out.push_str("The cluster has recovered since these were found.\n\n");
        }
        let _ = writeln!(out, "{}", render_findings(&problems));
    }
    out
}

fn render_header(
    first: &RunStarted,
    runs: &[Run],
    latest: &RunRecord<'_>,
    course: Option<&Syllabus>,
) -> String {
    let start =
        |run: Option<&Run>| run.map_or_default(|run| escape_markdown(&format_start(&run.started)));
    let student = runs.first().and_then(|run| run.state.student.as_deref());
    let machines = match (first.practice, course) {
        (true, _) => "practice machines",
        (false, Some(_)) => "the lab's own machines",
        (false, None) => "live machines",
    };
    let version = runs.last().map_or("", |run| run.started.quorate.as_str());
    let student_row = match student {
        Some(name) => ("student", escape_markdown(name)),
        None => (checksums::BLANK_ROW, String::new()),
    };

    let name = escape_markdown(first.cluster.as_str());
    let mut out = format!("# Report: {name}\n\n{}", table_header(&["", ""]));
    for (name, value) in [
        student_row,
        ("runs", format!("{}, on {machines}", runs.len())),
        ("first run", start(runs.first())),
        ("last run", start(runs.last())),
        ("plan", latest.state.plan.as_deref().map_or_default(escape_markdown)),
        ("written by", format!("quorate {}", escape_markdown(version))),
    ] {
        out.push_str(&row([name, &value]));
    }

    if let Some(course) = course {
        out.push_str(&row([COURSE_ROW, &escape_markdown(&course.title)]));
        out.push_str(&row([COURSE_VERSION_ROW, &short_digest(&course.digest)]));
        if let Some(criteria) = &course.criteria {
            out.push_str(&row([CRITERIA_ROW, &short_digest(criteria)]));
        }
        if student.is_none()
            && let Some(first) = runs.first()
        {
            out.push_str(&row([FINGERPRINT_ROW, &fingerprint(first)]));
        }
    }
    out
}

fn short_digest(digest: &Digest) -> String {
    digest.as_str().chars().take(DIGEST_DIGITS).collect()
}

/// Tells labs apart by the timing of their first logins. A class can share its token and addresses,
/// and two students can start in the same second.
fn fingerprint(first: &Run) -> String {
    let times: Vec<_> = first.first_times.iter().flat_map(|ms| ms.to_be_bytes()).collect();
    short_digest(&Digest::of(&times))
}

fn format_start(started: &RunStarted) -> String {
    started.at.replace('T', " ").replace('Z', " UTC")
}

/// What a teacher looks at first. An operator's report has none of it.
fn render_summary(runs: &[Run], work: &LabWork, effort: &Effort) -> String {
    let cells = [
        work::summary(work, effort),
        predictions::summary(runs),
        (work.help_uses > 0).then(|| count(work.help_uses, "time")),
    ];
    if cells.iter().all(Option::is_none) {
        return "\n".to_owned();
    }
    let cells = cells.map(|cell| cell.unwrap_or_else(|| "none".to_owned()));
    format!("\n{}{}\n", table_header(&SUMMARY_COLUMNS), row(cells))
}

fn format_time(time: Option<Timestamp>) -> String {
    time.map_or_default(|time| utc_time(time, TimeStyle::IsoMinute))
}

/// The numbers for marking.
fn count_totals(
    runs: &[Run],
    work: &LabWork,
    exercises: &[ExerciseRecord],
    questions: usize,
) -> Totals {
    let predictions = predictions::list(runs);
    let right = predictions.iter().filter(|prediction| prediction.is_right() == Some(true));
    // Otherwise, a teacher could not tell these from wrong ones.
    let ungraded = predictions
        .iter()
        .filter(|asked| asked.predicted.is_some() && asked.is_right().is_none())
        .count();
    let complete = work.procedures.iter().filter(|procedure| procedure.is_complete());
    let done = exercises.iter().filter(|exercise| exercise.is_done());
    let own_mistakes = mistakes::list(runs).into_iter().filter(|mistake| !mistake.is_in_handout);

    Totals {
        steps_by_hand: work.steps.len(),
        procedures_by_hand: complete.count(),
        help_uses: work.help_uses,
        mistakes: mistakes::are_logged(runs).then(|| own_mistakes.count()),
        predictions_right: right.count(),
        predictions_answered: work.predictions.len().saturating_sub(ungraded),
        predictions_asked: predictions.len() - ungraded,
        exercises_done: count_distinct(done),
        exercises_begun: count_distinct(exercises.iter()),
        missing: 0,
        questions,
        questions_required: false,
    }
}

/// Counts several attempts at an exercise as one.
fn count_distinct<'a>(attempts: impl Iterator<Item = &'a ExerciseRecord>) -> usize {
    attempts.map(|attempt| &attempt.id.name).collect::<BTreeSet<_>>().len()
}
