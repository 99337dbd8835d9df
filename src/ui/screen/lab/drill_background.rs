//! Fills the rows that a drill's page leaves free in a large window.

use ratatui::{buffer::Buffer, layout::Rect};

use super::pages::{drill, split};
use crate::ui::screen::{
    cluster::{Live, live::journal, widgets},
    frame::{Context, PageId},
    kit::{RowWriter, Theme},
    run::widgets::history,
};

/// Draws the votes in etcd's journal, or else the history. `area` is that of the whole page.
pub(crate) fn draw(cx: &Context, live: &Live, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let free = match cx.page {
        PageId::Drill => drill::view::free_area(cx, area),
        PageId::Split => split::view::free_area(cx, area),
        _ => return,
    };
    if free.is_empty() {
        return;
    }
    if journal::has_panel(cx, live) {
        widgets::journal::draw(cx, live, theme, RowWriter::new(free, buf));
    } else {
        history::draw(cx, theme, journal::hint(cx, live), free, buf);
    }
}
