//! Draws reads and writes as bars, with the gap while there is no leader.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{Drill, has_lost_quorum};
use crate::{
    base::{
        units::seconds,
        words::{capitalize, number},
    },
    cluster::MemberName,
    logic::{
        record::drill::Pulse,
        run_view::{
            cluster::{Member, MemberState},
            drill::DrillState,
        },
        script::Step,
    },
    ui::screen::{
        frame::Context,
        kit::{
            Panel, RowWriter, Theme,
            layout::{split_right, split_top},
            panel::FRAME_ROWS,
            text::{self, cells},
        },
        lab::{
            LabState, predictions,
            raft_table::{self, Row},
        },
        run::{
            polls::leader,
            widgets::{cluster_panel, history, progress},
        },
    },
};

/// The tenths of a second that a bar shows before the stop.
const CELLS_BEFORE_STOP: usize = 8;
/// The labels before the bars, and the marks and counts after them, in cells.
const LABEL_WIDTH: usize = 8;
const COUNTS_WIDTH: usize = 20;
/// The members' table has a heading, and their lanes have none.
const HEADING_ROWS: u16 = 1;
/// The height of the clients' panel with three bars, their marks and their axis, in rows.
const CLIENT_ROWS: u16 = 7;
/// The height of the clients' panel without the marks and the axis, in rows.
const MIN_CLIENT_ROWS: u16 = 5;
/// The height at which the picture has room for its lines, in rows.
const MIN_PICTURE_ROWS: u16 = 7;
/// From this height on, the picture takes the rows that the clients leave.
const MIN_ROOMY_HEIGHT: u16 = 20;
/// The height of the smallest useful journal, in rows.
const MIN_BACKGROUND_ROWS: u16 = 5;

pub(crate) fn draw(cx: &Context, lab: &LabState, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let Areas { members, picture, lanes, clients, .. } = Areas::new(cx, area);
    draw_members(cx, lab, theme, members, buf);
    cluster_panel::draw(cx, theme, picture, buf);
    if let Some(drill) = &cx.run.drill {
        history::draw_lanes(cx, theme, cx.run.drill_began_ms.unwrap_or(cx.run.ms), lanes, buf);
        draw_clients(cx, drill, theme, clients, buf);
    } else if !lanes.is_empty() {
        draw_outline(theme, lanes, buf);
    }
}

/// The rows of `area` that [`draw`] leaves for another panel.
pub(crate) fn free_area(cx: &Context, area: Rect) -> Rect {
    if area.height < MIN_ROOMY_HEIGHT { Rect::ZERO } else { Areas::new(cx, area).background }
}

struct Areas {
    members: Rect,
    picture: Rect,
    lanes: Rect,
    clients: Rect,
    background: Rect,
}

impl Areas {
    fn new(cx: &Context, area: Rect) -> Self {
        let member_rows = cells(cx.run.nodes.len()) + HEADING_ROWS + FRAME_ROWS;
        let side_width = if area.width < 80 { 0 } else { progress::side_width(area.width) };
        let is_roomy = area.height >= MIN_ROOMY_HEIGHT;

        // Before the drill begins, its graphs would be empty.
        let client_rows = if cx.run.drill.is_some() { CLIENT_ROWS } else { 0 };
        let full_rows = (member_rows + history::lane_rows(cx)).max(cluster_panel::rows(side_width));
        let top_rows = if !is_roomy {
            member_rows.max(MIN_PICTURE_ROWS).min(area.height.saturating_sub(MIN_CLIENT_ROWS))
        } else if area.height >= full_rows + client_rows + MIN_BACKGROUND_ROWS {
            full_rows
        } else {
            area.height - client_rows
        };

        let (top, rest) = split_top(area, top_rows);
        let (members, picture) = split_right(top, side_width);
        let has_lanes = is_roomy && members.height >= 2 * member_rows - HEADING_ROWS;
        let (members, lanes) =
            split_top(members, if has_lanes { member_rows } else { members.height });
        let (clients, background) = split_top(rest, client_rows);
        Self { members, picture, lanes, clients, background }
    }
}

