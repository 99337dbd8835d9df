//! Draws the steps of all nodes, and the selected node's output.

use crate::screen::{
    Context,
    widgets::{grid, log, row_writer::RowWriter, theme::Theme},
};

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>, has_log_pane: bool) {
    writer.blank();
    let max_rows = writer.rows_left();
    grid::draw(cx, theme, &mut writer, max_rows);
    writer.blank();
    log::draw_below_grid(cx, theme, writer, has_log_pane);
}
