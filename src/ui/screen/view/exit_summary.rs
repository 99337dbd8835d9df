//! The summary that stays in the terminal when the screen is closed.

use crate::{
    base::{units, words::number},
    cluster::ClusterName,
    logic::{
        findings::{Finding, FindingId, ManualStep},
        record::Intent,
        run_view::verdict::{Proof, RunVerdict},
    },
    ui::screen::{
        Model,
        cluster::live::findings::{self, application_problems},
        frame::{
            PageId,
            command_line::{self, lab_command},
        },
        lab::additions,
        run::{polls, problems, widgets::member_table},
    },
};

/// The summary, with a member table that fits the window.
pub fn lines(model: &Model) -> Vec<String> {
    let Some(started) = &model.run.started else { return Vec::new() };
    let name = &started.cluster;

    if let Some(file) = model.saved_plan() {
        let plan = model.run.plan.as_deref().unwrap_or_default();
        return vec![
            format!("The plan for {name} is saved. Nothing was changed."),
            format!("  Plan          {file}"),
            format!("  To run it     quorate up {} --plan {plan}", model.cluster_arg()),
        ];
    }

    if let Some(finding) = leftover_lock(model) {
        return vec![
            format!("{name} was reset, but {}.", finding.headline),
            finding.remedy.clone(),
        ];
    }

    if let Some(line) = additions::exam_summary(&model.lab, name) {
        return vec![line, continue_line(model)];
    }

    if started.intent == Intent::Check
        && let Some(status) = model.run.change_since_verdict()
        && model.run.has_recovered()
    {
        let verdict = format!("{name} is healthy again. {}", polls::headline(model, status));
        return vec![verdict, continue_line(model)];
    }

    if model.succeeded() {
        success_summary(model, name)
    } else {
        failure_summary(model, name, started.intent)
    }
}

/// The warning of a reset that could not remove `cluster.lock`.
pub(crate) fn leftover_lock(model: &Model) -> Option<&Finding> {
    model.run.findings.iter().find(|finding| finding.id == FindingId::LockNotRemoved)
}

fn success_summary(model: &Model, name: &ClusterName) -> Vec<String> {
    let mut lines = Vec::new();
    if !model.run.is_routine() {
        lines = member_table::lines(&model.run, model.window.0.into());
    }
    lines.push(model.run.restore_result() + &verdict(model, name));
    let problems = application_problems(model, &model.live);
    lines.extend(problems.iter().map(|problem| format!("{} {}", problem.headline, problem.remedy)));
    lines.extend(model.run.reminders());
    lines.extend(change_line(model));

    // `scripts/try` prints the next commands itself, since its quorate is not in the PATH.
    if !model.is_unattended {
        lines.extend(next_commands(model));
    }
    lines
}

fn verdict(model: &Model, name: &ClusterName) -> String {
    let total = model.run.nodes.len();
    let time = model.verdict_time().map_or_default(|time| format!(" at {time}"));
    let duration = units::duration(model.finished_ms.unwrap_or(model.run.ms));
    let Some(RunVerdict::Up { proof, all_agree: true, .. }) = model.run.verdict() else {
        return format!("{name} needs attention: not every member could be checked{time}.");
    };

    // The applications may have got new files since the verdict.
    let state = match proof {
        _ if !application_problems(model, &model.live).is_empty() => {
            format!("up{time}, but needs attention")
        }
        Proof::Write => format!("healthy: {total} of {total} members up{time}"),
        Proof::Answers => format!("up: {total} of {total} members agree{time}"),
    };
    format!("{name} is {state}. Done in {duration}.")
}

fn next_commands(model: &Model) -> Vec<String> {
    let first = model.run.nodes.first().map_or_default(|n| n.plan.name.to_string());
    let cluster_arg = model.cluster_arg();
    let mut lines = vec![format!("  Open a shell  quorate shell {first} {cluster_arg}")];
    if model.run.course.is_some() && !model.lab_work().steps.is_empty() {
        lines.push("  Your report   quorate report last -o report.md".to_owned());
    }

    if let Some(stop) = lab_command(model, Some("stop"))
        && let Some(delete) = lab_command(model, Some("delete"))
    {
        lines.extend([
            format!("The {} practice machines are still running.", number(model.run.nodes.len())),
            continue_line(model),
            format!("  Shut down     {stop}"),
            format!("  Remove        {delete}"),
        ]);
    } else {
        lines.push(format!("  Check again   {}", check_command(model)));
    }
    lines
}

fn change_line(model: &Model) -> Option<String> {
    let status = model.run.change_since_verdict()?;
    Some(format!("Since then: {}", polls::headline(model, status)))
}

fn continue_line(model: &Model) -> String {
    format!("  To continue   {}", lab_command(model, None).unwrap_or_else(|| check_command(model)))
}

fn check_command(model: &Model) -> String {
    format!("quorate check {}", model.cluster_arg())
}

fn failure_summary(model: &Model, name: &ClusterName, intent: Intent) -> Vec<String> {
    let duration = units::duration(model.finished_ms.unwrap_or(model.run.ms));
    let has_begun = model.run.may_have_changed_nodes();
    let run_kind = match intent {
        Intent::Reset => "Reset",
        Intent::Up if model.run.is_restore() => "Restore",
        Intent::Up if has_begun && model.resumes_at_verify() => "Setup",
        Intent::Up if has_begun && model.run.has_existing_cluster() => "Update",
        Intent::Up if has_begun => "Setup",
        _ => "Check",
    };

    let message = if intent == Intent::Check && model.hides_cause() {
        Some("The exercise's fault is not repaired yet.".to_owned())
    } else {
        model.failure_message()
    };
    // The screen closes at once on `q`, so a run that was only waiting for the user has no outcome.
    let message = message.unwrap_or_else(|| match (model.run.ended, model.page) {
        (None, PageId::Review | PageId::Guided) if !has_begun => {
            "You quit without running the plan.".to_owned()
        }
        (None, _) => "You quit before it was complete.".to_owned(),
        (Some(_), _) => problems::headline(model),
    });

    let mut lines = vec![format!("{run_kind} of {name} ended after {duration}. {message}")];
    // One member's problem must not stand for an outage of the whole cluster.
    lines.extend(change_line(model).or_else(|| model.cluster().outage(name)));
    lines.extend([
        format!("  Changed       {}", problems::describe_changes(model)),
        format!("  To continue   {}", command_line::to_continue(model)),
    ]);
    lines
}

/// The commands that stay in the terminal after the screen has closed.
pub fn commands(model: &Model) -> Vec<String> {
    let page = &model.pages.cluster.commands;
    let of_import =
        page.origin == PageId::Import && matches!(model.page, PageId::Commands | PageId::Import);
    let steps = match findings::manual_repair(model, &model.live) {
        Some(fault) => fault.manual_steps(),
        None if of_import => page.steps.clone(),
        None => Vec::new(),
    };

    let width = model.columns().into();
    let parts =
        [ManualStep::plain_rows(&steps, width), model.pages.cluster.connect.rows_on_exit(width)];
    let parts = parts.into_iter().filter(|rows| !rows.is_empty());
    parts.flat_map(|rows| std::iter::once(String::new()).chain(rows)).collect()
}
