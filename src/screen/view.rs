//! Draws the screen: [`view`] puts a [`Model`] into a frame of any size.
//!
//! Drawing never changes state. Symbols and colors only repeat what the text conveys.

use ratatui::{Frame, layout::Rect};

use super::{
    Model, Overlay, pages,
    widgets::{
        ascii, dialog, diffs, header, help, hints,
        layout::{self, Parts},
        log, member_table, replay,
        row_writer::RowWriter,
        script, sidebar,
        theme::Theme,
    },
};

pub fn view(model: &Model, frame: &mut Frame<'_>) {
    let area = frame.area();
    let theme = Theme::new(model.appearance.color);
    if layout::too_small(area) {
        let text = layout::too_small_message(area);
        RowWriter::new(area, frame.buffer_mut()).paragraph(&text);
    } else {
        draw_screen(model, &theme, area, frame);
    }
    if model.appearance.ascii {
        ascii::convert(frame.buffer_mut());
    }
}

fn draw_screen(model: &Model, theme: &Theme, area: Rect, frame: &mut Frame<'_>) {
    let bottom_pane = model.current_page().bottom_pane(model).filter(|_| model.overlay.is_none());
    let parts = Parts::new(area, bottom_pane.is_some());
    let buf = frame.buffer_mut();
    header::draw(model, theme, &parts, buf);
    match model.overlay {
        Some(Overlay::Help) => help::draw(model, theme, RowWriter::new(parts.body, buf)),
        Some(Overlay::Why) if parts.sidebar.is_none() => {
            sidebar::draw(model, theme, RowWriter::new(parts.body, buf), true);
        }
        Some(Overlay::Log) => log::draw(model, theme, RowWriter::new(parts.body, buf)),
        Some(Overlay::Diffs) => diffs::draw(model, theme, RowWriter::new(parts.body, buf)),
        Some(Overlay::Checks) => pages::by_hand::view::draw_checks(
            &model.pages.by_hand,
            model,
            theme,
            RowWriter::new(parts.body, buf),
        ),
        Some(Overlay::Script) => script::draw(model, theme, RowWriter::new(parts.body, buf)),
        Some(Overlay::Kubernetes) => {
            pages::cluster::view::draw_kubernetes_help(
                &model.pages.cluster,
                model,
                RowWriter::new(parts.body, buf),
            );
        }
        Some(Overlay::Table) => member_table::draw(model, theme, RowWriter::new(parts.body, buf)),
        Some(Overlay::Why) | None => model.current_page().draw(model, theme, &parts, buf),
    }
    if let Some(area) = parts.sidebar {
        match model.replay.as_ref().filter(|_| model.overlay != Some(Overlay::Why)) {
            Some(replay) => replay::draw_chapters(replay, theme, RowWriter::new(area, buf)),
            None => sidebar::draw(model, theme, RowWriter::new(area, buf), false),
        }
    }
    if let Some((draw, area)) = bottom_pane.zip(parts.bottom_pane) {
        draw(model, theme, RowWriter::new(area, buf));
    }
    hints::draw(model, theme, &parts, buf);
    if let Some(dialog) = model.dialogs.front() {
        let cursor = dialog::draw(model, dialog, theme, parts.body, buf);
        if let Some(position) = cursor {
            frame.set_cursor_position(position);
        }
    }
}
