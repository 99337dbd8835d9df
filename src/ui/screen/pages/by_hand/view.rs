//! Draws the command to type, the checklist, the problems found, and the shell below.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::Style,
    text::{Line, Span},
    widgets::Widget,
};
use tui_term::widget::{Cursor, PseudoTerminal};

use super::{advice, checklist};
use crate::{
    event::Step,
    logic::{
        plan::ChangeKind,
        script::task_name,
        training::{
            checklist::{checklist_item, join_note},
            feedback::Feedback,
            lesson::Block,
        },
    },
    ui::screen::{
        Context,
        input::{keymap::Command, mouse::Target},
        live::repair_shell,
        pages::by_hand::ByHand,
        widgets::{
            header::cells,
            layout::{Parts, split_top},
            lesson,
            panel::{FRAME_ROWS, Panel},
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
};

const COMMAND_LABEL: &str = "Type:  ";
/// The minimum height of the shell while a long command or correction is shown above it, in rows.
const MIN_SHELL_ROWS: u16 = 4;
/// Shown in place of the shell in a replay.
const NOT_RECORDED: &str = "This shell was not recorded.";

pub(crate) fn draw(page: &ByHand, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
    let usual_rows = page.lesson_rows(cx) + 1;
    let shell_rows = page.shell.screen().size().0;
    // Never crop an enlarged shell, or a full-screen program such as an editor.
    let is_fixed = page.is_enlarged || page.shell.screen().alternate_screen();
    let tallest = usual_rows + if is_fixed { 0 } else { shell_rows.saturating_sub(MIN_SHELL_ROWS) };
    let room = Panel::inner(split_top(parts.body, tallest).0);
    let lines = page.step.map(|step| step_lines(page, cx, theme, step, room));
    let wanted = lines.as_ref().map_or(0, |lines| cells(lines.len()) + FRAME_ROWS);
    let rows = if page.lacks_checklist { 0 } else { wanted.clamp(usual_rows, tallest) };
    let (above, below) = split_top(parts.body, rows);
    if let Some(exercise) = repair_shell::tutorial(cx) {
        super::tutorial::draw(page, exercise, cx, theme, above, buf);
    } else if rows > 0 {
        let title = page.step.map_or("Repair", |step| title(cx, step));
        let panel = Panel::new(title).active(!page.in_shell);
        let mut writer = panel.draw(theme, above, buf);
        match lines {
            Some(lines) => writer.lines(lines),
            None => super::repair::draw(page, cx, theme, &mut writer),
        }
        writer.overflow_hint(theme.muted("  … F2, then v: more"));
    }
    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    let panel = Panel::new(format!("{}@{node}", page.user(cx)))
        .summary(other_keys(page))
        .joined(rows > 0 && page.joins_panels(cx));
    let panel = if page.recording.is_some() { panel.subtitle("recording") } else { panel };
    cx.add_target(below, Target::Key(Command::Focus));
    let mut writer = panel.active(page.in_shell).draw(theme, below, buf);
    if !page.has_output && page.ended.is_none() {
        return writer.paragraph(if page.is_replay { NOT_RECORDED } else { "…" });
    }
    let cursor =
        Cursor::default().style(theme.plain).visibility(page.in_shell && page.ended.is_none());
    let (area, buf) = writer.take(writer.rows_left());
    let mut whole = Buffer::empty(Rect { y: 0, height: shell_rows, ..area });
    PseudoTerminal::new(page.shell.screen()).cursor(cursor).render(whole.area, &mut whole);
    // Resizing the shell for each command would garble it, so its top rows are cropped instead.
    let cropped = (page.shell.screen().cursor_position().0 + 1).saturating_sub(area.height);
    for position in area.positions() {
        let source = whole.cell((position.x, position.y - area.y + cropped));
        if let Some((cell, source)) = buf.cell_mut(position).zip(source) {
            cell.clone_from(source);
        }
    }
}

/// The keys for a terminal that keeps the function keys to itself.
fn other_keys(page: &ByHand) -> &'static str {
    if page.is_replay {
        ""
    } else if page.ended.is_some() {
        "the shell has ended · F2 or Ctrl-Y opens a new one"
    } else if page.in_shell {
        "no F keys? Ctrl-Y for F2, and then c for F3, e for F4"
    } else {
        "no F keys? Ctrl-Y for F2, c for F3, e for F4"
    }
}

/// The checklist's title. A change such as a join or a restore reuses the steps of a setup, whose
/// titles would mislead there.
fn title(cx: &Context, step: Step) -> &'static str {
    match paused_kind(cx) {
        Some(ChangeKind::Restore) => "Restore",
        Some(ChangeKind::Remove) => "Remove the member",
        Some(ChangeKind::Promote) => "Promote the learner",
        Some(kind) if kind.joins() => "Join the cluster",
        _ => step.title(),
    }
}

