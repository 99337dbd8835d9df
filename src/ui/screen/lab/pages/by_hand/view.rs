//! Draws the command to type, the checklist, the problems found, and the shell below.
//!
//! A long checklist covers the top of the shell. Resizing the shell would send a signal to the
//! running command, and make readline redraw its line.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::Style,
    text::{Line, Span},
};

use super::{
    ByHand, advice, checklist, layout::Areas, menu, mode::Mode, progress, quorum, repair, teaching,
    terminal, tutorial,
};
use crate::{
    logic::{
        findings::Finding,
        plan::ChangeKind,
        run_view::node::TaskState,
        script::Step,
        training::{
            checklist::{checklist_item, join_note},
            feedback::Feedback,
            lesson::Block,
        },
    },
    ui::screen::{
        frame::{Context, Page, mouse::Target, prose},
        kit::{
            Command, Panel, Parts, RowWriter, Theme,
            panel::FRAME_ROWS,
            text::{self, cells},
        },
        lab::{LabState, repair_shell},
        run::widgets::{cluster_panel, lesson},
    },
};

/// Shown in place of the shell in a replay.
const NOT_RECORDED: &str = "This shell was not recorded.";
/// The rows that a checklist and its texts can fill before they are shortened for the picture.
const ROWS_ABOVE_PICTURE: usize = 13;

pub(crate) fn draw(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    parts: &Parts,
    buf: &mut Buffer,
) {
    let mut areas = page.areas(cx, lab, body(page, cx, lab, parts));
    if let (Mode::Setup(step), Some(node)) = (page.mode, &page.node) {
        if areas.panels.is_empty() {
            progress::draw_tabs(page, cx, node, theme, parts.breadcrumbs, buf);
        } else {
            progress::draw_panels(page, cx, (node, step), theme, areas.panels, buf);
        }
    }

    let menu_area;
    (areas.shell, menu_area) = menu::split(page, cx, lab, areas.shell);
    if areas.shell.height <= FRAME_ROWS && !areas.is_side_by_side() {
        areas.checklist.height += std::mem::take(&mut areas.shell.height);
    }

    let lines = if page.has_large_shell() {
        Some(next_task(page, cx, lab, theme, Panel::inner(areas.checklist).width.into()))
    } else if let Some(step) = page.step() {
        let limit = if page.shell.terminal.is_scrolled() { 0 } else { u16::MAX };
        // Only the current task and the texts about it can take rows from the shell's half.
        let rows = (areas.checklist.height + areas.shell.height)
            .saturating_sub(buf.area.height / 2 + FRAME_ROWS);
        let mut room = areas.with_checklist_rows(rows.min(limit));
        room.checklist = quorum::split(page, cx, lab, room, ROWS_ABOVE_PICTURE).0;
        let lines = step_lines(page, cx, lab, theme, step, room);
        areas = areas.with_checklist_rows(cells(lines.len()).min(limit));

        let picture;
        (areas.checklist, picture) = quorum::split(page, cx, lab, areas, lines.len());
        if !picture.is_empty() {
            cluster_panel::draw(cx, theme, picture, buf);
        }
        Some(lines)
    } else {
        None
    };

    draw_checklist(page, cx, lab, theme, lines, areas.checklist, buf);
    if areas.shell.height > FRAME_ROWS {
        draw_shell(page, cx, theme, areas, buf);
    }
    if page.has_menu() {
        menu::draw(page, cx, lab, theme, menu_area, buf);
    }
}

/// A setup by hand takes the row of the status line, while that is empty.
fn body(page: &ByHand, cx: &Context, lab: &LabState, parts: &Parts) -> Rect {
    let is_covered = cx.notice.is_some() || cx.dialog_count > 0 || cx.overlay.is_some();
    let has_status = is_covered || page.is_replay() || !page.status_line(cx, lab).is_empty();
    Rect { height: parts.body.height + u16::from(!has_status), ..parts.body }
}

