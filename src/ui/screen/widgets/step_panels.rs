//! A live panel for each step of the setup, with a row for each node.

use std::ops::Range;

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{
    header::cells,
    layout::{split_left, split_top},
    names,
    panel::{Emphasis, FRAME_ROWS, Panel},
    row_writer::RowWriter,
    text,
    theme::Theme,
};
use crate::{
    base::units,
    event::{
        Step, StepOutcome, TaskOutcome,
        state::{Link, NodeState, WatchState},
        words::count,
    },
    logic::{findings::FindingId, record::guidance::ManualMode, script::task_name},
    ui::screen::{Context, input::mouse::Target},
};

/// A narrow window has four panels. From this width on, in columns, it has all of them.
const MIN_WIDTH_FOR_ALL_STEPS: u16 = 100;
const NARROW_PANELS: usize = 4;
/// The minimum width of a progress bar, in cells. The byte count beside it is dropped to keep this
/// width.
const MIN_BAR_WIDTH: usize = 8;

pub(crate) fn rows(cx: &Context) -> u16 {
    cells(cx.run.nodes.len()).saturating_add(FRAME_ROWS)
}

/// Draws the panels; `focus` is the step that the user looks at. If the area is too low, it shows
/// the nodes around the selected one.
pub(crate) fn draw(cx: &Context, theme: &Theme, focus: Option<Step>, area: Rect, buf: &mut Buffer) {
    let (names, mut rest) = split_left(area, names_width(cx, area.width));
    let mut writer = RowWriter::new(split_top(names, 1).1, buf);
    let visible = writer.visible(cx.run.nodes.len(), cx.node, 1);
    let available = writer.width().saturating_sub(4);
    for (index, node) in cx.run.nodes.iter().enumerate().take(visible.end).skip(visible.start) {
        let (pointer, style) = theme.pointer(index == cx.node);
        let name = Span::styled(names::of_node(cx, node.plan.name.as_str(), available), style);
        cx.add_target(Rect { width: area.width, ..writer.next_row() }, Target::Node(index));
        writer.line(Line::from(vec![" ".into(), pointer, name]));
    }
    let steps = shown_steps(cx, focus, area.width);
    for (index, step) in steps.iter().enumerate() {
        let panel;
        (panel, rest) = split_left(rest, rest.width / cells(steps.len() - index));
        draw_step(cx, theme, (*step, focus == Some(*step)), visible.clone(), panel, buf);
    }
}

/// The pointer and the names, with a space on each side.
fn names_width(cx: &Context, width: u16) -> u16 {
    let limit = if width < 80 { 8 } else { 12 + (width - 80) / 3 };
    let names =
        cx.run.nodes.iter().map(|node| names::of_node(cx, node.plan.name.as_str(), limit.into()));
    cells(names.map(|name| text::width(&name)).max().unwrap_or_default()) + 4
}

/// Until preflight is done, its panel is the only one.
fn shown_steps(cx: &Context, focus: Option<Step>, width: u16) -> Vec<Step> {
    if cx.step() == Some(Step::Preflight) || focus == Some(Step::Preflight) {
        return vec![Step::Preflight];
    }
    let planned = cx.run.started.iter().flat_map(|started| &started.steps).copied();
    let mut steps: Vec<_> = planned.filter(|step| *step != Step::Preflight).collect();
    if width < MIN_WIDTH_FOR_ALL_STEPS && steps.len() > NARROW_PANELS {
        let position = steps.iter().position(|step| Some(*step) == focus).unwrap_or(0);
        steps.drain(..(position + 1).saturating_sub(NARROW_PANELS));
        steps.truncate(NARROW_PANELS);
    }
    steps
}

