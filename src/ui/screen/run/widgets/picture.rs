//! The cluster as a picture: the members in a ring, a line from the leader to each member that
//! follows it, and a crossed line for each path that was measured as broken.

use std::f64::consts::TAU;

use itertools::Itertools;
use ratatui::{
    buffer::Buffer,
    layout::{Position, Rect},
    style::Style,
    text::{Line, Span},
};

use crate::{
    logic::run_view::cluster::{ClusterHealth, ClusterState, Member, MemberState, Role},
    ui::screen::{
        frame::{Context, names},
        kit::{RowWriter, Theme, text},
    },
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
    let ring = if cx.appearance.ascii { None } else { fit_ring(cluster, area) };
    let Some((labels, names)) = ring else {
        return draw_list(cluster, theme, RowWriter::new(area, buf));
    };

    draw_lines_to_leader(cluster, &labels, theme, buf);
    draw_broken_paths(cluster, &labels, theme, buf);

    for ((member, name), label) in cluster.members.iter().zip(names).zip(labels) {
        let (symbol, style) = look(member, cluster.health, theme);
        let style = if style == theme.dim { style } else { style.patch(theme.strong) };
        let text = Span::styled(format!("{symbol} {name}"), style);
        RowWriter::new(label, buf).line(text);
    }
}

/// The labels' areas, and the longest form of the members' names with which the ring fits.
fn fit_ring(cluster: &ClusterState, area: Rect) -> Option<(Vec<Rect>, Vec<String>)> {
    let full = cluster.members.iter().map(|member| member.name.clone()).collect();
    let choices = [full, short_names(cluster, 12), short_names(cluster, 4)];
    choices.into_iter().find_map(|names| Some((place_labels(&names, area)?, names)))
}

fn draw_lines_to_leader(cluster: &ClusterState, labels: &[Rect], theme: &Theme, buf: &mut Buffer) {
    let Some(leader) = cluster.leader() else { return };
    for (index, member) in cluster.members.iter().enumerate() {
        let paths = [(index, leader), (leader, index)];
        let is_broken = cluster.broken_paths.iter().any(|path| paths.contains(path));
        if member.role == Some(Role::Follower) && !is_broken {
            let (_, style) = look(member, cluster.health, theme);
            draw_line(index, leader, labels, style, buf);
        }
    }
}

fn draw_broken_paths(cluster: &ClusterState, labels: &[Rect], theme: &Theme, buf: &mut Buffer) {
    let mut middles = Vec::new();
    // Without a quorum, the paths to the members that are down would cover the whole ring.
    let is_noise = |index: usize| {
        let state = cluster.members.get(index).map(|member| member.state);
        cluster.health == ClusterHealth::NoQuorum
            && matches!(state, Some(MemberState::Down | MemberState::NoAnswer))
    };
    for &(from, to) in &cluster.broken_paths {
        if is_noise(from) || is_noise(to) {
            continue;
        }
        middles.extend(draw_line(from.min(to), from.max(to), labels, theme.bad, buf));
    }

    // The crosses come last, so that no line overwrites one.
    for middle in middles {
        buf[middle].set_symbol("×");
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

    // Points on a unit circle whose top is at y = 0.
    let angles = (0..count).map(|index| TAU * f64::from(index) / f64::from(count));
    let points: Vec<_> = angles.map(|angle| (angle.sin(), 1.0 - angle.cos())).collect();
    let max_x = points.iter().map(|(x, _)| *x).fold(0.01, f64::max);
    let max_y = points.iter().map(|(_, y)| *y).fold(0.01, f64::max);

    let margin = if area.height >= 13 { 2 } else { 0 };
    let max_columns = area.width.checked_sub(width)?;
    let max_rows = area.height.checked_sub(1 + margin)?;
    // A cell is twice as high as wide. Beyond these proportions, the ring no longer looks like one.
    let columns = max_columns.min(max_rows.saturating_mul(3).saturating_add(width));
    let rows = if count == 1 { 0 } else { max_rows.min((columns + width) * 2 / 5) };
    let left = area.x + (max_columns - columns) / 2;
    let top = area.y + (area.height - 1 - rows) / 2;

    let mut labels = Vec::new();
    for (x, y) in points {
        let x = (f64::midpoint(x / max_x, 1.0) * f64::from(columns) + 0.01).round() as u16;
        let y = (y / max_y * f64::from(rows) + 0.01).round() as u16;
        labels.push(Rect::new(left + x.min(columns), top + y.min(rows), width, 1));
    }

    let is_tall_enough = count == 1 || rows >= 2;
    (is_tall_enough && !has_collision(&labels)).then_some(labels)
}

/// Whether two labels in the same row are too close for a line between them.
fn has_collision(labels: &[Rect]) -> bool {
    let mut pairs = labels.iter().array_combinations();
    pairs.any(|[a, b]| a.y == b.y && a.x.abs_diff(b.x) < a.width + LABEL_GAP)
}

/// Draws a dotted line between the labels with the indexes `from` and `to`, skipping the cells of
/// all `labels`. Returns the line's middle cell.
fn draw_line(
    from: usize,
    to: usize,
    labels: &[Rect],
    style: Style,
    buf: &mut Buffer,
) -> Option<Position> {
    let (from_x, from_y) = center_dot(*labels.get(from)?);
    let (to_x, to_y) = center_dot(*labels.get(to)?);
    let steps = (to_x - from_x).abs().max((to_y - from_y).abs()).max(1);

    let mut cells = Vec::new();
    for step in 0..=steps {
        let between = |a: i32, b: i32| (a * (steps - step) + b * step + steps / 2) / steps;
        let x = u16::try_from(between(from_x, to_x)).ok()?;
        let y = u16::try_from(between(from_y, to_y)).ok()?;

        let at = Position::new(x / 2, y / 4);
        let covers = |label: &Rect| label.y == at.y && at.x + 1 >= label.x && at.x <= label.right();
        if labels.iter().any(covers) {
            continue;
        }
        let Some(cell) = buf.cell_mut(at) else { continue };

        let dotted = with_dot(cell.symbol(), x % 2, y % 4)?;
        cell.set_char(dotted).set_style(style);
        cells.push(at);
    }
    cells.get(cells.len() / 2).copied()
}

/// The center of `label` in braille dots, of which a cell has two across and four down.
fn center_dot(label: Rect) -> (i32, i32) {
    (i32::from(label.x) * 2 + i32::from(label.width), i32::from(label.y) * 4 + 2)
}

/// Adds a dot to a braille symbol. Any other symbol counts as blank.
fn with_dot(symbol: &str, column: u16, row: u16) -> Option<char> {
    let bit = BRAILLE_BITS.get(usize::from(row))?.get(usize::from(column))?;
    let drawn = symbol.chars().next().and_then(|c| u32::from(c).checked_sub(0x2800));
    let bits = drawn.filter(|bits| *bits < 0x100).unwrap_or_default() | u32::from(*bit);
    char::from_u32(0x2800 + bits)
}
