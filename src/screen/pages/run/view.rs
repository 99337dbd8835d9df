//! Draws the steps of all nodes or the plan of a change, and the selected node's output.

use crate::screen::{
    Context,
    widgets::{change_list, grid, log, row_writer::RowWriter, theme::Theme},
};

/// A blank line, the title of the output pane, and two lines in it.
const MIN_OUTPUT_ROWS: usize = 4;

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>, has_log_pane: bool) {
    writer.blank();
    let max_rows = writer.rows_left();
    if cx.run.changes.is_empty() {
        grid::draw(cx, theme, &mut writer, max_rows);
    } else {
        change_list::draw(cx, theme, &mut writer, max_rows.saturating_sub(MIN_OUTPUT_ROWS));
    }
    writer.blank();
    log::draw_below_grid(cx, theme, writer, has_log_pane);
}
