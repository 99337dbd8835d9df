//! The rows of a step's checklist. The first mistake is shown whole, below its row.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{ByHand, wrong_setting};
use crate::{
    base::shell_rows,
    logic::{
        findings::placeholder,
        run_view::{
            node::{NodeState, TaskState},
            node_steps::StepState,
        },
        script::{Step, task_name},
        training::{
            checklist::checklist_item,
            feedback::{Feedback, is_wrong},
        },
    },
    ui::screen::{
        frame::Context,
        kit::{Theme, text},
        lab::LabState,
    },
};

/// Separates a goal from its remark.
const GAP: &str = "   ";
const BELOW_GOAL: &str = "  ";
pub(super) const INDENT: &str = "    ";

/// The task whose mistake the checklist explains.
pub(super) fn first_mistake<'a>(page: &ByHand, cx: &'a Context) -> Option<&'a TaskState> {
    if !page.has_current_results(cx) {
        return None;
    }
    let wrong = page.listed_tasks(cx).into_iter().filter(|task| is_wrong(task));
    wrong.min_by_key(|task| Feedback(&task.differences).is_symptom())
}

/// If the rows do not fit into `height`, the first mistake and the open tasks matter most.
pub(super) fn lines(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
    height: usize,
) -> Vec<Line<'static>> {
    let tasks = page.listed_tasks(cx);
    let current = current_task(page, cx);
    let is_current =
        |task: &TaskState| current.is_some_and(|current| current.plan.id == task.plan.id);
    let rows = |task: &TaskState| {
        if is_current(task) {
            current_rows(page, cx, lab, task, theme, width)
        } else {
            fold(task_row(page, cx, task, theme), width)
        }
    };
    let below =
        if current.is_none() { instruction(page, cx, lab, theme, width) } else { Vec::new() };

    let mut kept: Vec<_> = tasks.iter().map(|task| (task, rows(task))).collect();
    let done = tasks.iter().filter(|task| task.has_passed);
    let last_open = tasks.iter().rev().filter(|task| !task.has_passed && !is_current(task));
    for dropped in done.chain(last_open) {
        if kept.len() == 1
            || kept.iter().map(|(_, rows)| rows.len()).sum::<usize>() + below.len() <= height
        {
            break;
        }
        kept.retain(|(task, _)| task.plan.id != dropped.plan.id);
    }
    kept.into_iter().flat_map(|(_, rows)| rows).chain(below).collect()
}

/// The task that the user works on: the first mistake, or else the first open one.
fn current_task<'a>(page: &ByHand, cx: &'a Context) -> Option<&'a TaskState> {
    first_mistake(page, cx)
        .or_else(|| page.listed_tasks(cx).into_iter().find(|task| !task.has_passed))
}

/// Only the current task. Above an editor, a wrong setting comes before any other mistake.
pub(super) fn next_task(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let open = page.listed_tasks(cx).into_iter().filter(|task| !task.has_passed);
    for feedback in open.map(|task| Feedback(&task.differences)) {
        if let Some((first, others)) = feedback.wrong_settings().split_first()
            && page.shell.terminal.is_full_screen()
        {
            let place = wrong_setting::place(feedback.line_number(first), others.len());
            let key = Span::styled(format!(" {}{GAP}", first.key), theme.strong);
            let heading = Line::from(vec![theme.error(), key, theme.muted(place)]);
            return std::iter::once(heading)
                .chain(wrong_setting::lines(first, theme, width))
                .chain(wrong_setting::consequence(first, width))
                .collect();
        }
    }
    current_task(page, cx).map_or_default(|task| current_rows(page, cx, lab, task, theme, width))
}

