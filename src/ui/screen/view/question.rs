//! The frame of a page that asks something: the question, the content, and *Why* in a wide window.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
};

use super::sidebar;
use crate::ui::screen::{
    Model,
    frame::Question,
    kit::{
        Panel, Parts, RowWriter, Theme,
        layout::{MIN_WIDTH_FOR_SIDEBAR, split_right, split_top},
        panel::FRAME_ROWS,
        text::cells,
    },
    model::pages::page,
};

/// The content's width at 80×24, which it keeps beside *Why*.
const CONTENT_WIDTH: u16 = 78;
const MAX_WHY_WIDTH: u16 = 60;
/// A lower page has no blank rows around its question.
const MIN_ROWS_FOR_SPACING: u16 = 16;
/// The same for a page that needs all of an 80×24 window.
const MIN_ROWS_FOR_SPACING_IF_FULL: u16 = 24;

pub(crate) fn draw(
    model: &Model,
    question: &Question,
    theme: &Theme,
    parts: &Parts,
    buf: &mut Buffer,
) {
    let min_rows = if page!(model, fills_window()) {
        MIN_ROWS_FOR_SPACING_IF_FULL
    } else {
        MIN_ROWS_FOR_SPACING
    };
    let spacing = usize::from(parts.body.height >= min_rows);
    let mut writer = RowWriter::new(parts.body.inner(Margin::new(1, 0)), buf);
    writer.take(spacing);
    if question.title.is_empty() {
        writer.lines(page!(model, headline(theme, writer.width())));
    } else {
        writer.wrapped("", "", &question.title, theme.strong);
    }
    if !question.detail.is_empty() {
        writer.wrapped("", "", &question.detail, theme.dim);
    }
    writer.take(spacing);
    let (area, buf) = writer.take(writer.rows_left());

    // A replay lacks the answers that *Why* is about.
    let has_why = parts.body.width >= MIN_WIDTH_FOR_SIDEBAR
        && model.replay.is_none()
        && parts.sidebar.is_none()
        && !page!(model, fills_window());
    let why_width = if has_why { (area.width - CONTENT_WIDTH).min(MAX_WHY_WIDTH) } else { 0 };
    let (body, why) = split_right(area, why_width);
    page!(model, draw(theme, &Parts { body, ..*parts }, buf));
    if has_why {
        draw_why(model, theme, used_rows(body, buf), why, buf);
    }
}

/// Draws *Why* at least as tall as the content beside it.
fn draw_why(model: &Model, theme: &Theme, content_rows: u16, area: Rect, buf: &mut Buffer) {
    let rows = Panel::measure(&mut RowWriter::new(area, buf), |writer| {
        page!(model, draw_sidebar(theme, writer));
    });
    if rows > 0 {
        let (area, _) = split_top(area, cells(rows).saturating_add(FRAME_ROWS).max(content_rows));
        sidebar::draw(model, theme, RowWriter::new(area, buf));
    }
}

pub(super) fn used_rows(area: Rect, buf: &Buffer) -> u16 {
    let is_used = |row: &Rect| row.positions().any(|position| buf[position].symbol() != " ");
    area.rows().rfind(is_used).map_or(0, |row| row.bottom() - area.top())
}
