//! What happens on the selected node: its tasks, and the command, progress and output of the current one.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::task_words;
use crate::{
    base::{shell_rows, units},
    logic::{
        record::{TaskOutcome, UploadProgress},
        run_view::node::{Link, NodeState, TaskState},
        script::{Step, task_name},
        survey::observation::NodeSeen,
    },
    ui::screen::{
        frame::{Context, names},
        kit::{Panel, Theme, text},
    },
};

/// Below the step panels, a panel with this many rows lists the tasks of earlier steps too.
const MIN_ROWS_FOR_HISTORY: usize = 18;
/// An installation prints a lot, and its bar already shows how far it is.
const INSTALLER_LINES: usize = 2;
/// In front of the lines that belong to a task.
const INDENT: &str = "    ";

/// What the step panels above already show of the node, and this panel leaves out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Above {
    Nothing,
    Bar,
    BarAndActivity,
}

pub(crate) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    draw_below(Above::Nothing, cx, theme, area, buf);
}

pub(crate) fn draw_below(above: Above, cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let Some(node) = cx.selected() else { return };
    let inner = Panel::inner(area);
    let width = usize::from(inner.width);
    let rows = usize::from(inner.height);
    let tasks = TaskList::new(above, cx, node, rows);

    let name = names::of_node(cx, node.plan.name.as_str(), width);
    let step = tasks.only_step.map_or_default(Step::title);
    let mut writer = Panel::new(name).subtitle(step).draw(theme, area, buf);

    let title = |task: &TaskState| task_lines(task, tasks.has_history, theme, width);
    let mut lines = Vec::new();
    if tasks.has_history || matches!(node.link, Link::Lost(_)) {
        lines.extend(survey_lines(cx, node, theme, width));
    }
    lines.extend(tasks.finished.iter().copied().flat_map(title));
    lines.extend(current_lines(above, cx, node, &tasks, theme, width, rows));
    if let Some((delegate, task)) = delegated_task(cx, node) {
        let through = indented(&theme.muted(format!("through {}", delegate.plan.name)), width);
        let command = command_lines(cx, delegate, task, theme, width);
        lines.extend([title(task), through, command].into_iter().flatten().take(rows));
    }
    lines.extend(member_lines(node, theme, width));

    let hidden = scrolled_out(&lines, rows);
    let pending = tasks.pending.iter().copied().flat_map(title);
    writer.lines(lines.into_iter().skip(hidden).chain(pending).take(rows));
}

/// The tasks that the panel lists. A change repeats steps, so a node's tasks are not in
/// chronological order. The current task is therefore kept apart, to follow the finished ones.
struct TaskList<'a> {
    finished: Vec<&'a TaskState>,
    current: Option<&'a TaskState>,
    pending: Vec<&'a TaskState>,
    /// The tasks of earlier steps are listed too.
    has_history: bool,
    /// The step to name in the subtitle, if all listed tasks belong to it.
    only_step: Option<Step>,
}

impl<'a> TaskList<'a> {
    fn new(above: Above, cx: &Context, node: &'a NodeState, rows: usize) -> Self {
        let shown_step = cx.run.just_finished().or(node.step);
        let is_of_step = |task: &TaskState| Some(task.plan.id.step) == shown_step;
        let has_history = above == Above::Nothing
            || rows >= MIN_ROWS_FOR_HISTORY
            || !node.tasks.iter().any(is_of_step);
        let is_listed = |task: &&TaskState| {
            (has_history || is_of_step(task)) && !task_words::is_hidden(cx, task)
        };

        // While an existing cluster changes, the list of changes shows the current step instead.
        let is_one_step =
            cx.run.changes.is_empty() && node.tasks.iter().filter(is_listed).all(is_of_step);
        let only_step = if is_one_step { shown_step } else { None };

        let current = current_task(cx, node).filter(is_listed);
        let is_current =
            |task: &TaskState| current.is_some_and(|current| std::ptr::eq(task, current));
        let others = node.tasks.iter().filter(is_listed).filter(|task| !is_current(task));
        let (mut finished, pending): (Vec<_>, Vec<_>) =
            others.partition(|task| task.outcome.is_some());

        if !cx.run.changes.is_empty() {
            finished.retain(|task| is_changed(task));
        }
        // A new plan for a step moves the tasks that it no longer has to the front.
        finished.sort_by_key(|task| cx.run.activities.position(&node.plan.name, &task.plan.id));

        Self { finished, current, pending, has_history, only_step }
    }
}

/// The current task's title, command, progress and output, in at most `rows` lines.
fn current_lines(
    above: Above,
    cx: &Context,
    node: &NodeState,
    tasks: &TaskList<'_>,
    theme: &Theme,
    width: usize,
    rows: usize,
) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    if let Some(task) = tasks.current {
        lines.extend(task_lines(task, tasks.has_history, theme, width));
        lines.extend(command_lines(cx, node, task, theme, width));
    }
    lines.extend(progress_lines(above, cx, node, theme, width));
    lines.truncate(rows);

    // Verify has no tasks, and the output of the last one is stale there.
    if let Some(task) = tasks.current
        && node.step != Some(Step::Verify)
    {
        let rows_left = rows - lines.len();
        lines.extend(output_lines(&output(cx, node, task, rows), theme, width, rows_left));
    }
    lines
}

/// How many of the first `lines` to hide, so that the rest fits into `rows`. If that hides the
/// start of a wrapped title, its continuation lines are hidden too.
fn scrolled_out(lines: &[Line<'_>], rows: usize) -> usize {
    let is_continued =
        |line: &&Line<'_>| line.spans.first().is_some_and(|span| span.content == " ");
    let excess = lines.len().saturating_sub(rows);
    excess + lines.iter().skip(excess).take_while(is_continued).count()
}

/// The task that is running on the node, or else the one that ran last.
fn current_task<'a>(cx: &Context, node: &'a NodeState) -> Option<&'a TaskState> {
    let id = &cx.run.activities.of(&node.plan.name)?.task;
    node.tasks.iter().rfind(|task| task.plan.id == *id)
}