/// The current task with its command, which shares the task's row if there is room.
fn current_rows(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    task: &TaskState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let mut rows = if first_mistake(page, cx).is_some() {
        explain(page, cx, task, theme, width)
    } else {
        fold(task_row(page, cx, task, theme), width)
    };

    let mut instruction = instruction(page, cx, lab, theme, width);
    if let ([row], [command]) = (rows.as_mut_slice(), instruction.as_slice())
        && let Some(command) = command.spans.last()
        && row.spans.last().is_some_and(|remark| remark.content.is_empty())
        && row.width() + command.width() <= width
    {
        row.push_span(command.clone());
        instruction.clear();
    }
    rows.extend(instruction);

    if let Some(note) = Feedback(&task.differences).note().filter(|_| page.has_current_results(cx))
    {
        rows.extend(indented(&theme.muted(note), width));
    }
    rows
}

/// The command to type, or what happens instead.
fn instruction(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let is_waiting = page.open_task(cx).is_some_and(|task| task.plan.id.name == task_name::READY)
        && !page.unstarted_peers(cx).is_empty();
    let is_busy =
        page.step_state(cx) == Some(StepState::Running) || page.shell.terminal.is_full_screen();
    let is_manual = page.checklist(cx).is_some_and(|list| list.mode.is_some());

    let message = match page.next_command(cx) {
        _ if is_waiting || is_busy || page.correction_without_task(cx, lab).is_some() => {
            return Vec::new();
        }
        _ if page.hides_command(cx, lab) => "The command is hidden. F3 helps.",
        Some(command) => return command_rows(&command, theme, width),
        None if page.tasks(cx).is_empty() => "Checking the node.",
        None if is_manual && page.next_script(cx).is_some() => {
            "This task needs a script. F3 types it; F2, then x, shows it."
        }
        None => return Vec::new(),
    };
    indented(&theme.muted(message), width)
}

/// A command of several rows is not indented, because spaces after a backslash can split a word.
pub(super) fn command_rows(command: &str, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let code = |row: String| Span::styled(row, theme.busy);
    if BELOW_GOAL.len() + text::width(command) <= width {
        return vec![Line::from(vec![BELOW_GOAL.into(), code(command.to_owned())])];
    }
    shell_rows::wrap(command, "", width).into_iter().map(|row| code(row).into()).collect()
}

fn indented(span: &Span<'_>, width: usize) -> Vec<Line<'static>> {
    let rows = text::wrap(&span.content, width.saturating_sub(BELOW_GOAL.len()), "", "");
    rows.into_iter()
        .map(|row| Line::from(vec![BELOW_GOAL.into(), Span::styled(row, span.style)]))
        .collect()
}

/// Moves the remark of a row that is too wide below its goal, which then wraps too.
fn fold(row: Line<'static>, width: usize) -> Vec<Line<'static>> {
    let [symbol, goal, _, remark] = row.spans.as_slice() else { return vec![row] };
    if row.width() <= width {
        return vec![row];
    }

    let mut rows = indented(&Span::styled(goal.content.trim_start(), goal.style), width);
    if let Some(lead) = rows.first_mut().and_then(|first| first.spans.first_mut()) {
        *lead = Span::styled(format!("{symbol} "), symbol.style);
    }
    if !remark.content.is_empty() {
        rows.extend(indented(remark, width));
    }
    rows
}

fn goal(task: &TaskState) -> &str {
    checklist_item(&task.plan.id).map_or(task.plan.title.as_str(), |item| item.goal)
}

fn row(
    symbol: Span<'static>,
    task: &TaskState,
    style: Style,
    remark: Span<'static>,
) -> Line<'static> {
    Line::from(vec![symbol, Span::styled(format!(" {}", goal(task)), style), GAP.into(), remark])
}

fn task_row(page: &ByHand, cx: &Context, task: &TaskState, theme: &Theme) -> Line<'static> {
    let feedback = Feedback(&task.differences);
    let message = feedback.lines().next().unwrap_or_default();
    let is_next = current_task(page, cx).is_some_and(|open| open.plan.id == task.plan.id);
    let style = if is_next { theme.strong } else { theme.dim };
    let pending = |remark: &str| row(theme.muted("·"), task, style, theme.muted(remark));
    let is_start = task.plan.id.step == Step::Start;
    let name = task.plan.id.name.as_str();
    let is_key_access = task.plan.id.step == Step::Configure && name == task_name::KEY;

    if !page.has_current_results(cx) {
        return pending("not checked yet");
    }
    if task.has_passed {
        return done_row(page, cx, task, theme);
    }

    if is_start && name == task_name::READY && cx.run.changes.is_empty() {
        pending(&describe_quorum(page, cx))
    } else if task.running {
        row(theme.running(), task, theme.plain, theme.muted("running"))
    } else if is_wrong(task) {
        row(theme.error(), task, theme.plain, theme.muted(message))
    } else if page.is_automatic(cx, task) {
        pending("quorate does this")
    } else if name == task_name::BLANKS || is_key_access || feedback.command().is_some() {
        // Other probes would only deny the goal.
        pending(message)
    } else {
        pending("")
    }
}

