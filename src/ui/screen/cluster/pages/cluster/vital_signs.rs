//! The overlay with the charts, and with everything else that the page has no room for.

use ratatui::text::Span;

use super::charts::{self, Chart};
use crate::ui::screen::{
    cluster::{Live, widgets::facts},
    frame::Context,
    kit::{Panel, RowWriter, Theme},
    run::widgets::{history, member_table},
};

pub(crate) fn draw(cx: &Context, live: &Live, theme: &Theme, mut writer: RowWriter<'_>) {
    let mut writer = Panel::new("Vital signs").active(true).fill(theme, &mut writer, 0);
    let width = writer.width();
    let chart_rows = (writer.rows_left() / 10).max(2);

    cx.scroll.draw(&mut writer, |writer| {
        let span = format!("The last {} min", charts::minutes(live, width));
        writer.line(Span::styled(span, theme.strong));
        Chart::Reads.draw(cx, live, theme, chart_rows, writer);
        Chart::Writes.draw(cx, live, theme, chart_rows, writer);
        Chart::Members.draw(cx, live, theme, 1, writer);

        for (title, lines) in [
            ("Members", member_table::readings(cx, &live.vitals.responses, theme, width)),
            ("Details", facts::full_list(cx, live, theme, width)),
            ("What happened", history::events::lines(cx, theme, width)),
        ] {
            writer.blank();
            writer.line(Span::styled(title, theme.strong));
            writer.lines(lines);
        }
    });
    writer.overflow_hint(theme.more("PgDn"));
}
