//! What is done on every node: a panel for each step, or one row of tabs in a small window.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
    widgets::{Clear, Widget},
};

use super::ByHand;
use crate::{
    cluster::MemberName,
    logic::{
        run_view::{credits::Credit, node_steps::StepState},
        script::Step,
        training::feedback::has_mistake,
    },
    ui::screen::{
        frame::{Context, mouse::Target, names},
        kit::{
            Panel, RowWriter, Theme,
            layout::{split_left, split_right, split_top},
            text::{self, cells},
        },
    },
};

/// The steps that each node goes through on its own.
const STEPS: [Step; 4] = [Step::Certificates, Step::Install, Step::Configure, Step::Start];
const MAX_NAME_WIDTH: usize = 16;
/// The pointer before a name, and the space around both.
const NAME_MARGINS: u16 = 5;
/// The width of a tab with a number, without the gap after it.
const TAB_WIDTH: usize = 8;
const TAB_GAP: usize = 2;
const NO_CONNECTION: &str = "no connection";

fn symbol(cx: &Context, node: &MemberName, step: Step, theme: &Theme) -> Span<'static> {
    match cx.run.step_state(node, step) {
        _ if has_mistake(&cx.run, node, step) => theme.error(),
        StepState::Open => theme.muted("·"),
        StepState::Running | StepState::WaitsForQuorum => theme.running(),
        StepState::Failed => theme.error(),
        StepState::Done => theme.ok(),
    }
}

pub(super) fn draw_tabs(
    page: &ByHand,
    cx: &Context,
    selected: &MemberName,
    theme: &Theme,
    row: Rect,
    buf: &mut Buffer,
) {
    Clear.render(row, buf);
    let mut writer = RowWriter::new(row, buf);
    let total = cx.run.nodes.len();
    let spare = writer.width().saturating_sub(total * TAB_WIDTH + 1);
    let lost =
        cx.run.nodes.iter().filter(|node| page.lacks_connection(cx, &node.plan.name)).count();
    let (lost_label, spare) = match spare.checked_sub(lost * (NO_CONNECTION.len() - STEPS.len())) {
        Some(rest) if rest >= MAX_NAME_WIDTH / 2 => (NO_CONNECTION, rest),
        _ => ("lost", spare),
    };
    let gap = if spare >= total * TAB_GAP + MAX_NAME_WIDTH / 2 { TAB_GAP } else { 0 };

    let mut column = 1;
    for (index, node) in cx.run.nodes.iter().enumerate() {
        let name = &node.plan.name;
        let label = if name == selected {
            names::of_node(cx, name.as_str(), (spare - total * gap).max(1))
        } else {
            (index + 1).to_string()
        };
        let mut tab = Line::from(format!(" {label} "));
        if page.lacks_connection(cx, name) {
            tab.push_span(Span::styled(lost_label, theme.warn));
        } else {
            tab.extend(STEPS.map(|step| symbol(cx, name, step, theme)));
        }
        tab.push_span(" ");
        if name == selected {
            tab = Span::styled(tab.to_string(), theme.selected).into();
        }

        let width = tab.width();
        cx.add_target(writer.next_cells(column, width), Target::Node(index));
        writer.put(cells(column), tab);
        column += width + gap;
    }
}

pub(super) fn draw_panels(
    page: &ByHand,
    cx: &Context,
    (selected, current): (&MemberName, Step),
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    let nodes = || cx.run.nodes.iter().map(|node| &node.plan.name);
    let label = |node: &MemberName| names::of_node(cx, node.as_str(), MAX_NAME_WIDTH);
    let longest = nodes().map(|node| text::width(&label(node))).max().unwrap_or_default();
    let (column, mut rest) = split_left(split_right(area, 1).0, cells(longest) + NAME_MARGINS);

    let mut writer = RowWriter::new(split_top(column, 1).1, buf);
    for (index, node) in nodes().enumerate() {
        cx.add_target(Rect { width: area.width, ..writer.next_row() }, Target::Node(index));
        let (pointer, style) = theme.pointer(node == selected);
        writer.line(vec![" ".into(), pointer, Span::styled(label(node), style)]);
    }

    let work = cx.lab_work();
    let cell = |node: &MemberName, step| {
        let open = STEPS.into_iter().find(|step| cx.run.step_state(node, *step) != StepState::Done);
        if page.lacks_connection(cx, node) && step == open.unwrap_or(Step::Start) {
            return Span::styled(format!("! {NO_CONNECTION}"), theme.warn).into();
        }
        let (text, style) = match cx.run.step_state(node, step) {
            _ if has_mistake(&cx.run, node, step) => ("has a mistake", theme.bad),
            StepState::Open if (node, step) == (selected, current) => {
                return Line::from(Span::styled("▸ you are here", theme.accent));
            }
            StepState::Open => ("", theme.dim),
            StepState::Running => ("quorate does it", theme.busy),
            StepState::WaitsForQuorum => ("waits for a quorum", theme.busy),
            StepState::Failed => ("failed", theme.bad),
            StepState::Done => (work.credit(node, step).map_or("done", Credit::label), theme.plain),
        };
        Line::from(vec![symbol(cx, node, step, theme), Span::styled(format!(" {text}"), style)])
    };
    for (index, step) in STEPS.into_iter().enumerate() {
        let panel;
        (panel, rest) = split_left(rest, rest.width / cells(STEPS.len() - index));
        let mut writer = Panel::new(step.title()).active(step == current).draw(theme, panel, buf);
        writer.lines(nodes().map(|node| cell(node, step)));
    }
}
