//! The six steps of a setup, each in one line, and with its reason if there is room.

use ratatui::text::{Line, Span};

use super::{lesson, panel::Panel, row_writer::RowWriter, theme::Theme};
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
    // What is left after each step's row and gap goes to its reason.
    let reason_rows =
        ((writer.rows_left() + 1).saturating_sub(below) / Step::BOOTSTRAP.len()).saturating_sub(2);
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
        let width = writer.width().saturating_sub(indent.len());
        for line in
            lesson::first_sentences(&lesson::of(cx, step).purpose, theme, width, reason_rows)
        {
            let rail = if number < Step::BOOTSTRAP.len() { "│" } else { "" };
            writer.line(theme.labeled(rail, indent.len(), theme.muted(line.to_string())));
        }
    }
}
