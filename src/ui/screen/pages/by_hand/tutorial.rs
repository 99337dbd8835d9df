//! Draws the steps of an exercise above its shell, with what to do next.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::ByHand;
use crate::{
    event::Hint,
    logic::training::{exercise::Exercise, lesson::Block},
    ui::screen::{
        Context, StepStatus,
        live::{exercise::help, repair_shell},
        widgets::{panel::Panel, prose, row_writer::RowWriter, text, theme::Theme},
    },
};

pub(super) fn draw(
    page: &ByHand,
    exercise: &Exercise,
    cx: &Context,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    let checklist = repair_shell::checklist(cx);
    let open = repair_shell::open_step(cx).map(|(index, _)| index);
    let progress = match open {
        Some(index) => format!("step {} of {}", index + 1, checklist.len()),
        None if page.done(cx) => "done".to_owned(),
        None => "checking".to_owned(),
    };
    let panel = Panel::new(&exercise.title).subtitle(progress).active(!page.in_shell);
    let mut writer = panel.draw(theme, area, buf);
    let mut advice = advice(exercise, cx, theme, writer.width());
    advice.extend(page.done(cx).then(|| Line::styled(page.continue_hint(), theme.strong)));
    // In a small window, the steps around the open one are enough.
    let focus = open.map_or(if page.done(cx) { checklist.len() } else { 0 }, |index| index + 1);
    let rows = writer.rows_left().saturating_sub(advice.len());
    let focus = if rows > 1 { focus } else { focus.saturating_sub(1) };
    let visible = writer.visible(checklist.len(), focus, advice.len());
    for check in checklist.get(visible).into_iter().flatten() {
        let (status, style) = match check.passed {
            Some(true) => (StepStatus::Done, theme.plain),
            Some(false) => (StepStatus::Current, theme.accent),
            None => (StepStatus::Pending, theme.dim),
        };
        writer.line(vec![theme.status(status), Span::styled(format!(" {}", check.goal), style)]);
    }
    if writer.rows_left() > advice.len() {
        writer.blank();
    }
    writer.lines(advice);
    writer.overflow_hint(theme.muted("… F2, then w: more"));
}

/// The text of the open step and the help that was opened for it, or the conclusion.
fn advice(exercise: &Exercise, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let paragraph = |text: &str| {
        prose::lines(&Block::Text(&repair_shell::fill(cx, text).unwrap_or_default()), theme, width)
    };
    let Some((_, step)) = repair_shell::open_step(cx) else {
        return if repair_shell::is_done(cx) {
            paragraph(&exercise.conclusion)
        } else {
            Vec::new()
        };
    };
    let help = match help::opened_for_step(cx) {
        None => Vec::new(),
        Some(Hint::Hint) => {
            let lines = paragraph(&format!("Hint: {}", step.hint)).into_iter();
            lines.map(|line| line.style(theme.warn)).collect()
        }
        Some(Hint::Line | Hint::Done) => {
            let rows = text::wrap_code(&repair_shell::next_command(cx).unwrap_or_default(), width);
            rows.into_iter().map(|row| Line::styled(row, theme.busy)).collect()
        }
    };
    [paragraph(&step.text), help].concat()
}

pub(super) fn draw_sidebar(
    exercise: &Exercise,
    cx: &Context,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let help = "Stuck? After F2, h gives a hint, and then the command. F3 types the command. The \
                report notes the help that you use.";
    prose::write(writer, theme, &[&exercise.summary, help].map(Block::Text));
    // Beside the shell, the checklist has this already.
    if cx.overlay.is_some() {
        for line in [Line::default()].into_iter().chain(advice(exercise, cx, theme, writer.width()))
        {
            writer.line(line);
        }
    }
}
