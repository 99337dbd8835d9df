//! The RESPONSE column: a bar for each of a member's latest reads, and the time of the last one.

use ratatui::text::{Line, Span};

use crate::{
    base::units,
    ui::screen::{
        cluster::live,
        frame::Context,
        kit::{text, theme::Theme},
    },
};

/// Fixed, so that a slow read does not move the other columns. A longer time leaves fewer bars.
pub(super) const WIDTH: usize = 10;
/// Each bar stands for twice the time of the one before it, beginning at 1 ms.
const BARS: [&str; 7] = ["▁", "▂", "▃", "▄", "▅", "▆", "▇"];

/// `None` if the member's last read has failed, or was not measured.
pub(super) fn cell(cx: &Context, name: &str, theme: &Theme) -> Option<Line<'static>> {
    let time = latest_time(cx, name)?;
    let all_times = cx.run.nodes.iter().filter_map(|node| latest_time(cx, node.plan.name.as_str()));
    let time_width = all_times.map(|time| time.len()).fold(time.len(), usize::max);

    let responses = responses(cx, name);
    let bar = |age: usize| match responses.iter().nth_back(age) {
        Some(Some(us)) => {
            let level = (us / 1000).max(1).ilog2() as usize;
            Span::styled(*BARS.get(level).unwrap_or(&"▇"), theme.good)
        }
        _ => theme.muted("·"),
    };

    let mut line: Line<'static> =
        (0..WIDTH.saturating_sub(time_width + 1)).rev().map(bar).collect();
    line.push_span(text::align_right(&time, time_width + 1));
    Some(line)
}

fn latest_time(cx: &Context, name: &str) -> Option<String> {
    let us = responses(cx, name).pop()??;
    Some(if us < 1000 { "<1 ms".to_owned() } else { units::millis(us) })
}

/// In microseconds, the oldest first. Before the first poll and in a replay, only one is known.
fn responses(cx: &Context, name: &str) -> Vec<Option<u64>> {
    if let Some(polled) = cx.live.vitals.responses(name) {
        return polled.to_vec();
    }

    let logged = live::member(cx, name).and_then(|member| member.readings.read_us);
    let verified = live::report(cx, name).filter(|seen| seen.reads).map(|seen| seen.took_us);
    vec![logged.or(verified)]
}
