//! Draws the command to type, the checklist, the problems found, and the shell below.

use ratatui::{
    buffer::Buffer,
    style::Style,
    text::{Line, Span},
    widgets::Widget,
};
use tui_term::widget::{Cursor, PseudoTerminal};

use crate::{
    event::{
        Hint, Step,
        state::{NodeState, TaskState},
    },
    screen::{
        Context,
        live::repair_shell,
        pages::by_hand::{self, ByHand},
        widgets::{
            layout::{Parts, split_top},
            lesson,
            panel::Panel,
            prose,
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
    training::{checklist::checklist_item, lesson::Block},
};

/// Width of a checklist item, in cells.
pub(super) const GOAL_WIDTH: usize = 24;
/// Maximum height of a step's note, in lines.
const NOTE_LINES: usize = 2;
/// The long label for the suggested command, used if it fits.
const COMMAND_LABEL: &str = "Type this, or do it your own way:  ";
/// Shown in place of the shell in a replay.
const NOT_RECORDED: &str = "This shell was not recorded.";

pub(crate) fn draw(page: &ByHand, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
    let (above, below) = split_top(parts.body, by_hand::lesson_rows(cx.window.1) + 1);
    if let Some(exercise) = repair_shell::task(cx) {
        super::task::draw(page, exercise, cx, theme, above, buf);
    } else {
        let title = page.step.map_or("Repair", Step::title);
        let panel = Panel::new(title).subtitle("by hand").active(!page.in_shell);
        draw_checklist(page, cx, theme, &mut panel.draw(theme, above, buf));
    }
    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    let focus_hint = match (page.is_replay, page.in_shell) {
        (true, _) => "",
        (false, true) => "you are typing in this shell · F2 leaves it",
        (false, false) => "F2: type in this shell",
    };
    let panel = Panel::new(format!("root@{node}")).summary(focus_hint).joined(true);
    let panel = if page.recording.is_some() { panel.subtitle("recording") } else { panel };
    let mut writer = panel.active(page.in_shell).draw(theme, below, buf);
    if !page.has_output && page.ended.is_none() {
        return writer.paragraph(if page.is_replay { NOT_RECORDED } else { "…" });
    }
    let cursor =
        Cursor::default().style(theme.plain).visibility(page.in_shell && page.ended.is_none());
    let (area, buf) = writer.take(writer.rows_left());
    PseudoTerminal::new(page.shell.screen()).cursor(cursor).render(area, buf);
}

/// Draws the suggested command and the checklist, followed by a hint, the problems, or a note.
fn draw_checklist(page: &ByHand, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let Some(step) = page.step else { return super::repair::draw(page, cx, theme, writer) };
    let lesson = lesson::of(cx, step);
    let line = lesson.manual_command().unwrap_or_default();
    let title = match line {
        "" => lesson.title,
        line if text::width(line) + COMMAND_LABEL.len() <= writer.width() => COMMAND_LABEL,
        _ => "Type:  ",
    };
    writer.line(Line::from(vec![theme.muted(title), Span::styled(line, theme.accent)]));
    let cells = writer.width().saturating_sub(2);
    // In a small window, open tasks matter more than the note.
    let note = if writer.rows_left() < 6 { 1 } else { NOTE_LINES };
    let footer = footer_lines(page, cx, theme, &lesson.by_hand, cells, note);
    let tasks = page.tasks(cx);
    // If the tasks do not all fit, the finished ones share one line.
    let reserved = footer.len().min(3);
    let available = writer.rows_left().saturating_sub(reserved);
    let collapse_done = tasks.len() > available;
    let done = tasks.iter().filter(|t| t.holds).count();
    if collapse_done && done > 0 {
        let total = tasks.len();
        writer.line(Line::from(vec![theme.ok(), format!(" {done} of {total} done").into()]));
    }
    for task in tasks.iter().filter(|t| !collapse_done || !t.holds) {
        if writer.rows_left() > reserved {
            writer.line(checklist_row(page, cx, task, theme));
        }
    }
    if tasks.is_empty() && page.watch_state(cx).is_some() {
        writer.line(theme.running());
    }
    if writer.rows_left() > footer.len() {
        writer.blank();
    }
    writer.lines(footer);
    writer.overflow_hint(theme.muted("  … F2, then w: more"));
}

/// A row of the checklist: the goal, and what the last check found.
fn checklist_row(page: &ByHand, cx: &Context, task: &TaskState, theme: &Theme) -> Line<'static> {
    let item = checklist_item(&task.plan);
    let goal = item.as_ref().map_or(task.plan.title.as_str(), |t| t.goal);
    let message = task.says.first().cloned().unwrap_or_default();
    let wait_time = page.start_wait_time(cx).filter(|_| task.plan.id.step == Step::Start);
    let (symbol, text) = match (wait_time, task.plan.id.name.as_str()) {
        (Some(since), "started") => {
            (theme.running(), format!("activating {since}. Not stuck: waiting for the others"))
        }
        (_, "ready") if task.plan.id.step == Step::Start && !task.holds => {
            let nodes = &cx.run.nodes;
            let up = |n: &NodeState| {
                n.up() || wait_time.is_some() && Some(&n.plan.name) == page.node.as_ref()
            };
            let count = nodes.iter().filter(|n| up(n)).count();
            let dots: Vec<_> = nodes.iter().map(|n| if up(n) { "●" } else { "○" }).collect();
            let text = format!("{count} of {} up, {} needed", nodes.len(), cx.run.quorum());
            ("·".into(), format!("{text}      quorum {}", dots.join(" ")))
        }
        _ if task.holds => (theme.ok(), item.map_or("", |t| t.check).to_owned()),
        _ if task.running => (theme.running(), "running".to_owned()),
        _ => (theme.error(), message),
    };
    let style = if task.holds { theme.dim } else { theme.plain };
    let goal = format!(" {} ", text::pad_to_width(goal, GOAL_WIDTH));
    Line::from(vec![symbol, goal.into(), Span::styled(text, style)])
}

/// The lines below the checklist.
fn footer_lines(
    page: &ByHand,
    cx: &Context,
    theme: &Theme,
    lesson: &[Block<'_>],
    cells: usize,
    max_lines: usize,
) -> Vec<Line<'static>> {
    let lines = |text: &str, style: Style, max_lines: usize| -> Vec<Line<'static>> {
        let wrapped = text::wrap(text, cells, "", "").into_iter().take(max_lines);
        wrapped.map(|line| Line::from(vec!["  ".into(), Span::styled(line, style)])).collect()
    };
    if page.done(cx) {
        return lines(&format!("All done. {}", page.continue_hint()), theme.strong, 1);
    }
    if let Some((task, hint)) = page.open_task(cx).zip(page.hint)
        && let Some(item) = checklist_item(&task.plan)
    {
        let text = match (hint, item.command) {
            (Hint::Hint, _) => format!("Hint: {}", item.hint),
            (Hint::Line, Some(line)) => format!("Line: {line}"),
            (Hint::Line, None) => {
                "Line: it is a whole file. F3 types it, and x shows it.".to_owned()
            }
            (Hint::Done, _) => "quorate is doing it. Watch the checklist.".to_owned(),
        };
        return lines(&text, theme.warn, 2);
    }
    let problems = page.problems(cx);
    if !problems.is_empty() {
        // Leave out this node's name: it is in the title line below.
        let node_suffix = page.node.as_ref().map(|n| format!(" on {n}")).unwrap_or_default();
        let max_lines = if problems.len() == 1 { 2 } else { 1 };
        let rendered = problems.iter().take(3).flat_map(|finding| {
            let mut message = finding.says.replacen(&node_suffix, "", 1);
            if max_lines > 1 {
                message = format!("{message} {}", finding.remedy);
            }
            let mut rendered =
                lines(&text::fit(&message, cells * max_lines), Style::new(), max_lines);
            if let Some(lead) = rendered.first_mut().and_then(|line| line.spans.first_mut()) {
                *lead = Span::styled("! ", theme.warn);
            }
            rendered
        });
        return rendered.collect();
    }
    let note = lesson.iter().find_map(|block| match block {
        Block::Text(note) => Some(*note),
        Block::Code(_) => None,
    });
    let note = note.unwrap_or_default().replace('\n', " ");
    lines(&text::fit(&note, cells * max_lines), Style::new(), max_lines)
}

