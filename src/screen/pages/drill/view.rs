//! Draws reads and writes as bars, with the gap while there is no leader.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    event::{
        drill::{DrillState, Pulse},
        state::NodeState,
        words::number,
    },
    screen::{
        Context,
        pages::drill::{Drill, choices, leader, no_quorum},
        widgets::{row_writer::RowWriter, text, theme::Theme},
    },
    units::seconds,
};

/// Length of a bar in tenths of a second, and how many of them come before the stop.
const BAR_WIDTH: usize = 49;
const CELLS_BEFORE_STOP: usize = 8;

pub(crate) fn draw(page: &Drill, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let has_spare_rows = cx.run.nodes.len() <= 5;
    writer.blank();
    draw_intro(page, cx, &mut writer);
    if has_spare_rows {
        writer.blank();
    }
    for node in &cx.run.nodes {
        writer.line(member_line(cx, node, theme));
    }
    writer.blank();
    if let Some(drill) = &cx.run.drill {
        let quorum_lost = drill.most > cx.run.nodes.len() - cx.run.quorum();
        draw_bars(drill, quorum_lost, theme, &mut writer);
        if has_spare_rows {
            writer.blank();
        }
        if let Some(text) = verdict(drill, no_quorum(cx)) {
            writer.line(Span::styled(format!("   {text}"), theme.strong));
        }
    }
    writer.skip_to_last(1);
    let mut line = Line::default();
    for (index, action) in choices(cx).into_iter().enumerate() {
        let (pointer, style) = theme.pointer(index == page.choice);
        line.push_span(pointer);
        line.push_span(Span::styled(action.title(), style));
        line.push_span("  ");
    }
    writer.line(line);
}

/// Explains the risk to the quorum, and the timer that restarts the member.
fn draw_intro(page: &Drill, cx: &Context, writer: &mut RowWriter<'_>) {
    let (total, quorum) = (cx.run.nodes.len(), cx.run.quorum());
    let drill = cx.run.drill.as_ref().filter(|d| !d.ended);
    let stopped = drill.map_or(0, |d| d.stopped().count()).max(1);
    let tolerance = total - quorum;
    let target = drill.and_then(|d| d.stopped().last().map(|m| m.node.clone()));
    let target = target.or_else(|| leader(cx)).map(|n| n.to_string()).unwrap_or_default();
    let verdict = if stopped <= tolerance { "safe" } else { "no quorum" };
    writer.line(if page.breaks_quorum {
        "   Stop members one by one while clients read and write. What happens?"
    } else {
        "   Stop the leader while one client writes and one reads, ten times a second."
    });
    writer.wrapped(
        "   ",
        "   ",
        &format!(
            "{} can fail and you stop {}: {verdict}. A timer on {target} restarts it after 60 s, even \
             if you close this window.",
            text::capitalize(&number(tolerance)),
            number(stopped)
        ),
        Style::new(),
    );
}

fn member_line(cx: &Context, node: &NodeState, theme: &Theme) -> Line<'static> {
    let name = text::pad_to_width(node.plan.name.as_str(), 12);
    let clock = |ms: u64| {
        let time = cx.clock(ms).unwrap_or_default();
        text::pad_to_width(&format!("{time}.{}", ms % 1000 / 100), 12)
    };
    let mut line = Line::from(format!("   {name} "));
    let drill = cx.run.drill.as_ref();
    let state = drill.and_then(|d| d.member(&node.plan.name));
    let leadership = drill.and_then(|d| d.leads.as_ref());
    if let Some((state, (ms, was_leader))) = state.and_then(|s| Some((s, s.stopped?))) {
        line.push_span(theme.error());
        let label = if state.starting { "starting" } else { "stopped by you" };
        line.push_span(Span::styled(
            format!(" {} {}", text::pad_to_width(label, 15), clock(ms)),
            theme.bad,
        ));
        if was_leader {
            line.push_span(format!("was leader, term {}", state.term));
        }
        return line;
    }
    line.push_span(Span::styled("●", theme.good));
    match leadership {
        _ if no_quorum(cx) => line.push_span(" running; no majority, so no leader"),
        Some((name, ms, term, followers)) if *name == node.plan.name => {
            let short_names: Vec<_> = followers
                .iter()
                .map(|f| f.as_str().rsplit('-').next().unwrap_or(f.as_str()).to_owned())
                .collect();
            line.push_span(format!(" {} {}", text::pad_to_width("leader", 15), clock(*ms)));
            line.push_span(format!("term {term}, followed by {}", short_names.join(", ")));
        }
        None if leader(cx).as_ref() == Some(&node.plan.name) => line.push_span(" leader"),
        _ => {
            line.push_span(format!(" {}", text::pad_to_width("follower", 15)));
            line.push_span(match state.map(|s| (s.back, s.caught_up)) {
                Some((Some(_), false)) => " back, catching up",
                Some((Some(true), true)) => " restarted by its timer, caught up",
                Some((Some(false), true)) => " back, caught up",
                _ => "",
            });
        }
    }
    line
}

