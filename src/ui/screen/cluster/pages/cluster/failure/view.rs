//! Draws a failed run, the most urgent question first: what is wrong, why, the evidence, what was
//! changed, and whether it is safe to leave.

use ratatui::text::Line;

use super::{FailureAction, FailurePanel, has_cluster_headline};
use crate::{
    logic::{
        findings::{FindingId, Fix},
        record::Intent,
    },
    ui::screen::{
        cluster::{
            Live, fixes, live,
            pages::cluster::{Cluster, headline as cluster_headline},
            widgets::cluster_overview,
        },
        frame::{Context, Form, FormView, command_line},
        kit::{
            Panel, RowWriter, Theme,
            panel::{Emphasis, FRAME_COLUMNS, FRAME_ROWS},
            text,
        },
        run::problems::{Problem, describe_changes, headline, problems},
    },
};

/// Maximum lines of evidence on the page, before wrapping; the log has all of it.
const MAX_EVIDENCE_LINES: usize = 4;
/// Maximum lines of evidence about how the node differs from the others.
const MAX_DIFFERENCE_LINES: usize = 2;

const MIN_EVIDENCE_ROWS: usize = 2;

const LABEL_WIDTH: usize = 10;

pub(crate) fn headline_lines(
    page: &FailurePanel,
    cx: &Context,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let (symbol, message) = match page.problem(cx) {
        Some(problem) => (theme.error(), problem.message),
        None => (theme.warning(), headline(cx)),
    };
    cluster_headline::wrap(theme, symbol, [&message, ""], width)
}

pub(crate) fn draw(
    page: &Cluster,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    if live::awaits_first_poll(cx, live) {
        return writer.line("   Asking the members for their current state.");
    }

    let entries = page.controls(cx, live).outline.entries().count();
    let list_rows = if entries == 0 { 0 } else { entries + usize::from(FRAME_ROWS) };
    let max_rows = writer.rows_left().saturating_sub(list_rows + usize::from(FRAME_ROWS));
    draw_problem(&page.failure, cx, live, theme, max_rows, &mut writer);
    if entries > 0 {
        FormView::new(page, cx, live, theme).list_panel(&mut writer, "What to do");
    }
    cluster_overview::draw(cx, live, theme, &mut writer);
}

fn draw_problem(
    page: &FailurePanel,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    max_rows: usize,
    writer: &mut RowWriter<'_>,
) {
    let problem = page.problem(cx);
    let width = writer.width().saturating_sub(FRAME_COLUMNS.into());

    let mut rows = Vec::new();
    if has_cluster_headline(cx, live) {
        let message =
            problem.as_ref().map_or_else(|| headline(cx), |problem| problem.message.clone());
        rows.extend(unlabeled(&message, width));
    }
    let rows_left = max_rows.saturating_sub(rows.len());
    rows.extend(describe_problem(problem.as_ref(), cx, width, rows_left));

    let (title, emphasis) = if problem.is_some() {
        ("Problem", Emphasis::Failed)
    } else {
        ("Stopped", Emphasis::Warning)
    };
    let summary = panel_summary(page, problem.as_ref(), cx, theme);
    let panel = Panel::new(title).emphasis(emphasis).summary(summary);
    let mut inner = panel.around(theme, writer, rows.len());
    for (label, row) in rows {
        inner.line(vec![theme.muted(label), row.into()]);
    }
}

/// The text on the panel's frame: where to learn more, or which problem this is.
fn panel_summary(
    page: &FailurePanel,
    problem: Option<&Problem>,
    cx: &Context,
    theme: &Theme,
) -> Line<'static> {
    let id = problem.map_or_default(|problem| problem.id.as_str());
    let mut summary = Line::from(theme.muted(match problems(cx).len() {
        0 | 1 if id.is_empty() => theme.key_hint("l: log").to_owned(),
        0 | 1 => format!("quorate explain {id}"),
        total => format!("problem {} of {total}{}", page.problem + 1, theme.key_hint(" (←→)")),
    }));
    if cx.capabilities.save {
        summary.push_span(theme.muted(theme.key_hint(" · b: save logs to one file")));
    }
    summary
}