fn draw_step(
    cx: &Context,
    theme: &Theme,
    (step, has_focus): (Step, bool),
    visible: Range<usize>,
    area: Rect,
    buf: &mut Buffer,
) {
    let nodes = &cx.run.nodes;
    let done = nodes.iter().filter(|node| node.is_past(step)).count();
    let has_begun = done > 0 || nodes.iter().any(|node| node.step == Some(step));
    let has_failed = nodes.iter().any(|node| node.outcome(step) == Some(StepOutcome::Failed));
    let panel = Panel::new(title(step, area.width));
    let count = format!("{done} of {}", nodes.len());
    let panel = if has_failed {
        panel.emphasis(Emphasis::Failed).summary(count)
    } else if nodes.iter().any(|node| node.outcome(step).is_some() && !node.is_past(step)) {
        panel.emphasis(Emphasis::Warning).summary(count)
    } else if done == nodes.len() && cx.step() != Some(step) {
        let slowest = nodes.iter().filter_map(|node| took_ms(node, step)).max();
        panel
            .symbol(theme.ok())
            .active(has_focus)
            .summary(slowest.map(units::seconds).unwrap_or_default())
    } else if has_begun || has_focus {
        panel.active(true).summary(count)
    } else {
        panel.emphasis(Emphasis::Waiting)
    };
    let mut writer = panel.draw(theme, area, buf);
    for node in nodes.get(visible).into_iter().flatten() {
        writer.line(match step {
            Step::Preflight => preflight_status(node, theme),
            _ => step_cell(cx, node, step, theme, writer.width()),
        });
    }
}

/// The short titles leave room for the symbol in a narrow panel.
fn title(step: Step, width: u16) -> &'static str {
    match step {
        Step::Certificates if width < 20 => "Certs",
        Step::Configure if width < 20 => "Config",
        _ => step.title(),
    }
}

fn took_ms(node: &NodeState, step: Step) -> Option<u64> {
    node.ended.iter().rev().find(|(ended, ..)| *ended == step).map(|(.., took_ms)| *took_ms)
}

fn preflight_status(node: &NodeState, theme: &Theme) -> Line<'static> {
    let running = |text: String| Line::from(vec![theme.running(), Span::raw(format!(" {text}"))]);
    match (&node.link, node.outcome(Step::Preflight)) {
        (_, Some(StepOutcome::Failed | StepOutcome::Differs)) => {
            Line::from(vec![theme.error(), " needs attention; nothing was changed".into()])
        }
        (Link::Lost(reason), _) => {
            Line::from(vec![theme.error(), Span::raw(format!(" cannot be reached: {reason}"))])
        }
        (Link::Idle, _) => theme.muted("·").into(),
        (Link::Connecting, _) => running(format!("connecting to {}", node.plan.address)),
        (Link::Up { user, .. }, _) => match &node.seen {
            Some(survey) if node.is_past(Step::Preflight) => Line::from(vec![
                theme.ok(),
                format!(" {}, logged in as {user}", survey.system).into(),
            ]),
            Some(survey) => running(format!("{}, logged in as {user}; checking", survey.system)),
            None => running(format!("logged in as {user}; checking")),
        },
    }
}

fn step_cell(
    cx: &Context,
    node: &NodeState,
    step: Step,
    theme: &Theme,
    width: usize,
) -> Line<'static> {
    if node.undoing.is_some_and(|undone| undone <= step) {
        return cell(theme.running(), &["undoing"], width);
    }
    match node.outcome(step) {
        None => unfinished_cell(cx, node, step, theme, width),
        Some(StepOutcome::Done | StepOutcome::Unchanged) => {
            let detail = step_detail(cx, node, step);
            let took = took_ms(node, step).map(units::seconds);
            let mut line = cell(theme.ok(), &[&detail, "done"], width);
            let spare = width.saturating_sub(line.width());
            let took = took.filter(|_| width >= 22 && spare > 7 && step != Step::Start);
            line.extend(took.map(|took| theme.muted(text::align_right(&took, spare))));
            line
        }
        Some(StepOutcome::Failed) => cell(theme.error(), &["failed"], width),
        Some(StepOutcome::Differs) => cell(theme.warning(), &["differs"], width),
        Some(StepOutcome::Stopped) => cell(theme.warning(), &["stopped"], width),
    }
}

