//! Exports a lab report to hand in or attach to a ticket. It shows who did what on each node, the
//! result, and questions with space for answers.

mod drill;
pub mod verify;

use std::fmt::Write;

use super::{
    markdown::{escape_markdown, fenced, row, table_header},
    run_record::{RunRecord, format_duration, outcome_lines},
    transcript::{render_findings, render_machines, render_result, step_outcome_label},
};
use crate::{
    cluster::MemberId,
    event::{
        Hint, RunStarted, Stamped, Step, TaskId, TaskOutcome, observation::KnownMember,
        state::NodeState,
    },
    screen::widgets::{member_table, text::elapsed},
};

/// The report's questions, with one section for each step ID.
const QUESTIONS: &str = include_str!("../../assets/report/questions.md");

/// Renders the report as Markdown.
#[must_use]
pub fn markdown(events: &[Stamped]) -> String {
    let run = RunRecord::from_events(events);
    let Some(started) = &run.state.started else { return String::new() };
    let mut out = format!(
        "# Report: {}\n\n{}",
        escape_markdown(started.cluster.as_str()),
        table_header(&["", ""])
    );
    let day = started.at.replace('T', " ").replace('Z', " UTC");
    let machine_kind = if started.practice { "practice machines" } else { "live machines" };
    let intent = format!("{:?}", started.intent).to_lowercase();
    for (name, value) in [
        ("submitted by", String::new()),
        ("started", day),
        ("duration", format_duration(run.state.ms)),
        ("command", format!("quorate {intent}, on {machine_kind}")),
        ("plan", run.state.plan.as_deref().map(escape_markdown).unwrap_or_default()),
        ("written by", format!("quorate {}", escape_markdown(&started.quorate))),
    ] {
        out.push_str(&row([name, &value]));
    }
    out.push_str("\n## Result\n\n");
    out.push_str(&render_result(&run));
    out.push_str(&render_ids(started, &member_table::members(&run.state).0));
    let machines = render_machines(&run);
    if !machines.is_empty() {
        let _ = writeln!(out, "## Machines before the first change\n\n{machines}");
    }
    out.push_str(&render_steps(&run));
    out.push_str(&drill::render_drills(events));
    out.push_str(&render_commands(&run));
    out.push_str("## Problems\n\n");
    if run.findings.is_empty() {
        out.push_str("None.\n\n");
    } else {
        let _ = writeln!(out, "{}", render_findings(&run.findings));
    }
    out.push_str(&render_questions(&run.steps()));
    out
}

/// Lists the IDs with their inputs, so that a reader can recompute them.
fn render_ids(started: &RunStarted, listed: &[KnownMember]) -> String {
    let mut out = "## IDs\n\n".to_owned();
    out.push_str(&table_header(&["what", "name", "address", "ID"]));
    if let Some(token) = &started.token {
        out.push_str(&row(["token", &format!("`{token}`"), "", ""]));
    }
    let cluster = format!("`{}`", started.cluster_id);
    out.push_str(&row(["cluster", started.cluster.as_str(), "", &cluster]));
    for member in &started.members {
        let (address, id) = (member.address.ip().to_string(), format!("`{}`", member.id));
        out.push_str(&row(["member", member.name.as_str(), &address, &id]));
        // etcd derives the ID of a member that joins later from the time of its join.
        let current =
            listed.iter().find(|known| known.peer_urls.contains(&member.address.peer_url()));
        if let Some(current) =
            current.filter(|known| ![member.id, MemberId::NONE].contains(&known.id))
        {
            out.push_str(&row([
                "rejoined",
                member.name.as_str(),
                &address,
                &format!("`{}`", current.id),
            ]));
        }
    }
    out.push_str(if started.token.is_some() {
        "\nThe IDs follow from the token and the addresses. To check them: `quorate report --verify \
         FILE`\n\n"
    } else {
        "\nThe log of this run does not contain the token, so the IDs cannot be checked.\n\n"
    });
    out
}