/// What the drill will do, in words that answer no prediction.
fn draw_outline(theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer = Panel::new("The drill").draw(theme, area, buf);
    writer.paragraph("1. Two clients start, and the leader's etcd is stopped.");
    writer.paragraph("2. You see each member's role, and each answer to the clients.");
    writer.paragraph("3. You restart the member, and every write is checked.");
}

/// The result, or else what is happening, or else the task.
pub(super) fn headline(
    page: &Drill,
    cx: &Context,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let drill = cx.run.drill.as_ref();
    let task = match drill.and_then(|drill| drill.stop_ms) {
        Some(_) => "You stopped the leader. Writes wait until there is a new one.",
        None if page.breaks_quorum => {
            "Stop members one by one while clients read and write. What happens?"
        }
        None => "Stop the leader while one client writes and one reads, ten times a second.",
    };
    let result = drill.and_then(|drill| describe_result(drill, has_lost_quorum(cx)));
    let style = if has_lost_quorum(cx) { theme.bad } else { theme.strong };
    let rows = text::wrap(result.as_deref().unwrap_or(task), width, "", "");
    rows.into_iter().map(|row| Line::styled(row, style)).collect()
}

/// What the first stop will mean for the quorum, or what the stops so far mean.
fn describe_risk(cx: &Context, lab: &LabState) -> Option<String> {
    let drill = cx.run.drill.as_ref().filter(|drill| drill.stop_ms.is_some() || drill.ended);
    let (verb, stopped) = drill.map_or(("stop", 1), |drill| ("stopped", drill.stopped().count()));
    let tolerance = cx.run.nodes.len().saturating_sub(cx.run.quorum());
    if (1..=tolerance).contains(&stopped) && stopped + count_others_out(cx) > tolerance {
        return Some("Others are out too: the quorum is at risk".to_owned());
    }
    let risk = if stopped <= tolerance { "safe" } else { "no quorum" };
    let tolerance = capitalize(&number(tolerance));
    (stopped > 0 && !predictions::awaits_answer(cx, lab, Step::Drill))
        .then(|| format!("{tolerance} can fail and you {verb} {}: {risk}", number(stopped)))
}

/// The members that are down or cut off, although the drill has not stopped them.
fn count_others_out(cx: &Context) -> usize {
    let stopped = || cx.run.drill.iter().flat_map(DrillState::stopped);
    let is_out = |member: &&Member| {
        !matches!(member.state, MemberState::Up | MemberState::Electing)
            && stopped().all(|seen| seen.node.as_str() != member.name)
    };
    cx.cluster().voters().filter(is_out).count()
}

fn draw_members(cx: &Context, lab: &LabState, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer = Panel::new("Members")
        .summary(describe_risk(cx, lab).unwrap_or_default())
        .draw(theme, area, buf);
    let rows = cx.run.nodes.iter().map(|node| member_row(cx, &node.plan.name, theme));
    raft_table::write(cx, rows.collect(), theme, &mut writer);
}

fn member_row<'a>(cx: &Context, node: &'a MemberName, theme: &Theme) -> Row<'a> {
    let drill = cx.run.drill.as_ref();
    let seen = drill.and_then(|drill| drill.member(node));
    let is_behind =
        seen.is_some_and(|seen| seen.stopped.is_some() || (seen.back.is_some() && !seen.caught_up));
    let row = |state, remark: &str| Row { node, state, note: remark.to_owned(), is_behind };

    if let Some(seen) = seen
        && let Some((_, was_leader)) = seen.stopped
    {
        let label = if seen.starting { " starting" } else { " stopped" };
        let remark = if was_leader { ", was leader" } else { " by you" };
        return row(
            [theme.error(), Span::styled(label, theme.bad)],
            if seen.starting { "" } else { remark },
        );
    }
    if has_lost_quorum(cx) {
        return row([Span::styled("◐ ", theme.warn), "no majority".into()], ", no leader");
    }
    if leader(cx).as_ref() == Some(node) {
        return row([Span::styled("★ ", theme.leader), Span::styled("leader", theme.leader)], "");
    }

    let (label, remark) = match seen.map(|seen| (seen.back, seen.caught_up)) {
        Some((Some(_), false)) => ("back, catching up", ""),
        Some((Some(true), true)) => ("back by its timer", ", caught up"),
        Some((Some(false), true)) => ("back, caught up", ""),
        _ if leader(cx).is_none() => ("electing a leader", ""),
        _ => ("follower", ""),
    };
    row([Span::styled("● ", theme.good), label.into()], remark)
}