/// Picks the count that a row shows.
type PulseCounter = fn(&Pulse) -> u64;

/// The visible part of the drill: its start in milliseconds, and a cell per tenth of a second.
fn visible_pulses(drill: &DrillState) -> (u64, Vec<Option<Pulse>>) {
    let newest = drill.pulses.back().map_or(0, |(ms, _)| *ms);
    let tenths = |n: usize| u64::try_from(n).unwrap_or_default() * 100;
    let start = match (drill.stop_ms, drill.gap) {
        // Keep the stop in view, and scroll while the outage lasts. After a long one, show its end.
        (Some(stop), Some((.., end))) if end > stop + tenths(BAR_WIDTH - 2 * CELLS_BEFORE_STOP) => {
            end.saturating_sub(tenths(BAR_WIDTH / 2))
        }
        (Some(stop), Some(_)) => stop.saturating_sub(tenths(CELLS_BEFORE_STOP)),
        (Some(stop), None) => stop
            .saturating_sub(tenths(CELLS_BEFORE_STOP))
            .max((newest + 100).saturating_sub(tenths(BAR_WIDTH))),
        (None, _) => (newest + 100).saturating_sub(tenths(BAR_WIDTH)),
    };
    let mut cells: Vec<Option<Pulse>> = vec![None; BAR_WIDTH];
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

fn draw_bars(drill: &DrillState, quorum_lost: bool, theme: &Theme, writer: &mut RowWriter<'_>) {
    let (start, cells) = visible_pulses(drill);
    let cell_of = |ms: u64| {
        let index = usize::try_from(ms.checked_sub(start)? / 100).ok()?;
        (index < BAR_WIDTH).then_some(index)
    };
    let stop = drill.stop_ms.and_then(cell_of);
    let gap = drill.gap.and_then(|(.., ms)| cell_of(ms));
    let gap = gap.filter(|gap| stop.is_none_or(|stop| *gap > stop));
    let put = |line: &mut String, column: usize, text: &str| {
        let pad = column.saturating_sub(text::width(line));
        line.push_str(&" ".repeat(pad));
        line.push_str(text);
    };
    let lead = 11;
    let column = |index: usize| lead + index + usize::from(stop.is_some_and(|s| index > s));
    let mut marks = String::new();
    if let Some(stop) = stop {
        put(&mut marks, (lead + stop).saturating_sub(8), "stopped │");
    }
    if let Some(gap) = gap {
        put(&mut marks, column(gap), "│ writes work again");
    }
    writer.line(marks);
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
        let mut line = Line::from(format!("   {}", text::pad_to_width(name, lead - 3)));
        for (index, cell) in cells.iter().enumerate() {
            if stop == Some(index) || gap == Some(index) {
                line.push_span("│");
            }
            line.push_span(match cell {
                Some(pulse) if count(pulse) > 0 => Span::styled("█", theme.good),
                Some(_) if name == "local" => Span::raw(" "),
                Some(_) => Span::styled("░", theme.bad),
                None => Span::raw(" "),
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
    writer.line(axis);
}

/// A one-line summary of the drill's result.
fn verdict(drill: &DrillState, no_quorum: bool) -> Option<String> {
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