/// The row of a task whose check has passed.
fn done_row(page: &ByHand, cx: &Context, task: &TaskState, theme: &Theme) -> Line<'static> {
    let starts_etcd =
        task.plan.id.step == Step::Start && task.plan.id.name.as_str() == task_name::STARTED;
    if starts_etcd && page.step_state(cx) == Some(StepState::WaitsForQuorum) {
        row(theme.running(), task, theme.plain, theme.muted("waits for a quorum"))
    } else if starts_etcd && let Some(time) = page.start_wait_time(cx) {
        let remark = format!("activating {time}. Not stuck: waiting for the others");
        row(theme.running(), task, theme.plain, theme.muted(remark))
    } else if let Some(risk) = Feedback(&task.differences).risk().next() {
        row(theme.warning(), task, theme.plain, theme.muted(risk))
    } else {
        row(theme.ok(), task, theme.dim, Span::default())
    }
}

fn describe_quorum(page: &ByHand, cx: &Context) -> String {
    let is_waiting = page.start_wait_time(cx).is_some();
    let is_up =
        |node: &NodeState| node.up() || (is_waiting && Some(&node.plan.name) == page.node.as_ref());

    let nodes = &cx.run.nodes;
    let up = nodes.iter().filter(|node| is_up(node)).count();
    let dots: Vec<_> = nodes.iter().map(|node| if is_up(node) { "●" } else { "○" }).collect();
    format!("{up} of {} up, {} needed{GAP}{}", nodes.len(), cx.run.quorum(), dots.join(" "))
}

/// The row of a task that was done wrong, and all that its probe has found.
fn explain(
    page: &ByHand,
    cx: &Context,
    task: &TaskState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let feedback = Feedback(&task.differences);
    let heading = |remark: Span<'static>| row(theme.error(), task, theme.strong, remark);
    let wrap = |text: &str| text::wrap(text, width, INDENT, INDENT).into_iter();

    if let Some((first, others)) = feedback.wrong_settings().split_first() {
        let place = wrong_setting::place(feedback.line_number(first), others.len());
        let mut lines = fold(heading(theme.muted(place)), width);
        let label = if first.misspelled.is_some() { "A setting is misspelled." } else { first.key };
        lines.extend(wrap(label).map(|row| Line::from(theme.muted(row))));
        lines.extend(wrong_setting::lines(first, theme, width));
        // The explanation of a failed command needs the row, or the shell would lose its half.
        if page.shell_diagnosis(cx).is_none() {
            lines.extend(wrong_setting::consequence(first, width));
        }

        let mut diagnoses = page.node.iter().flat_map(|node| cx.run.mistakes(node));
        if let Some(found) = diagnoses.find(|d| d.value(placeholder::key) == Some(first.key)) {
            lines.extend(wrap(&found.finding().cause).map(|row| Line::from(theme.muted(row))));
        }
        return lines;
    }

    let output: Vec<_> = feedback.lines().collect();
    let single_row = heading(output.concat().into());
    if output.len() == 1 && single_row.width() <= width {
        return vec![single_row];
    }
    let details = output.into_iter().flat_map(wrap).map(Line::from);
    fold(heading(Span::default()), width).into_iter().chain(details).collect()
}
