//! The sidebar: why a step is done, or what to do next. If there is no room for it, `w` shows it
//! over the page.

use ratatui::{buffer::Buffer, layout::Rect};

use crate::ui::screen::{
    Model, Overlay, PageId,
    kit::{Panel, RowWriter, Theme, layout::split_top, panel::FRAME_ROWS, text::cells},
    model::pages::page,
    run::widgets::{cluster_panel, lesson},
    wizard::widgets::sketch,
};

/// The minimum number of free rows below the sidebar for the cluster's picture to be drawn there.
const MIN_SPARE_ROWS: u16 = 9;

fn title(model: &Model) -> String {
    match model.lesson() {
        Some(step) if model.overlay == Some(Overlay::Why) => step.title().to_owned(),
        _ => page!(model, sidebar_title()),
    }
}

/// Draws the sidebar, and below it a picture of the cluster once its members have run.
pub(crate) fn draw_column(model: &Model, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let rows = Panel::measure(&mut RowWriter::new(area, buf), |writer| {
        draw_text(model, theme, writer);
    });
    let (text, spare) = split_top(area, cells(rows).saturating_add(FRAME_ROWS));

    if model.overlay == Some(Overlay::Why) {
        return draw(model, theme, RowWriter::new(area, buf));
    }
    draw(model, theme, RowWriter::new(text, buf));

    if spare.height < MIN_SPARE_ROWS || !page!(model, has_picture()) {
        return;
    }
    let (picture, _) = split_top(spare, cluster_panel::rows(area.width));
    if model.page == PageId::Welcome {
        sketch::draw_example(
            model,
            theme,
            &vec![true; model.pages.wizard.welcome.machine_count()],
            picture,
            buf,
        );
    } else if !model.run.history.moments().is_empty() && !model.is_set_aside() {
        cluster_panel::draw(model, theme, picture, buf);
    }
}

pub(crate) fn draw(model: &Model, theme: &Theme, mut writer: RowWriter<'_>) {
    let is_overlay = model.overlay == Some(Overlay::Why);
    let mut writer = Panel::new(title(model)).active(is_overlay).fill(theme, &mut writer, 0);
    let content = |writer: &mut RowWriter<'_>| draw_text(model, theme, writer);
    if is_overlay {
        model.scroll.draw(&mut writer, content);
    } else {
        content(&mut writer);
    }
    let key = if model.typing() { "F1" } else { "w" };
    writer.overflow_hint(theme.more(if is_overlay { "PgDn" } else { key }));
}

fn draw_text(model: &Model, theme: &Theme, writer: &mut RowWriter<'_>) {
    if let Some(step) = model.picked_lesson.filter(|_| model.overlay == Some(Overlay::Why)) {
        return lesson::sections(model, &lesson::of(model, step), theme, writer, true);
    }
    if let Some(cover) = model.additions.lesson_cover {
        return writer.paragraph(cover);
    }
    page!(model, draw_sidebar(theme, writer));
}
