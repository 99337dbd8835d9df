//! A live panel for each step of the setup, with up to three rows for each node.

mod cell;

use std::ops::Range;

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use self::cell::{Cell, Cells};
use crate::{
    base::units,
    logic::{
        findings::FindingId,
        record::StepOutcome,
        run_view::node::{NodeState, WatchState},
        script::Step,
    },
    ui::screen::{
        frame::{Context, mouse::Target, names},
        kit::{
            Panel, RowWriter, Theme,
            layout::{split_left, split_right, split_top},
            panel::{Emphasis, FRAME_ROWS},
            text::{self, cells},
        },
    },
};

/// From this width on, in columns, Verify has a panel beside the usual ones.
const MIN_WIDTH_FOR_ALL_STEPS: u16 = 150;
const USUAL_PANELS: usize = 4;
/// A node's status, a detail, and a blank row.
const MAX_ROWS_PER_NODE: usize = 3;

/// The nodes that the panels show, and the rows that each one gets.
struct Grid {
    nodes: Range<usize>,
    rows_per_node: usize,
}

impl Grid {
    fn new(cx: &Context, height: u16) -> Self {
        let rows_per_node =
            (2..=MAX_ROWS_PER_NODE).rfind(|rows| height_with(cx, *rows) <= height).unwrap_or(1);
        let total = cx.run.nodes.len();
        let shown = usize::from(height.saturating_sub(FRAME_ROWS)).min(total);
        let first = (cx.node + 1).min(total).saturating_sub(shown);
        Self { nodes: first..first + shown, rows_per_node }
    }

    fn has_details(&self) -> bool {
        self.rows_per_node > 1
    }

    fn write(&self, writer: &mut RowWriter<'_>, status: Line<'_>, detail: Line<'_>) {
        writer.lines([status, detail, Line::default()].into_iter().take(self.rows_per_node));
    }
}

/// The panels' height with one row for each node.
pub(crate) fn rows(cx: &Context) -> u16 {
    height_with(cx, 1)
}

/// The panels' height if they may grow up to `limit` rows.
pub(crate) fn rows_within(cx: &Context, limit: u16) -> u16 {
    height_with(cx, Grid::new(cx, limit).rows_per_node)
}

fn height_with(cx: &Context, rows_per_node: usize) -> u16 {
    let last_blank = usize::from(rows_per_node == MAX_ROWS_PER_NODE);
    let content = (cx.run.nodes.len() * rows_per_node).saturating_sub(last_blank);
    cells(content).saturating_add(FRAME_ROWS)
}

/// Draws the panels; `focus` is the step that the user looks at. If the area is too low, it shows
/// the nodes around the selected one.
pub(crate) fn draw(cx: &Context, theme: &Theme, focus: Option<Step>, area: Rect, buf: &mut Buffer) {
    let grid = Grid::new(cx, area.height);
    draw_names(cx, theme, &grid, area, buf);

    let steps = shown_steps(cx, focus, area.width);
    for (step, column) in steps.iter().zip(columns(cx, steps.len(), area)) {
        let panel = frame(cx, theme, *step, focus == Some(*step), column.width);
        let mut writer = panel.draw(theme, column, buf);
        let cells = Cells {
            cx,
            theme,
            step: *step,
            width: writer.width(),
            has_details: grid.has_details(),
        };
        for node in cx.run.nodes.get(grid.nodes.clone()).into_iter().flatten() {
            let Cell { status, detail } = cells.of(node);
            grid.write(&mut writer, status, detail);
        }
    }
}

/// The width of a setup's last two panels, for a panel that lines up below them.
pub(crate) fn last_two_width(cx: &Context, area: Rect) -> u16 {
    let count = USUAL_PANELS + usize::from(area.width >= MIN_WIDTH_FOR_ALL_STEPS);
    columns(cx, count, area).iter().rev().take(2).map(|column| column.width).sum()
}

/// Divides the space between the names and the right margin.
fn columns(cx: &Context, count: usize, area: Rect) -> Vec<Rect> {
    let (_, mut rest) = split_left(split_right(area, 1).0, names_width(cx, area));
    let count = cells(count).max(1);
    let width = rest.width / count;
    let spare = rest.width % count;
    // The inner panels have the longest texts.
    let inner_width = width + u16::from(spare + 2 >= count);

    let mut columns = Vec::new();
    for number in 1..count {
        let column;
        (column, rest) = split_left(rest, if number == 1 { width } else { inner_width });
        columns.push(column);
    }
    columns.push(rest);
    columns
}

