//! The cluster's history: as a list of what has changed, and as one lane for each member.

pub(crate) mod events;

use ratatui::{buffer::Buffer, layout::Rect, text::Span};

use crate::{
    base::units,
    logic::run_view::{cluster::MemberState, history::Moment},
    ui::screen::{
        frame::{Context, names},
        kit::{
            Panel, RowWriter, Theme,
            panel::FRAME_ROWS,
            text::{self, cells},
        },
    },
};

/// The state that one cell of a member's lane shows. If the cell's time span covers several states,
/// the one declared last wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Unseen,
    Up,
    Leader,
    Waiting,
    Down,
}

/// Draws the latest events, the newest last.
pub(crate) fn draw(
    cx: &Context,
    theme: &Theme,
    hint: Option<&'static str>,
    area: Rect,
    buf: &mut Buffer,
) {
    let summary = hint.unwrap_or_default();
    let mut writer = Panel::new("What happened").summary(summary).draw(theme, area, buf);
    if writer.rows_left() == 0 {
        return;
    }

    let lines = events::lines(cx, theme, writer.width());
    if lines.is_empty() {
        writer.wrapped("", "", "No member was seen running yet.", theme.dim);
    }
    let older = lines.len().saturating_sub(writer.rows_left());
    writer.lines(lines.into_iter().skip(older));
}

/// The height of a panel with all lanes and their time axis.
pub(crate) fn lane_rows(cx: &Context) -> u16 {
    cells(cx.cluster().members.len() + 1) + FRAME_ROWS
}

/// Draws each member's state from `from_ms` to the latest record. Use this only for a period in
/// which every state change was observed, as in a drill or a recording: the lanes would hide any
/// other.
pub(crate) fn draw_lanes(cx: &Context, theme: &Theme, from_ms: u64, area: Rect, buf: &mut Buffer) {
    let mut writer = Panel::new("Timeline").summary(legend(theme)).draw(theme, area, buf);

    let history = &cx.run.history;
    let first_moment = history.moments().front();
    let first_ms =
        first_moment.map_or(cx.run.ms, |first| first.ms.saturating_sub(history.offset_ms()));
    let from_ms = from_ms.max(first_ms).min(cx.run.ms);

    let members = cx.cluster().members;
    let longest = members.iter().map(|member| text::width(&member.name)).max().unwrap_or(0);
    let name_width = longest.min(writer.width() / 3);
    let columns = writer.width().saturating_sub(name_width + 2) as u64;
    let has_gaps = writer.rows_left() > 2 * members.len();

    for member in members.iter().take(writer.rows_left()) {
        let name = names::of_node(cx, &member.name, name_width);
        let mut line = theme.labeled(&name, name_width + 2, "");
        line.extend(lane(cx, &member.name, from_ms, columns).map(|mark| mark.cell(theme)));
        writer.line(line);
        writer.take(has_gaps.into());
    }
    draw_axis(theme, (from_ms, cx.run.ms), name_width + 2, &mut writer);
}

fn legend(theme: &Theme) -> Vec<Span<'static>> {
    let entries = [
        (Mark::Leader, "leader"),
        (Mark::Up, "up"),
        (Mark::Waiting, "waiting"),
        (Mark::Down, "down"),
    ];
    entries.map(|(mark, word)| [mark.cell(theme), format!(" {word} ").into()]).concat()
}

/// Divides the time since `from_ms` into `columns` cells, and returns the member's mark for each.
fn lane(cx: &Context, name: &str, from_ms: u64, columns: u64) -> impl Iterator<Item = Mark> {
    let moments = cx.run.history.moments();
    let cell_start_ms = move |cell: u64| {
        let run_ms = from_ms + (cx.run.ms - from_ms).saturating_mul(cell) / columns.max(1);
        run_ms.saturating_add(cx.run.history.offset_ms())
    };

    (0..columns).map(move |cell| {
        let start_ms = cell_start_ms(cell);
        let end_ms = cell_start_ms(cell + 1);
        let first = moments.partition_point(|moment| moment.ms <= start_ms).saturating_sub(1);
        let covered = moments.range(first..).take_while(|moment| moment.ms <= end_ms);
        covered.map(|moment| Mark::of(moment, name)).max().unwrap_or(Mark::Unseen)
    })
}

fn draw_axis(
    theme: &Theme,
    (from_ms, to_ms): (u64, u64),
    indent: usize,
    writer: &mut RowWriter<'_>,
) {
    if writer.rows_left() > 0 {
        let start = format!("{:indent$}{}", "", units::elapsed(from_ms));
        let end =
            text::align_right(&units::elapsed(to_ms), writer.width().saturating_sub(start.len()));
        writer.line(theme.muted(start + &end));
    }
}

impl Mark {
    fn of(moment: &Moment, name: &str) -> Self {
        let state =
            moment.members.iter().find(|(member, _)| member == name).map(|(_, state)| *state);
        match state.unwrap_or_default() {
            _ if moment.leader.as_deref() == Some(name) => Self::Leader,
            MemberState::Unknown | MemberState::NotStarted | MemberState::Outside => Self::Unseen,
            MemberState::Up => Self::Up,
            MemberState::Starting
            | MemberState::Waiting
            | MemberState::Electing
            | MemberState::Learner => Self::Waiting,
            MemberState::Down | MemberState::NoAnswer => Self::Down,
        }
    }

    fn cell(self, theme: &Theme) -> Span<'static> {
        match self {
            Self::Unseen => theme.muted("·"),
            Self::Up => Span::styled("▄", theme.good),
            Self::Leader => Span::styled("▆", theme.leader),
            Self::Waiting => Span::styled("▂", theme.warn),
            Self::Down => Span::styled("×", theme.bad),
        }
    }
}
