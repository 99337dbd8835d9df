//! Draws the checklist above a shell that was opened to repair a member.

use ratatui::text::{Line, Span};

use super::{ByHand, view::GOAL_WIDTH};
use crate::screen::{
    Context,
    live::{self, Exercise, repair_shell},
    widgets::{row_writer::RowWriter, text, theme::Theme},
};

pub(super) fn draw(page: &ByHand, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let checklist = repair_shell::checklist(cx);
    let cells = writer.width();
    let headline = live::status(cx).map(|status| text::wrap(&status.headline(), cells, "", ""));
    // In a small window, the checklist matters more.
    if writer.rows_left() > checklist.len() + 2 {
        for line in headline.into_iter().flatten() {
            writer.line(Span::styled(line, theme.strong));
        }
    }
    for check in checklist {
        let symbol = match check.passed {
            Some(true) => theme.ok(),
            Some(false) => theme.error(),
            None => "·".into(),
        };
        let row = format!(" {} {}", text::pad_to_width(check.goal, GOAL_WIDTH), check.problem);
        writer.line(Line::from(vec![symbol, row.into()]));
    }
    if page.done(cx) {
        writer.line(Span::styled(format!("All done. {}", page.continue_hint()), theme.strong));
    } else if let Some(help) = cx.live.exercise.as_ref().and_then(Exercise::help_text) {
        writer.wrapped("", "", &help, theme.warn);
    }
}

pub(super) fn status_line(cx: &Context, node: &str) -> String {
    let has_help = cx.live.exercise.as_ref().and_then(Exercise::next_help).is_some();
    match (&cx.live.last_repair, repair_shell::is_done(cx)) {
        (Some(repair), true) => repair.clone(),
        (None, true) => format!("{node} is up."),
        _ if has_help => format!("Checking {node} every 3 s. For help, press F2, then h."),
        _ => format!("Checking {node} every 3 s."),
    }
}