fn paused_kind(cx: &Context) -> Option<ChangeKind> {
    Some(cx.run.guidance.last_pause.as_ref()?.change()?.kind)
}

/// The command to type and the checklist, followed by a hint, the problems, or a note. If they do
/// not fit into `room`, the command and its own row matter most.
fn step_lines(
    page: &ByHand,
    cx: &Context,
    theme: &Theme,
    step: Step,
    room: Rect,
) -> Vec<Line<'static>> {
    let (width, height) = (usize::from(room.width), usize::from(room.height));
    // A restore or recovery uses its own lesson only for Configure. In the other steps, the members
    // do the same as in a setup.
    let is_restoring = lesson::is_rebuild(cx) && step == Step::Configure;
    let lesson = if is_restoring { lesson::current(cx, step) } else { lesson::of(cx, step) };
    let note = match paused_kind(cx).filter(|kind| kind.joins()).and_then(|_| join_note(step)) {
        Some(note) => vec![Block::Text(note)],
        None => lesson.by_hand,
    };
    let footer = advice::lines(page, cx, theme, &note, width);
    if page.is_enlarged {
        let open = page.listed_tasks(cx).into_iter().find(|task| !task.holds);
        return match open {
            Some(task) if page.shell_mistake.is_none() => {
                vec![checklist::task_row(page, cx, task, theme)]
            }
            _ => footer.into_iter().take(1).collect(),
        };
    }

    let mut lines = command_lines(page, cx, theme, width);
    let available = height.saturating_sub(lines.len() + footer.len());
    lines.extend(checklist::lines(page, cx, theme, width, available));
    if lines.len() + footer.len() + 1 < usize::from(page.lesson_rows(cx)) {
        lines.push(Line::default());
    }
    lines.extend(footer);
    lines
}

/// The complete command for the first open task, or what happens instead.
fn command_lines(page: &ByHand, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let code = |line: String| Span::styled(line, theme.accent);
    let message = match (page.next_command(cx).as_deref(), page.open_task(cx)) {
        (_, Some(task))
            if task.plan.id.name == task_name::READY && !page.unstarted_peers(cx).is_empty() =>
        {
            "Nothing to type.".to_owned()
        }
        _ if page.hides_command(cx) => "The command is hidden. F3 helps.".to_owned(),
        (Some(command), _) if text::width(command) + COMMAND_LABEL.len() <= width => {
            return vec![Line::from(vec![theme.muted(COMMAND_LABEL), code(command.to_owned())])];
        }
        (Some(command), _) => {
            let lines = text::wrap_command(command, width).into_iter().map(code);
            let label = theme.muted("Type these lines, or press F3:");
            return std::iter::once(label).chain(lines).map(Line::from).collect();
        }
        _ if !page.has_current_results(cx) => "Checking the node.".to_owned(),
        (None, Some(task)) if page.is_automatic(cx, task) => {
            format!("quorate: {}", task.plan.title)
        }
        (None, Some(_))
            if page.next_script(cx).is_some()
                && page.checklist(cx).is_some_and(|list| list.mode.is_some()) =>
        {
            "The next task needs a script. F3 types it; F2, then x, shows it.".to_owned()
        }
        (None, Some(task)) => format!("Next: {}", task.plan.title),
        (None, None) => "Nothing to type.".to_owned(),
    };
    vec![theme.muted(message).into()]
}