/// A symbol, and the first of `texts` that fits.
fn cell(symbol: Span<'static>, texts: &[&str], width: usize) -> Line<'static> {
    let text = texts.iter().find(|text| !text.is_empty() && text::width(text) + 2 <= width);
    Line::from(vec![symbol, format!(" {}", text.unwrap_or(&"")).into()])
}

/// A detail worth showing for a finished step.
fn step_detail(cx: &Context, node: &NodeState, step: Step) -> String {
    let was_by_user = node.outcome(step) == Some(StepOutcome::Unchanged)
        && step != Step::Verify
        && cx.live.earlier.steps.contains(&(node.plan.name.clone(), step));
    let changed = || {
        let tasks = node.tasks.iter().filter(|task| task.plan.id.step == step);
        tasks.filter(|task| matches!(task.outcome, Some((TaskOutcome::Changed, _))))
    };
    let counted = |total: usize, noun: &str| (total > 0).then(|| count(total, noun));
    let detail = match step {
        _ if was_by_user || node.by_hand.contains(&step) => Some("by you".to_owned()),
        Step::Install => {
            let version = node.seen.as_ref().and_then(|seen| seen.installed.or(seen.offered));
            version.map(|version| version.to_string())
        }
        Step::Verify => node.member.as_ref().map(|member| units::millis(member.took_us)),
        _ if node.outcome(step) == Some(StepOutcome::Unchanged) => Some("unchanged".to_owned()),
        Step::Certificates => counted(
            changed().filter(|task| task.plan.id.name != task_name::DIRECTORY).count(),
            "file",
        ),
        Step::Start => took_ms(node, step).map(|ms| format!("up {}", units::seconds(ms))),
        _ => counted(changed().count(), "task"),
    };
    detail.unwrap_or_default()
}

fn unfinished_cell(
    cx: &Context,
    node: &NodeState,
    step: Step,
    theme: &Theme,
    width: usize,
) -> Line<'static> {
    if node.step != Some(step) {
        let is_next = step == Step::Start && node.is_past(Step::Configure) && cx.running();
        let waits = is_next && cx.step().is_some_and(|current| current < step);
        return if waits {
            cell("·".into(), &["waits for all", "waits"], width)
        } else {
            "·".into()
        }
        .style(theme.dim);
    }
    if matches!(node.link, Link::Lost(_)) {
        return cell(theme.error(), &["connection lost", "no SSH"], width);
    }
    let mode = cx.run.guidance.checklist(&node.plan.name, step).and_then(|list| list.mode);
    if manual_watch(node, step).is_some() && mode == Some(ManualMode::Probe) {
        return cell("·".into(), &["to do"], width);
    }
    if manual_watch(node, step).is_some() {
        return cell(theme.running(), &["by hand", "by you"], width);
    }
    let tasks = || node.tasks.iter().filter(|task| task.plan.id.step == step);
    let (done, total) = (tasks().filter(|task| task.holds).count(), tasks().count());
    match &node.progress {
        // A full bar would say that the step is done.
        Some((100.., _)) => cell(theme.running(), &["finishing", "working"], width),
        Some((percent @ 1.., _)) => {
            let upload = cx.run.activities.of(&node.plan.name).and_then(|task| task.upload);
            let bytes = upload.map(|(sent, _)| format!("{:>6}", units::bytes(sent)));
            let label = bytes.filter(|bytes| bytes.len() + MIN_BAR_WIDTH + 6 <= width);
            let label = label.map(|bytes| bytes + " ").unwrap_or_default();
            bar(((*percent).into(), 100), &format!("{label}{percent:>3}%"), theme, width)
        }
        Some((_, activity)) => cell(theme.running(), &[activity, "waiting"], width),
        None if done == total => cell(theme.running(), &["checking"], width),
        None if step == Step::Start => cell(theme.running(), &["starting"], width),
        None => bar((done as u64, total as u64), &format!("{done:>2}/{total}"), theme, width),
    }
}

fn bar((done, total): (u64, u64), label: &str, theme: &Theme, width: usize) -> Line<'static> {
    let cells = width.saturating_sub(text::width(label) + 1);
    theme
        .bar(done, total, cells, theme.busy)
        .into_iter()
        .chain([format!(" {label}").into()])
        .collect()
}

/// The checks of this step on the node, if the user is doing it by hand.
pub(crate) fn manual_watch(node: &NodeState, step: Step) -> Option<&WatchState> {
    node.watch.as_ref().filter(|watch| watch.step == step)
}

/// Whether the user has started this node's member, which now waits for the others.
pub(crate) fn start_waits(node: &NodeState) -> bool {
    let waits =
        |watch: &WatchState| watch.wrong.iter().any(|found| found.id == FindingId::StartWaits);
    manual_watch(node, Step::Start).is_some_and(waits)
}
