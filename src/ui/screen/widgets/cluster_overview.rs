//! Keeps the cluster in view, in the room that a page has left.

use super::{
    activity, cluster_panel, history,
    layout::{split_right, split_top},
    member_table, picture,
    row_writer::RowWriter,
    theme::Theme,
};
use crate::ui::screen::Context;

/// The smallest panel with a picture, in rows.
const MIN_PICTURE_ROWS: u16 = 6;
/// A lower picture needs the whole width.
const MIN_HISTORY_ROWS: u16 = 10;
/// The columns that the table needs, and those of a picture beside it.
const COLUMNS: (u16, u16) = (80, 34);

/// Draws the member table, the picture and the history as far as they fit, or a row of dots.
pub(crate) fn draw(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    if writer.rows_left() < MIN_PICTURE_ROWS.into() {
        if writer.rows_left() > 0 {
            let cluster = cx.cluster();
            let mut line = picture::dots(&cluster, theme);
            line.push_span(" ");
            line.extend(picture::summary(&cluster, theme));
            writer.put(2, line);
        }
        return;
    }
    let (area, buf) = writer.take(writer.rows_left());
    let table_rows = member_table::live::height(cx);
    let (table, picture) = match area.height.checked_sub(table_rows) {
        None => split_top(area, 0),
        Some(MIN_PICTURE_ROWS..) => split_top(area, table_rows),
        Some(_) if area.width >= COLUMNS.0 + COLUMNS.1 => split_right(area, COLUMNS.1),
        Some(_) => split_top(area, area.height),
    };
    member_table::live::draw(cx, theme, None, table, buf);
    let (picture, _) = split_top(picture, cluster_panel::rows(picture.width / 2));
    let has_room = picture.width >= COLUMNS.0 && picture.height >= MIN_HISTORY_ROWS;
    let (picture, beside) = split_right(picture, if has_room { picture.width / 2 } else { 0 });
    cluster_panel::draw(cx, theme, picture, buf);
    if cx.run.history.moments().is_empty() {
        activity::draw(cx, theme, beside, buf);
    } else {
        history::draw(cx, theme, beside, buf);
    }
}
