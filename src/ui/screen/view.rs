//! Draws the screen: [`view`] puts a [`Model`] into a frame of any size.
//!
//! Drawing changes no state, except that it records the scroll limit and the mouse targets. Symbols
//! and colors only repeat what the text conveys.

mod dialog;
pub mod exit_summary;
pub(crate) mod header;
mod headline;
mod help;
mod hints;
pub(crate) mod question;
pub(crate) mod sidebar;

use ratatui::{Frame, buffer::Buffer, layout::Rect};

use crate::ui::screen::{
    Model, Overlay, PageId,
    cluster::{
        live,
        pages::{cluster, connect},
        widgets::journal,
    },
    frame::{Source, buttons},
    kit::{
        Parts, RowWriter, Theme, ascii,
        layout::{self, Extras},
        panel,
        text::cells,
    },
    lab::{drill_background, pages::by_hand},
    model::pages::page,
    replay,
    run::widgets::{diffs, log, member_table, script},
    wizard::pages::etcd,
};

/// In a narrower replay, a page that fills the window keeps all of it, and the bar has the chapters.
const MIN_WIDTH_FOR_CHAPTERS: u16 = 150;

pub fn view(model: &Model, frame: &mut Frame<'_>) {
    let area = frame.area();
    model.clear_targets();
    let theme =
        Theme { has_keys: model.source != Source::Export, ..Theme::new(model.appearance.color) };
    if layout::too_small(area) {
        let text =
            layout::too_small_message(area, if model.takes_letters() { "Ctrl-C" } else { "q" });
        RowWriter::new(area, frame.buffer_mut()).paragraph(&text);
    } else {
        draw_screen(model, &theme, area, frame);
    }
    if model.appearance.ascii {
        ascii::convert(frame.buffer_mut());
    }
}

fn draw_screen(model: &Model, theme: &Theme, area: Rect, frame: &mut Frame<'_>) {
    let status = hints::status_rows(model, area.width);
    let status_rows = cells(status.len().saturating_sub(1));
    let (_, below_header) = layout::split_top(area, 1);
    let (behind_dialogs, _) = layout::split_bottom(below_header, 2 + status_rows);

    // The help is a dialog if it fits into one, and otherwise covers the page.
    let is_help = model.overlay == Some(Overlay::Help);
    let help_area = if is_help { help::dialog_area(model, theme, behind_dialogs) } else { None };
    let overlay = if help_area.is_some() { None } else { model.overlay };

    let parts = draw_panes(model, overlay, theme, area, status_rows, frame.buffer_mut());
    let (above_status, _) =
        layout::split_top(behind_dialogs, parts.status_line.y.saturating_sub(behind_dialogs.y));

    if help_area.is_some() || !model.dialogs.is_empty() {
        model.clear_targets();
    }
    let buf = frame.buffer_mut();
    hints::draw(model, theme, status, &parts, buf);

    if let Some(area) = help_area {
        theme.fade(behind_dialogs, buf);
        help::draw_dialog(model, theme, area, buf);
    }
    if model.overlay.is_some() {
        model.scroll.highlight(theme, buf);
    }
    if let Some(dialog) = &model.dialog() {
        theme.fade(above_status, buf);
        if let Some(position) = dialog::draw(model, dialog, theme, above_status, buf) {
            frame.set_cursor_position(position);
        }
    }
}

/// Lays out the window, and draws everything above the status line.
fn draw_panes(
    model: &Model,
    overlay: Option<Overlay>,
    theme: &Theme,
    area: Rect,
    status_rows: u16,
    buf: &mut Buffer,
) -> Parts {
    let has_bottom_pane = has_extra_panes(model) && overlay.is_none();
    let bottom_pane = if has_bottom_pane { page!(model, bottom_pane()) } else { None };
    let seekable_replay = model.replay.as_ref().filter(|replay| !replay.following);
    let outline = page!(model, outline());
    let extras = Extras {
        // A replay and an export keep the row, so that their page is the one that was on the screen.
        buttons: outline.first_button().is_some() && overlay.is_none(),
        sidebar: wants_sidebar(model, area.width),
        bottom_pane: bottom_pane.is_some(),
        timeline: seekable_replay.is_some(),
        status_rows,
    };
    let mut parts = Parts::new(area, extras);

    header::draw(model, theme, &parts, buf);
    draw_body(model, overlay, theme, &parts, buf);
    if stays_together(model, theme) {
        parts = parts.pulled_together(question::used_rows(parts.body, buf));
    }
    if model.replay.is_none() && theme.has_keys {
        buttons::draw_buttons(model, &outline, theme, parts.buttons, buf);
    }
    if let Some(area) = parts.sidebar {
        draw_sidebar(model, theme, area, buf);
    }
    if let (Some(draw), Some(area)) = (bottom_pane, parts.bottom_pane) {
        draw(model, theme, RowWriter::new(area, buf));
    }
    if let (Some(replay), Some(area)) = (seekable_replay, parts.timeline) {
        replay::view::draw_progress_bar(model, replay, theme, area, buf);
    }
    parts
}

