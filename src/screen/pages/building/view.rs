//! Draws the progress bar, and the five members to switch on and off.

use std::time::Duration;

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::screen::{
    Context,
    pages::building::{Building, verdict},
    widgets::{row_writer::RowWriter, text, theme::Theme},
};

pub(crate) fn draw(page: &Building, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    writer.blank();
    let [done, rest] = theme.progress_bar(page.percent.into(), 100);
    writer.line(Line::from(vec![
        format!("   {} the machines   ", if page.exist { "Starting" } else { "Building" }).into(),
        done,
        rest,
        format!(" {:>3} %", page.percent).into(),
        page.time_left(cx).map(format_estimate).unwrap_or_default().into(),
    ]));
    match &page.ended {
        Some(Err(error)) => return draw_error(error, theme, &mut writer),
        Some(Ok(())) => writer.put(27, Line::from(vec![theme.ok(), " the machines are up".into()])),
        None => writer.put(27, text::fit(&page.task, writer.width().saturating_sub(29))),
    }
    writer.blank();
    writer.blank();
    let text =
        "While you wait, press 1 to 5 to switch members off and on. When do writes still succeed?";
    writer.wrapped("   ", "   ", text, Style::new());
    writer.blank();
    let mut line = Line::from("      ");
    for (index, up) in page.members_up.iter().enumerate() {
        line.push_span(format!("{} ", index + 1));
        line.push_span(if *up { Span::styled("●", theme.good) } else { theme.error() });
        line.push_span("    ");
    }
    writer.line(line);
    writer.blank();
    writer.wrapped("      ", "      ", verdict(&page.members_up), theme.strong);
}

/// From 90 seconds on, minutes are precise enough.
fn format_estimate(remaining: Duration) -> String {
    match remaining.as_secs() {
        s @ ..90 => format!("   about {s} s"),
        s => format!("   about {} min", (s + 30) / 60),
    }
}

/// Shows the original error message.
fn draw_error(error: &str, theme: &Theme, writer: &mut RowWriter<'_>) {
    writer.blank();
    writer.line(Line::from(vec![
        "   ".into(),
        theme.error(),
        " The machines could not be built.".into(),
    ]));
    writer.blank();
    for line in error.lines() {
        writer.wrapped("   ", "     ", line, Style::new());
    }
}
