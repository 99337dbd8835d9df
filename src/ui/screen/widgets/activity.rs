//! What happens on the selected node: its tasks, and the progress and output of the current one.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{names, panel::Panel, text, theme::Theme};
use crate::{
    base::units,
    event::{
        Step, TaskOutcome,
        state::{Link, NodeState, TaskState},
    },
    logic::script::task_name,
    ui::screen::Context,
};

pub(crate) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let Some(node) = cx.selected() else { return };
    let inner = Panel::inner(area);
    let (width, rows) = (usize::from(inner.width), usize::from(inner.height));
    let name = names::of_node(cx, node.plan.name.as_str(), width);
    // While an existing cluster changes, the list of changes shows the current step instead.
    let step = node.step.filter(|_| cx.run.changes.is_empty()).map(Step::title).unwrap_or_default();
    let mut writer = Panel::new(name).subtitle(step).draw(theme, area, buf);

    let current = current_task(cx, node);
    let is_current = |task: &TaskState| current.is_some_and(|current| std::ptr::eq(task, current));
    // A change repeats steps, so `node.tasks` is not in chronological order. The current task is
    // therefore drawn separately, after the finished ones.
    let finished = node.tasks.iter().filter(|task| !is_current(task) && task.outcome.is_some());
    let finished = finished.filter(|task| cx.run.changes.is_empty() || is_changed(task));
    let mut lines = survey_lines(cx, node, theme, width);
    lines.extend(finished.flat_map(|task| task_lines(task, theme, width)));
    if let Some(task) = current {
        let mut title = task_lines(task, theme, width);
        title.extend(progress_lines(cx, node, theme, width));
        // An installation reports its progress. apt's own output looks alarming even when it works.
        let is_quiet = task.plan.id.step == Step::Install && !node.failed();
        let output_rows = if is_quiet { 0 } else { rows.saturating_sub(title.len()) };
        let output = output_lines(cx, node, theme, width, output_rows);
        lines.extend(title.into_iter().chain(output));
    }
    if let Some((other, task)) = delegated_task(cx, node) {
        lines.extend(task_lines(task, theme, width));
        lines.extend(entry(" ".into(), theme.muted(format!("through {}", other.plan.name)), width));
    }
    lines.extend(member_lines(node, theme, width));
    // If the start of a wrapped title has scrolled out of view, hide its continuation lines too.
    let is_continued =
        |line: &&Line<'_>| line.spans.first().is_some_and(|span| span.content == " ");
    let hidden = lines.len().saturating_sub(rows);
    let hidden = hidden + lines.iter().skip(hidden).take_while(is_continued).count();
    let pending = node.tasks.iter().filter(|task| !is_current(task) && task.outcome.is_none());
    let pending = pending.flat_map(|task| task_lines(task, theme, width));
    writer.lines(lines.into_iter().skip(hidden).chain(pending).take(rows));
}

/// The task that is running on the node, or else the one that ran last.
fn current_task<'a>(cx: &Context, node: &'a NodeState) -> Option<&'a TaskState> {
    let id = &cx.run.activities.of(&node.plan.name)?.task;
    node.tasks.iter().rfind(|task| task.plan.id == *id)
}

/// The latest task, if another member runs it for `node`.
fn delegated_task<'a>(cx: &'a Context, node: &NodeState) -> Option<(&'a NodeState, &'a TaskState)> {
    let subject = cx.run.changes.subject().filter(|name| **name == node.plan.name)?;
    let other = cx.run.node(cx.run.changes.busy_node().filter(|name| *name != subject)?)?;
    let is_request = |task: &&TaskState| {
        task.plan.id.step == Step::Members && task.plan.id.name != task_name::APPLIED
    };
    Some((other, other.tasks.iter().rfind(is_request)?))
}

/// The task that works on the selected node, or did so last. Verify has no tasks.
pub(crate) fn selected_task(cx: &Context) -> Option<&TaskState> {
    let node = cx
        .selected()
        .filter(|node| node.step != Some(Step::Verify) && !cx.run.changes.is_verifying())?;
    delegated_task(cx, node).map(|(_, task)| task).or_else(|| current_task(cx, node))
}

fn is_changed(task: &TaskState) -> bool {
    matches!(task.outcome, Some((TaskOutcome::Changed, _)))
}

/// A symbol and wrapped text.
fn entry<'t>(symbol: Span<'static>, text: impl Into<Span<'t>>, width: usize) -> Vec<Line<'static>> {
    let text = text.into();
    let symbols = std::iter::once(symbol).chain(std::iter::repeat(" ".into()));
    let lines = text::wrap(&text.content, width.saturating_sub(2), "", "");
    let line =
        |(symbol, line)| Line::from(vec![symbol, " ".into(), Span::styled(line, text.style)]);
    symbols.zip(lines).map(line).collect()
}