/// In a tall window, the buttons would otherwise be far from their question.
fn stays_together(model: &Model, theme: &Theme) -> bool {
    let is_only_page = model.overlay.is_none() && model.replay.is_none();
    is_only_page && theme.has_keys && page!(model, question()).is_some()
}

/// A replay of the wizard has no extra panes: they need answers that the log does not have.
fn has_extra_panes(model: &Model) -> bool {
    !page!(model, fills_window())
        && page!(model, question()).is_none()
        && model.run.wizard.is_none()
}

fn wants_sidebar(model: &Model, width: u16) -> bool {
    // A selection with the mouse would include the sidebar.
    if matches!(
        model.overlay,
        Some(Overlay::Log | Overlay::Script | Overlay::Diffs | Overlay::Checks)
    ) && model.replay.is_none()
    {
        false
    } else if has_extra_panes(model) {
        true
    } else if model.overlay == Some(Overlay::Why) {
        !page!(model, shows_lesson())
    } else {
        model.replay.is_some() && width >= MIN_WIDTH_FOR_CHAPTERS
    }
}

fn draw_body(
    model: &Model,
    overlay: Option<Overlay>,
    theme: &Theme,
    parts: &Parts,
    buf: &mut Buffer,
) {
    let is_in_sidebar = overlay == Some(Overlay::Why) && parts.sidebar.is_some();
    if let Some(overlay) = overlay
        && !is_in_sidebar
    {
        draw_overlay(model, overlay, theme, RowWriter::new(parts.body, buf));
        if overlay != Overlay::Vitals {
            panel::remove_sides(parts.body, buf);
        }
    } else if let Some(question) = page!(model, question()) {
        question::draw(model, &question, theme, parts, buf);
    } else {
        let body = headline::draw(model, theme, parts.body, buf);
        page!(model, draw(theme, &Parts { body, ..*parts }, buf));
        drill_background::draw(model, &model.live, theme, body, buf);
    }
}

fn draw_sidebar(model: &Model, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let is_why = model.overlay == Some(Overlay::Why);
    match &model.replay {
        Some(replay) if !is_why => replay::view::draw_sidebar(model, replay, theme, area, buf),
        _ => sidebar::draw_column(model, theme, area, buf),
    }
}

fn draw_overlay(model: &Model, overlay: Overlay, theme: &Theme, writer: RowWriter<'_>) {
    match overlay {
        Overlay::Help => help::draw(model, theme, writer),
        Overlay::Why => sidebar::draw(model, theme, writer),
        Overlay::Log if live::journal::is_available(model, &model.live) => {
            journal::draw(model, &model.live, theme, writer);
        }
        Overlay::Log => log::draw(model, theme, writer),
        Overlay::Diffs if model.page == PageId::ETCD => {
            etcd::file::draw(model, &model.answers, theme, writer);
        }
        Overlay::Diffs => diffs::draw(model, theme, writer),
        Overlay::Checks => {
            by_hand::view::draw_checks(&model.pages.lab.by_hand, model, theme, writer);
        }
        Overlay::Script => script::draw(model, page!(model, commands_step()), theme, writer),
        Overlay::Connection => {
            connect::view::draw_result(
                &model.pages.cluster.connect,
                model,
                &model.live,
                theme,
                writer,
            );
        }
        Overlay::Vitals => cluster::vital_signs::draw(model, &model.live, theme, writer),
        Overlay::Table => member_table::draw_overlay(model, theme, writer),
    }
}
