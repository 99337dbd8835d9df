//! The rows of a step's checklist. The first mistake is shown whole, below its row.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{ByHand, wrong_setting};
use crate::{
    event::{
        Step,
        state::{NodeState, TaskState},
    },
    logic::{
        findings::placeholder,
        script::task_name,
        training::{checklist::checklist_item, feedback::Feedback},
    },
    ui::screen::{
        Context,
        widgets::{text, theme::Theme},
    },
};

/// Separates a goal from its remark.
const GAP: &str = "   ";
pub(super) const INDENT: &str = "    ";

/// The task whose mistake the checklist explains.
pub(super) fn first_mistake<'a>(page: &ByHand, cx: &'a Context) -> Option<&'a TaskState> {
    if !page.has_current_results(cx) {
        return None;
    }
    page.listed_tasks(cx).into_iter().find(|task| is_wrong(task))
}

fn is_wrong(task: &TaskState) -> bool {
    !task.holds && Feedback(&task.says).is_wrong()
}

/// If the rows do not fit into `height`, the first mistake and the open tasks matter most.
pub(super) fn lines(
    page: &ByHand,
    cx: &Context,
    theme: &Theme,
    width: usize,
    height: usize,
) -> Vec<Line<'static>> {
    let tasks = page.listed_tasks(cx);
    let mistake = first_mistake(page, cx);
    let is_explained =
        |task: &TaskState| mistake.is_some_and(|mistake| mistake.plan.id == task.plan.id);
    let rows = |task: &TaskState| {
        if is_explained(task) {
            explain(page, cx, task, theme, width)
        } else {
            vec![task_row(page, cx, task, theme)]
        }
    };

    let all: Vec<_> = tasks.iter().copied().flat_map(&rows).collect();
    let excess = all.len().saturating_sub(height.max(1));
    if excess == 0 {
        return all;
    }

    let mut kept = tasks.clone();
    let done = tasks.iter().filter(|task| task.holds);
    let last_open = tasks.iter().rev().filter(|task| !task.holds && !is_explained(task));
    for dropped in done.chain(last_open).take(excess) {
        kept.retain(|task| task.plan.id != dropped.plan.id);
    }
    kept.into_iter().flat_map(rows).collect()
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

pub(super) fn task_row(
    page: &ByHand,
    cx: &Context,
    task: &TaskState,
    theme: &Theme,
) -> Line<'static> {
    let feedback = Feedback(&task.says);
    let message = feedback.lines().next().unwrap_or_default();
    let is_next = page.open_task(cx).is_some_and(|open| open.plan.id == task.plan.id);
    let style = if is_next { theme.plain } else { theme.dim };
    let pending = |remark: &str| row(theme.muted("·"), task, style, theme.muted(remark));
    let is_start = task.plan.id.step == Step::Start;
    let name = task.plan.id.name.as_str();
    let is_key_access = task.plan.id.step == Step::Configure && name == task_name::KEY;

    if !page.has_current_results(cx) {
        return pending("not checked yet");
    }
    if task.holds {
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
    if starts_etcd && let Some(time) = page.start_wait_time(cx) {
        let remark = format!("activating {time}. Not stuck: waiting for the others");
        row(theme.running(), task, theme.plain, theme.muted(remark))
    } else if let Some(risk) = Feedback(&task.says).risk().next() {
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
    let feedback = Feedback(&task.says);
    let heading = |remark: Span<'static>| row(theme.error(), task, theme.strong, remark);
    let wrap = |text: &str| text::wrap(text, width, INDENT, INDENT).into_iter();

    if let Some((first, others)) = feedback.wrong_settings().split_first() {
        let place = wrong_setting::place(feedback.line_number(first.key), others.len());
        let mut lines = vec![heading(theme.muted(place))];
        lines.extend(wrong_setting::lines(first, theme, width));

        let diagnoses = page.node.as_ref().map(|node| cx.run.mistakes(node)).unwrap_or_default();
        if let Some(found) = diagnoses.iter().find(|d| d.value(placeholder::key) == Some(first.key))
        {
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
    std::iter::once(heading(Span::default())).chain(details).collect()
}