/// Renders a table of nodes and steps: who ran each step, its outcome and its duration.
fn render_steps(run: &RunRecord) -> String {
    let steps = run.steps();
    let mut out = "## Who did what\n\n".to_owned();
    let names: Vec<_> = ["node"].into_iter().chain(steps.iter().map(|s| s.title())).collect();
    out.push_str(&table_header(&names));
    for node in &run.state.nodes {
        let cells = steps.iter().map(|step| step_cell(node, *step));
        out.push_str(&row([node.plan.name.to_string()].into_iter().chain(cells)));
    }
    let by_hand: usize = run.state.nodes.iter().map(|n| n.by_hand.len()).sum();
    let sentence = match by_hand {
        0 => "quorate did every step.".to_owned(),
        1 => "One step was done by hand. quorate checked the result.".to_owned(),
        n => format!("{n} steps were done by hand. quorate checked the results."),
    };
    let _ = writeln!(out, "\n{sentence}\n");
    let mut hints = Vec::new();
    for node in &run.state.nodes {
        for (task, hint) in &node.hints {
            let name = &node.plan.name;
            let label = match hint {
                Hint::Hint => "a hint",
                Hint::Line => "the full command",
                Hint::Done => "done by quorate",
            };
            hints.push(format!("- {name}: {label} for \"{}\" (`{task}`)", title_of(run, task)));
        }
    }
    if !hints.is_empty() {
        let help = if hints.len() == 1 { "One hint was" } else { "These hints were" };
        let _ = writeln!(out, "{help} used:\n\n{}\n", hints.join("\n"));
    }
    out
}

fn title_of(run: &RunRecord, id: &TaskId) -> String {
    run.tasks
        .iter()
        .find(|task| task.id == *id)
        .map_or_else(String::new, |t| escape_markdown(&t.title))
}

fn step_cell(node: &NodeState, step: Step) -> String {
    let Some((_, outcome, took)) = node.ended.iter().rev().find(|(s, ..)| *s == step) else {
        return if node.step == Some(step) { "not finished" } else { "not reached" }.to_owned();
    };
    let by = if node.by_hand.contains(&step) { "by hand" } else { "by quorate" };
    format!("{by}, {}, {}", step_outcome_label(step, *outcome), format_duration(*took))
}

/// Lists every command with its nodes, start time and duration.
fn render_commands(run: &RunRecord) -> String {
    let mut out =
        "## Commands\n\nquorate checked first whether each was needed. All ran as root.\n\n"
            .to_owned();
    for step in run.steps() {
        let tasks: Vec<_> = run.tasks.iter().filter(|t| t.id.step == step).collect();
        if tasks.is_empty() {
            continue;
        }
        let start_time = run.step_started_ms(step).map(elapsed).unwrap_or_default();
        let _ = writeln!(out, "### {} ({start_time})\n", step.title());
        for task in tasks {
            let _ = writeln!(out, "**{}** (`{}`)\n", escape_markdown(&task.title), task.id);
            for line in outcome_lines(task) {
                let _ = writeln!(out, "- {line}");
            }
            for (node, record) in &task.records {
                if let Some((TaskOutcome::Failed { error, .. }, _)) = &record.outcome {
                    let _ = writeln!(out, "- {node}: {}", escape_markdown(error));
                }
            }
            for (plan, nodes) in &task.scripts {
                let names: Vec<_> = nodes.iter().map(ToString::to_string).collect();
                let names = names.join(", ");
                let heading =
                    if task.scripts.len() > 1 { format!("On {names}:\n\n") } else { String::new() };
                let _ = writeln!(out, "\n{heading}{}", fenced("sh", &plan.change));
            }
        }
    }
    out
}

fn render_questions(steps: &[Step]) -> String {
    let mut out = "## Questions\n\n".to_owned();
    let mut number = 0;
    for section in QUESTIONS.split("## ").skip(1) {
        let Some((id, body)) = section.split_once('\n') else { continue };
        if !steps.iter().any(|step| step.id() == id.trim()) {
            continue;
        }
        for question in body.split("\n- ").skip(1) {
            number += 1;
            let question = question.split_whitespace().collect::<Vec<_>>().join(" ");
            let _ = writeln!(out, "{number}. {question}\n\n   Answer:\n\n   &nbsp;\n");
        }
    }
    out
}
