//! A step's lesson: whole, or as many sentences as fit.

use itertools::Itertools;
use ratatui::text::{Line, Span};

use crate::{
    cluster::MemberName,
    logic::{
        script::Step,
        steps::OperationKind,
        training::{
            change_lesson::{change_lesson, tls_move_lesson},
            exercise::{Placeholders, Repair},
            lesson::{Block, FileTable, Lesson, backups, lesson_covering_change, lesson_for},
        },
    },
    ui::screen::{
        frame::{Context, Overlay, prose},
        kit::{RowWriter, Theme},
    },
};

/// Longer lines are hard to read.
const MAX_SUMMARY_WIDTH: usize = 90;

/// The lesson for `step`. Its sections about the course's lab are left out for an operator, who
/// does not follow that lab.
pub(crate) fn of(cx: &Context, step: Step) -> Lesson<'static> {
    let mut lesson = adapt_to_user(cx, lesson_for(step, cx.run.installs_release));
    // These notes are about the files that a lab puts into the home directory.
    if !cx.is_lab() && matches!(step, Step::Certificates | Step::Configure) {
        lesson.by_hand.clear();
    }
    lesson
}

/// The lesson for the run's current work. A member that rejoins, and a restore, go through the same
/// steps as a setup. The setup's lessons would give the wrong reasons there, so both have their
/// own.
pub(crate) fn current(cx: &Context, step: Step) -> Lesson<'static> {
    let lesson = match cx.additions.repair_lesson {
        Some(Repair::Up) => Some(of(cx, Step::Members)),
        Some(Repair::Restore) => Some(backups()),
        None if step == Step::Verify => None,
        None => for_operation(cx, step),
    };
    lesson.map_or_else(|| of(cx, step), |lesson| adapt_to_user(cx, lesson))
}

/// `None` if the step's own lesson applies.
fn for_operation(cx: &Context, step: Step) -> Option<Lesson<'static>> {
    if is_rebuild(cx) {
        return Some(backups());
    }

    let lesson = for_paused_change(cx, step);
    if lesson.is_none() && cx.run.operation_kind() == OperationKind::EnableTls {
        return Some(tls_move_lesson());
    }
    lesson
}

/// The lesson for the change at which the run last paused.
fn for_paused_change(cx: &Context, step: Step) -> Option<Lesson<'static>> {
    if !cx.running() {
        return None;
    }
    let kind = cx.run.guidance.last_pause.as_ref()?.change()?.kind;
    if let Some(lesson) = lesson_covering_change(kind) {
        return Some(lesson);
    }

    // A pause before a whole change is reported as `Step::Members`. That step's lesson is about the
    // member list, so use the lesson for the kind of change instead.
    (step == Step::Members).then(|| change_lesson(kind))
}

pub(crate) fn is_rebuild(cx: &Context) -> bool {
    matches!(cx.run.operation_kind(), OperationKind::Restore | OperationKind::Recover)
}

