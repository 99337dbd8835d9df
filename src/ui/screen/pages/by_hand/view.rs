//! Draws the command to type, the checklist, the problems found, and the shell below.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::Style,
    text::{Line, Span},
    widgets::Widget,
};
use tui_term::widget::{Cursor, PseudoTerminal};

use crate::{
    event::{
        Hint, Step,
        state::{NodeState, TaskState},
        words::count,
    },
    logic::{
        findings::placeholder,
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

/// Width of a checklist item, in cells.
pub(super) const GOAL_WIDTH: usize = 24;
/// Maximum height of a step's note, in lines.
const NOTE_LINES: usize = 2;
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
        let panel = Panel::new(title).subtitle("by hand").active(!page.in_shell);
        let mut writer = panel.draw(theme, above, buf);
        match lines {
            Some(lines) => writer.lines(lines),
            None => super::repair::draw(page, cx, theme, &mut writer),
        }
        writer.overflow_hint(theme.muted("  … F2, then v: more"));
    }
    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    let focus_hint = match (page.is_replay, page.in_shell) {
        (true, _) => "",
        _ if page.ended.is_some() => "the shell has ended · F2 opens a new one",
        (false, true) => "you are typing in this shell · F2 leaves it",
        (false, false) => "F2: type in this shell",
    };
    let panel = Panel::new(format!("root@{node}")).summary(focus_hint).joined(rows > 0);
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
    let tasks = page.listed_tasks(cx);
    let row = |task: &&TaskState| checklist_row(page, cx, task, theme);
    let open: Vec<_> = tasks.iter().filter(|task| !task.holds).map(row).collect();
    // A restore or recovery uses its own lesson only for Configure. In the other steps, the members
    // do the same as in a setup.
    let is_restoring = lesson::is_rebuild(cx) && step == Step::Configure;
    let lesson = if is_restoring { lesson::current(cx, step) } else { lesson::of(cx, step) };
    let note = match paused_kind(cx).filter(|kind| kind.joins()).and_then(|_| join_note(step)) {
        Some(note) => vec![Block::Text(note)],
        None => lesson.by_hand,
    };
    let footer = footer_lines(page, cx, theme, &note, width.saturating_sub(2));
    if page.is_enlarged {
        return open.into_iter().chain(footer).take(1).collect();
    }
    let mut lines = command_lines(page, cx, theme, width);
    let available = height.saturating_sub(lines.len() + footer.len()).max(1);
    let done = tasks.len() - open.len();
    if tasks.len() <= available {
        lines.extend(tasks.iter().map(row));
    } else {
        let count = Line::from(vec![theme.ok(), format!(" {done} of {} done", tasks.len()).into()]);
        let count =
            (done > 0 && page.has_current_results(cx) && (available > 1 || open.is_empty()))
                .then_some(count);
        lines.extend(count.into_iter().chain(open).take(available));
    }
    if lines.len() + footer.len() + 1 < usize::from(page.lesson_rows(cx)) {
        lines.push(Line::default());
    }
    lines.extend(footer);
    lines
}