fn draw_clients(cx: &Context, drill: &DrillState, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let legend = vec![
        Span::styled("▆", theme.good),
        " answered  ".into(),
        Span::styled("▁", theme.bad),
        " no answer".into(),
        " · 0.1 s per cell".into(),
    ];
    let mut writer =
        Panel::new("Clients").active(!drill.ended).summary(legend).draw(theme, area, buf);

    let width = writer.width().saturating_sub(LABEL_WIDTH + COUNTS_WIDTH);
    let quorum_lost = drill.most > cx.run.nodes.len() - cx.run.quorum();
    draw_bars(drill, quorum_lost, width, theme, &mut writer);
}

/// The row of one kind of request.
struct Bar {
    label: &'static str,
    /// Picks this row's count from a pulse.
    answered: fn(&Pulse) -> u64,
    /// Whether a cell without an answer is drawn as a failure.
    shows_failures: bool,
    totals: String,
}

/// The visible part of the drill, with a cell per tenth of a second.
struct Timeline {
    cells: Vec<Option<Pulse>>,
    /// The cell in which the leader was stopped, if that is in view.
    stop: Option<usize>,
    /// The cell in which writes worked again, if that is in view.
    recovery: Option<usize>,
}

impl Timeline {
    fn new(drill: &DrillState, width: usize) -> Self {
        let start_ms = first_visible_ms(drill, width);
        let cell_of = |ms: u64| {
            let index = usize::try_from(ms.checked_sub(start_ms)? / 100).ok()?;
            (index < width).then_some(index)
        };

        let mut cells: Vec<Option<Pulse>> = vec![None; width];
        for (ms, pulse) in &drill.pulses {
            if let Some(cell) = cell_of(*ms).and_then(|index| cells.get_mut(index)) {
                cell.get_or_insert_default().then(pulse);
            }
        }
        fill_single_gaps(&mut cells);

        let stop = drill.stop_ms.and_then(cell_of);
        let recovery = drill.gap.and_then(|(.., ms)| cell_of(ms));
        let recovery = recovery.filter(|recovery| stop.is_none_or(|stop| *recovery > stop));
        Self { cells, stop, recovery }
    }

    /// The screen column of a cell. The line at the stop shifts all later cells by one.
    fn column(&self, index: usize) -> usize {
        LABEL_WIDTH + index + usize::from(self.stop.is_some_and(|stop| index > stop))
    }

    /// The labels above the bars.
    fn marks(&self) -> String {
        let mut marks = String::new();
        if let Some(stop) = self.stop {
            append_at(&mut marks, (LABEL_WIDTH + stop).saturating_sub(8), "stopped │");
        }
        if let Some(recovery) = self.recovery {
            append_at(&mut marks, self.column(recovery), "│ writes work again");
        }
        marks
    }

    /// The times below the bars.
    fn axis(&self, drill: &DrillState) -> String {
        let mut axis = String::new();
        if let Some(stop) = self.stop {
            append_at(&mut axis, LABEL_WIDTH + stop, "0");
        }
        if let (Some(recovery), Some((gap_ms, ..))) = (self.recovery, drill.gap) {
            append_at(&mut axis, self.column(recovery) + 1, &format!("+{}", seconds(gap_ms)));
        }
        axis
    }

    fn bar_line(&self, bar: &Bar, theme: &Theme) -> Line<'static> {
        let mut line = theme.labeled(bar.label, LABEL_WIDTH, "");
        for (index, cell) in self.cells.iter().enumerate() {
            if self.stop == Some(index) || self.recovery == Some(index) {
                line.push_span(theme.muted("│"));
            }
            line.push_span(match cell {
                Some(pulse) if (bar.answered)(pulse) > 0 => Span::styled("▆", theme.good),
                Some(_) if bar.shows_failures => Span::styled("▁", theme.bad),
                _ => theme.muted("·"),
            });
        }
        line.push_span(format!(" {}", bar.totals));
        line
    }
}

/// Pads `line` up to `column`, and appends `text`.
fn append_at(line: &mut String, column: usize, text: &str) {
    let pad = column.saturating_sub(text::width(line));
    line.push_str(&" ".repeat(pad));
    line.push_str(text);
}

