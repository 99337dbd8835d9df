//! The review of a first setup on the user's own machines: its steps, and what to know about them.

use ratatui::text::{Line, Span};

use super::{
    steps,
    view::{deletion_note, earlier_etcd, hanging, muted_lines},
    warning_texts, work_so_far,
};
use crate::{
    base::words::{list, number},
    logic::{
        findings::{Finding, FindingId, Severity},
        record::Intent,
        run_view::node::NodeState,
    },
    ui::screen::{
        frame::{Context, warnings},
        kit::{Panel, RowWriter, Theme, text},
    },
};

const LABEL_WIDTH: usize = 15;
/// A longer list of names would not fit into a headline of 80 columns.
const MAX_NAMES_WIDTH: usize = 46;

/// Whether the plan sets up a new cluster on real machines, without ending an earlier attempt.
pub(super) fn is_first(cx: &Context) -> bool {
    cx.run.has_intent(Intent::Up)
        && !cx.machines().may_break()
        && !cx.run.has_existing_cluster()
        && !cx.run.starts_over()
        && !cx.run.nodes.iter().any(NodeState::failed)
}

/// The members' names, and whether the headline has them. Otherwise, the panel does.
fn members(cx: &Context) -> (String, bool) {
    let names: Vec<_> = cx.run.nodes.iter().map(|node| &node.plan.name).collect();
    let members = list(&names);
    let fits = names.len() == 1 || text::width(&members) <= MAX_NAMES_WIDTH;
    (members, fits && work_so_far(cx).is_none())
}

pub(super) fn headline(cx: &Context) -> String {
    if work_so_far(cx).is_some() {
        return "Ready to continue your lab. Finished steps are not repeated.".to_owned();
    }

    let machines = match members(cx) {
        (names, true) => names,
        (_, false) => format!("{} machines", number(cx.run.nodes.len())),
    };
    match steps::version(cx) {
        Some(version) => format!("Ready to set up etcd {version} on {machines}."),
        None => format!("Ready to set up etcd on {machines}."),
    }
}

/// The paragraphs that `w` adds.
pub(super) fn details(cx: &Context) -> Vec<String> {
    let id = cx.run.started.as_ref().map(|run| ("Cluster ID", run.cluster_id.to_string()));
    let rows = id.into_iter().chain(steps::facts(cx));
    rows.map(|(label, text)| format!("{label}: {text}")).chain([String::new()]).collect()
}

pub(super) fn draw(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let width = writer.width();
    let steps = step_lines(cx, theme, width.saturating_sub(4));
    // Even the smallest window keeps a row for the findings.
    let kept = usize::from(findings(cx).next().is_some());
    let rows = steps.len().min(writer.rows_left().saturating_sub(2 + kept));
    let title = if cx.run.nodes.len() == 1 { "On the machine" } else { "On each machine" };
    Panel::new(title).around(theme, writer, rows).lines(steps);

    let mut notes = note_lines(cx, theme, width, writer.rows_left());
    let conclusion = muted_lines(&conclusion(cx), theme, width);
    if notes.len() + conclusion.len() <= writer.rows_left() {
        notes.extend(conclusion);
    }
    if notes.len() < writer.rows_left() {
        writer.blank();
    }
    writer.lines(notes);
    writer.overflow_hint(theme.more("w"));
}

fn step_lines(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let ready = match cx.run.nodes.len() {
        1 => "it is ready".to_owned(),
        2 => "both are ready".to_owned(),
        total => format!("all {} are ready", number(total)),
    };
    let preflight = theme.muted(format!(" {:LABEL_WIDTH$}{ready}", "Preflight"));

    let mut lines = Vec::new();
    if let (names, false) = members(cx) {
        lines.extend(text::wrap(&names, width, "", "").into_iter().map(Line::from));
    }
    lines.push(Line::from(vec![theme.ok(), preflight]));
    for (label, summary) in steps::changes(cx) {
        let rows = text::wrap(&summary, width.saturating_sub(LABEL_WIDTH + 2), "", "");
        for (index, row) in rows.into_iter().enumerate() {
            let (dot, label) = if index == 0 { ("·", label) } else { (" ", "") };
            let label = Span::raw(format!(" {label:LABEL_WIDTH$}"));
            lines.push(Line::from(vec![theme.muted(dot), label, theme.muted(row)]));
        }
    }
    lines
}

/// Preflight's findings, except for the firewall's rules, which are a step.
fn findings(cx: &Context) -> impl Iterator<Item = &Finding> {
    let all = cx.run.findings.iter();
    all.filter(|found| found.severity == Severity::Warning && found.id != FindingId::FirewallRules)
}

/// The most important first.
fn note_lines(cx: &Context, theme: &Theme, width: usize, max_rows: usize) -> Vec<Line<'static>> {
    let (remarks, problems): (Vec<_>, Vec<_>) =
        findings(cx).partition(|found| found.id == FindingId::PackageReplaced);
    let mut lines = warnings::lines(&warning_texts(problems), "", theme, (width, max_rows));
    if lines.len() == max_rows && max_rows == 1 {
        return lines;
    }

    let mut notes: Vec<_> = remarks.into_iter().map(|found| found.headline.clone()).collect();
    notes.extend(work_so_far(cx).map(|work| format!("Done by you: {work}.")));
    notes.extend(steps::slow_disk_note(cx));
    notes.extend(steps::open_metrics_port(cx).map(|port| {
        format!("Anyone who can reach the machines can read the metrics, on port {port}.")
    }));
    // A lab prescribes its release.
    if cx.run.course.is_none() {
        notes.extend(cx.run.release_notes.iter().map(ToString::to_string));
    }
    let notes: Vec<_> = notes.iter().flat_map(|note| hanging("".into(), note, width)).collect();

    let spare_rows = max_rows.saturating_sub(lines.len() + notes.len());
    lines.extend(earlier_etcd(cx, theme, width, spare_rows));
    lines.extend(notes);
    lines
}

fn conclusion(cx: &Context) -> String {
    if cx.run.nodes.iter().all(NodeState::is_fresh) && findings(cx).next().is_none() {
        "Nothing is in the way.".to_owned()
    } else {
        deletion_note(cx)
    }
}
