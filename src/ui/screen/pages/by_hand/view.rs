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
    event::{Finding, Step, state::TaskState},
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

    let panel = shell_panel(page, cx).joined(rows > 0 && page.joins_panels(cx));
    cx.add_target(below, Target::Key(Command::Focus));
    draw_shell(page, theme, &mut panel.draw(theme, below, buf));
}

fn shell_panel(page: &ByHand, cx: &Context) -> Panel {
    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    let panel = Panel::new(format!("{}@{node}", page.user(cx)))
        .summary(other_keys(page))
        .active(page.in_shell);
    if page.recording.is_some() { panel.subtitle("recording") } else { panel }
}

fn draw_shell(page: &ByHand, theme: &Theme, writer: &mut RowWriter<'_>) {
    if !page.has_output && page.ended.is_none() {
        return writer.paragraph(if page.is_replay { NOT_RECORDED } else { "…" });
    }

    let screen = page.shell.screen();
    let cursor =
        Cursor::default().style(theme.plain).visibility(page.in_shell && page.ended.is_none());
    let (area, buf) = writer.take(writer.rows_left());
    let mut whole = Buffer::empty(Rect { y: 0, height: screen.size().0, ..area });
    PseudoTerminal::new(screen).cursor(cursor).render(whole.area, &mut whole);

    // Resizing the shell for each command would garble it, so its top rows are cropped instead.
    let cropped = (screen.cursor_position().0 + 1).saturating_sub(area.height);
    for position in area.positions() {
        let source = whole.cell((position.x, position.y - area.y + cropped));
        if let (Some(cell), Some(source)) = (buf.cell_mut(position), source) {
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
    let width = usize::from(room.width);
    let height = usize::from(room.height);
    let footer = advice::lines(page, cx, theme, &step_note(cx, step), width);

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

/// The lesson's note about doing `step` by hand.
fn step_note(cx: &Context, step: Step) -> Vec<Block<'static>> {
    let is_joining = paused_kind(cx).is_some_and(ChangeKind::joins);
    if is_joining && let Some(note) = join_note(step) {
        return vec![Block::Text(note)];
    }

    // A restore or recovery uses its own lesson only for Configure. In the other steps, the members
    // do the same as in a setup.
    let is_restoring = lesson::is_rebuild(cx) && step == Step::Configure;
    let lesson = if is_restoring { lesson::current(cx, step) } else { lesson::of(cx, step) };
    lesson.by_hand
}

/// The complete command for the first open task, or what happens instead.
fn command_lines(page: &ByHand, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let message = match (page.next_command(cx).as_deref(), page.open_task(cx)) {
        (_, Some(task))
            if task.plan.id.name == task_name::READY && !page.unstarted_peers(cx).is_empty() =>
        {
            "Nothing to type.".to_owned()
        }
        _ if page.hides_command(cx) => "The command is hidden. F3 helps.".to_owned(),
        (Some(command), _) => return command_to_type(command, theme, width),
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

/// The command beside its label if it fits there, or else below it.
fn command_to_type(command: &str, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let code = |line: String| Span::styled(line, theme.accent);
    if text::width(command) + COMMAND_LABEL.len() <= width {
        return vec![Line::from(vec![theme.muted(COMMAND_LABEL), code(command.to_owned())])];
    }

    let label = theme.muted("Type these lines, or press F3:");
    let lines = text::wrap_command(command, width).into_iter().map(code);
    std::iter::once(label).chain(lines).map(Line::from).collect()
}

/// The sidebar: the problems in full, and how to get help.
pub(super) fn draw_sidebar(page: &ByHand, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    draw_sidebar_problems(page, cx, theme, writer);

    let plain = Style::new();
    if page.step.is_some() {
        let help = "Stuck? After F2, h gives you a hint, then does the step for you.";
        write_wrapped(writer, help, plain);
        if cx.is_lab() {
            write_wrapped(writer, "The report notes the hints you used. That is fine.", plain);
        }
        write_wrapped(writer, " ", plain);
    }

    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    write_wrapped(writer, "To work in a terminal of your own:", plain);
    write_wrapped(writer, &format!("quorate shell {node} {}", cx.cluster_arg()), theme.strong);
    write_wrapped(writer, " ", plain);
}

fn draw_sidebar_problems(page: &ByHand, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    // A repair's checklist has no room for the last command's mistake.
    let is_repair = page.step.is_none();
    let last = if is_repair { page.shell_diagnosis(cx).map(|found| found.finding()) } else { None };
    // The checklist explains the first mistake, and the others wait for their turn.
    let is_explained = checklist::first_mistake(page, cx).is_some();
    let problems = if is_explained { Vec::new() } else { page.problems(cx) };

    let has_remedies = !page.hides_command(cx);
    for finding in last.iter().chain(problems) {
        let remedy = if has_remedies { finding.remedy.as_str() } else { "" };
        write_wrapped(writer, &finding.says, theme.strong);
        write_wrapped(writer, &format!("{} {remedy}", finding.cause), Style::new());
        write_wrapped(writer, " ", Style::new());
    }
}

/// Unlike with [`RowWriter::wrapped`], a blank line does not count as an overflow.
fn write_wrapped(writer: &mut RowWriter<'_>, text: &str, style: Style) {
    for line in text::wrap(text, writer.width(), "", "") {
        writer.line(Span::styled(line, style));
    }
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
            draw_check(task, cx, theme, available, writer);
        }

        let last = page.shell_diagnosis(cx).map(|found| found.finding());
        for finding in last.iter().chain(page.problems(cx)) {
            draw_finding(finding, theme, available, writer);
        }
    });
    writer.overflow_hint(theme.more("PgDn"));
}

/// Draws a task's title, the output and exit status of its probe, and the probe's script.
fn draw_check(
    task: &TaskState,
    cx: &Context,
    theme: &Theme,
    width: usize,
    writer: &mut RowWriter<'_>,
) {
    let symbol = if task.holds { theme.ok() } else { theme.error() };
    let title = Span::styled(format!(" {}", task.plan.title), theme.strong);
    writer.line(Line::from(vec![symbol, title]));

    // Output from before the task was done is out of date.
    if !task.holds {
        for message in Feedback(&task.says).lines() {
            let rows = text::wrap_code(&format!("  returned  {message}"), width);
            writer.lines(rows.into_iter().map(Line::raw));
        }
    }
    writer.line(Line::raw(match checklist_item(&task.plan.id) {
        _ if !task.holds => "  exit 1: no".to_owned(),
        Some(item) => format!("  exit 0: yes, {}", item.check),
        None => "  exit 0: yes".to_owned(),
    }));

    // While commands are hidden, hide the probe's script too: it can contain the command that
    // corrects a mistake.
    if !cx.hides_commands() {
        for line in task.plan.holds.lines().flat_map(|line| text::wrap_code(line, width)) {
            writer.line(theme.muted(format!("  | {line}")));
        }
    }
}

fn draw_finding(finding: &Finding, theme: &Theme, width: usize, writer: &mut RowWriter<'_>) {
    writer.line(Line::from(vec![theme.warning(), " ".into(), finding.says.clone().into()]));
    for line in text::wrap(&format!("{} {}", finding.cause, finding.remedy), width, "", "") {
        writer.line(Line::raw(format!("  {line}")));
    }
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
