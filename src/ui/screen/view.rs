//! Draws the screen: [`view`] puts a [`Model`] into a frame of any size.
//!
//! Drawing changes no state, except that it records the scroll limit and the mouse targets. Symbols
//! and colors only repeat what the text conveys.

use ratatui::{Frame, layout::Rect};

use super::{
    Model, Overlay, live, pages,
    widgets::{
        ascii, dialog, diffs, header, headline, help, hints, journal,
        layout::{self, Extras, Parts},
        log, member_table, replay,
        row_writer::RowWriter,
        script, sidebar,
        theme::Theme,
    },
};

/// In a narrower replay, a page that fills the window keeps all of it, and the bar has the chapters.
const MIN_WIDTH_FOR_CHAPTERS: u16 = 150;

pub fn view(model: &Model, frame: &mut Frame<'_>) {
    let area = frame.area();
    model.clear_targets();
    let theme = Theme { has_keys: !model.is_export, ..Theme::new(model.appearance.color) };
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
    let page = model.current_page();
    // A replay of the wizard has no extra panes: they need answers that the log does not have.
    let has_extras = !page.fills_window(model) && model.run.wizard.is_none();
    let (_, below_header) = layout::split_top(area, 1);
    let status = hints::status_rows(model, area.width);
    let status_rows = header::cells(status.len().saturating_sub(1));
    let (behind_dialogs, _) = layout::split_bottom(below_header, 2 + status_rows);
    let is_help = model.overlay == Some(Overlay::Help);
    let help_area = is_help.then(|| help::dialog_area(model, theme, behind_dialogs)).flatten();
    let overlay = if help_area.is_some() { None } else { model.overlay };
    let bottom_pane = if has_extras && overlay.is_none() { page.bottom_pane(model) } else { None };
    let timeline = model.replay.as_ref().filter(|replay| !replay.following);
    let is_why = model.overlay == Some(Overlay::Why);
    let has_chapters = model.replay.is_some() && area.width >= MIN_WIDTH_FOR_CHAPTERS;
    let is_why_beside_page = is_why && !page.shows_lesson(model);
    let extras = Extras {
        sidebar: has_extras || has_chapters && !is_why || is_why_beside_page,
        bottom_pane: bottom_pane.is_some(),
        timeline: timeline.is_some(),
        status_rows,
    };
    let parts = Parts::new(area, extras);
    let buf = frame.buffer_mut();
    header::draw(model, theme, &parts, buf);
    if let Some(overlay) = overlay
        && (!is_why || parts.sidebar.is_none())
    {
        draw_overlay(model, overlay, theme, RowWriter::new(parts.body, buf));
    } else {
        let body = headline::draw(model, theme, parts.body, buf);
        page.draw(model, theme, &Parts { body, ..parts }, buf);
    }
    if let Some(area) = parts.sidebar {
        match &model.replay {
            Some(replay) if !is_why => replay::draw_sidebar(model, replay, theme, area, buf),
            _ => sidebar::draw_column(model, theme, area, buf),
        }
    }
    if let Some((draw, area)) = bottom_pane.zip(parts.bottom_pane) {
        draw(model, theme, RowWriter::new(area, buf));
    }
    if let Some((replay, area)) = timeline.zip(parts.timeline) {
        replay::draw_progress_bar(model, replay, theme, area, buf);
    }
    if help_area.is_some() || !model.dialogs.is_empty() {
        model.clear_targets();
    }
    hints::draw(model, theme, status, &parts, buf);
    if let Some(area) = help_area {
        theme.fade(behind_dialogs, buf);
        help::draw_dialog(model, theme, area, buf);
    }
    if let Some(dialog) = model.dialogs.front() {
        theme.fade(behind_dialogs, buf);
        if let Some(position) = dialog::draw(model, dialog, theme, behind_dialogs, buf) {
            frame.set_cursor_position(position);
        }
    }
}

fn draw_overlay(model: &Model, overlay: Overlay, theme: &Theme, writer: RowWriter<'_>) {
    match overlay {
        Overlay::Help => help::draw(model, theme, writer),
        Overlay::Why => sidebar::draw(model, theme, writer),
        Overlay::Log if live::journal::is_available(model) => journal::draw(model, theme, writer),
        Overlay::Log => log::draw(model, theme, writer),
        Overlay::Diffs => diffs::draw(model, theme, writer),
        Overlay::Checks => {
            pages::by_hand::view::draw_checks(&model.pages.by_hand, model, theme, writer);
        }
        Overlay::Script => script::draw(model, theme, writer),
        Overlay::Connection => {
            pages::connect::view::draw_result(&model.pages.connect, model, theme, writer);
        }
        Overlay::Vitals => pages::cluster::vital_signs::draw(model, theme, writer),
        Overlay::Table => member_table::draw(model, theme, writer),
    }
}