/// Removes the lesson's course sections outside a lab, and its commands while
/// they are hidden.
pub(crate) fn adapt_to_user(cx: &Context, mut lesson: Lesson<'static>) -> Lesson<'static> {
    if !cx.is_lab() {
        lesson.lab.clear();
        lesson.rationale.clear();
        lesson.question.clear();
    }
    if cx.hides_commands() && cx.run.ended.is_none() {
        lesson.lab.clear();
        lesson.commands.clear();
    }
    lesson
}

/// Draws the lesson for `step`. `all` adds the sections that the guided page already shows.
pub(crate) fn draw(
    cx: &Context,
    step: Option<Step>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    all: bool,
) {
    let all = all || cx.overlay == Some(Overlay::Why);
    sections(cx, &current(cx, step.unwrap_or(Step::Verify)), theme, writer, all);
}

/// Draws a lesson's sections. Without `all`, only its background and exercises.
pub(crate) fn sections(
    cx: &Context,
    lesson: &Lesson<'_>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    all: bool,
) {
    if all {
        if let Some(files) = &lesson.files {
            writer.lines(file_table(files, theme, writer.width()));
            writer.blank();
        }
        draw_section(cx, "", &lesson.purpose, theme, writer);
    }

    draw_section(cx, "", &lesson.background, theme, writer);
    draw_section(cx, "Try it", &lesson.try_it, theme, writer);
    draw_section(cx, "Think about it", &lesson.question, theme, writer);

    if all {
        draw_section(cx, "What quorate runs", &lesson.commands, theme, writer);
        draw_section(cx, "What the original lab handout runs", &lesson.lab, theme, writer);
        draw_section(cx, "Why they differ", &lesson.rationale, theme, writer);
    }
}

/// Fills in the selected node's names and addresses. A section without blocks is left out.
fn draw_section(
    cx: &Context,
    title: &'static str,
    blocks: &[Block<'_>],
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    if !title.is_empty() && !blocks.is_empty() {
        writer.line(Span::styled(title, theme.strong));
    }

    let fill = |text: &str| match cx.selected() {
        Some(node) => fill_in(cx, &node.plan.name, text),
        None => text.to_owned(),
    };
    for block in blocks {
        let width = writer.width();
        writer.lines(match block {
            Block::Text(text) => prose::lines(&Block::Text(&fill(text)), theme, width),
            Block::Code(code) => prose::lines(&Block::Code(&fill(code)), theme, width),
        });
        writer.blank();
    }
}

/// Draws the headline, and as many paragraphs of the step's idea as fit.
pub(crate) fn summary(lesson: &Lesson<'_>, theme: &Theme, writer: &mut RowWriter<'_>) {
    let width = writer.width().min(MAX_SUMMARY_WIDTH);
    writer.line(Span::styled(lesson.headline, theme.strong));

    let mut table = lesson.files.as_ref().map(|files| file_table(files, theme, width));
    for (index, paragraph) in lesson.purpose.iter().enumerate() {
        let room = writer.rows_left().saturating_sub(1);
        let lines = first_sentences(&[*paragraph], theme, width, room);
        let is_whole = lines == prose::lines(paragraph, theme, width);
        if index > 0 && !is_whole {
            return;
        }

        writer.blank();
        writer.lines(lines);
        if let Some(table) = table.take().filter(|table| table.len() <= writer.rows_left()) {
            writer.lines(table);
        }
    }
}

fn file_table(files: &FileTable<'_>, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let mut lines = prose::lines(&Block::Text(files.caption), theme, width);
    lines.push(Line::default());

    let column = files.rows.iter().map(|(name, _)| name.len()).max().unwrap_or_default();
    for (name, purpose) in &files.rows {
        let name = Span::styled(format!("  {name:column$}   "), theme.busy);
        lines.push(Line::from(vec![name, (*purpose).to_owned().into()]));
    }
    lines
}

/// Wraps as many whole sentences of the first paragraph as fit in `max_rows` lines.
pub(crate) fn first_sentences(
    blocks: &[Block<'_>],
    theme: &Theme,
    cells: usize,
    max_rows: usize,
) -> Vec<Line<'static>> {
    let Some(Block::Text(text)) = blocks.first() else { return Vec::new() };
    let text = text.split_whitespace().join(" ");
    let ends = text.match_indices(". ").map(|(index, _)| index + 1).chain([text.len()]);
    let wrap = |end| Some(prose::lines(&Block::Text(text.get(..end)?), theme, cells));
    ends.filter_map(wrap).take_while(|lines| lines.len() <= max_rows).last().unwrap_or_default()
}

/// Fills in the names and addresses for a shell on `node`.
pub(crate) fn fill_in(cx: &Context, node: &MemberName, text: &str) -> String {
    let members: Vec<_> =
        cx.run.nodes.iter().map(|member| (&member.plan.name, member.plan.address)).collect();
    // A log may lack the token.
    let token = cx.run.started.as_ref().and_then(|started| started.token.as_ref());
    let text = text.replace("{token}", &token.map_or_else(|| "…".to_owned(), ToString::to_string));
    Placeholders::new(node, &members, cx.version()).fill(&text)
}