/// The sidebar: the problems in full, and how to get help.
pub(super) fn draw_sidebar(
    page: &ByHand,
    cx: &Context,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    skip: &mut usize,
) {
    let available = writer.width();
    let mut paragraph = |text: &str, style: Style| {
        for line in text::wrap(text, available, "", "") {
            prose::line(writer, Line::from(Span::styled(line, style)), skip);
        }
    };
    for finding in page.problems(cx) {
        paragraph(&finding.says, theme.strong);
        paragraph(&format!("{} {}", finding.cause, finding.remedy), Style::new());
        paragraph(" ", Style::new());
    }
    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    paragraph(
        "Stuck? h gives you a hint, then the whole line, then does it for you. The report notes the \
         hints you used. That is fine.",
        Style::new(),
    );
    paragraph(" ", Style::new());
    paragraph("To work in a terminal of your own:", Style::new());
    paragraph(&format!("quorate shell {node}"), theme.strong);
    paragraph(" ", Style::new());
}
/// Lists each check as it was run, with its output.
pub(crate) fn draw_checks(page: &ByHand, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = page.node(cx) else {
        let mut writer = Panel::new("Checks").active(true).fill(theme, &mut writer, 0);
        return writer.line("Nothing is being done by hand right now.");
    };
    let panel = Panel::new(node.plan.name.as_str()).subtitle("checks").active(true);
    let mut writer = panel.fill(theme, &mut writer, 0);
    let mut skip = cx.scroll_offset;
    let available = writer.width().saturating_sub(4);
    let mut write_line = |line: Line<'_>| prose::line(&mut writer, line, &mut skip);
    for task in page.tasks(cx) {
        let symbol = if task.holds { theme.ok() } else { theme.error() };
        let title = Span::styled(format!(" {}", task.plan.title), theme.strong);
        write_line(Line::from(vec![symbol, title]));
        // Output from before the task was done is out of date.
        let message = task.says.iter().filter(|_| !task.holds);
        for message in message
            .flat_map(|message| text::wrap_code(&format!("  returned  {message}"), available))
        {
            write_line(Line::raw(message));
        }
        let exit_status = if task.holds { "exit 0: yes" } else { "exit 1: no" };
        write_line(Line::raw(format!("  {exit_status}")));
        for line in task.plan.holds.lines().flat_map(|line| text::wrap_code(line, available)) {
            write_line(theme.muted(format!("  | {line}")).into());
        }
    }
    for finding in page.problems(cx) {
        write_line(Line::from(vec![theme.warning(), " ".into(), finding.says.clone().into()]));
        for line in text::wrap(&format!("{} {}", finding.cause, finding.remedy), available, "", "")
        {
            write_line(Line::raw(format!("  {line}")));
        }
    }
    writer.overflow_hint(theme.more("PgDn"));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::training::lesson::lesson;

    #[test]
    fn the_note_of_each_step_fits_at_80_columns() {
        for step in Step::BOOTSTRAP {
            for block in lesson(step).by_hand {
                if let Block::Text(note) = block {
                    let lines = text::wrap(&note.replace('\n', " "), 74, "", "");
                    assert!(lines.len() <= NOTE_LINES, "{step:?}: {lines:?}");
                }
            }
        }
    }
}