/// Without `lines`, the panel has the steps of an exercise or a repair.
fn draw_checklist(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    lines: Option<Vec<Line<'static>>>,
    area: Rect,
    buf: &mut Buffer,
) {
    let title = match repair_shell::tutorial(lab) {
        _ if area.is_empty() => return,
        Some(exercise) if lines.is_none() => {
            return tutorial::draw(page, exercise, cx, lab, theme, area, buf);
        }
        Some(exercise) => exercise.title.as_str(),
        None => page.step().map_or("Repair", |step| title(cx, step)),
    };

    let panel = Panel::new(title).active(!page.in_shell() && !page.is_setup());
    let mut writer = panel.draw(theme, area, buf);
    match lines {
        Some(lines) => writer.lines(lines),
        None => repair::draw(page, cx, lab, theme, &mut writer),
    }
    let key = if repair_shell::tutorial(lab).is_some() { 'w' } else { 'v' };
    writer.overflow_hint(theme.muted(format!("  … F2, then {key}: more")));
}

fn draw_shell(page: &ByHand, cx: &Context, theme: &Theme, areas: Areas, buf: &mut Buffer) {
    let shell = &page.shell;
    let hint = if shell.terminal.is_scrolled() {
        "earlier output · PgDn or typing returns"
    } else if shell.can_answer_sudo() {
        "F3 types your password"
    } else {
        ""
    };
    let node = page.node.as_ref().map_or_default(ToString::to_string);
    let panel = Panel::new(format!("{}@{node}", page.user(cx)))
        .subtitle(if page.recording.is_some() { "recording" } else { "" })
        .summary(hint)
        .active(page.in_shell())
        .joined(areas.is_joined);
    if !page.in_shell() {
        cx.add_target(areas.shell, Target::Key(Command::Focus));
    }

    let mut writer = if page.is_enlarged {
        RowWriter::new(panel.draw_open(theme, areas.shell, buf), buf)
    } else {
        panel.draw(theme, areas.shell, buf)
    };
    if !shell.has_output && shell.ended.is_none() {
        return writer.paragraph(if page.lacks_recording(cx) { NOT_RECORDED } else { "…" });
    }
    let has_cursor = page.in_shell() && !shell.terminal.is_scrolled();
    let (area, buf) = writer.take(writer.rows_left());
    shell.area.set(Some(area));
    terminal::draw(shell.terminal.screen(), has_cursor, theme, &mut RowWriter::new(area, buf));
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

/// The checklist, followed by a hint, a problem or a note, and by the lesson if there is room.
fn step_lines(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    step: Step,
    areas: Areas,
) -> Vec<Line<'static>> {
    let room = Panel::inner(areas.checklist);
    let (width, height) = (usize::from(room.width), usize::from(room.height));
    let gap = Vec::from_iter(areas.is_side_by_side().then(Line::default));

    let note = if page.is_setup() { Vec::new() } else { step_note(cx, step) };
    let mut advice = advice::lines(page, cx, lab, theme, &note, width);
    if advice.is_empty() {
        advice = quorum::note(page, cx, lab, theme, width, areas.is_side_by_side());
    }
    let gaps = gap.len() * (1 + usize::from(!advice.is_empty()));
    let needed = checklist::lines(page, cx, lab, theme, width, 0).len() + advice.len() + gaps;
    let teaching = teaching::paragraphs(page, cx, lab, theme, width, height.saturating_sub(needed));

    let mut paragraphs: Vec<_> = std::iter::once(advice).chain(teaching).collect();
    paragraphs.retain(|paragraph| !paragraph.is_empty());
    let footer: Vec<_> =
        paragraphs.into_iter().flat_map(|rows| [gap.clone(), rows].concat()).collect();

    // While the menu is open or the user scrolls, there is no room for more than the checklist.
    let is_brief =
        !areas.is_side_by_side() && (page.has_menu() || page.shell.terminal.is_scrolled());
    let footer = if is_brief { Vec::new() } else { footer };
    let mut lines =
        checklist::lines(page, cx, lab, theme, width, height.saturating_sub(footer.len()));
    lines.extend(footer);
    lines
}

