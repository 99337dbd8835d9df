//! Draws the two sides of a split, each with its members and its client, and what has happened.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{current_sides, state, story};
use crate::{
    base::{
        units::short_duration,
        words::{capitalize, number},
    },
    cluster::MemberName,
    logic::{
        record::drill::split::{Replies, Reply, Sides},
        run_view::drill::split::SplitState,
    },
    ui::screen::{
        frame::Context,
        kit::{
            Panel, RowWriter, Theme,
            layout::{split_left, split_top},
            panel::{Emphasis, FRAME_ROWS},
            text::{self, cells},
        },
        lab::raft_table::{self, Row},
        run::polls,
    },
};

/// The table's heading, and the client with its divider.
const OTHER_SIDE_ROWS: u16 = 5;
/// The height of the story's panel that has room for a whole split, in rows.
const STORY_ROWS: u16 = 13;
/// The height of the smallest useful journal, in rows.
const MIN_JOURNAL_ROWS: u16 = 5;
const LABEL_WIDTH: usize = "local read   ".len();
const TIME_WIDTH: usize = "59.9 s".len();

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Majority,
    Minority,
}

pub(super) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let Some(sides) = current_sides(cx) else {
        let mut writer = Panel::new("The split").draw(theme, area, buf);
        return writer.paragraph("A split needs a leader, and the cluster has none right now.");
    };
    let [top, story, _] = areas(cx, area);
    let (left, right) = split_left(top, top.width / 2);
    draw_side(cx, &sides, Side::Majority, theme, left, buf);
    draw_side(cx, &sides, Side::Minority, theme, right, buf);

    match state(cx).filter(|split| split.cut_ms().is_some()) {
        Some(split) => draw_story(cx, split, theme, story, buf),
        None => draw_outline(theme, story, buf),
    }
}

/// The rows of `area` that [`draw`] leaves free.
pub(crate) fn free_area(cx: &Context, area: Rect) -> Rect {
    let [.., free] = areas(cx, area);
    free
}

/// The sides, the story, and the rest.
fn areas(cx: &Context, area: Rect) -> [Rect; 3] {
    let (top, rest) = split_top(area, cells(cx.run.quorum()) + OTHER_SIDE_ROWS + FRAME_ROWS);
    let has_journal = rest.height >= STORY_ROWS + MIN_JOURNAL_ROWS;
    let (story, free) = split_top(rest, if has_journal { STORY_ROWS } else { rest.height });
    [top, story, free]
}

fn draw_side(cx: &Context, sides: &Sides, side: Side, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let split = state(cx);
    let members = if side == Side::Majority { &sides.majority } else { &sides.minority };
    let share = format!("{} of {}", capitalize(&number(members.len())), number(cx.run.nodes.len()));
    // Before the cut, the titles would answer the prediction.
    let panel = match side {
        _ if !split.is_some_and(SplitState::is_cut) => Panel::new(share),
        Side::Majority => Panel::new(format!("{share}: a quorum")).emphasis(Emphasis::Good),
        Side::Minority => Panel::new(format!("{share}: no quorum"))
            .emphasis(Emphasis::Warning)
            .summary(format!("a write needs {}", number(cx.run.quorum()))),
    };
    let mut writer = panel.draw(theme, area, buf);

    raft_table::write(
        cx,
        members.iter().map(|node| row(cx, node, theme)).collect(),
        theme,
        &mut writer,
    );
    for _ in members.len()..sides.majority.len() {
        writer.line("");
    }

    let divider = "╌ a client on this side ";
    let dashes = "╌".repeat(writer.width().saturating_sub(text::width(divider)));
    writer.line(theme.muted(format!("{divider}{dashes}")));
    write_client(split, side, theme, &mut writer);
}

