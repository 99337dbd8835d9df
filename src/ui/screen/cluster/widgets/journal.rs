//! etcd's journal on one node, with the newest entry last.

use jiff::Timestamp;
use ratatui::text::{Line, Span};

use crate::{
    base::units::TimeStyle,
    logic::survey::journal::{JournalEntry, Level},
    ui::screen::{
        cluster::{Live, live::journal},
        frame::{Context, Overlay, names},
        kit::{Panel, RowWriter, Theme, text},
    },
};

/// The time of day and a space.
const TIME_WIDTH: usize = 9;
/// etcd logs this for each JSON request whose certificate has a common name.
const GATEWAY_WARNING: &str = "ignoring common name in gRPC-gateway proxy request";
const GATEWAY_NOTE: &str = "Harmless: quorate's checks use this gateway, etcd's JSON interface.";

/// As an overlay, the journal scrolls. As a panel, it has only the elections, with the members'
/// names for their IDs, and without the long fields of routine entries.
pub(crate) fn draw(cx: &Context, live: &Live, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = journal::node(cx) else { return };
    let is_overlay = cx.overlay == Some(Overlay::Log);
    let summary = summary(cx, live, is_overlay);
    let name = names::of_node(cx, node.as_str(), writer.width().saturating_sub(32));
    let subtitle = if is_overlay { "etcd's journal" } else { "votes in etcd's journal" };
    let panel = Panel::new(name).subtitle(subtitle).summary(summary).active(is_overlay);
    let mut writer = panel.fill(theme, &mut writer, 0);

    let entries = match journal::tail(cx, live) {
        None => return writer.line(theme.muted("Reading the journal.")),
        Some(Err(error)) => {
            return writer.message(theme.error(), &format!("Cannot read the journal: {error}."));
        }
        Some(Ok(tail)) if tail.entries.is_empty() && !is_overlay => {
            return writer.line(theme.muted("No election lately."));
        }
        Some(Ok(tail)) if tail.entries.is_empty() => {
            return writer.line(theme.muted("The journal has no entries for etcd."));
        }
        Some(Ok(tail)) => &tail.entries,
    };

    let width = writer.width().saturating_sub(TIME_WIDTH);
    let rows = writer.rows_left();
    if is_overlay {
        let all = entries.iter().flat_map(|entry| lines(cx, entry, theme, width)).collect();
        cx.scroll.draw_tail(&mut writer, all);
    } else {
        let newest_first =
            entries.iter().rev().flat_map(|entry| lines(cx, entry, theme, width).into_iter().rev());
        let visible: Vec<_> = newest_first.take(rows).collect();
        writer.lines(visible.into_iter().rev());
    }
}

fn summary(cx: &Context, live: &Live, is_overlay: bool) -> &'static str {
    match journal::tail(cx, live) {
        Some(Ok(_)) if journal::is_stale(live) => "no answer; quorate keeps trying",
        Some(Ok(_)) if is_overlay && cx.scroll.is_scrolled() => "paused while you scroll",
        Some(Ok(_)) if is_overlay => "following",
        Some(Ok(_)) => "following · l shows all",
        _ => "",
    }
}

/// The entry after a column with its time. `width` excludes that column.
fn lines(cx: &Context, entry: &JournalEntry, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let timestamp = Timestamp::from_second(entry.at_unix).ok();
    let time = timestamp.map_or_default(|time| cx.local_time(time, TimeStyle::Second));

    let mut lines = message_lines(cx, entry, theme, width);
    for (index, line) in lines.iter_mut().enumerate() {
        let lead = if index == 0 { time.as_str() } else { "" };
        line.spans.insert(0, theme.muted(text::pad_to_width(lead, TIME_WIDTH)));
    }
    lines
}

fn message_lines(
    cx: &Context,
    entry: &JournalEntry,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let (mark, style) = match entry.level {
        Level::Info => ("", theme.plain),
        Level::Warning => ("! ", theme.warn),
        Level::Error => ("✗ ", theme.bad),
    };
    let mut message = format!("{mark}{}", entry.message);
    if cx.overlay != Some(Overlay::Log) {
        for answer in cx.run.nodes.iter().filter_map(|node| node.member.as_ref()) {
            message = message.replace(&answer.id.to_string(), answer.node.as_str());
        }
    }
    let message = text::wrap_code(&message, width);
    let mut lines: Vec<Line<'_>> =
        message.into_iter().map(|row| vec![Span::styled(row, style)].into()).collect();

    match lines.last_mut() {
        _ if entry.fields.is_empty() => {}
        Some(last) if last.width() + 2 + text::width(&entry.fields) <= width => {
            last.push_span(theme.muted(format!("  {}", entry.fields)));
        }
        _ if matches!(entry.level, Level::Info) && cx.overlay != Some(Overlay::Log) => {}
        _ => {
            let fields = text::wrap_code(&format!("  {}", entry.fields), width);
            lines.extend(fields.into_iter().map(|row| theme.muted(row).into()));
        }
    }

    if cx.is_lab() && entry.message.contains(GATEWAY_WARNING) {
        let note = text::wrap(GATEWAY_NOTE, width, "  ", "  ");
        lines.extend(note.into_iter().map(|row| theme.muted(row).into()));
    }
    lines
}
