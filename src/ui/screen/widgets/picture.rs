//! The cluster as a picture: the members in a ring, a line from the leader to each member that
//! follows it, and a crossed line for each path that was measured as broken.

use std::f64::consts::TAU;

use ratatui::{
    buffer::Buffer,
    layout::{Position, Rect},
    style::Style,
    text::{Line, Span},
};

use super::{names, row_writer::RowWriter, text, theme::Theme};
use crate::{
    logic::run_view::cluster::{ClusterHealth, ClusterState, Member, MemberState, Role},
    ui::screen::Context,
};

/// The bit of each dot in a braille cell, by row and column (The Unicode Standard, U+2800).
const BRAILLE_BITS: [[u8; 2]; 4] = [[0x01, 0x08], [0x02, 0x10], [0x04, 0x20], [0x40, 0x80]];
/// The space between two labels in a row, in cells: enough for a line.
const LABEL_GAP: u16 = 4;

/// Draws the picture into `area`, or a row of dots if there is no room or no braille.
pub(crate) fn draw(
    cx: &Context,
    cluster: &ClusterState,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    let area = area.intersection(buf.area);
    let full = cluster.members.iter().map(|member| member.name.clone()).collect();
    let choices = [full, short_names(cluster, 12), short_names(cluster, 4)];
    let ring = choices.into_iter().find_map(|names| Some((place_labels(&names, area)?, names)));
    let Some((labels, names)) = ring.filter(|_| !cx.appearance.ascii) else {
        return draw_list(cluster, theme, RowWriter::new(area, buf));
    };
    let ends = |from: usize, to: usize| labels.get(from).copied().zip(labels.get(to).copied());
    let is_broken = |a, b| cluster.broken_paths.iter().any(|path| [(a, b), (b, a)].contains(path));
    for (index, member) in cluster.members.iter().enumerate() {
        let leader = cluster.leader().filter(|_| member.role == Some(Role::Follower));
        let leader = leader.filter(|leader| !is_broken(index, *leader));
        if let Some(ends) = leader.and_then(|leader| ends(index, leader)) {
            draw_line(ends, &labels, look(member, cluster.health, theme).1, buf);
        }
    }
    let broken = cluster.broken_paths.iter().filter_map(|(a, b)| ends(*a.min(b), *a.max(b)));
    let middles: Vec<_> = broken.filter_map(|e| draw_line(e, &labels, theme.bad, buf)).collect();
    for middle in middles {
        buf[middle].set_symbol("×");
    }
    for ((member, name), label) in cluster.members.iter().zip(names).zip(labels) {
        let (symbol, style) = look(member, cluster.health, theme);
        let style = if style == theme.dim { style } else { style.patch(theme.strong) };
        let text = Span::styled(format!("{symbol} {name}"), style);
        RowWriter::new(label, buf).line(text);
    }
}

/// The symbol for a member's state, in its color. The leader has its own.
fn look(member: &Member, health: ClusterHealth, theme: &Theme) -> (&'static str, Style) {
    if member.role == Some(Role::Leader) {
        return ("★", theme.leader);
    }

    // The first members of a new cluster always wait for the others.
    let is_expected = health == ClusterHealth::Forming && member.state == MemberState::Waiting;
    let (symbol, style) = state_look(member.state, theme);
    (symbol, if is_expected { theme.busy } else { style })
}

pub(crate) fn state_look(state: MemberState, theme: &Theme) -> (&'static str, Style) {
    match state {
        MemberState::Unknown => ("?", theme.dim),
        MemberState::NotStarted => ("○", theme.dim),
        MemberState::Starting => ("◌", theme.busy),
        MemberState::Waiting | MemberState::Electing => ("◐", theme.warn),
        MemberState::Up => ("●", theme.good),
        MemberState::Learner => ("◇", theme.busy),
        MemberState::Down | MemberState::NoAnswer => ("✗", theme.bad),
        MemberState::Outside => ("-", theme.warn),
    }
}

/// One symbol for each member: `● ● ★ ✗ ●`.
pub(crate) fn dots(cluster: &ClusterState, theme: &Theme) -> Line<'static> {
    let looks = cluster.members.iter().map(|member| look(member, cluster.health, theme));
    looks.map(|(symbol, style)| Span::styled(format!("{symbol} "), style)).collect()
}

/// The count for the lower edge of the picture's panel: `4 of 5 up, 3 needed`.
pub(crate) fn summary(cluster: &ClusterState, theme: &Theme) -> Line<'static> {
    let total = cluster.voters().count();
    let unknown = cluster.count(MemberState::Unknown);
    let style = match cluster.health {
        ClusterHealth::NoQuorum => theme.bad,
        ClusterHealth::Degraded => theme.warn,
        ClusterHealth::NotStarted => theme.dim,
        _ => theme.plain,
    };
    let (count, rest) = match unknown {
        _ if unknown == total => return Line::from(Span::styled("state unknown", theme.dim)),
        0 => (cluster.up(), format!(", {} needed", cluster.needed())),
        _ => (cluster.up(), format!(", {unknown} unknown")),
    };
    let count = Span::styled(format!("{count} of {total} up"), style);
    Line::from(vec![count, Span::styled(rest, theme.dim)])
}

