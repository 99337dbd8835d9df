//! The cluster's history: as a list of what has changed, and as one lane for each member.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{
    header::cells,
    names,
    panel::{FRAME_ROWS, Panel},
    picture,
    row_writer::RowWriter,
    text,
    theme::Theme,
};
use crate::{
    base::units,
    logic::run_view::{
        cluster::MemberState,
        history::{Moment, Transition},
    },
    ui::screen::Context,
};

/// The width of the time column: `12:04:31` and two spaces.
const TIME_WIDTH: usize = 10;
/// The width of a row without its time and name: the symbol, and the longest description.
const WORDS_WIDTH: usize = 2 + " is a learner".len();
const MIN_NAME_WIDTH: usize = 10;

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

/// Draws the latest changes, the newest last. A narrow panel leaves out their times.
pub(crate) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer = Panel::new("History").draw(theme, area, buf);
    if writer.rows_left() == 0 {
        return;
    }
    let transitions = cx.run.history.transitions();
    if transitions.is_empty() {
        writer.wrapped("", "", "No member was seen running yet.", theme.dim);
    }
    let room = writer.width().saturating_sub(WORDS_WIDTH);
    let time_width = if room >= TIME_WIDTH + MIN_NAME_WIDTH { TIME_WIDTH } else { 0 };
    for (ms, transition) in
        transitions.iter().skip(transitions.len().saturating_sub(writer.rows_left()))
    {
        let time = cx.clock(*ms).filter(|_| time_width > 0).unwrap_or_default();
        writer.line(theme.labeled(
            &time,
            time_width,
            describe(cx, *transition, theme, room - time_width),
        ));
    }
}

fn describe(
    cx: &Context,
    transition: Transition<'_>,
    theme: &Theme,
    name_width: usize,
) -> Line<'static> {
    let (name, (symbol, style), verb) = match transition {
        Transition::Leader(name) => (name, ("★", theme.leader), "leads"),
        Transition::Member(name, state) => {
            let verb = match state {
                MemberState::Unknown | MemberState::NotStarted => state.label(),
                MemberState::Starting => "is starting",
                MemberState::Waiting => "is waiting",
                MemberState::Electing => "is electing",
                MemberState::Up => "is up",
                MemberState::Learner => "is a learner",
                MemberState::Down | MemberState::NoAnswer => "is down",
                MemberState::Outside => "has left",
            };
            (name, picture::state_look(state, theme), verb)
        }
        Transition::Health(health) => {
            return Span::styled(health.label(), theme.health(health).patch(theme.strong)).into();
        }
    };
    let name = names::of_node(cx, name, name_width);
    Line::from(vec![Span::styled(symbol, style), format!(" {name} {verb}").into()])
}

/// The height of a panel with all lanes and their time axis.
pub(crate) fn lane_rows(cx: &Context) -> u16 {
    cells(cx.cluster().members.len() + 1) + FRAME_ROWS
}

/// Draws each member's state from `from_ms` to the latest record. Use this only for a period in
/// which every state change was observed, as in a drill or a recording: the lanes would hide any
/// other.
pub(crate) fn draw_lanes(cx: &Context, theme: &Theme, from_ms: u64, area: Rect, buf: &mut Buffer) {
    let legend = [
        (Mark::Leader, "leader"),
        (Mark::Up, "up"),
        (Mark::Waiting, "waiting"),
        (Mark::Down, "down"),
    ];
    let legend = legend.map(|(mark, word)| [mark.cell(theme), format!(" {word} ").into()]);
    let mut writer = Panel::new("Timeline").summary(legend.concat()).draw(theme, area, buf);
    let moments = cx.run.history.moments();
    let members = cx.cluster().members;
    let from_ms = moments.front().map_or(cx.run.ms, |first| first.ms.max(from_ms)).min(cx.run.ms);
    let longest = members.iter().map(|member| text::width(&member.name)).max().unwrap_or(0);
    let name_width = longest.min(writer.width() / 3);
    let columns = writer.width().saturating_sub(name_width + 2) as u64;
    let time = |cell: u64| from_ms + (cx.run.ms - from_ms).saturating_mul(cell) / columns.max(1);
    let covered = |cell| {
        let first = moments.partition_point(|moment| moment.ms <= time(cell)).saturating_sub(1);
        moments.range(first..).take_while(move |moment| moment.ms <= time(cell + 1))
    };
    let has_gaps = writer.rows_left() > 2 * members.len();
    for member in members.iter().take(writer.rows_left()) {
        let mut line =
            theme.labeled(&names::of_node(cx, &member.name, name_width), name_width + 2, "");
        let mark = |cell| covered(cell).map(|moment| Mark::of(moment, &member.name)).max();
        line.extend((0..columns).map(|cell| mark(cell).unwrap_or(Mark::Unseen).cell(theme)));
        writer.line(line);
        writer.take(has_gaps.into());
    }
    draw_axis(theme, (from_ms, cx.run.ms), name_width + 2, &mut writer);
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
