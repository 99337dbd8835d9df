//! The vital signs over time, as bar charts with the newest poll at the right.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    base::units,
    ui::screen::{
        cluster::{Live, live::vitals::Sample, widgets::facts::LABEL_WIDTH},
        frame::Context,
        kit::{RowWriter, Theme, text},
    },
};

const VALUE_WIDTH: usize = 9;
const BARS: [&str; 9] = [" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"];
/// A poll also fills the empty columns before it, for at most this long. A longer gap means that
/// polling had paused.
const MAX_POLL_GAP_MS: u64 = 10_000;
/// The minimum time that a column covers: half the interval between two polls.
const MIN_COLUMN_MS: u64 = 1_500;
/// etcd warns about a read that takes longer (`--warning-apply-duration`).
const SLOW_READ_US: u64 = 100_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Chart {
    Reads,
    Writes,
    Members,
}

/// The minutes that the charts span: the fewest that show the whole history. A wide panel spans
/// more, so that a poll stays a thin bar.
pub(super) fn minutes(live: &Live, panel_width: usize) -> u64 {
    let samples = live.vitals.samples();
    let history_ms = match (samples.front(), samples.back()) {
        (Some(first), Some(last)) => last.ms.saturating_sub(first.ms),
        _ => 0,
    };
    let columns = panel_width.saturating_sub(LABEL_WIDTH + VALUE_WIDTH) as u64;
    let span_ms = history_ms.max(columns * MIN_COLUMN_MS);
    [1, 2].into_iter().find(|minutes| span_ms <= minutes * 60_000).unwrap_or(5)
}

/// The charts that have something to show. A healthy cluster without clients has none.
pub(super) fn with_activity(live: &Live) -> Vec<Chart> {
    let any = |predicate: fn(&Sample) -> bool| live.vitals.samples().iter().any(predicate);
    let writes = any(|sample| sample.writes_per_minute > Some(0) || !sample.can_write);
    let members = any(|sample| sample.members.0 < sample.members.1);
    let is_slow = any(|sample| sample.read_us > Some(SLOW_READ_US));
    let reads = (writes || members || is_slow) && any(|sample| sample.read_us.is_some());

    let charts = [(reads, Chart::Reads), (writes, Chart::Writes), (members, Chart::Members)];
    charts.into_iter().filter(|(is_active, _)| *is_active).map(|(_, chart)| chart).collect()
}

