//! Draws the steps of an exercise above its shell, with what to do next; or an exam's task.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::ByHand;
use crate::{
    logic::{
        record::Hint,
        training::{exercise::Exercise, lesson::Block},
    },
    ui::screen::{
        frame::{Context, StepStatus, prose},
        kit::{Panel, RowWriter, Theme, text},
        lab::{
            LabState,
            exercise::{exam, help},
            repair_shell,
        },
    },
};

pub(super) fn draw(
    page: &ByHand,
    exercise: &Exercise,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    if exercise.is_exam() {
        let panel = Panel::new(&exercise.title).subtitle("exam").active(!page.in_shell());
        let mut writer = panel.draw(theme, area, buf);
        writer.lines(task(exercise, cx, lab, theme, writer.width()));
        return writer.overflow_hint(theme.muted("… F2, then w: more"));
    }

    let checklist = repair_shell::checklist(cx, lab);
    let open = repair_shell::open_step(cx, lab).map(|(index, _)| index);
    let progress = match open {
        Some(index) => format!("step {} of {}", index + 1, checklist.len()),
        None if page.done(cx, lab) => "done".to_owned(),
        None => "checking".to_owned(),
    };
    let panel = Panel::new(&exercise.title).subtitle(progress).active(!page.in_shell());
    let mut writer = panel.draw(theme, area, buf);

    let mut advice = advice(exercise, cx, lab, theme, writer.width());
    if page.done(cx, lab) {
        advice.push(Line::styled(theme.key_hint(page.continue_hint(cx)), theme.strong));
    }

    // In a small window, the steps around the open one are enough.
    let focus = match open {
        Some(index) => index + 1,
        None if page.done(cx, lab) => checklist.len(),
        None => 0,
    };
    draw_checklist(&checklist, focus, advice.len(), theme, &mut writer);

    if writer.rows_left() > advice.len() {
        writer.blank();
    }
    writer.lines(advice);
    writer.overflow_hint(theme.muted("… F2, then w: more"));
}

/// Draws the steps that fit above the advice, scrolled to the one at `focus`, which follows the
/// open step. A single row shows the open step itself.
fn draw_checklist(
    checklist: &[repair_shell::Check],
    focus: usize,
    advice_rows: usize,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let focus = match writer.rows_left().saturating_sub(advice_rows) {
        // The advice needs all rows. The title still shows the step's number.
        0 => return,
        1 => focus.saturating_sub(1),
        _ => focus,
    };

    let visible = writer.visible(checklist.len(), focus, advice_rows);
    for check in checklist.get(visible).into_iter().flatten() {
        let (status, style) = match check.passed {
            Some(true) => (StepStatus::Done, theme.plain),
            Some(false) => (StepStatus::Current, theme.accent),
            None => (StepStatus::Pending, theme.dim),
        };
        writer.line(vec![theme.status(status), Span::styled(format!(" {}", check.goal), style)]);
    }
}

fn warning(text: &str, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let rows = text::wrap(text, width, "! ", "  ").into_iter();
    rows.map(|row| Line::styled(row, theme.warn)).collect()
}

/// The text of an exam: why the last attempt failed, if it did, then the nodes and the task.
fn task(
    exercise: &Exercise,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let Some(exam) = &exercise.exam else { return Vec::new() };
    let mut lines = exam::rejection_reason(lab).map_or_default(|text| warning(&text, theme, width));

    let nodes = cx.run.nodes.iter().take(exam.members).map(|node| &node.plan);
    let nodes: Vec<_> = nodes.map(|node| format!("{} {}", node.name, node.address)).collect();
    let nodes = text::wrap(&nodes.join(", "), width, "", "").into_iter();
    lines.extend(nodes.map(|row| Line::styled(row, theme.strong)));

    let task = repair_shell::fill(cx, lab, &exam.task).unwrap_or_default();
    lines.extend(prose::lines(&Block::Text(&task), theme, width));
    lines
}

/// The instructions of the open step, the problem that its check has found, and any help that the
/// user asked for. Once all steps are done, the exercise's conclusion.
pub(super) fn advice(
    exercise: &Exercise,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let paragraph = |text: &str| {
        prose::lines(
            &Block::Text(&repair_shell::fill(cx, lab, text).unwrap_or_default()),
            theme,
            width,
        )
    };
    let Some((_, step)) = repair_shell::open_step(cx, lab) else {
        return if repair_shell::is_done(cx, lab) {
            paragraph(&exercise.conclusion)
        } else {
            Vec::new()
        };
    };

    let help = match help::opened_for_step(cx, lab) {
        None => Vec::new(),
        Some(Hint::Hint) => {
            let lines = paragraph(&format!("Hint: {}", step.hint)).into_iter();
            lines.map(|line| line.style(theme.warn)).collect()
        }
        Some(Hint::Line | Hint::Done) => {
            let rows =
                text::wrap_code(&repair_shell::next_command(cx, lab).unwrap_or_default(), width);
            rows.into_iter().map(|row| Line::styled(row, theme.busy)).collect()
        }
    };

    let finding = repair_shell::finding(lab).map(|text| warning(text, theme, width));
    [paragraph(&step.text), finding.unwrap_or_default(), help].concat()
}

pub(super) fn draw_sidebar(
    exercise: &Exercise,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    if exercise.is_exam() {
        return draw_exam_sidebar(exercise, cx, lab, theme, writer);
    }

    let help = "Stuck? After F2, h gives a hint, and then the command. F3 types the command. The \
                report notes the help that you use.";
    prose::write(writer, theme, &[&exercise.summary, help].map(Block::Text));

    // The checklist panel shows the same advice, so repeat it only when this text opens as an
    // overlay.
    if cx.overlay.is_some() {
        writer.line(Line::default());
        writer.lines(advice(exercise, cx, lab, theme, writer.width()));
    }
}

fn draw_exam_sidebar(
    exercise: &Exercise,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    if cx.overlay.is_some() {
        writer.lines(task(exercise, cx, lab, theme, writer.width()));
        writer.blank();
    }

    writer.line(Span::styled("Checked when you hand it in", theme.strong));
    for (index, step) in exercise.steps.iter().enumerate() {
        let (symbol, style) = match exam::has_met(lab, index) {
            Some(true) => ("✓ ", theme.good),
            Some(false) => ("✗ ", theme.bad),
            None => ("· ", theme.plain),
        };
        writer.wrapped(symbol, "  ", &step.goal, style);
    }
}
