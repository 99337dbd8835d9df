//! The six steps of a setup, each in one line.

use ratatui::text::{Line, Span};

use super::{panel::Panel, row_writer::RowWriter, theme::Theme};
use crate::{event::Step, screen::Context, script::layout};

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    steps(cx, theme, &mut Panel::new("How a setup works").fill(theme, &mut writer, 0), 0);
}

/// Writes the steps. They are spread out if that leaves `below` rows free.
pub(crate) fn steps(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>, below: usize) {
    let etcd = cx.version().map_or_else(|| "etcd".to_owned(), |version| format!("etcd {version}"));
    let preflight =
        if cx.run.ready { "done: every machine was checked" } else { "checks every machine first" };
    let has_gaps = writer.rows_left() + 1 >= 2 * Step::BOOTSTRAP.len() + below;
    let texts = [
        preflight.to_owned(),
        "each member can prove who it is".to_owned(),
        format!("{etcd}, on every machine"),
        format!("{}, which names all members", layout::ENV_FILE),
        "all members together".to_owned(),
        "writes through one member, reads from another".to_owned(),
    ];
    for (number, (step, text)) in (1..).zip(Step::BOOTSTRAP.into_iter().zip(texts)) {
        if has_gaps && number > 1 {
            writer.line(theme.muted("│"));
        }
        writer.put(
            0,
            Line::from(vec![
                Span::styled(format!("{number}  "), theme.accent),
                Span::styled(step.title(), theme.strong),
            ]),
        );
        let indent = " ".repeat(17);
        writer.wrapped(&indent, &indent, &text, theme.plain);
    }
}