/// The time at which a bar of `width` cells begins.
fn first_visible_ms(drill: &DrillState, width: usize) -> u64 {
    let newest = drill.pulses.back().map_or(0, |(ms, _)| *ms);
    let tenths = |n: usize| u64::try_from(n).unwrap_or_default() * 100;

    match (drill.stop_ms, drill.gap) {
        // Keep the stop in view, and scroll while the outage lasts. After a long one, show its end.
        (Some(stop), Some((.., end)))
            if end > stop + tenths(width.saturating_sub(2 * CELLS_BEFORE_STOP)) =>
        {
            end.saturating_sub(tenths(width / 2))
        }
        (Some(stop), Some(_)) => stop.saturating_sub(tenths(CELLS_BEFORE_STOP)),
        (Some(stop), None) => stop
            .saturating_sub(tenths(CELLS_BEFORE_STOP))
            .max((newest + 100).saturating_sub(tenths(width))),
        (None, _) => (newest + 100).saturating_sub(tenths(width)),
    }
}

/// Rounding can leave a cell without a pulse; it repeats the one before.
fn fill_single_gaps(cells: &mut [Option<Pulse>]) {
    for index in 1..cells.len() {
        let before = cells.get(index - 1).copied().flatten();
        let after = cells.get(index + 1).copied().flatten();
        if let Some(cell) = cells.get_mut(index)
            && cell.is_none()
            && after.is_some()
        {
            *cell = before;
        }
    }
}

fn bars(drill: &DrillState, quorum_lost: bool) -> Vec<Bar> {
    let total = drill.total;
    let lost = drill.checked.map_or(0, |(_, lost)| lost);
    let mut bars = vec![
        Bar {
            label: "writes",
            answered: |pulse| pulse.written,
            shows_failures: true,
            totals: format!("{} ok, {lost} lost", total.written),
        },
        Bar {
            label: "reads",
            answered: |pulse| pulse.read,
            shows_failures: true,
            totals: format!("{} ok, {} wrong", total.read, total.wrong),
        },
    ];

    // Local reads are only tried while there is no quorum.
    if quorum_lost {
        bars.push(Bar {
            label: "local",
            answered: |pulse| pulse.plain,
            shows_failures: false,
            totals: format!("{} answered", total.plain),
        });
    }
    bars
}

fn draw_bars(
    drill: &DrillState,
    quorum_lost: bool,
    width: usize,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let timeline = Timeline::new(drill, width);
    let bars = bars(drill, quorum_lost);

    if writer.rows_left() > bars.len() {
        writer.line(theme.muted(timeline.marks()));
    }
    for bar in &bars {
        writer.line(timeline.bar_line(bar, theme));
    }
    if writer.rows_left() > 0 {
        writer.line(theme.muted(timeline.axis(drill)));
    }
}

fn writes(count: u64) -> String {
    format!("{count} {}", if count == 1 { "write" } else { "writes" })
}

/// A one-line summary of the drill's result.
fn describe_result(drill: &DrillState, no_quorum: bool) -> Option<String> {
    if let Some(trouble) = &drill.trouble {
        return Some(trouble.clone());
    }
    if no_quorum {
        let waiting = writes(drill.total.waiting);
        let local_reads = match drill.plain {
            None | Some(0) => "No local read has succeeded yet.".to_owned(),
            Some(local_reads) => format!("Local reads still work: {local_reads} so far."),
        };
        return Some(format!("No quorum: {waiting} waiting. {local_reads}"));
    }

    let lost = match drill.checked {
        None => "All are checked at the end".to_owned(),
        Some((_, 0)) => "None was lost".to_owned(),
        Some((checked, lost)) => format!("{lost} of {checked} were LOST"),
    };
    match (drill.gap, drill.checked) {
        (Some((ms, waited, _)), _) => Some(format!(
            "{} without a leader: {} had to wait. {lost}.",
            seconds(ms),
            writes(waited)
        )),
        // The member was back so fast that there is no gap to report.
        (None, Some((checked, _))) => Some(format!("All {checked} writes were checked. {lost}.")),
        (None, None) => None,
    }
}