/// The row of dots, then the broken paths and each member in words, as far as they fit.
fn draw_list(cluster: &ClusterState, theme: &Theme, mut writer: RowWriter<'_>) {
    writer.line(dots(cluster, theme));
    let names = short_names(cluster, writer.width().saturating_sub(15).max(4));
    for (index, from) in names.iter().enumerate() {
        let paths = cluster.broken_paths.iter().filter(|(from, _)| *from == index);
        let to: Vec<_> = paths.filter_map(|(_, to)| names.get(*to).map(String::as_str)).collect();
        if !to.is_empty() {
            writer.line(Span::styled(format!("{from} cannot reach {}", to.join(",")), theme.bad));
        }
    }
    if writer.rows_left() < names.len() {
        return;
    }
    let width = names.iter().map(|name| text::width(name)).max().unwrap_or_default();
    for (member, name) in cluster.members.iter().zip(&names) {
        let (symbol, style) = look(member, cluster.health, theme);
        let is_leader = member.role == Some(Role::Leader);
        let word = if is_leader { "leader" } else { member.state.label() };
        let name = text::pad_to_width(name, width);
        writer.line(Span::styled(format!("{symbol} {name} {word}"), style));
    }
}

fn short_names(cluster: &ClusterState, cells: usize) -> Vec<String> {
    let all = || cluster.members.iter().map(|member| member.name.as_str());
    all().map(|name| names::shortest(name, all(), cells)).collect()
}

/// Spreads the labels over a ring, clockwise from the top. `None` if they do not fit.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "every value is between zero and the size of the area"
)]
fn place_labels(names: &[String], area: Rect) -> Option<Vec<Rect>> {
    let count = u16::try_from(names.len()).ok()?;
    let width = u16::try_from(names.iter().map(|name| text::width(name)).max()? + 2).ok()?;
    let angles = (0..count).map(|index| TAU * f64::from(index) / f64::from(count));
    let points: Vec<_> = angles.map(|angle| (angle.sin(), 1.0 - angle.cos())).collect();
    let (reach, depth) = points.iter().fold((0.01, 0.01), |(x, y), p| (p.0.max(x), p.1.max(y)));
    let margin = if area.height >= 13 { 2 } else { 0 };
    let room = (area.width.checked_sub(width)?, area.height.checked_sub(1 + margin)?);
    // A cell is twice as high as wide. Beyond these proportions, the ring no longer looks like one.
    let columns = room.0.min(room.1.saturating_mul(3).saturating_add(width));
    let rows = if count == 1 { 0 } else { room.1.min((columns + width) * 2 / 5) };
    let (left, top) = (area.x + (room.0 - columns) / 2, area.y + (area.height - 1 - rows) / 2);
    let label = |(x, y): &(f64, f64)| {
        let x = (f64::midpoint(x / reach, 1.0) * f64::from(columns) + 0.01).round() as u16;
        let y = (y / depth * f64::from(rows) + 0.01).round() as u16;
        Rect::new(left + x.min(columns), top + y.min(rows), width, 1)
    };
    let labels: Vec<_> = points.iter().map(label).collect();
    let collides = |a: &Rect, b: &Rect| a.y == b.y && a.x.abs_diff(b.x) < width + LABEL_GAP;
    let is_clear = |a: &Rect| labels.iter().filter(|b| collides(a, b)).count() == 1;
    (labels.iter().all(is_clear) && (count == 1 || rows >= 2)).then_some(labels)
}

/// Draws a dotted line between two labels, skipping the cells of all `labels`. Returns the line's
/// middle cell.
fn draw_line(
    (from, to): (Rect, Rect),
    labels: &[Rect],
    style: Style,
    buf: &mut Buffer,
) -> Option<Position> {
    let center = |r: Rect| (i32::from(r.x) * 2 + i32::from(r.width), i32::from(r.y) * 4 + 2);
    let (from, to) = (center(from), center(to));
    let steps = (to.0 - from.0).abs().max((to.1 - from.1).abs()).max(1);
    let mut cells = Vec::new();
    for step in 0..=steps {
        let between = |a: i32, b: i32| (a * (steps - step) + b * step + steps / 2) / steps;
        let (x, y) = (between(from.0, to.0), between(from.1, to.1));
        let (x, y) = (u16::try_from(x).ok()?, u16::try_from(y).ok()?);
        let at = Position::new(x / 2, y / 4);
        let covers = |label: &Rect| label.y == at.y && at.x + 1 >= label.x && at.x <= label.right();
        let Some(cell) = buf.cell_mut(at).filter(|_| !labels.iter().any(covers)) else { continue };
        let bit = BRAILLE_BITS.get(usize::from(y % 4))?.get(usize::from(x % 2))?;
        let drawn = cell.symbol().chars().next().and_then(|c| u32::from(c).checked_sub(0x2800));
        let bits = drawn.filter(|bits| *bits < 0x100).unwrap_or_default() | u32::from(*bit);
        cell.set_char(char::from_u32(0x2800 + bits)?).set_style(style);
        cells.push(at);
    }
    cells.get(cells.len() / 2).copied()
}