fn survey_lines(cx: &Context, node: &NodeState, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let (symbol, login) = match &node.link {
        Link::Idle | Link::Connecting => {
            (theme.running(), format!("Connecting to {}", node.plan.address))
        }
        Link::Up { user, .. } => {
            (theme.ok(), format!("Logged in to {} as {user}", node.plan.address))
        }
        Link::Lost(reason) => (theme.error(), format!("No connection: {reason}")),
    };
    let mut lines = entry(symbol, theme.muted(login), width);
    if let Some(seen) = &node.seen {
        // Before an upgrade, `installed` is empty, because it is about the cluster file's version.
        let running = cx.run.versions.get(node.plan.name.as_str()).copied().filter(|_| seen.runs());
        let etcd = match running.or(seen.installed) {
            Some(version) => format!("etcd {version}"),
            None if seen.runs() => "etcd is running".to_owned(),
            None => "no etcd".to_owned(),
        };
        // Once a task has changed the node, the etcd version from the survey may be out of date.
        let etcd =
            if node.tasks.iter().any(is_changed) { String::new() } else { format!(", {etcd}") };
        let facts = format!("{}, {} free{etcd}", seen.system, units::bytes(seen.free_bytes));
        lines.extend(entry(theme.ok(), theme.muted(facts), width));
    }
    lines
}

fn member_lines(node: &NodeState, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let Some(member) = &node.member else { return Vec::new() };
    let text = format!("Member {} answered in {}", member.id, units::millis(member.took_us));
    entry(theme.ok(), text, width)
}

fn task_lines(task: &TaskState, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let (symbol, style, note) = match &task.outcome {
        _ if task.running => (theme.running(), theme.strong, String::new()),
        None => (theme.muted("·"), theme.dim, String::new()),
        Some((TaskOutcome::Changed, ..100)) => (theme.ok(), theme.plain, String::new()),
        Some((TaskOutcome::Changed, took_ms)) => {
            (theme.ok(), theme.plain, units::seconds(*took_ms))
        }
        Some((TaskOutcome::Unchanged, _)) => (theme.ok(), theme.dim, "unchanged".to_owned()),
        Some((TaskOutcome::Failed { .. }, _)) => (theme.error(), theme.bad, String::new()),
        Some(_) => (theme.warning(), theme.plain, String::new()),
    };
    let mut lines = entry(symbol, Span::styled(&task.plan.title, style), width);
    if let Some(last) = lines.last_mut().filter(|line| line.width() + note.len() + 2 <= width) {
        last.push_span(theme.muted(text::align_right(&note, width - last.width())));
    }
    lines
}

fn progress_lines(
    cx: &Context,
    node: &NodeState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let Some((percent, activity)) = &node.progress else { return Vec::new() };
    let mut lines = entry(" ".into(), Span::styled(activity, theme.busy), width);
    if *percent > 0 {
        let upload = cx.run.activities.of(&node.plan.name).and_then(|task| task.upload);
        let amount = upload.map(|(sent, bytes)| text::bytes_of(sent, Some(bytes)));
        let label =
            amount.map_or_else(|| format!(" {percent:>3}%"), |bytes| format!(" {bytes:>15}"));
        let cells = width.saturating_sub(label.len() + 2);
        let [done, rest] = theme.bar((*percent).into(), 100, cells, theme.busy);
        lines.push(Line::from(vec!["  ".into(), done, rest, label.into()]));
    }
    lines
}

/// The end of the current task's output. Only its newest line is bright.
fn output_lines(
    cx: &Context,
    node: &NodeState,
    theme: &Theme,
    width: usize,
    rows: usize,
) -> Vec<Line<'static>> {
    let total = cx.run.activities.of(&node.plan.name).map_or(0, |task| task.output_lines);
    let mut lines = Vec::new();
    for (age, line) in node.log.iter().rev().take(total.min(rows)).enumerate() {
        let wrapped = text::wrap_code(line, width.saturating_sub(2));
        // An older line is shown whole or not at all.
        if age > 0 && lines.len() + wrapped.len() > rows {
            break;
        }
        let style = if age == 0 { theme.plain } else { theme.dim };
        let wrapped = wrapped.into_iter().take(rows).rev();
        lines.extend(wrapped.map(|line| Line::styled(format!("  {line}"), style)));
    }
    lines.reverse();
    lines
}
