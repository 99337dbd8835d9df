//! The numbered steps of a change to an existing cluster, with their progress.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{quorum, row_writer::RowWriter, text, theme::Theme};
use crate::{
    event::Step,
    record::change::VoterStatus,
    screen::{Context, StepStatus},
    units,
    view::changes::{ChangeRow, ChangeStatus},
};

/// The margin, the symbol and the number before a title, in cells.
const LEAD_WIDTH: usize = 9;
/// Longer titles push only their own note to the right.
const MAX_TITLE_COLUMN: usize = 40;
/// The heading, the quorum, and a blank line between the parts.
const OTHER_ROWS: usize = 4;

/// Draws the heading, the steps and the quorum in at most `max_rows`. If the steps do not fit,
/// shows those around the current one.
pub(crate) fn draw(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>, max_rows: usize) {
    let steps = steps(cx);
    let current = steps.iter().position(|(status, ..)| *status == StepStatus::Current);
    let position = current.map(|index| format!(": step {} of {}", index + 1, steps.len()));
    let heading = format!(
        "   {}{}",
        cx.run.operation_kind().progress_heading(),
        position.unwrap_or_default()
    );
    writer.line(Span::styled(heading, theme.strong));
    writer.blank();

    let widths = steps.iter().map(|(_, title, _)| text::width(title));
    let column = widths.filter(|width| *width <= MAX_TITLE_COLUMN).max().unwrap_or_default();
    let (mut lines, mut focus) = (Vec::new(), 0);
    for (index, step) in steps.iter().enumerate() {
        if Some(index) == current {
            focus = lines.len();
        }
        lines.extend(step_lines(index + 1, step, column, writer.width(), theme));
    }
    let rows = max_rows.saturating_sub(OTHER_ROWS).max(1);
    let first = focus.saturating_sub(rows / 2).min(lines.len().saturating_sub(rows));
    lines.into_iter().skip(first).take(rows).for_each(|line| writer.line(line));
    writer.blank();
    quorum::draw(cx, theme, writer);
}

/// A step's status, title and note.
type Row<'a> = (StepStatus, &'a str, String);

fn steps(cx: &Context) -> Vec<Row<'_>> {
    let changes = cx.run.changes.rows().iter().map(|change| change_row(cx, change));
    let verified = cx.run.nodes.iter().filter(|node| node.is_past(Step::Verify)).count();
    let verify = match (cx.run.changes.is_verifying(), cx.run.nodes.len()) {
        (false, _) => (StepStatus::Pending, "Verify", String::new()),
        (true, total) if verified == total => (StepStatus::Done, "Verify", String::new()),
        (true, _) => (StepStatus::Current, "Verify", "checking every member".to_owned()),
    };
    changes.chain([verify]).collect()
}

fn change_row<'a>(cx: &Context, change: &'a ChangeRow) -> Row<'a> {
    let (status, note) = match change.status {
        ChangeStatus::Pending => (StepStatus::Pending, change.change.details()),
        ChangeStatus::Running { .. } => (StepStatus::Current, activity(cx).to_owned()),
        ChangeStatus::Done { took_ms } => {
            (StepStatus::Done, took_ms.map(units::seconds).unwrap_or_default())
        }
        ChangeStatus::NotNeeded => (StepStatus::Done, "not needed".to_owned()),
    };
    (status, &change.change.title, note)
}

/// One word for the current change. The status line names its task.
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
    (status, title, note): &Row<'_>,
    column: usize,
    width: usize,
    theme: &Theme,
) -> Vec<Line<'static>> {
    let available = width.saturating_sub(LEAD_WIDTH + 1);
    let style = if *status == StepStatus::Current { theme.strong } else { Style::new() };
    let line = |(index, title): (usize, String)| {
        let mut line = match index {
            0 => Line::from(vec![
                "   ".into(),
                theme.status(*status),
                format!("{number:>3}  ").into(),
            ]),
            _ => Line::from(" ".repeat(LEAD_WIDTH)),
        };
        let note = format!("{}   {note}", " ".repeat(column.saturating_sub(text::width(&title))));
        let fits = index == 0 && text::width(&title) + text::width(&note) <= available;
        line.push_span(Span::styled(title, style));
        line.extend(fits.then(|| Span::raw(note)));
        line
    };
    text::wrap(title, available, "", "").into_iter().enumerate().map(line).collect()
}
