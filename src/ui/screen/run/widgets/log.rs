//! A node's latest output, already sanitized by the SSH transport.

use super::activity;
use crate::ui::screen::{
    frame::{Context, Overlay},
    kit::{Panel, RowWriter, Theme, scroll::Scroll, text},
    run::polls,
};

/// Draws the tail of the selected node's log, which is scrollable as an overlay.
pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = cx.selected() else { return };
    // For a member that is down, etcd's own log is more useful than quorate's.
    let etcd_log = polls::etcd_log(cx, node.plan.name.as_str());
    let log: Vec<&String> =
        if etcd_log.is_empty() { node.log.iter().collect() } else { etcd_log.iter().collect() };
    let is_overlay = cx.overlay == Some(Overlay::Log);
    if log.is_empty() {
        // Most tasks print nothing, so their titles show what has happened on the node.
        let (area, buf) = writer.take(writer.rows_left());
        return activity::draw(cx, theme, area, buf);
    }

    let panel = if etcd_log.is_empty() {
        Panel::new(node.plan.name.as_str()).subtitle("output")
    } else {
        Panel::new(format!("etcd's log on {}", node.plan.name))
    };
    let mut writer = panel.active(is_overlay).fill(theme, &mut writer, 0);

    let available = writer.rows_left();
    let cells = writer.width();
    // The pane shows only the end of the log, so it need not wrap the rest.
    let skip = if is_overlay { 0 } else { log.len().saturating_sub(available) };
    let lines = log.iter().skip(skip).flat_map(|line| text::wrap_code(line, cells)).collect();
    let at_end = Scroll::default();
    let scroll = if is_overlay { &cx.scroll } else { &at_end };
    scroll.draw_tail(&mut writer, lines);
}
