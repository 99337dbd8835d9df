//! The report's section on the mistakes that the checks caught in work by hand.

use itertools::Itertools;

use super::{
    super::markdown::{escape_markdown, row, table_header},
    cells::table_body,
    labeled,
};
use crate::{
    base::sanitize,
    logic::{
        record::mistake::{Mistake, Work},
        script::{Step, task_name},
    },
    runtime::history::{exercises::ExerciseRecord, runs::Run},
};

const MAX_REASON_CHARS: usize = 200;
/// Marking finds the table by these columns, which every version has.
const COLUMNS: [&str; 3] = ["node", "in", "mistake"];
/// Begins the line below the table, which has a word for each row.
const KINDS_LABEL: &str = "Kinds, for marking:";
const UNKNOWN_KIND: &str = "unknown";

/// A row of the student's own mistakes. Untrusted.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StatedMistake {
    /// The title of the step or exercise.
    pub place: String,
    pub reason: String,
    /// An ID that is the same on any node, and with any values. Up to 0.9, reports had none.
    pub kind: Option<String>,
}

/// Each distinct mistake of the lab once, in the order in which they were caught.
pub(super) fn list(runs: &[Run]) -> Vec<&Mistake> {
    distinct(&runs.iter().flat_map(|run| &run.state.by_hand.mistakes).collect::<Vec<_>>())
}

fn distinct<'a>(caught: &[&'a Mistake]) -> Vec<&'a Mistake> {
    let mut mistakes: Vec<&Mistake> = Vec::new();
    for mistake in caught {
        let is_cause = |other: &&Mistake| {
            other.node == mistake.node && task(other) == Some(task_name::SETTINGS)
        };
        let is_explained = mistake.is_symptom && caught.iter().any(is_cause);
        if !is_explained && !mistakes.iter().any(|earlier| repeats(mistake, earlier)) {
            mistakes.push(mistake);
        }
    }
    mistakes
}

fn repeats(mistake: &Mistake, earlier: &Mistake) -> bool {
    // Several probes can read one file. A wrong command in another step is a new mistake.
    let is_same_work = mistake.work == earlier.work || task(mistake).and(task(earlier)).is_some();
    let is_same_reason =
        mistake.reason == earlier.reason || earlier.other_reasons.contains(&mistake.reason);
    let are_symptoms = mistake.is_symptom && earlier.is_symptom;
    // The probe of Verify reads the cluster's keys, which every node has.
    let is_shared = matches!(mistake.work, Work::Step { step: Step::Verify, task: Some(_) });
    (is_shared || mistake.node == earlier.node)
        && (are_symptoms || (is_same_work && is_same_reason))
}

fn task(mistake: &Mistake) -> Option<&str> {
    match &mistake.work {
        Work::Step { task, .. } => task.as_deref(),
        Work::Exercise { .. } => None,
    }
}

/// Whether all work by hand was logged with its mistakes. Version 0.3 logged none, and no checklists.
pub(super) fn are_logged(runs: &[Run]) -> bool {
    runs.iter().all(|Run { state, .. }| {
        let mut steps = state.credits.steps.iter();
        state.course.is_some()
            || (state.exercise_events.is_empty()
                && steps.all(|done| state.by_hand.commands_seen(&done.node, done.step).is_some()))
    })
}

/// Renders the student's mistakes, and then the handout's. An empty section is left out.
pub(super) fn render(mistakes: &[&Mistake], exercises: &[ExerciseRecord]) -> String {
    let (in_handout, own): (Vec<&Mistake>, Vec<&Mistake>) =
        mistakes.iter().copied().partition(|mistake| mistake.is_in_handout);
    render_own(&own, exercises) + &render_handouts(&in_handout)
}

/// Every node has the same ones, so a task is listed only for its first node.
fn render_handouts(mistakes: &[&Mistake]) -> String {
    let Some(first) = mistakes.first() else { return String::new() };
    let first_node =
        |work: &Work| &mistakes.iter().find(|mistake| mistake.work == *work).unwrap_or(first).node;
    let rows = mistakes.iter().filter_map(|Mistake { node, work, reason, .. }| {
        let Work::Step { step, task } = work else { return None };
        let reason = escape_markdown(&sanitize::truncated_line(reason, MAX_REASON_CHARS));
        (task.is_none() || node == first_node(work)).then_some((step.title(), reason))
    });
    // A student who works ahead can meet the same one during two steps.
    let rows = rows.unique_by(|(_, reason)| reason.clone());

    format!(
        "## Mistakes in the handout\n\nThese come from typing the handout as it is written, and \
         do not count.\n\n{}{}\n",
        table_header(&["in", "mistake"]),
        rows.map(|(step, reason)| row([step, &reason])).join("")
    )
}

