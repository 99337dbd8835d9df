//! Draws reads and writes as bars, with the gap while there is no leader.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use crate::{
    base::units::seconds,
    event::{
        Step,
        drill::{DrillState, Pulse},
        state::NodeState,
        words::{count, number},
    },
    logic::run_view::cluster::Role,
    ui::screen::{
        Context,
        live::{self, leader},
        pages::drill::{Drill, DrillAction, choices, has_lost_quorum},
        predictions,
        widgets::{
            cluster_panel,
            header::cells,
            history, journal,
            layout::{split_right, split_top},
            menu, names,
            panel::{FRAME_ROWS, Panel},
            progress,
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
};

/// The tenths of a second that a bar shows before the stop.
const CELLS_BEFORE_STOP: usize = 8;
/// The labels before the bars, and the marks and counts after them, in cells.
const LABEL_WIDTH: usize = 8;
const COUNTS_WIDTH: usize = 20;
/// The height of the clients' panel with three bars, their marks and their axis, in rows.
const CLIENT_ROWS: u16 = 7;
/// The height of the clients' panel without the marks and the axis, in rows.
const MIN_CLIENT_ROWS: u16 = 5;
/// The height at which the picture has room for its lines, in rows.
const MIN_PICTURE_ROWS: u16 = 7;

pub(crate) fn draw(page: &Drill, cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let titles: Vec<_> = choices(cx).iter().map(DrillAction::title).collect();
    let rest = menu::draw(cx, theme, &titles, page.selected_index(cx), area, buf);

    let member_rows = cells(cx.run.nodes.len()) + FRAME_ROWS;

    let side_width = progress::side_width(area.width);
    let is_tall = progress::is_tall(area);
    let top_rows = if is_tall {
        (member_rows + history::lane_rows(cx))
            .max(cluster_panel::rows(side_width))
            .min(rest.height / 2)
    } else {
        member_rows.max(MIN_PICTURE_ROWS).min(rest.height.saturating_sub(MIN_CLIENT_ROWS))
    };
    let (top, rest) = split_top(rest, top_rows);
    let (members, picture) = split_right(top, if area.width < 80 { 0 } else { side_width });
    let has_lanes = is_tall && members.height >= member_rows + history::lane_rows(cx);
    let (members, lanes) = split_top(members, if has_lanes { member_rows } else { members.height });
    draw_members(cx, theme, members, buf);
    cluster_panel::draw(cx, theme, picture, buf);
    // Before the drill begins, its graphs would be empty.
    let Some(drill) = &cx.run.drill else { return };
    history::draw_lanes(cx, theme, cx.run.drill_began_ms.unwrap_or(cx.run.ms), lanes, buf);
    let (clients, rest) = split_top(rest, CLIENT_ROWS);
    draw_clients(cx, drill, theme, clients, buf);
    if is_tall {
        draw_background(cx, theme, rest, buf);
    }
}

/// etcd's journal, or else the history.
fn draw_background(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    if !live::journal::has_panel(cx) {
        return history::draw(cx, theme, area, buf);
    }
    journal::draw(cx, theme, RowWriter::new(area, buf));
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
fn describe_risk(cx: &Context) -> Option<String> {
    let drill = cx.run.drill.as_ref().filter(|drill| drill.stop_ms.is_some() || drill.ended);
    let (verb, stopped) = drill.map_or(("stop", 1), |drill| ("stopped", drill.stopped().count()));
    let tolerance = cx.run.nodes.len().saturating_sub(cx.run.quorum());
    let risk = if stopped <= tolerance { "safe" } else { "no quorum" };
    let tolerance = text::capitalize(&number(tolerance));
    (stopped > 0 && !predictions::awaits_answer(cx, Step::Drill))
        .then(|| format!("{tolerance} can fail and you {verb} {}: {risk}", number(stopped)))
}

fn draw_members(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer =
        Panel::new("Members").summary(describe_risk(cx).unwrap_or_default()).draw(theme, area, buf);
    let longest = cx.run.nodes.iter().map(|node| text::width(node.plan.name.as_str())).max();
    let name_width = longest.unwrap_or_default().min(writer.width().saturating_sub(37).max(10));

    for node in &cx.run.nodes {
        let name = names::of_node(cx, node.plan.name.as_str(), name_width);
        let mut line = Line::from(text::pad_to_width(&name, name_width + 1));
        let (state, notes) = member_state(cx, node, theme);
        line.extend(state);
        for note in notes {
            let fits = line.width() + text::width(&note) <= writer.width();
            line.extend(fits.then(|| theme.muted(note)));
        }
        writer.line(line);
    }
}

/// A member's symbol and state, and notes that are shown as far as they fit.
fn member_state(
    cx: &Context,
    node: &NodeState,
    theme: &Theme,
) -> ([Span<'static>; 2], Vec<String>) {
    let clock = |ms: u64| format!("  at {}.{}", cx.clock(ms).unwrap_or_default(), ms % 1000 / 100);
    let drill = cx.run.drill.as_ref();
    let state = drill.and_then(|d| d.member(&node.plan.name));
    if let Some((state, (ms, was_leader))) = state.and_then(|s| Some((s, s.stopped?))) {
        let label = if state.starting { " starting" } else { " stopped by you" };
        let role = was_leader.then(|| format!("  was leader, term {}", state.term));
        let notes = role.into_iter().chain([clock(ms)]).collect();
        return ([theme.error(), Span::styled(label, theme.bad)], notes);
    }
    let up = |text: &'static str| ([Span::styled("● ", theme.good), text.into()], Vec::new());
    let is_leader = leader(cx).as_ref() == Some(&node.plan.name);
    let leading = [Span::styled("★ ", theme.leader), Span::styled("leader", theme.leader)];
    match drill.and_then(|d| d.leads.as_ref()) {
        _ if has_lost_quorum(cx) => (
            [Span::styled("◐ ", theme.warn), "running; no majority, so no leader".into()],
            Vec::new(),
        ),
        Some((name, ms, term, _)) if *name == node.plan.name && is_leader => {
            let cluster = cx.cluster();
            let followers =
                cluster.members.iter().filter(|member| member.role == Some(Role::Follower));
            let followers = format!(", {}", count(followers.count(), "follower"));
            (leading, vec![format!("  term {term}"), followers, clock(*ms)])
        }
        _ if is_leader => (leading, Vec::new()),
        _ => up(match state.map(|s| (s.back, s.caught_up)) {
            Some((Some(_), false)) => "back, catching up",
            Some((Some(true), true)) => "restarted by its timer, caught up",
            Some((Some(false), true)) => "back, caught up",
            _ if leader(cx).is_none() => "electing a leader",
            _ => "follower",
        }),
    }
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

/// Picks the count that a row shows.
type PulseCounter = fn(&Pulse) -> u64;

/// The visible part of the drill: its start in milliseconds, and a cell per tenth of a second.
fn visible_pulses(drill: &DrillState, width: usize) -> (u64, Vec<Option<Pulse>>) {
    let newest = drill.pulses.back().map_or(0, |(ms, _)| *ms);
    let tenths = |n: usize| u64::try_from(n).unwrap_or_default() * 100;
    let start = match (drill.stop_ms, drill.gap) {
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
    };
    let mut cells: Vec<Option<Pulse>> = vec![None; width];
    for (ms, pulse) in &drill.pulses {
        let index = ms.checked_sub(start).and_then(|d| usize::try_from(d / 100).ok());
        if let Some(cell) = index.and_then(|index| cells.get_mut(index)) {
            cell.get_or_insert_default().then(pulse);
        }
    }
    // Rounding can leave a cell without a pulse; it repeats the one before.
    for index in 1..cells.len() {
        let (before, after) =
            (cells.get(index - 1).copied().flatten(), cells.get(index + 1).copied());
        if let Some(cell) = cells.get_mut(index)
            && cell.is_none()
            && after.flatten().is_some()
        {
            *cell = before;
        }
    }
    (start, cells)
}

fn draw_bars(
    drill: &DrillState,
    quorum_lost: bool,
    width: usize,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let (start, cells) = visible_pulses(drill, width);
    let cell_of = |ms: u64| {
        let index = usize::try_from(ms.checked_sub(start)? / 100).ok()?;
        (index < width).then_some(index)
    };
    let stop = drill.stop_ms.and_then(cell_of);
    let gap = drill.gap.and_then(|(.., ms)| cell_of(ms));
    let gap = gap.filter(|gap| stop.is_none_or(|stop| *gap > stop));
    let put = |line: &mut String, column: usize, text: &str| {
        let pad = column.saturating_sub(text::width(line));
        line.push_str(&" ".repeat(pad));
        line.push_str(text);
    };
    let lead = LABEL_WIDTH;
    let column = |index: usize| lead + index + usize::from(stop.is_some_and(|s| index > s));
    let mut marks = String::new();
    if let Some(stop) = stop {
        put(&mut marks, (lead + stop).saturating_sub(8), "stopped │");
    }
    if let Some(gap) = gap {
        put(&mut marks, column(gap), "│ writes work again");
    }
    if writer.rows_left() > 2 + usize::from(quorum_lost) {
        writer.line(theme.muted(marks));
    }
    let total = drill.total;
    let lost = drill.checked.map_or(0, |(_, lost)| lost);
    let mut rows: Vec<(&str, PulseCounter, String)> = vec![
        ("writes", |p| p.written, format!("{} ok, {lost} lost", total.written)),
        ("reads", |p| p.read, format!("{} ok, {} wrong", total.read, total.wrong)),
    ];
    if quorum_lost {
        // Local reads are only tried while there is no quorum.
        rows.push(("local", |p| p.plain, format!("{} answered", total.plain)));
    }
    for (name, count, text) in rows {
        let mut line = theme.labeled(name, lead, "");
        for (index, cell) in cells.iter().enumerate() {
            if stop == Some(index) || gap == Some(index) {
                line.push_span(theme.muted("│"));
            }
            line.push_span(match cell {
                Some(pulse) if count(pulse) > 0 => Span::styled("▆", theme.good),
                Some(_) if name == "local" => theme.muted("·"),
                Some(_) => Span::styled("▁", theme.bad),
                None => theme.muted("·"),
            });
        }
        line.push_span(format!(" {text}"));
        writer.line(line);
    }
    let mut axis = String::new();
    if let Some(stop) = stop {
        put(&mut axis, lead + stop, "0");
    }
    if let (Some(index), Some((ms, ..))) = (gap, drill.gap) {
        put(&mut axis, column(index) + 1, &format!("+{}", seconds(ms)));
    }
    if writer.rows_left() > 0 {
        writer.line(theme.muted(axis));
    }
}

/// A one-line summary of the drill's result.
fn describe_result(drill: &DrillState, no_quorum: bool) -> Option<String> {
    if let Some(trouble) = &drill.trouble {
        return Some(trouble.clone());
    }
    if no_quorum {
        let waiting = drill.total.waiting;
        let local_reads = match drill.plain {
            None | Some(0) => "No local read has succeeded yet.".to_owned(),
            Some(local_reads) => format!("Local reads still work: {local_reads} so far."),
        };
        return Some(format!("No quorum: {waiting} writes waiting. {local_reads}"));
    }
    let lost = match drill.checked {
        None => "All are checked at the end".to_owned(),
        Some((_, 0)) => "None was lost".to_owned(),
        Some((checked, lost)) => format!("{lost} of {checked} were LOST"),
    };
    match (drill.gap, drill.checked) {
        (Some((ms, waited, _)), _) => {
            Some(format!("{} without a leader: {waited} writes had to wait. {lost}.", seconds(ms)))
        }
        // The member was back so fast that there is no gap to report.
        (None, Some((checked, _))) => Some(format!("All {checked} writes were checked. {lost}.")),
        (None, None) => None,
    }
}