/// The complete command for the first open task, or what happens instead.
fn command_lines(page: &ByHand, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let code = |line: String| Span::styled(line, theme.accent);
    let message = match (page.next_command(cx), page.open_task(cx)) {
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

/// A row of the checklist: the goal, and what the last check found.
fn checklist_row(page: &ByHand, cx: &Context, task: &TaskState, theme: &Theme) -> Line<'static> {
    let item = checklist_item(&task.plan.id);
    let goal = item.as_ref().map_or(task.plan.title.as_str(), |t| t.goal);
    let message = Feedback(&task.says).lines().next().unwrap_or_default().to_owned();
    let risk = Feedback(&task.says).risk().next();
    let wait_time = page.start_wait_time(cx).filter(|_| task.plan.id.step == Step::Start);
    let (symbol, text) = match (wait_time, task.plan.id.name.as_str()) {
        _ if !page.has_current_results(cx) => ("·".into(), "not checked yet".to_owned()),
        (Some(since), task_name::STARTED) if task.holds => {
            (theme.running(), format!("activating {since}. Not stuck: waiting for the others"))
        }
        (_, task_name::READY)
            if task.plan.id.step == Step::Start && !task.holds && cx.run.changes.is_empty() =>
        {
            let nodes = &cx.run.nodes;
            let up = |n: &NodeState| {
                n.up() || wait_time.is_some() && Some(&n.plan.name) == page.node.as_ref()
            };
            let count = nodes.iter().filter(|n| up(n)).count();
            let dots: Vec<_> = nodes.iter().map(|n| if up(n) { "●" } else { "○" }).collect();
            let text = format!("{count} of {} up, {} needed", nodes.len(), cx.run.quorum());
            ("·".into(), format!("{text}      quorum {}", dots.join(" ")))
        }
        _ if task.holds && risk.is_some() => (theme.warning(), risk.unwrap_or_default().to_owned()),
        _ if task.holds => (theme.ok(), item.map_or("", |t| t.check).to_owned()),
        _ if task.running => (theme.running(), "running".to_owned()),
        _ if page.is_automatic(cx, task) => ("·".into(), "quorate does this".to_owned()),
        _ => (theme.error(), message),
    };
    let style = if task.holds || !page.has_current_results(cx) { theme.dim } else { theme.plain };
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
) -> Vec<Line<'static>> {
    let lines = |text: &str, style: Style| -> Vec<Line<'static>> {
        let wrapped = text::wrap(text, cells, "", "").into_iter();
        wrapped.map(|line| Line::from(vec!["  ".into(), Span::styled(line, style)])).collect()
    };
    let tasks = page.tasks(cx);
    if page.done(cx) {
        // Skip the first sentence of each risk: the task's row in the checklist shows it.
        let risks = tasks.iter().flat_map(|task| Feedback(&task.says).risk().skip(1));
        let done =
            lines(&format!("All done. {}", theme.key_hint(page.continue_hint())), theme.strong);
        return risks.flat_map(|risk| lines(risk, theme.warn)).chain(done).collect();
    }
    let open = page.open_task(cx).filter(|_| page.has_current_results(cx));
    let mut footer = wrong_setting_lines(page, cx, theme, cells);
    let has_wrong_setting = !footer.is_empty();
    match (page.hint, open.and_then(|task| checklist_item(&task.plan.id))) {
        (Some(Hint::Done), _) => {
            return lines("quorate is doing it. Watch the checklist.", theme.warn);
        }
        (Some(_), Some(item)) if page.shell_mistake.is_none() => {
            footer.extend(lines(&format!("Hint: {}", item.hint), theme.warn));
            return footer;
        }
        _ => {}
    }
    if let Some(finding) = page.problems(cx).first().filter(|_| !has_wrong_setting) {
        // Leave out this node's name: it is in the title line below.
        let message = cx.run.local_headline(finding);
        // The remedy can be the command. `v` shows the other problems.
        let message = if page.hides_command(cx) {
            text::fit(&message, cells)
        } else {
            format!("{message} {}", finding.remedy)
        };
        let mut rendered = lines(&message, Style::new());
        if let Some(lead) = rendered.first_mut().and_then(|line| line.spans.first_mut()) {
            *lead = Span::styled("! ", theme.warn);
        }
        footer.extend(rendered);
    }
    if !footer.is_empty() {
        return footer;
    }
    // Show the probe's output here if it does not fit in the task's row, such as a wrong line
    // followed by the right one.
    let row_width = cells.saturating_sub(GOAL_WIDTH + 1);
    let says: Vec<_> = open.iter().flat_map(|task| Feedback(&task.says).lines()).collect();
    let is_mistake = open.is_some_and(|task| !Feedback(&task.says).mistakes().is_empty());
    if says.len() == 2
        || is_mistake && says.first().is_some_and(|line| text::width(line) > row_width)
    {
        let wrapped = says.iter().take(2).flat_map(|line| text::wrap_code(line, cells));
        return wrapped.map(|line| Line::styled(format!("  {line}"), theme.warn)).collect();
    }
    let note = lesson.iter().find_map(|block| match block {
        Block::Text(note) => Some(*note),
        Block::Code(_) => None,
    });
    let note = note.unwrap_or_default().replace('\n', " ");
    lines(&text::fit(&note, cells * NOTE_LINES), Style::new())
}