/// The latest task, if another member runs it for `node`.
fn delegated_task<'a>(cx: &'a Context, node: &NodeState) -> Option<(&'a NodeState, &'a TaskState)> {
    let subject = cx.run.changes.subject().filter(|name| **name == node.plan.name)?;
    let delegate = cx.run.node(cx.run.changes.busy_node().filter(|name| *name != subject)?)?;
    let is_request = |task: &&TaskState| {
        task.plan.id.step == Step::Members && task.plan.id.name != task_name::APPLIED
    };
    Some((delegate, delegate.tasks.iter().rfind(is_request)?))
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
        lines.extend(entry(theme.ok(), theme.muted(describe_machine(cx, node, seen)), width));
    }
    lines
}

fn describe_machine(cx: &Context, node: &NodeState, seen: &NodeSeen) -> String {
    let machine = format!("{}, {} free", seen.system, units::bytes(seen.free_bytes));
    // Once a task has changed the node, the etcd version from the survey may be out of date.
    if node.tasks.iter().any(is_changed) {
        return machine;
    }

    // Before an upgrade, `installed` is empty, because it is about the cluster file's version.
    let running =
        if seen.is_running { cx.run.versions.get(node.plan.name.as_str()).copied() } else { None };
    match running.or(seen.installed) {
        Some(version) => format!("{machine}, etcd {version}"),
        None if seen.is_running => format!("{machine}, etcd is running"),
        None => format!("{machine}, no etcd"),
    }
}

fn member_lines(node: &NodeState, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let Some(member) = &node.member else { return Vec::new() };
    let text = format!("Member {} answered in {}", member.id, units::millis(member.took_us));
    entry(theme.ok(), text, width)
}

fn task_lines(
    task: &TaskState,
    has_duration: bool,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let (symbol, style, note) = match &task.outcome {
        _ if task.running => (theme.running(), theme.strong, String::new()),
        None => (theme.muted("·"), theme.dim, String::new()),
        Some((TaskOutcome::Changed, took_ms @ 100..)) if has_duration => {
            (theme.ok(), theme.dim, units::seconds(*took_ms))
        }
        Some((TaskOutcome::Changed, _)) => (theme.ok(), theme.dim, String::new()),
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

fn indented(text: &Span<'_>, width: usize) -> Vec<Line<'static>> {
    let lines = text::wrap(&text.content, width, INDENT, INDENT);
    lines.into_iter().map(|line| Line::styled(line, text.style)).collect()
}

/// What a user would type to do a task that is running.
fn command_lines(
    cx: &Context,
    node: &NodeState,
    task: &TaskState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    if !task.running {
        return Vec::new();
    }
    let Some(command) = cx.run.activities.command(&node.plan.name, &task.plan) else {
        return Vec::new();
    };

    let prompts = std::iter::once("$ ").chain(std::iter::repeat("  "));
    let lines = shell_rows::wrap(&command, "", width.saturating_sub(INDENT.len() + 2));
    let line = |(prompt, line): (&str, String)| {
        Line::from(vec![INDENT.into(), theme.muted(prompt), Span::styled(line, theme.busy)])
    };
    prompts.zip(lines).map(line).collect()
}

fn progress_lines(
    above: Above,
    cx: &Context,
    node: &NodeState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let Some((percent @ ..100, message)) = &node.progress else { return Vec::new() };
    let upload = cx.run.activities.of(&node.plan.name).and_then(|task| task.upload);
    let is_known = task_words::reported(cx, node).is_some();
    let activity = match upload {
        _ if is_known && above == Above::BarAndActivity => return Vec::new(),
        Some(UploadProgress { sent, bytes }) => {
            format!("{message}, {}", text::bytes_of(sent, Some(bytes)))
        }
        // apt's output follows, with the same information.
        None if is_known && above == Above::Bar => return Vec::new(),
        None => message.clone(),
    };

    let mut lines = indented(&theme.muted(activity), width);
    if *percent > 0 && above == Above::Nothing {
        let label = format!(" {percent:>3}%");
        let cells = width.saturating_sub(INDENT.len() + label.len());
        let [done, rest] = theme.bar((*percent).into(), 100, cells, theme.busy);
        lines.push(Line::from(vec![INDENT.into(), done, rest, label.into()]));
    }
    lines
}

/// The end of the current task's output, with the newest line first.
fn output(cx: &Context, node: &NodeState, task: &TaskState, max_lines: usize) -> Vec<String> {
    let total = cx.run.activities.of(&node.plan.name).map_or(0, |task| task.output_lines);
    let lines = node.log.iter().rev().take(total);
    if task.plan.id.step == Step::Install && !node.failed() {
        lines.filter_map(|line| task_words::installer_line(line)).take(INSTALLER_LINES).collect()
    } else {
        lines.take(max_lines).cloned().collect()
    }
}

fn output_lines(
    newest_first: &[String],
    theme: &Theme,
    width: usize,
    rows: usize,
) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for (age, line) in newest_first.iter().enumerate() {
        let wrapped = text::wrap_code(line, width.saturating_sub(INDENT.len()));
        // An older line is shown whole or not at all.
        if age > 0 && lines.len() + wrapped.len() > rows {
            break;
        }
        let wrapped = wrapped.into_iter().take(rows).rev();
        lines.extend(wrapped.map(|line| Line::styled(format!("{INDENT}{line}"), theme.dim)));
    }
    lines.reverse();
    lines
}