/// A padded label, and the text beside it.
type Row = (String, String);

fn labeled(label: &str, rows: Vec<String>) -> Vec<Row> {
    let labels = std::iter::once(label).chain(std::iter::repeat(""));
    labels.map(|label| text::pad_to_width(label, LABEL_WIDTH)).zip(rows).collect()
}

fn unlabeled(text: &str, width: usize) -> Vec<Row> {
    text::wrap(text, width, "", "").into_iter().map(|row| (String::new(), row)).collect()
}

/// `text` beside its label, wrapped to `cells`; no rows if `text` is empty.
fn section(label: &str, text: &str, cells: usize) -> Vec<Row> {
    if text.is_empty() { Vec::new() } else { labeled(label, text::wrap(text, cells, "", "")) }
}

/// Lays out the problem in at most `available` lines. If space is short, drops the evidence first,
/// and the remedy last. The log has the full text.
fn describe_problem(
    problem: Option<&Problem>,
    cx: &Context,
    width: usize,
    available: usize,
) -> Vec<Row> {
    let cells = width.saturating_sub(LABEL_WIDTH);
    let field = |get: fn(&Problem) -> &str| problem.map_or_default(get);
    let cause = section("Cause", field(|problem| &problem.cause), cells);
    let ruled_out = problem.map_or_default(|problem| problem.ruled_out.join(" · "));
    let mut ruled_out = section("Ruled out", &ruled_out, cells);
    let mut remedy = section("Remedy", field(|problem| &problem.remedy), cells);
    let mut changed = section("Changed", &describe_changes(cx), cells);
    let mut safe_to_leave = unlabeled(&describe_leaving(cx), width);

    let is_offered = problem.is_some_and(|problem| menu_has_remedy(problem, cx));
    if is_offered {
        remedy.clear();
    }

    let wanted = cause.len() + ruled_out.len() + remedy.len() + changed.len() + safe_to_leave.len();
    if !is_offered && wanted + MIN_EVIDENCE_ROWS > available {
        let node = problem.and_then(|problem| cx.run.node(problem.node.as_ref()?));
        if node.is_some_and(|node| !node.remedies.is_empty()) {
            // The choices offer to copy what the node lacks.
            remedy.clear();
        } else if cx.run.may_have_changed_nodes() {
            ruled_out.clear();
        } else {
            // The status line has the same reassurance.
            safe_to_leave.clear();
            changed.clear();
        }
    }

    let others = cause.len() + ruled_out.len() + changed.len() + safe_to_leave.len();
    let max_rows = available.saturating_sub(others + remedy.len());
    let evidence = problem.map_or_default(|problem| evidence_lines(problem, cells, max_rows));

    let mut lines: Vec<Row> = [cause, evidence, ruled_out, remedy, changed, safe_to_leave]
        .into_iter()
        .flatten()
        .collect();
    lines.truncate(available);
    lines
}

/// Answers whether it is safe to leave now.
fn describe_leaving(cx: &Context) -> String {
    if cx.run.is_restore() && cx.run.is_confirmed() {
        "Safe to leave? The cluster may be down until you run the restore again.".to_owned()
    } else if cx.run.diagnoses().iter().any(|found| found.id() == FindingId::TlsSwitchUnfinished) {
        "Safe to leave? The cluster may be down until you run `enable-tls` again.".to_owned()
    } else if cx.run.has_intent(Intent::Check) {
        "Safe to leave? Yes. This was only a check.".to_owned()
    } else {
        format!("Safe to leave? Yes. `{}` continues from here.", command_line::to_continue(cx))
    }
}

/// Whether the problem is an earlier attempt, and the choices below the panel are its remedy.
fn menu_has_remedy(problem: &Problem, cx: &Context) -> bool {
    let is_remedy =
        |fix: &Fix| matches!(fix, Fix::StartOver { is_unused: true, .. } | Fix::Keep(_));
    problem.id == FindingId::EarlierAttempt
        && cx.capabilities.rerun
        && cx.run.fixes().iter().any(is_remedy)
}