fn render_own(mistakes: &[&Mistake], exercises: &[ExerciseRecord]) -> String {
    if mistakes.is_empty() {
        return String::new();
    }
    let mut out = format!("## Mistakes caught\n\n{}", table_header(&COLUMNS));
    for Mistake { node, work, reason, .. } in mistakes {
        let place = match work {
            Work::Step { step, .. } => step.title().to_owned(),
            Work::Exercise { name, step } => {
                let attempt = exercises.iter().find(|exercise| exercise.id.name == *name);
                let title = attempt.map_or(name, |exercise| &exercise.title);
                match step {
                    Some(step) => format!("{title}, step {}", step.saturating_add(1)),
                    None => title.clone(),
                }
            }
        };
        let reason = sanitize::truncated_line(reason, MAX_REASON_CHARS);
        out.push_str(&row([node.as_str(), &place, &reason].map(escape_markdown)));
    }

    let mut kinds = mistakes.iter().map(|mistake| kind(mistake).unwrap_or(UNKNOWN_KIND.to_owned()));
    format!("{out}\n{KINDS_LABEL} `{}`\n\n", kinds.join(" "))
}

/// The check that has caught the mistake, and its subject, as one word. Older logs lack the subject.
fn kind(mistake: &Mistake) -> Option<String> {
    let check = match &mistake.work {
        Work::Step { step, task } => task.as_ref().map(|task| format!("{}.{task}", step.id())),
        Work::Exercise { name, step: None } => Some(name.clone()),
        Work::Exercise { name, step: Some(step) } => {
            Some(format!("{name}.{}", step.saturating_add(1)))
        }
    };

    // A setting's key is whatever the student has typed.
    let is_plain = |ch: &char| ch.is_ascii_alphanumeric() || "./-_".contains(*ch);
    let kind = check.iter().chain(&mistake.subject).join("/");
    let kind: String = kind.chars().filter(is_plain).take(MAX_REASON_CHARS).collect();
    (!kind.is_empty()).then_some(kind)
}

/// Reads what [`render`] has listed of the student's own mistakes.
pub(super) fn read(lines: &[&str]) -> Vec<StatedMistake> {
    let rows: Vec<_> = table_body(lines, &COLUMNS).collect();
    // The checksums do not cover spaces, so the words may no longer line up with the rows.
    let kinds = labeled::read(lines, KINDS_LABEL);
    let kinds = kinds.filter(|kinds| kinds.split_whitespace().count() == rows.len());
    let mut kinds = kinds.iter().flat_map(|kinds| kinds.split_whitespace());

    let mistake = |row: Vec<String>| {
        let kind = kinds.next().filter(|kind| *kind != UNKNOWN_KIND).map(str::to_owned);
        let (_, place, reason) = row.into_iter().collect_tuple()?;
        Some(StatedMistake { place, reason, kind })
    };
    rows.into_iter().filter_map(mistake).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn caught(node: &str, task: &str, reason: &str) -> Mistake {
        let work = Work::Step { step: Step::Configure, task: Some(task.to_owned()) };
        Mistake::new(node.parse().unwrap(), work, reason.to_owned())
    }

    #[test]
    fn kinds_are_read_back_only_while_they_line_up_with_the_rows() {
        let typed = Some("ETCD_`NAME` |\n".to_owned());
        let setting = Mistake { subject: typed, ..caught("n1", task_name::SETTINGS, "a") };
        let command = Work::Step { step: Step::Install, task: None };
        let old = Mistake::new("n1".parse().unwrap(), command, "b".to_owned());
        let section = render(&[&old, &setting], &[]);
        let kinds = |text: &str| -> Vec<_> {
            read(&Vec::from_iter(text.lines())).into_iter().map(|mistake| mistake.kind).collect()
        };

        let expected = [None, Some("configure.settings/ETCD_NAME".to_owned())];
        assert_eq!(kinds(&section), expected);
        assert_eq!(kinds(&section.replace("unknown ", "unknown\n")), expected);
        assert_eq!(kinds(&section.replace("unknown", "un known")), [None, None]);
    }

    #[test]
    fn a_mistake_counts_once_however_many_symptoms_it_has() {
        let symptom = |node, reason| Mistake {
            is_symptom: true,
            ..caught(node, task_name::DATA_DIR, reason)
        };
        let setting = |reason| caught("n1", task_name::SETTINGS, reason);
        let all = [
            symptom("n1", "wrong data"),
            Mistake { other_reasons: vec!["line 4".to_owned()], ..setting("line 3") },
            setting("line 4"),
            setting("line 9"),
            symptom("n2", "refused"),
            symptom("n2", "wrong data"),
        ];
        let listed = distinct(&all.each_ref()).into_iter().map(|mistake| &mistake.reason);
        assert_eq!(listed.collect::<Vec<_>>(), ["line 3", "line 9", "refused"]);
    }
}
