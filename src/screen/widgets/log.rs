//! A node's latest output, already sanitized by the SSH transport.

use ratatui::text::Line;

use super::{row_writer::RowWriter, text, theme::Theme};
use crate::{
    event::{TaskOutcome, state::NodeState},
    screen::{Context, Overlay, live},
};

/// Below the grid: the selected node's output, or each node's last line if that output is in the
/// bottom pane.
pub(crate) fn draw_below_grid(
    cx: &Context,
    theme: &Theme,
    mut writer: RowWriter<'_>,
    has_log_pane: bool,
) {
    if !has_log_pane {
        return draw(cx, theme, writer);
    }
    writer.rule("Latest output", theme.strong);
    let names = cx.run.nodes.iter().map(|node| text::width(node.plan.name.as_str()));
    let name_width = names.max().unwrap_or_default();
    for node in &cx.run.nodes {
        let last = node.log.iter().rev().map(|line| line.trim()).find(|line| !line.is_empty());
        let line = format!("   {}  ", text::pad_to_width(node.plan.name.as_str(), name_width));
        let available = writer.width().saturating_sub(text::width(&line) + 1);
        writer.line(line + &text::fit(last.unwrap_or("·"), available));
    }
}

/// Draws the tail of the selected node's log, which is scrollable as an overlay.
pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = cx.selected() else { return };
    // For a member that is down, etcd's own log is more useful than quorate's.
    let etcd_log = live::etcd_log(cx, node.plan.name.as_str());
    let log: Vec<&String> =
        if etcd_log.is_empty() { node.log.iter().collect() } else { etcd_log.iter().collect() };
    let running = node.tasks.iter().find(|t| t.running).map(|t| t.plan.title.as_str());
    let title = match running {
        _ if !etcd_log.is_empty() => format!("etcd's log on {}", node.plan.name),
        Some(task) => format!("{} · {task}", node.plan.name),
        None => node.plan.name.to_string(),
    };
    writer.rule(&title, theme.strong);
    let is_overlay = cx.overlay == Some(Overlay::Log);
    // During a change, the last output is often that of an earlier step.
    if log.is_empty() || !is_overlay && cx.running() && !cx.run.changes.is_empty() {
        return draw_tasks(node, theme, writer);
    }
    let (available, cells) = (writer.rows_left(), writer.width().saturating_sub(4));
    // The pane shows only the end of the log, so it need not wrap the rest.
    let (skip, scrolled) =
        if is_overlay { (0, cx.scroll_offset) } else { (log.len().saturating_sub(available), 0) };
    let lines: Vec<_> =
        log.iter().skip(skip).flat_map(|line| text::wrap_code(line, cells)).collect();
    let from = lines.len().saturating_sub(available + scrolled);
    for line in lines.iter().skip(from).take(available) {
        writer.line(format!("   {line}"));
    }
}

/// Most tasks print nothing, so their titles show what happens on the node.
fn draw_tasks(node: &NodeState, theme: &Theme, mut writer: RowWriter<'_>) {
    let lines = node.tasks.iter().filter_map(|task| {
        let symbol = match task.outcome {
            _ if task.running => theme.running(),
            Some((TaskOutcome::Changed, _)) => theme.ok(),
            _ => return None,
        };
        Some(Line::from(vec!["   ".into(), symbol, format!(" {}", task.plan.title).into()]))
    });
    let lines: Vec<_> = lines.collect();
    if lines.is_empty() {
        writer.line("   No output yet.");
    }
    let hidden = lines.len().saturating_sub(writer.rows_left());
    lines.into_iter().skip(hidden).for_each(|line| writer.line(line));
}
