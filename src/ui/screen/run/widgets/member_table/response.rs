//! The RESPONSE column: a bar for each of a member's latest reads, and the time of the last one.

use std::collections::BTreeMap;

use ratatui::text::{Line, Span};

use crate::{
    base::units,
    logic::status::MemberStatus,
    ui::screen::{
        frame::Context,
        kit::{Theme, text},
        run::polls,
    },
};

/// Fixed, so that a slow read does not move the other columns. A longer time leaves fewer bars.
pub(super) const WIDTH: usize = 10;

/// Each bar means twice the time of the one before it, beginning at 1 ms.
const BARS: [&str; 7] = ["▁", "▂", "▃", "▄", "▅", "▆", "▇"];

/// How long each member's latest reads took, in microseconds, the oldest first.
pub type ResponseTimes = BTreeMap<String, Vec<Option<u64>>>;

pub(super) struct Responses {
    times: Vec<Option<u64>>,
    /// The width of the longest time in the column.
    time_width: usize,
}

impl Responses {
    pub(super) fn of(cx: &Context, name: &str, all: &ResponseTimes) -> Self {
        let names = cx.run.nodes.iter().map(|node| node.plan.name.as_str()).chain([name]);
        let labels = names.filter_map(|name| latest_label(&times(cx, name, all)));
        let time_width = labels.map(|label| label.len()).max().unwrap_or_default();
        Self { times: times(cx, name, all), time_width }
    }

    /// `None` if the member's last read has failed, or was not measured.
    pub(super) fn cell(&self, theme: &Theme) -> Option<Line<'static>> {
        let time = latest_label(&self.times)?;
        let bar = |age: usize| match self.times.iter().nth_back(age) {
            Some(Some(us)) => {
                let level = (us / 1000).max(1).ilog2() as usize;
                Span::styled(*BARS.get(level).unwrap_or(&"▇"), theme.good)
            }
            _ => theme.muted("·"),
        };
        let mut line: Line<'static> =
            (0..WIDTH.saturating_sub(self.time_width + 1)).rev().map(bar).collect();
        line.push_span(text::align_right(&time, self.time_width + 1));
        Some(line)
    }
}

fn latest_label(times: &[Option<u64>]) -> Option<String> {
    let us = (*times.last()?)?;
    Some(if us < 1000 { "<1 ms".to_owned() } else { units::millis(us) })
}

/// Before the first poll and in a replay, only one time is known.
fn times(cx: &Context, name: &str, all: &ResponseTimes) -> Vec<Option<u64>> {
    if let Some(polled) = all.get(name) {
        return polled.clone();
    }
    let logged = polls::member(cx, name).and_then(MemberStatus::read_us);
    let verified =
        polls::report(cx, name).filter(|seen| seen.serves_reads).map(|seen| seen.took_us);
    vec![logged.or(verified)]
}