/// Wraps the evidence into at most `max_rows`, leaving out the entries that do not fit. How the
/// node differs from the others is the best clue, so that gets its rows first.
fn evidence_lines(problem: &Problem, cells: usize, max_rows: usize) -> Vec<Row> {
    let mut differences = Vec::new();
    for entry in problem.differences.iter().take(MAX_DIFFERENCE_LINES) {
        differences.extend(fit_entry(entry, cells, differences.len(), max_rows));
    }

    let limit = MAX_EVIDENCE_LINES - problem.differences.len().min(MAX_DIFFERENCE_LINES);
    let mut rows = Vec::new();
    for entry in problem.evidence.iter().take(limit) {
        rows.extend(fit_entry(entry, cells, differences.len() + rows.len(), max_rows));
    }

    rows.extend(differences);
    labeled("Evidence", rows)
}

/// Wraps an entry of the evidence. Returns no rows if it does not fit after the `used_rows`.
fn fit_entry(entry: &str, cells: usize, used_rows: usize, max_rows: usize) -> Vec<String> {
    let mut rows = text::wrap_code(entry, cells);
    if used_rows + rows.len() <= max_rows {
        return rows;
    }
    if used_rows > 0 {
        return Vec::new();
    }

    // The start of one overlong entry is better than no evidence.
    rows.truncate(max_rows);
    if let Some(last) = rows.last_mut() {
        *last = text::fit(&format!("{last} …"), cells);
    }
    rows
}

/// The action's title, and its description if it is an entry of the list.
pub(super) fn describe_action(
    page: &FailurePanel,
    action: FailureAction,
    cx: &Context,
    live: &Live,
) -> (String, Option<String>) {
    let entry = |title: &str, description: &str| (title.to_owned(), Some(description.to_owned()));
    match action {
        FailureAction::Fix(kind) => fixes::find(cx, live, kind)
            .map_or_default(|offer| entry(&offer.title(cx), offer.note())),
        FailureAction::Commands => entry("Show the commands", "to repair it by hand"),
        FailureAction::Retry if cx.was_stopped() => entry("Continue", "from where you stopped"),
        FailureAction::Retry => entry("Try again", "once you have fixed it"),
        FailureAction::CorrectNodes if page.failed_node(cx).is_some() => {
            entry("Correct the address", "or remove the machine")
        }
        FailureAction::CorrectNodes => entry("Change the machines", "correct or remove one"),
        FailureAction::Remedy(index) => {
            let remedy = page.remedies(cx).get(index);
            remedy.map_or_default(|remedy| entry(&remedy.title(), &remedy.cost()))
        }
        FailureAction::Shell => {
            let node = cx.selected().map_or_default(|n| n.plan.name.to_string());
            (format!("Shell on {node}"), None)
        }
        FailureAction::Watch(_) => ("See this step succeed".to_owned(), None),
        FailureAction::Leave => ("Leave".to_owned(), None),
        FailureAction::UndoAll => ("Undo everything".to_owned(), None),
    }
}

/// Text to paste into a support ticket.
pub(crate) fn ticket_text(page: &FailurePanel, cx: &Context) -> Vec<String> {
    let mut lines = Vec::new();
    let time = cx.clock(cx.run.ms).unwrap_or_default();
    if let Some(problem) = page.problem(cx) {
        lines.push(format!("{time}  {}", problem.message));
        lines.push(problem.cause);
        lines.extend(problem.evidence.iter().take(4).map(|line| format!("  {line}")));
        lines.extend(problem.differences.iter().cloned());
        lines.push(String::new());

        if !problem.remedy.is_empty() {
            lines.push(format!("Remedy: {}", problem.remedy));
            lines.push(String::new());
        }
        if !problem.id.is_empty() {
            lines.push(format!("More about it: quorate explain {}", problem.id));
        }
    }

    lines.push(format!("Changed: {}", describe_changes(cx)));
    if let Some(started) = &cx.run.started {
        let plan = cx.run.plan.as_ref().map_or_default(|plan| format!("Plan {plan}, "));
        lines.push(format!(
            "{plan}{}, cluster {}, quorate {}.",
            started.cluster, started.cluster_id, started.quorate
        ));
    }
    lines
}
