//! Draws the progress bar, and the members to switch on and off.

use ratatui::text::{Line, Span};

use super::{Building, describe_quorum};
use crate::{
    base::units::estimate,
    ui::screen::{
        frame::{Context, mouse::Target},
        kit::{
            Command, Panel, RowWriter, Theme,
            layout::{split_left, split_right},
            panel::Emphasis,
            text,
        },
        wizard::widgets::sketch,
    },
};

/// The size of a member's box, in columns and rows.
const BOX_SIZE: (u16, usize) = (12, 3);
/// The minimum width of the quorum demo when the picture of the cluster is beside it, in columns.
const GAME_WIDTH: u16 = 78;
const GAME_ROWS: usize = 16;

pub(crate) fn draw(page: &Building, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    if let Some(Err(error)) = &page.ended {
        let panel = Panel::new("The machines could not be built").symbol(theme.error());
        let mut writer = panel.emphasis(Emphasis::Failed).fill(theme, &mut writer, 0);
        for line in error.as_str().lines() {
            writer.wrapped("", "  ", line, theme.plain);
        }
        return;
    }

    draw_progress(page, cx, theme, &mut writer);
    draw_demo(page, cx, theme, &mut writer);
}

fn draw_progress(page: &Building, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let verb = if page.machines_exist { "Starting" } else { "Building" };
    let time_left = page.time_left(cx).map_or_default(|left| estimate(left.as_secs()));
    let panel = Panel::new(format!("{verb} the machines")).summary(time_left);
    let mut progress = panel.active(page.ended.is_none()).around(theme, writer, 2);

    let role = if page.ended.is_some() { theme.good } else { theme.busy };
    let [done, rest] =
        theme.bar(page.percent.into(), 100, progress.width().saturating_sub(6), role);
    progress.line(Line::from(vec![done, rest, format!(" {:>4}%", page.percent).into()]));
    progress.line(match page.ended {
        Some(_) => Line::from(vec![theme.ok(), " the machines are up".into()]),
        None => theme.muted(text::fit(&page.task, progress.width())).into(),
    });
}

/// Draws the quorum demo, with the picture of its cluster beside it, or else below it.
fn draw_demo(page: &Building, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let (area, buf) = writer.take(GAME_ROWS);
    let picture_width = area.width.saturating_sub(GAME_WIDTH).min(area.width * 2 / 5);
    let (game, picture) = split_right(area, if picture_width < 30 { 0 } else { picture_width });
    draw_game(page, cx, theme, &mut Panel::new("While you wait").draw(theme, game, buf));
    sketch::draw_example(cx, theme, &page.members_up, picture, buf);

    if picture.is_empty() && writer.rows_left() >= GAME_ROWS {
        let (below, buf) = writer.take(GAME_ROWS);
        sketch::draw_example(cx, theme, &page.members_up, below, buf);
    }
}

fn draw_game(page: &Building, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let gap = writer.rows_left().saturating_sub(BOX_SIZE.1 + 3) / 4;
    writer.take(gap);
    let last = page.members_up.len();
    writer.paragraph(&format!(
        "Press 1 to {last} to switch members off and on. When do writes still succeed?"
    ));
    writer.take(gap);

    let (mut rest, buf) = writer.take(BOX_SIZE.1);
    let width = rest.width / 5;
    for (number, is_up) in (1..).zip(page.members_up.iter().copied()) {
        let column;
        (column, rest) = split_left(rest, width);
        let (emphasis, state) = if is_up {
            (Emphasis::Normal, Span::styled("● up", theme.good))
        } else {
            (Emphasis::Failed, Span::styled("✗ off", theme.bad))
        };
        let (area, _) = split_left(column, BOX_SIZE.0);
        cx.add_target(area, Target::Key(Command::Member(number)));
        Panel::new(format!("{number}")).emphasis(emphasis).draw(theme, area, buf).line(state);
    }

    writer.take(gap);
    writer.wrapped("", "", &describe_quorum(&page.members_up), theme.strong);
}