impl Chart {
    fn label(self) -> &'static str {
        match self {
            Self::Reads => "latency",
            Self::Writes => "writes",
            Self::Members => "members",
        }
    }

    fn value(self, sample: &Sample) -> Option<u64> {
        match self {
            Self::Reads => sample.read_us,
            Self::Writes => sample.writes_per_minute,
            Self::Members => Some(sample.members.0 as u64),
        }
    }

    fn format(self, value: u64) -> String {
        match self {
            Self::Reads => units::millis(value),
            Self::Writes if (1..600).contains(&value) => {
                format!("{}.{}/s", value / 60, value % 60 / 6)
            }
            Self::Writes => format!("{}/s", value / 60),
            Self::Members => format!("{value} up"),
        }
    }

    /// The minimum value at the top of the chart, so that noise on an idle cluster stays flat.
    fn min_scale(self, sample: &Sample) -> u64 {
        match self {
            Self::Reads => 5_000,
            Self::Writes => 600,
            Self::Members => sample.members.1 as u64,
        }
    }

    fn style(self, sample: &Sample, theme: &Theme) -> Style {
        match self {
            Self::Writes | Self::Members if !sample.can_write => theme.bad,
            Self::Reads if sample.read_us > Some(SLOW_READ_US) => theme.warn,
            Self::Members if sample.members.0 < sample.members.1 => theme.warn,
            Self::Reads | Self::Members => theme.good,
            Self::Writes => theme.busy,
        }
    }

    pub(super) fn draw(
        self,
        cx: &Context,
        live: &Live,
        theme: &Theme,
        rows: usize,
        writer: &mut RowWriter<'_>,
    ) {
        let width = writer.width().saturating_sub(LABEL_WIDTH + VALUE_WIDTH);
        let columns = self.columns(live, width);
        let peak = columns.iter().flatten().filter_map(|sample| self.value(sample)).max();
        let scale = columns.iter().flatten().map(|sample| self.min_scale(sample)).chain(peak).max();
        let scale = scale.unwrap_or(0);

        let rows = rows as u64;
        for row in (0..rows).rev() {
            let label = match peak {
                _ if row + 1 == rows => self.label().to_owned(),
                Some(peak) if row + 2 == rows => format!("peak {}", self.format(peak)),
                _ => String::new(),
            };

            let mut bars = Line::from(theme.muted(text::pad_to_width(&label, LABEL_WIDTH)));
            bars.extend(columns.iter().map(|sample| self.cell(*sample, row, rows, scale, theme)));
            if row == 0 {
                bars.extend([Span::raw("  "), self.current_value(cx, live, theme)]);
            }
            writer.line(bars);
        }
    }

    /// One cell of a poll's bar. `row` counts from the bottom, and `scale` is the value at the top.
    fn cell(
        self,
        sample: Option<&Sample>,
        row: u64,
        rows: u64,
        scale: u64,
        theme: &Theme,
    ) -> Span<'static> {
        if let Some(sample) = sample
            && let Some(value) = self.value(sample)
        {
            // The top eighth stays free, to keep the charts apart.
            let height = value.saturating_mul(rows * 8 - 1).checked_div(scale);
            let eighths = height.unwrap_or(0).max(1).saturating_sub(row * 8);
            let bar = usize::try_from(eighths).ok().and_then(|eighths| BARS.get(eighths));
            return Span::styled(*bar.unwrap_or(&"█"), self.style(sample, theme));
        }

        if row > 0 {
            Span::raw(" ")
        } else if sample.is_some_and(|sample| !sample.can_write) {
            Span::styled("×", theme.bad)
        } else {
            theme.muted("·")
        }
    }

    /// The value of the newest poll, unless that poll is out of date.
    fn current_value(self, cx: &Context, live: &Live, theme: &Theme) -> Span<'static> {
        let newest = live.vitals.samples().back();
        let newest = newest.filter(|sample| cx.clock_ms() <= sample.ms + 2 * MAX_POLL_GAP_MS);
        match newest.map(|sample| (self.value(sample), sample.can_write)) {
            Some((Some(value), _)) => Span::raw(self.format(value)),
            Some((None, false)) => Span::styled("fail", theme.bad),
            _ => theme.muted("-"),
        }
    }

    /// The poll that each column shows, the oldest first.
    fn columns(self, live: &Live, width: usize) -> Vec<Option<&Sample>> {
        let samples = live.vitals.samples();
        let span_ms = minutes(live, width + LABEL_WIDTH + VALUE_WIDTH) * 60_000;
        let now_ms = samples.back().map_or(0, |last| last.ms);
        let time = |age: usize| now_ms.checked_sub(span_ms * age as u64 / width as u64);

        (0..width)
            .rev()
            .map(|age| self.sample_between(live, time(age + 1).unwrap_or(0), time(age)?))
            .collect()
    }

    /// The poll to show for a period. Of several polls, the extreme one wins: the fewest members
    /// up, or else failed writes, or else the highest value.
    fn sample_between(self, live: &Live, from_ms: u64, to_ms: u64) -> Option<&Sample> {
        let samples = live.vitals.samples();
        let mut later = samples.iter().skip_while(|sample| sample.ms <= from_ms);
        let within = later.clone().take_while(|sample| sample.ms <= to_ms);
        let extreme = match self {
            Self::Members => within.min_by_key(|sample| self.value(sample)),
            _ => within.max_by_key(|sample| (!sample.can_write, self.value(sample))),
        };
        if extreme.is_some() {
            return extreme;
        }

        let has_begun = samples.front().is_some_and(|first| first.ms <= to_ms + 3_000);
        later.next().filter(|next| has_begun && next.ms <= to_ms + MAX_POLL_GAP_MS)
    }
}