fn draw_names(cx: &Context, theme: &Theme, grid: &Grid, area: Rect, buf: &mut Buffer) {
    let (column, _) = split_left(area, names_width(cx, area));
    let mut writer = RowWriter::new(split_top(column, 1).1, buf);
    let limit = name_limit(area.width);
    let height = if grid.has_details() { 2 } else { 1 };

    for (index, node) in cx.run.nodes.iter().enumerate().take(grid.nodes.end).skip(grid.nodes.start)
    {
        cx.add_target(Rect { width: area.width, height, ..writer.next_row() }, Target::Node(index));

        let (pointer, style) = theme.pointer(index == cx.node);
        let name = Span::styled(names::of_node(cx, node.plan.name.as_str(), limit), style);
        let address = theme.muted(format!("   {}", address(node, limit)));
        grid.write(&mut writer, Line::from(vec![" ".into(), pointer, name]), address.into());
    }
}

/// The most cells that a name or an address may take.
fn name_limit(width: u16) -> usize {
    usize::from(if width < 80 { 8 } else { 12 + (width - 80) / 3 })
}

/// Empty if it is longer than `limit`, as an IPv6 address can be.
fn address(node: &NodeState, limit: usize) -> String {
    let address = node.plan.address.to_string();
    if address.len() <= limit { address } else { String::new() }
}

/// The pointer, the names and the addresses, with space on each side.
fn names_width(cx: &Context, area: Rect) -> u16 {
    let limit = name_limit(area.width);
    let has_addresses = Grid::new(cx, area.height).has_details();
    let width = |node: &NodeState| {
        let name = text::width(&names::of_node(cx, node.plan.name.as_str(), limit));
        if has_addresses { name.max(address(node, limit).len() + 1) } else { name }
    };
    cells(cx.run.nodes.iter().map(width).max().unwrap_or_default()) + 4
}

/// Until preflight is done, its panel is the only one.
fn shown_steps(cx: &Context, focus: Option<Step>, width: u16) -> Vec<Step> {
    if cx.step() == Some(Step::Preflight) || focus == Some(Step::Preflight) {
        return vec![Step::Preflight];
    }
    let planned = cx.run.started.iter().flat_map(|started| &started.steps).copied();
    let mut steps: Vec<_> = planned.filter(|step| *step != Step::Preflight).collect();
    if width < MIN_WIDTH_FOR_ALL_STEPS && steps.len() > USUAL_PANELS {
        let position = steps.iter().position(|step| Some(*step) == focus).unwrap_or(0);
        steps.drain(..(position + 1).saturating_sub(USUAL_PANELS));
        steps.truncate(USUAL_PANELS);
    }
    steps
}

fn frame(cx: &Context, theme: &Theme, step: Step, has_focus: bool, width: u16) -> Panel {
    let nodes = &cx.run.nodes;
    let done = nodes.iter().filter(|node| node.is_past(step)).count();
    let has_begun = done > 0 || nodes.iter().any(|node| node.step == Some(step));
    let has_failed = nodes.iter().any(|node| node.outcome(step) == Some(StepOutcome::Failed));

    let panel = Panel::new(title(step, width));
    let count = format!("{done} of {}", nodes.len());
    if has_failed {
        panel.emphasis(Emphasis::Failed).summary(count)
    } else if nodes.iter().any(|node| node.outcome(step).is_some() && !node.is_past(step)) {
        panel.emphasis(Emphasis::Warning).summary(count)
    } else if done == nodes.len() && cx.step() != Some(step) {
        let slowest = nodes.iter().filter_map(|node| took_ms(node, step)).max();
        panel.symbol(theme.ok()).active(has_focus).summary(slowest.map_or_default(units::seconds))
    } else if has_begun || has_focus {
        panel.active(true).summary(count)
    } else {
        panel.emphasis(Emphasis::Waiting)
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

/// The checks of this step on the node, if the user is doing it by hand.
pub(crate) fn manual_watch(node: &NodeState, step: Step) -> Option<&WatchState> {
    node.watch.as_ref().filter(|watch| watch.step == step)
}

/// Whether the user has started this node's member, which now waits for the others.
pub(crate) fn start_waits(node: &NodeState) -> bool {
    let waits =
        |watch: &WatchState| watch.mistakes.iter().any(|found| found.id == FindingId::StartWaits);
    manual_watch(node, Step::Start).is_some_and(waits)
}
