//! The report's sections on who did what: the steps, the exercises, and the changes to the cluster.

use std::collections::BTreeSet;

use super::{
    super::{
        markdown::{escape_markdown, row, table_header},
        run_record::RunRecord,
        transcript::step_outcome_label,
    },
    effort::Effort,
    format_time,
};
use crate::{
    base::{
        units::precise_duration,
        words::{count, list},
    },
    cluster::MemberName,
    logic::{
        record::{Intent, StepOutcome},
        run_view::{
            changes::{ChangeRow, ChangeStatus},
            credits::Credit,
            lab_work::LabWork,
            node::NodeState,
        },
        script::Step,
    },
    runtime::history::{
        exercises::{self, ExerciseRecord},
        runs::Run,
    },
};

/// The steps of all runs, in the order in which a run takes them.
pub(super) fn steps(records: &[RunRecord<'_>]) -> Vec<Step> {
    let mut steps: Vec<_> = records.iter().flat_map(RunRecord::steps).collect();
    steps.sort_unstable();
    steps.dedup();
    steps
}

/// `3 steps, in 12:40; a rejoin`; `None` if quorate did everything.
pub(super) fn summary(work: &LabWork, effort: &Effort) -> Option<String> {
    let ms =
        work.steps.iter().try_fold(0, |total: u64, step| total.checked_add(*effort.get(step)?));
    let steps = match (work.steps.len(), ms) {
        (0, _) => None,
        (steps, Some(ms)) => Some(format!("{}, in {}", count(steps, "step"), precise_duration(ms))),
        (steps, None) => Some(count(steps, "step")),
    };
    steps.into_iter().chain(work.describe_procedures()).reduce(|all, part| format!("{all}; {part}"))
}

/// Renders a table of nodes and steps.
pub(super) fn render_steps(records: &[RunRecord<'_>], work: &LabWork, effort: &Effort) -> String {
    let steps = steps(records);
    let mut nodes: Vec<&MemberName> = Vec::new();
    for node in records.iter().flat_map(|record| &record.state.nodes) {
        if !nodes.contains(&&node.plan.name) {
            nodes.push(&node.plan.name);
        }
    }

    let mut out = "## Who did what\n\n".to_owned();
    let names: Vec<_> = ["node"].into_iter().chain(steps.iter().map(|s| s.title())).collect();
    out.push_str(&table_header(&names));
    for name in nodes {
        let history: Vec<_> = records.iter().filter_map(|record| record.state.node(name)).collect();
        let cells =
            steps.iter().map(|step| step_cell(&history, &(name.clone(), *step), work, effort));
        out.push_str(&row([name.to_string()].into_iter().chain(cells)));
    }
    out.push('\n');
    out
}

/// Describes who did a step on a node first, and in which later procedures the user did it.
fn step_cell(
    history: &[&NodeState],
    place: &(MemberName, Step),
    work: &LabWork,
    effort: &Effort,
) -> String {
    let step = place.1;
    let first = match work.credit(&place.0, step) {
        Some(Credit::User) => Some(by_user(place, work, effort)),
        // The student verifies the whole cluster from one node.
        Some(_) if step == Step::Verify && work.has_step(step) => Some("checked".to_owned()),
        Some(credit @ Credit::InPlace) => Some(credit.label().to_owned()),
        Some(credit @ Credit::Quorate) => {
            let done = quorates_attempt(history, step)
                .filter(|(outcome, _)| *outcome == StepOutcome::Done || step == Step::Verify);
            Some(done.map_or_else(|| credit.label().to_owned(), |done| by_quorate(step, done)))
        }
        None => quorates_attempt(history, step).map(|attempt| match attempt.0 {
            StepOutcome::Done if (Step::Certificates..=Step::Start).contains(&step) => {
                "undone".to_owned()
            }
            _ => by_quorate(step, attempt),
        }),
    };

    match (first, by_hand_in_procedures(place, work)) {
        // The setup has no such step, so the first attempt may be the user's own.
        (_, Some(later)) if step == Step::Members => later,
        (Some(first), Some(later)) => format!("{first}; {later}"),
        (Some(only), None) | (None, Some(only)) => only,
        (None, None) if history.iter().any(|node| node.step == Some(step)) => {
            "not finished".to_owned()
        }
        // One node changes the member list for all.
        (None, None) if step == Step::Members => String::new(),
        (None, None) => "not reached".to_owned(),
    }
}

fn by_user(place: &(MemberName, Step), work: &LabWork, effort: &Effort) -> String {
    let hidden = if work.had_hidden_commands(place) { " with hidden commands" } else { "" };
    let time = effort.get(place).map(|ms| format!(", {}", precise_duration(*ms)));
    let outcome = step_outcome_label(place.1, StepOutcome::Done);
    format!("**{}{hidden}, {outcome}{}**", Credit::User.label(), time.unwrap_or_default())
}

fn by_quorate(step: Step, (outcome, took_ms): (StepOutcome, u64)) -> String {
    let outcome = step_outcome_label(step, outcome);
    format!("{}, {outcome}, {}", Credit::Quorate.label(), precise_duration(took_ms))
}

/// Lists the procedures in which the user did a step on a node; `None` if there are none.
fn by_hand_in_procedures(place: &(MemberName, Step), work: &LabWork) -> Option<String> {
    let mut phrases = Vec::new();
    for attempt in work.procedures.iter().filter(|attempt| attempt.steps.contains(place)) {
        let phrase = format!("a {}", attempt.procedure.noun());
        if !phrases.contains(&phrase) {
            phrases.push(phrase);
        }
    }
    (!phrases.is_empty()).then(|| format!("**by you in {}**", list(&phrases)))
}

/// The outcome and the milliseconds of the first run in which quorate did the step on a node, or
/// else of the last that tried.
fn quorates_attempt(history: &[&NodeState], step: Step) -> Option<(StepOutcome, u64)> {
    let attempts = history.iter().filter(|node| !node.by_hand.contains(&step));
    let attempts: Vec<_> =
        attempts.filter_map(|node| node.ended.iter().rfind(|(ended, ..)| *ended == step)).collect();
    let done = attempts.iter().find(|(_, outcome, _)| *outcome == StepOutcome::Done);
    let (_, outcome, took_ms) = done.or(attempts.last())?;
    Some((*outcome, *took_ms))
}

/// Renders a table of the exercises; nothing if there were none.
pub(super) fn render_exercises(runs: &[Run]) -> String {
    let mut rows = String::new();
    for exercise in exercises::list(runs) {
        let surprise = if exercise.id.is_surprise { " (a surprise)" } else { "" };
        let nodes: Vec<_> = exercise.nodes.iter().map(MemberName::as_str).collect();
        let help = exercise.help_summary().unwrap_or_else(|| "none".to_owned());
        let result = exercise_result(&exercise);
        rows.push_str(&row([
            &format_time(Some(exercise.started_at)),
            &format!("{}{surprise}", escape_markdown(&exercise.title)),
            &nodes.join(", "),
            &help,
            &result,
        ]));
    }
    render_table("Exercises", &["started (UTC)", "exercise", "on", "help", "result"], &rows)
}

fn exercise_result(exercise: &ExerciseRecord) -> String {
    let Some((ending, time)) = exercise.end else {
        return if exercise.id.is_tutorial { "not finished" } else { "not repaired" }.to_owned();
    };

    let ms = u64::try_from(time.duration_since(exercise.started_at).as_millis());
    let outcome = exercise.describe_attempts().unwrap_or_else(|| ending.label().to_owned());
    format!("{outcome}, after {}", precise_duration(ms.unwrap_or_default()))
}

/// Renders a table of the changes to the running cluster; nothing if there were none.
pub(super) fn render_changes(runs: &[Run]) -> String {
    let mut rows = String::new();
    for run in
        runs.iter().filter(|run| run.started.intent == Intent::Up && run.state.is_confirmed())
    {
        let changes: Vec<_> = run
            .state
            .changes
            .rows()
            .iter()
            .map(|change| (change, change_result(run, change)))
            .collect();
        for group in changes.chunk_by(|(_, result), (_, next)| result == next) {
            let titles: Vec<_> =
                group.iter().map(|(change, _)| change.change.to_string()).collect();
            let result = group.first().map_or("", |(_, result)| result);
            let titles = escape_markdown(&titles.join("; "));
            rows.push_str(&row([&format_time(run.time(0)), &titles, result]));
        }
    }
    render_table("Changes to the cluster", &["started (UTC)", "changes", "result"], &rows)
}

fn change_result(run: &Run, change: &ChangeRow) -> String {
    let steps = run.state.credits.steps.iter();
    let in_change = steps.filter(|step| step.change == Some(change.change.serial));
    let nodes: BTreeSet<_> = in_change.map(|step| &step.node).collect();
    let nodes = list(&nodes.into_iter().collect::<Vec<_>>());
    match (change.is_done() || run.succeeded(), nodes.is_empty()) {
        _ if change.status == ChangeStatus::NotNeeded => "not needed".to_owned(),
        (true, true) => "done by quorate".to_owned(),
        (true, false) => format!("**done by you on {nodes}**"),
        (false, true) => "not finished".to_owned(),
        (false, false) => format!("**begun by you on {nodes}**, not finished"),
    }
}

fn render_table(title: &str, columns: &[&str], rows: &str) -> String {
    if rows.is_empty() {
        return String::new();
    }
    format!("## {title}\n\n{}{rows}\n", table_header(columns))
}