fn row<'a>(cx: &Context, node: &'a MemberName, theme: &Theme) -> Row<'a> {
    let split = state(cx);
    let seen = cx.run.drill.as_ref().and_then(|drill| drill.member(node));
    let is_cut_off = split.is_some_and(|split| split.cuts_off(node.as_str()));
    let was_leader = split.is_some_and(|split| split.sides.leader == *node);
    let leader = [Span::styled("★ ", theme.leader), Span::styled("leader", theme.leader)];
    let waiting = |label: &'static str| [Span::styled("◐ ", theme.warn), label.into()];

    let state = match seen {
        Some(seen) if !seen.up => [theme.muted("? "), "no answer".into()],
        Some(seen) if seen.leader.is_none() && is_cut_off && was_leader => waiting("was leader"),
        Some(seen) if seen.leader.is_none() && is_cut_off => waiting("no leader"),
        Some(seen) if seen.leader.is_none() => waiting("electing"),
        // For a moment, the old leader does not know that it has been replaced.
        _ if is_cut_off && was_leader => leader,
        _ if polls::leader(cx).as_ref() == Some(node) => leader,
        _ => [Span::styled("● ", theme.good), "follower".into()],
    };
    Row { node, state, note: String::new(), is_behind: split.is_some_and(|split| split.lags(node)) }
}

fn write_client(split: Option<&SplitState>, side: Side, theme: &Theme, writer: &mut RowWriter<'_>) {
    let Replies { write, read, local_read } =
        split.map_or_default(
            |split| if side == Side::Majority { split.majority } else { split.minority },
        );
    // While the network is whole, the two clients' figures differ only by the moment of the read.
    let cut = split.filter(|split| side == Side::Minority && split.lags(&split.sides.leader));
    let is_stale = |count| cut.is_some_and(|split| split.written > count);

    let write = match write {
        Some(Reply::Count(count)) => (theme.ok(), format!("count = {count}").into()),
        other => describe(other, theme),
    };
    let local_read = match local_read {
        Some(Reply::Count(count)) if is_stale(count) => {
            (theme.warning(), Span::styled(format!("{count}, which is stale"), theme.warn))
        }
        other => describe(other, theme),
    };
    let read = match read {
        // That answer is from before the cut, and the next one is not overdue yet.
        Some(Reply::Count(count)) if is_stale(count) => describe(Some(Reply::Waiting), theme),
        other => describe(other, theme),
    };

    let label_width = if writer.width() < 36 { LABEL_WIDTH - 2 } else { LABEL_WIDTH };
    for (label, (symbol, words)) in [("write", write), ("read", read), ("local read", local_read)] {
        let label = theme.muted(text::pad_to_width(label, label_width));
        writer.line(Line::from(vec![label, symbol, " ".into(), words]));
    }
}

fn describe(reply: Option<Reply>, theme: &Theme) -> (Span<'static>, Span<'static>) {
    match reply {
        None => (theme.muted("·"), Span::default()),
        Some(Reply::Count(count)) => (theme.ok(), count.to_string().into()),
        Some(Reply::Acknowledged) => (theme.ok(), "works again".into()),
        Some(Reply::Waiting) => (theme.running(), "no answer yet".into()),
        Some(Reply::TimedOut) => (theme.error(), "times out".into()),
        Some(Reply::Failed) => (theme.error(), "fails".into()),
    }
}

/// What the drill will do, in words that answer no prediction.
fn draw_outline(theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer = Panel::new("The split").draw(theme, area, buf);
    writer.paragraph("1. All members keep running, but no message crosses to the other side.");
    writer.paragraph("2. On each side, a client writes, and counts the keys of the larger side.");
    writer.paragraph("3. You heal the network, and every write is looked up.");
}

/// The newest clauses stay in view.
fn draw_story(cx: &Context, split: &SplitState, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer = Panel::new("What happened").draw(theme, area, buf);
    let width = writer.width().saturating_sub(TIME_WIDTH + 2);
    let leader = polls::leader(cx).filter(|leader| *leader != split.sides.leader);

    let mut lines = Vec::new();
    for (ms, clause) in story::clauses(split) {
        let mut time = short_duration(ms);
        for row in text::wrap(&clause, width, "", "") {
            let column = text::align_right(&std::mem::take(&mut time), TIME_WIDTH);
            let mut line = Line::from(theme.muted(format!("{column}  ")));
            match leader.as_ref().zip(row.split_once(' ')) {
                Some((leader, (first, rest))) if first == leader.as_str() => {
                    line.push_span(Span::styled(first.to_owned(), theme.leader));
                    line.push_span(format!(" {rest}"));
                }
                _ => line.push_span(row),
            }
            lines.push(line);
        }
    }
    let hidden = lines.len().saturating_sub(writer.rows_left());
    writer.lines(lines.into_iter().skip(hidden));
}