/// What the check of the settings has printed, if they have a mistake.
fn wrong_settings<'a>(page: &ByHand, cx: &'a Context) -> Option<Feedback<'a>> {
    let is_wrong = |task: &&TaskState| task.plan.id.name == task_name::SETTINGS && !task.holds;
    let task = page.tasks(cx).into_iter().find(is_wrong).filter(|_| page.has_current_results(cx));
    // A file that has no settings yet lacks every line, which is no mistake.
    task.map(|task| Feedback(&task.says)).filter(|feedback| !feedback.mistakes().is_empty())
}

/// The first wrong line of the settings: what differs, its whole right value, and the likely cause.
fn wrong_setting_lines(
    page: &ByHand,
    cx: &Context,
    theme: &Theme,
    cells: usize,
) -> Vec<Line<'static>> {
    let Some(feedback) = wrong_settings(page, cx) else { return Vec::new() };
    let (settings, mistakes) = (feedback.wrong_settings(), feedback.mistakes());
    let Some(mistake) = mistakes.first() else { return Vec::new() };
    let rows = |text: &str, style: Style| {
        let wrapped = text::wrap_code(text, cells).into_iter();
        wrapped.map(move |line| Line::styled(format!("  {line}"), style))
    };
    let mut lines = vec![Line::styled(format!("! {}", text::fit(mistake, cells)), theme.warn)];
    let Some((first, others)) = settings.split_first() else { return lines };
    if let Some(expected) = first.expected {
        lines.extend(rows(&format!("Write {}=\"{expected}\"", first.key), theme.good));
    }
    let diagnoses = page.node.as_ref().map(|node| cx.run.mistakes(node)).unwrap_or_default();
    let cause = diagnoses.iter().find(|found| found.value(placeholder::key) == Some(first.key));
    let cause = cause.map(|found| found.finding().cause);
    let more = (!others.is_empty())
        .then(|| format!("After this one: {}.", count(others.len(), "more line")));
    let note = cause.into_iter().chain(more).collect::<Vec<_>>().join(" ");
    let note = text::wrap(&note, cells, "", "").into_iter().filter(|line| !line.is_empty());
    lines.extend(note.map(|line| Line::raw(format!("  {line}"))));
    lines
}

/// The sidebar: the problems in full, and how to get help.
pub(super) fn draw_sidebar(page: &ByHand, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let available = writer.width();
    let has_remedies = !page.hides_command(cx);
    // The checklist explains the first wrong setting, and the others wait for their turn.
    let problems = if wrong_settings(page, cx).is_some() { Vec::new() } else { page.problems(cx) };
    let mut paragraph = |text: &str, style: Style| {
        for line in text::wrap(text, available, "", "") {
            writer.line(Line::from(Span::styled(line, style)));
        }
    };
    for finding in problems {
        paragraph(&finding.says, theme.strong);
        let remedy = if has_remedies { finding.remedy.as_str() } else { "" };
        paragraph(&format!("{} {remedy}", finding.cause), Style::new());
        paragraph(" ", Style::new());
    }
    let node = page.node.as_ref().map(ToString::to_string).unwrap_or_default();
    paragraph("Stuck? h gives you a hint, then does the step for you.", Style::new());
    if cx.is_lab() {
        paragraph("The report notes the hints you used. That is fine.", Style::new());
    }
    paragraph(" ", Style::new());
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
        for task in page.tasks(cx) {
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
            let exit_status = if task.holds { "exit 0: yes" } else { "exit 1: no" };
            writer.line(Line::raw(format!("  {exit_status}")));
            // While commands are hidden, hide the probe's script too: it can contain the command
            // that corrects a mistake.
            let script = task.plan.holds.lines().filter(|_| !cx.hides_commands());
            for line in script.flat_map(|line| text::wrap_code(line, available)) {
                writer.line(theme.muted(format!("  | {line}")));
            }
        }
        for finding in page.problems(cx) {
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
                    assert!(lines.len() <= NOTE_LINES, "{step:?}: {lines:?}");
                }
            }
        }
    }
}