/// What stays above an enlarged shell or an editor: the correction, or else the next task.
pub(super) fn next_task(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    match repair_shell::tutorial(lab) {
        Some(exercise) if exercise.is_exam() => {
            vec![theme.muted("F2, then w, shows the task.").into()]
        }
        Some(exercise) => tutorial::advice(exercise, cx, lab, theme, width),
        None if page.step().is_none() => repair::next_task(page, cx, lab, theme, width),
        None => {
            let is_editing = page.shell.terminal.is_full_screen();
            let mut lines = checklist::next_task(page, cx, lab, theme, width);
            if lines.is_empty() || (page.shell.mistake.is_some() && !is_editing) {
                lines.extend(advice::lines(page, cx, lab, theme, &[], width));
            }
            if lines.is_empty() { quorum::note(page, cx, lab, theme, width, false) } else { lines }
        }
    }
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

/// The sidebar: the problems in full, and how to get help.
pub(super) fn draw_sidebar(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    draw_sidebar_problems(page, cx, lab, theme, writer);

    let plain = Style::new();
    if let Some(step) = page.step() {
        if page.is_setup() {
            prose::write(writer, theme, &step_note(cx, step));
            writer.blank();
        }
        let help = "Stuck? After F2, h gives you a hint, then does the step for you.";
        write_wrapped(writer, help, plain);
        if cx.is_lab() {
            write_wrapped(writer, "The report notes the hints you used. That is fine.", plain);
        }
        write_wrapped(writer, " ", plain);
    }

    let node = page.node.as_ref().map_or_default(ToString::to_string);
    write_wrapped(writer, "To work in a terminal of your own:", plain);
    write_wrapped(writer, &format!("quorate shell {node} {}", cx.cluster_arg()), theme.strong);
    write_wrapped(writer, " ", plain);
}

fn draw_sidebar_problems(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    // A repair's checklist has no room for the last command's mistake.
    let is_repair = page.step().is_none();
    let last = if is_repair { page.shell_diagnosis(cx).map(|found| found.finding()) } else { None };
    // The checklist explains the first mistake, and the others wait for their turn.
    let is_explained = checklist::first_mistake(page, cx).is_some();
    let problems = if is_explained { Vec::new() } else { page.problems(cx) };

    let has_remedies = !page.hides_command(cx, lab);
    for finding in last.iter().chain(problems) {
        let remedy = if has_remedies { finding.remedy.as_str() } else { "" };
        write_wrapped(writer, &finding.headline, theme.strong);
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
    let symbol = if task.has_passed { theme.ok() } else { theme.error() };
    let title = Span::styled(format!(" {}", task.plan.title), theme.strong);
    writer.line(Line::from(vec![symbol, title]));

    // Output from before the task was done is out of date.
    if !task.has_passed {
        for message in Feedback(&task.differences).lines() {
            let rows = text::wrap_code(&format!("  returned  {message}"), width);
            writer.lines(rows.into_iter().map(Line::raw));
        }
    }
    writer.line(Line::raw(match checklist_item(&task.plan.id) {
        _ if !task.has_passed => "  exit 1: no".to_owned(),
        Some(item) => format!("  exit 0: yes, {}", item.check),
        None => "  exit 0: yes".to_owned(),
    }));

    // While commands are hidden, hide the probe's script too: it can contain the command that
    // corrects a mistake.
    if !cx.hides_commands() {
        for line in task.plan.probe.lines().flat_map(|line| text::wrap_code(line, width)) {
            writer.line(theme.muted(format!("  | {line}")));
        }
    }
}

fn draw_finding(finding: &Finding, theme: &Theme, width: usize, writer: &mut RowWriter<'_>) {
    writer.line(Line::from(vec![theme.warning(), " ".into(), finding.headline.clone().into()]));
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
