//! The rows above a page's panels: its headline, and at most one more line. Anything longer gets a
//! panel of its own.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
    text::Line,
};

use crate::ui::screen::{
    Model,
    cluster::pages::cluster::Outlook,
    frame::PageId,
    kit::{
        Panel, RowWriter, Theme,
        layout::split_top,
        panel::{FRAME_COLUMNS, FRAME_ROWS},
        text::{self, cells},
    },
    lab::{additions, predictions},
    model::pages::page,
};

const MAX_ROWS: usize = 2;

/// Draws into the first rows of `body`, and returns the rest.
pub(crate) fn draw(model: &Model, theme: &Theme, body: Rect, buf: &mut Buffer) -> Rect {
    let margin = Margin::new(1, 0);
    let width = usize::from(body.inner(margin).width);
    let headline = page!(model, headline(theme, width));
    let spare = MAX_ROWS.saturating_sub(headline.len());
    let (top, rest) = split_top(body, cells(headline.len()));
    RowWriter::new(top.inner(margin), buf).lines(headline);

    let rows = extra_rows(model, theme, body, width, "  ");
    if rows.len() <= spare {
        let (area, rest) = split_top(rest, cells(rows.len()));
        predictions::view::write(model, rows, RowWriter::new(area.inner(margin), buf));
        return rest;
    }

    let panel_width = body.width.saturating_sub(FRAME_COLUMNS).into();
    let rows = extra_rows(model, theme, body, panel_width, "");
    let (area, rest) = split_top(rest, cells(rows.len()) + FRAME_ROWS);
    predictions::view::write(model, rows, Panel::default().draw(theme, area, buf));
    rest
}

/// The rows below the headline: a prediction, or else the lab's note.
fn extra_rows(
    model: &Model,
    theme: &Theme,
    body: Rect,
    width: usize,
    indent: &str,
) -> Vec<predictions::view::Row> {
    let rows =
        predictions::view::rows(model, &model.lab, model.prediction_topic(), theme, body, width);
    if !rows.is_empty() {
        return rows;
    }

    let is_fine = model.page == PageId::Cluster && Outlook::of(model, &model.live).is_fine();
    let Some(note) = is_fine.then(|| additions::note(model, &model.lab)).flatten() else {
        return Vec::new();
    };
    let wrapped = text::wrap(&note, width, indent, indent);
    wrapped.into_iter().map(|row| (Line::from(row), Vec::new())).collect()
}
