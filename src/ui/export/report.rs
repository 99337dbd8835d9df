//! Exports a lab report to hand in or attach to a ticket. It covers all runs of the lab: the result,
//! who did each step, the predictions, the help, the exercises, and questions with space for answers.

mod checksums;
mod commands;
mod drill;
mod effort;
mod help;
mod predictions;
pub mod verify;
mod work;

use std::fmt::Write;

use jiff::Timestamp;

use self::effort::Effort;
use super::{
    markdown::{escape_markdown, row, table_header},
    run_record::RunRecord,
    transcript::{render_findings, render_result},
};
use crate::{
    base::units::{TimeStyle, utc_time},
    cluster::{Address, MemberId, MemberName},
    event::{Ended, RunStarted, Step, observation::KnownMember},
    logic::{
        findings::{Tag, has_tag},
        record::Record,
    },
    runtime::history::runs::{self, Run},
    ui::screen::widgets::member_table,
};

/// The report's questions, with one section for each step ID.
const QUESTIONS: &str = include_str!("../../../assets/report/questions.md");

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// About two pages.
    Summary,
    /// The summary, followed by every command.
    Commands,
}

/// Renders the report on all runs in `events` as Markdown.
#[must_use]
pub fn markdown(events: &[Record], detail: Detail) -> String {
    let runs = runs::split(events);
    let records: Vec<_> = runs.iter().map(|run| RunRecord::from_events(&run.events)).collect();
    // A run that was left at its review says nothing about the cluster.
    let is_conclusive =
        |r: &&RunRecord| r.state.went || r.state.nodes.iter().any(|n| n.member.is_some());
    let latest = records.iter().rfind(is_conclusive).or(records.last());
    let (Some(first), Some(latest)) = (runs.first(), latest) else { return String::new() };
    let effort = effort::measure(&runs);
    let help_uses = help::uses(&records);
    let mut out = render_header(&first.started, &runs, latest);
    out.push_str(&render_summary(&runs, &records, &effort, help_uses.len()));
    let is_up = matches!(latest.state.ended, Some(Ended::Well | Ended::WithFindings));
    let _ = write!(out, "## Result\n\n{} ", if is_up { '✓' } else { '✗' });
    out.push_str(&render_result(latest));
    out.push_str(&work::render_steps(&records, &effort));
    out.push_str(&predictions::render(&runs));
    out.push_str(&help::render(help_uses));
    out.push_str(&work::render_exercises(&runs));
    out.push_str(&work::render_changes(&runs));
    out.extend(runs.iter().map(|run| drill::render_drills(&run.events)));
    out.push_str("## Problems\n\n");
    // The run has fixed the findings that its final state no longer has.
    let mut problems = latest.findings.clone();
    problems.retain(|(_, finding)| latest.state.findings.contains(finding));
    // The user has accepted a plan's costs.
    problems.retain(|(_, finding)| !has_tag(&finding.id, Tag::Cost));
    if problems.is_empty() {
        out.push_str("None.\n\n");
    } else {
        let _ = writeln!(out, "{}", render_findings(&problems));
    }
    out.push_str(&render_ids(&first.started, &member_table::members(&latest.state).0));
    let _ = writeln!(out, "{}", checksums::render(&out));
    out.push_str(&render_questions(&work::steps(&records)));
    match detail {
        Detail::Summary => {
            out.push_str("To add every command that ran: `quorate report --commands`\n");
        }
        Detail::Commands => out.push_str(&commands::render(&runs, &records)),
    }
    out
}

fn render_header(first: &RunStarted, runs: &[Run], latest: &RunRecord) -> String {
    let name = escape_markdown(first.cluster.as_str());
    let mut out = format!("# Report: {name}\n\n{}", table_header(&["", ""]));
    let start = |run: Option<&Run>| {
        run.map(|run| escape_markdown(&format_start(&run.started))).unwrap_or_default()
    };
    let student = runs.first().and_then(|run| run.state.student.as_deref());
    let machines = if first.practice { "practice machines" } else { "live machines" };
    let version = runs.last().map_or("", |run| run.started.quorate.as_str());
    for (name, value) in [
        student.map_or((checksums::BLANK_ROW, String::new()), |name| {
            ("student", escape_markdown(name))
        }),
        ("runs", format!("{}, on {machines}", runs.len())),
        ("first run", start(runs.first())),
        ("last run", start(runs.last())),
        ("plan", latest.state.plan.as_deref().map(escape_markdown).unwrap_or_default()),
        ("written by", format!("quorate {}", escape_markdown(version))),
    ] {
        out.push_str(&row([name, &value]));
    }
    out
}

fn format_start(started: &RunStarted) -> String {
    started.at.replace('T', " ").replace('Z', " UTC")
}

/// What a teacher looks at first. An operator's report has none of it.
fn render_summary(
    runs: &[Run],
    records: &[RunRecord],
    effort: &Effort,
    help_uses: usize,
) -> String {
    let cells = [
        work::summary(records, effort),
        predictions::summary(runs),
        help::summary(runs, help_uses),
    ];
    if cells.iter().all(Option::is_none) {
        return "\n".to_owned();
    }
    let cells = cells.map(|cell| cell.unwrap_or_else(|| "none".to_owned()));
    format!("\n{}{}\n", table_header(&["done by hand", "predictions", "help used"]), row(cells))
}

fn format_time(time: Option<Timestamp>) -> String {
    time.map(|time| utc_time(time, TimeStyle::IsoMinute)).unwrap_or_default()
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
    }
    // etcd derives the ID of a member that joins later from the time of its join.
    for known in listed.iter().filter(|known| known.id != MemberId::NONE) {
        let address = known.peer_urls.first().and_then(|url| Address::in_url(url));
        let Some((name, address)) = known.name.parse::<MemberName>().ok().zip(address) else {
            continue;
        };
        let kind = match started.members.iter().find(|member| member.name == name) {
            Some(member) if (member.id, member.address) == (known.id, address) => continue,
            Some(_) => "rejoined",
            None => "joined",
        };
        let (address, id) = (address.ip().to_string(), format!("`{}`", known.id));
        out.push_str(&row([kind, name.as_str(), &address, &id]));
    }
    out.push_str(if started.token.is_some() {
        "\nThe IDs follow from the token and the addresses. To check them: `quorate report --verify \
         FILE`\n\n"
    } else {
        "\nThe log of this run does not contain the token, so the IDs cannot be checked.\n\n"
    });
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
            let _ = writeln!(out, "{number}. {question}\n\n   Answer:\n");
        }
    }
    out
}
