//! The numbered steps of a change to an existing cluster, with their progress.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use crate::{
    base::units,
    logic::{
        record::change::VoterStatus,
        run_view::changes::{ChangeRow, ChangeStatus},
        script::Step,
    },
    ui::screen::{
        frame::{Context, StepStatus},
        kit::{
            Panel, Theme,
            panel::{FRAME_COLUMNS, FRAME_ROWS},
            text::{self, cells},
        },
    },
};

/// The symbol and the number before a title, in cells.
const LEAD_WIDTH: usize = 6;

/// The height at which a panel of this width shows all steps.
pub(crate) fn rows(cx: &Context, theme: &Theme, width: u16) -> u16 {
    let width = usize::from(width.saturating_sub(FRAME_COLUMNS));
    let steps = steps(cx);
    cells(steps.iter().map(|step| step_lines(1, step, width, theme).len()).sum()) + FRAME_ROWS
}

/// If the steps do not fit, shows those around the current one.
pub(crate) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let steps = steps(cx);
    let current = steps.iter().position(|step| step.status == StepStatus::Current);
    let position = current.map(|index| format!("step {} of {}", index + 1, steps.len()));
    let title = cx.run.operation_kind().progress_heading();
    let panel = Panel::new(title).active(true).summary(position.unwrap_or_default());
    let mut writer = panel.draw(theme, area, buf);

    let mut lines = Vec::new();
    let mut focus = 0;
    for (index, step) in steps.iter().enumerate() {
        if Some(index) == current {
            focus = lines.len();
        }
        lines.extend(step_lines(index + 1, step, writer.width(), theme));
    }

    let rows = writer.rows_left();
    let first = focus.saturating_sub(rows / 2).min(lines.len().saturating_sub(rows));
    writer.lines(lines.into_iter().skip(first).take(rows));
}

struct Row<'a> {
    status: StepStatus,
    title: &'a str,
    note: String,
}

fn steps(cx: &Context) -> Vec<Row<'_>> {
    let changes = cx.run.changes.rows().iter().map(|change| change_row(cx, change));
    changes.chain([verify_row(cx)]).collect()
}

fn verify_row(cx: &Context) -> Row<'static> {
    let (status, note) = if !cx.run.changes.is_verifying() {
        (StepStatus::Pending, "")
    } else if cx.run.nodes.iter().all(|node| node.is_past(Step::Verify)) {
        (StepStatus::Done, "")
    } else if cx.run.guidance.pause().is_some() {
        (StepStatus::Current, "next")
    } else {
        (StepStatus::Current, "checking every member")
    };
    Row { status, title: "Verify", note: note.to_owned() }
}

fn change_row<'a>(cx: &Context, change: &'a ChangeRow) -> Row<'a> {
    let paused = cx.run.guidance.paused_change();
    let is_next = paused.is_some_and(|paused| paused.serial == change.change.serial);
    let (status, note) = match change.status {
        ChangeStatus::Pending if is_next => (StepStatus::Current, "next".to_owned()),
        ChangeStatus::Pending => (StepStatus::Pending, change.change.details()),
        ChangeStatus::Running { .. } if cx.run.guidance.pause().is_some() => {
            let note = if cx.run.guidance.part().is_some() { "begun" } else { "next" };
            (StepStatus::Current, note.to_owned())
        }
        ChangeStatus::Running { since_ms } => {
            let seconds = cx.run_ms().saturating_sub(since_ms) / 1000;
            let time = if seconds > 0 { format!(" {seconds} s") } else { String::new() };
            (StepStatus::Current, format!("{}{time}", activity(cx)))
        }
        ChangeStatus::Done { took_ms } => {
            (StepStatus::Done, took_ms.map_or_default(units::seconds))
        }
        ChangeStatus::NotNeeded => (StepStatus::Pending, "not needed".to_owned()),
    };
    Row { status, title: &change.change.title, note }
}

/// One word for what the current change is doing, such as "restarting". The status line names the
/// exact task.
fn activity(cx: &Context) -> &'static str {
    let any = |status| cx.run.changes.voters().iter().any(|voter| voter.status == status);
    let mut tasks = cx.run.nodes.iter().flat_map(|node| &node.tasks);
    match tasks.find(|task| task.running) {
        Some(_) if any(VoterStatus::Restarting) => "restarting",
        Some(task) if task.plan.id.step == Step::Start => "starting",
        Some(_) => "running",
        None => "checking",
    }
}

/// Wraps the title. The note is left out unless it fits as a whole.
fn step_lines(
    number: usize,
    Row { status, title, note }: &Row<'_>,
    width: usize,
    theme: &Theme,
) -> Vec<Line<'static>> {
    let style = match status {
        StepStatus::Current => theme.accent,
        StepStatus::Pending => theme.dim,
        StepStatus::Done | StepStatus::Failed => theme.plain,
    };

    let mut lines = Vec::new();
    for title in text::wrap(title, width.saturating_sub(LEAD_WIDTH), "", "") {
        let mut line = if lines.is_empty() {
            Line::from(vec![theme.status(*status), Span::styled(format!("{number:>3}  "), style)])
        } else {
            Line::from(" ".repeat(LEAD_WIDTH))
        };
        line.push_span(Span::styled(title, style));
        lines.push(line);
    }

    if let Some(first) = lines.first_mut() {
        let spare = width.saturating_sub(first.width());
        if text::width(note) + 2 <= spare {
            first.push_span(theme.muted(text::align_right(note, spare)));
        }
    }
    lines
}
