//! Shows the members' states in the rows that a page leaves free.

use crate::ui::screen::{
    cluster::Live,
    frame::Context,
    kit::{RowWriter, Theme},
    run::widgets::{member_table, picture},
};

/// Draws the member table if it fits, or else a row of dots.
pub(crate) fn draw(cx: &Context, live: &Live, theme: &Theme, writer: &mut RowWriter<'_>) {
    let rows = member_table::height(cx).into();
    if writer.rows_left() >= rows {
        let (area, buf) = writer.take(rows);
        return member_table::draw(cx, Some(&live.vitals.responses), theme, None, area, buf);
    }
    let cluster = cx.cluster();
    let mut dots = picture::dots(&cluster, theme);
    dots.push_span(" ");
    dots.extend(picture::summary(&cluster, theme));
    writer.put(2, dots);
}