/// The sidebar: the problems in full, and how to get help.
pub(super) fn draw_sidebar(page: &ByHand, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let available = writer.width();
    let has_remedies = !page.hides_command(cx);
    // The checklist explains the first mistake, and the others wait for their turn.
    let is_explained = checklist::first_mistake(page, cx).is_some();
    let problems = if is_explained { Vec::new() } else { page.problems(cx) };
    // A repair's checklist has no room for the last command's mistake.
    let last =
        page.shell_diagnosis(cx).filter(|_| page.step.is_none()).map(|found| found.finding());
    let mut paragraph = |text: &str, style: Style| {
        for line in text::wrap(text, available, "", "") {
            writer.line(Line::from(Span::styled(line, style)));
        }
    };
    for finding in last.iter().chain(problems) {
        paragraph(&finding.says, theme.strong);
        let remedy = if has_remedies { finding.remedy.as_str() } else { "" };
        paragraph(&format!("{} {remedy}", finding.cause), Style::new());
        paragraph(" ", Style::new());
    }
    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    if page.step.is_some() {
        paragraph("Stuck? After F2, h gives you a hint, then does the step for you.", Style::new());
        if cx.is_lab() {
            paragraph("The report notes the hints you used. That is fine.", Style::new());
        }
        paragraph(" ", Style::new());
    }
    paragraph("To work in a terminal of your own:", Style::new());
    paragraph(&format!("quorate shell {node} {}", cx.cluster_arg()), theme.strong);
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
    let available = writer.width().saturating_sub(4);
    cx.scroll.draw(&mut writer, |writer| {
        // quorate's own tasks come last.
        let mut tasks = page.tasks(cx);
        tasks.sort_by_key(|task| page.is_automatic(cx, task));
        for task in tasks {
            let symbol = if task.holds { theme.ok() } else { theme.error() };
            let title = Span::styled(format!(" {}", task.plan.title), theme.strong);
            writer.line(Line::from(vec![symbol, title]));
            // Output from before the task was done is out of date.
            let message = Feedback(&task.says).lines().filter(|_| !task.holds);
            for message in message
                .flat_map(|message| text::wrap_code(&format!("  returned  {message}"), available))
            {
                writer.line(Line::raw(message));
            }
            writer.line(Line::raw(match checklist_item(&task.plan.id) {
                _ if !task.holds => "  exit 1: no".to_owned(),
                Some(item) => format!("  exit 0: yes, {}", item.check),
                None => "  exit 0: yes".to_owned(),
            }));
            // While commands are hidden, hide the probe's script too: it can contain the command
            // that corrects a mistake.
            let script = task.plan.holds.lines().filter(|_| !cx.hides_commands());
            for line in script.flat_map(|line| text::wrap_code(line, available)) {
                writer.line(theme.muted(format!("  | {line}")));
            }
        }
        let last = page.shell_diagnosis(cx).map(|found| found.finding());
        for finding in last.iter().chain(page.problems(cx)) {
            writer.line(Line::from(vec![theme.warning(), " ".into(), finding.says.clone().into()]));
            for line in
                text::wrap(&format!("{} {}", finding.cause, finding.remedy), available, "", "")
            {
                writer.line(Line::raw(format!("  {line}")));
            }
        }
    });
    writer.overflow_hint(theme.more("PgDn"));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::training::lesson::lesson;

    #[test]
    fn the_note_of_each_step_fits_at_80_columns() {
        for step in Step::BOOTSTRAP {
            for block in lesson(step).by_hand {
                if let Block::Text(note) = block {
                    let lines = text::wrap(&note.replace('\n', " "), 74, "", "");
                    assert!(lines.len() <= advice::NOTE_LINES, "{step:?}: {lines:?}");
                }
            }
        }
    }
}
