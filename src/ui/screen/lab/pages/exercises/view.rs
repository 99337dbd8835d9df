//! Draws the course's list, and the selected entry below it.

use ratatui::text::{Line, Span};

use super::{
    Exercises,
    entry::{Entry, Section, entries, next},
    missing_predictions,
};
use crate::{
    base::units::TimeStyle,
    logic::{run_view::credits::Credit, script::Step, training::lesson::Block},
    runtime::history::exercises::ExerciseRecord,
    ui::screen::{
        frame::{Context, mouse::Target, prose},
        kit::{
            Panel, RowWriter, Theme,
            panel::{FRAME_COLUMNS, FRAME_ROWS},
            text,
        },
        lab::{LabState, exercise::exam},
        run::widgets::{member_table, picture},
    },
};

/// The rows for the text about the selected entry at 80×24.
const TEXT_ROWS: usize = 3;
/// The height of the shortest list, with the frames of both panels.
const MIN_LIST_ROWS: usize = 5;
/// How many rows of the list stay in view below the pointer.
const ROWS_AHEAD: usize = 4;

pub(super) fn draw(
    page: &Exercises,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let selected = page.selected(cx, lab);
    let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
    let description = describe(page, cx, lab, theme, width);
    let steps = if selected == Entry::Report {
        questions(cx, theme, width)
    } else {
        steps(selected, lab, theme)
    };

    // After an exam is handed in, the results of its checks matter more than the list.
    let grade = selected.attempt(lab).and_then(|attempt| attempt.grade.as_ref());
    let text_rows = if grade.is_some() {
        (description.len() + 1 + steps.len()).min(writer.rows_left().saturating_sub(MIN_LIST_ROWS))
    } else {
        description.len().max(TEXT_ROWS).min(writer.rows_left() / 2)
    };
    let room = writer.rows_left().saturating_sub(usize::from(FRAME_ROWS) + text_rows + 1);
    draw_list(selected, cx, lab, theme, room, &mut writer);

    let table_rows = usize::from(member_table::height(cx));
    let has_cluster = !lab.is_set_aside_for_exam();
    let has_table = has_cluster && writer.rows_left() > table_rows + text_rows + 1;
    let below = if has_table { table_rows } else { 0 };

    let summary = details_summary(cx, lab, theme, has_cluster && !has_table);
    let panel = Panel::new(title(selected)).summary(summary).joined(true).active(true);
    let mut details = panel.fill(theme, &mut writer, below);
    details.lines(description);
    if details.rows_left() > steps.len() {
        details.blank();
        details.lines(steps);
    } else if let Some(grade) = grade {
        // The check that has failed stays in view.
        let room = details.rows_left();
        let hidden = (grade.passed + 1).saturating_sub(room);
        details.lines(steps.into_iter().skip(hidden).take(room));
    }

    let (area, buf) = writer.take(below);
    member_table::draw(cx, None, theme, None, area, buf);
}

/// Draws the list in at most `max_rows`, scrolled to the selected entry.
fn draw_list(
    selected: Entry,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    max_rows: usize,
    writer: &mut RowWriter<'_>,
) {
    let (mut rows, pointer) = rows(selected, cx, lab, theme);
    let height = rows.len().min(max_rows);
    let end = (pointer + ROWS_AHEAD.min(max_rows / 2) + 1).clamp(height, rows.len());

    // The last visible row gives way to the count of the entries below.
    let bottom = end.saturating_sub(1);
    let hidden = rows.iter().skip(bottom).filter(|(entry, _)| entry.is_some()).count();
    let has_more = end < rows.len() && pointer + 1 < end;
    if has_more && let Some(row) = rows.get_mut(bottom) {
        *row = (None, theme.muted(format!("  ↓ {hidden} more")).into());
    }

    let panel = Panel::new("Exercises").subtitle(&cx.inputs.course.syllabus.title).active(true);
    let mut list = panel.around(theme, writer, height);
    for (entry, line) in rows.into_iter().take(end).skip(end - height) {
        if let Some(index) = entry {
            cx.add_target(list.next_row(), Target::Entry(index));
        }
        list.line(line);
    }
}

/// The text on the frame of the details: the progress, after a dot for each member if `has_dots`.
fn details_summary(cx: &Context, lab: &LabState, theme: &Theme, has_dots: bool) -> Line<'static> {
    let mut summary = Line::default();
    if has_dots {
        summary.extend(picture::dots(&cx.cluster(), theme));
        summary.push_span("· ");
    }
    summary.push_span(progress(cx, lab, theme));
    summary
}

fn title(entry: Entry) -> &'static str {
    match entry {
        Entry::Setup(step) => step.title(),
        Entry::Predictions => "Predictions",
        Entry::Drill => "Stop the leader in a drill",
        Entry::Exercise(exercise) => exercise.public_title(),
        Entry::Surprise => "Surprise me",
        Entry::Report => "Report",
    }
}

/// A line, with the index of its entry unless it is a heading.
type Row = (Option<usize>, Line<'static>);

/// The rows with their headings, and the index of the selected one.
fn rows(selected: Entry, cx: &Context, lab: &LabState, theme: &Theme) -> (Vec<Row>, usize) {
    let entries = entries(cx, lab);
    let next = next(cx, lab);
    let column = entries.iter().map(|entry| text::width(title(*entry))).max().unwrap_or_default();

    let mut rows = Vec::new();
    let mut pointer = 0;
    let mut section = None;
    for (index, entry) in entries.into_iter().enumerate() {
        if section.replace(entry.section()) != Some(entry.section()) {
            rows.push((None, theme.muted(heading(entry.section())).into()));
        }
        if entry == selected {
            pointer = rows.len();
        }

        let (arrow, style) = theme.pointer(entry == selected);
        let (symbol, note) = state(entry, entry == next, cx, lab, theme);
        let title = format!(" {}  ", text::pad_to_width(title(entry), column));
        rows.push((Some(index), Line::from(vec![arrow, symbol, Span::styled(title, style), note])));
    }
    (rows, pointer)
}

fn heading(section: Section) -> &'static str {
    match section {
        Section::Setup => "SET IT UP",
        Section::Tutorials => "USE THE CLUSTER",
        Section::Faults => "FIND THE FAULT",
        Section::Finish => "SHOW WHAT YOU KNOW",
    }
}

/// The symbol before an entry, and the note after it.
fn state(
    entry: Entry,
    is_next: bool,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
) -> (Span<'static>, Span<'static>) {
    if let Some(attempt) = entry.attempt(lab) {
        let passed = attempt.record.steps_passed;
        let total = attempt.exercise.steps.len();
        let note = match entry.section() {
            Section::Faults => "not repaired yet".to_owned(),
            Section::Finish => "in progress".to_owned(),
            Section::Setup | Section::Tutorials => format!("{passed} of {total} steps done"),
        };
        return (theme.running(), Span::styled(note, theme.busy));
    }

    let result = result_note(entry, cx, lab);
    if entry.is_done(cx, lab) {
        return (theme.ok(), theme.muted(result.unwrap_or_default()));
    }

    let mut notes = Vec::new();
    match result {
        Some(result) => notes.push(result),
        None if is_next => notes.push("next".to_owned()),
        None => {}
    }
    if entry.is_required(cx) {
        notes.push(requirement_note(entry, cx));
    } else if is_next && entry != Entry::Report {
        notes.push("optional".to_owned());
    }
    if entry.needs_disposable(cx) {
        notes.push("not on these machines".to_owned());
    }

    let style = if is_next { theme.busy } else { theme.plain };
    (theme.muted("·"), Span::styled(notes.join(" · "), style))
}

/// What the student has done for an entry so far.
fn result_note(entry: Entry, cx: &Context, lab: &LabState) -> Option<String> {
    match entry {
        Entry::Setup(step) => step_credit(step, cx).map(|credit| credit.label().to_owned()),
        Entry::Predictions => Some(format!("{} answered", cx.lab_work().predictions.len())),
        Entry::Report => lab.report.as_ref().map(|_| "saved".to_owned()),
        _ => entry.result(lab).map(|record| describe_result(record, entry, cx)),
    }
}

/// Who has done a step of the setup. One node is enough to make it the student's.
fn step_credit(step: Step, cx: &Context) -> Option<Credit> {
    let work = cx.lab_work();
    if work.has_step(step) {
        return Some(Credit::User);
    }
    let credits = cx.run.nodes.iter().filter_map(|node| work.credit(&node.plan.name, step));
    credits.min_by_key(|credit| *credit == Credit::InPlace)
}

fn requirement_note(entry: Entry, cx: &Context) -> String {
    match entry {
        Entry::Setup(_) => "required by hand".to_owned(),
        Entry::Predictions => {
            format!("{} required", cx.inputs.course.syllabus.required.predictions)
        }
        Entry::Report => "answers required".to_owned(),
        _ => "required".to_owned(),
    }
}

/// Such as `26 Dec · by hand · 2 hints`.
fn describe_result(record: &ExerciseRecord, entry: Entry, cx: &Context) -> String {
    let Some((ending, time)) = record.end else { return String::new() };
    let day = cx.local_time(time, TimeStyle::Day);
    if entry.section() == Section::Finish {
        return format!("{day} · {}", record.describe_attempts().as_deref().unwrap_or("passed"));
    }
    let by = if record.id.is_tutorial { String::new() } else { format!(" · {}", ending.label()) };
    format!("{day}{by} · {}", record.help_summary().as_deref().unwrap_or("no help"))
}

fn progress(cx: &Context, lab: &LabState, theme: &Theme) -> Span<'static> {
    let mut entries = entries(cx, lab);
    // These never get a tick.
    entries.retain(|entry| {
        !matches!(entry, Entry::Surprise | Entry::Report) && !entry.needs_disposable(cx)
    });
    let done = entries.iter().filter(|entry| entry.is_done(cx, lab)).count();
    Span::styled(format!("{done} of {} done", entries.len()), theme.plain)
}

/// The text about the selected entry: its summary, or its conclusion once it is done. For an exam that has
/// not passed, the reason.
fn describe(
    page: &Exercises,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let entry = page.selected(cx, lab);
    if entry.attempt(lab).is_some()
        && let Some(rejection_reason) = exam::rejection_reason(lab)
    {
        let rows = text::wrap(&rejection_reason, width, "", "").into_iter();
        return rows.map(|row| Line::styled(row, theme.warn)).collect();
    }

    let text = match entry {
        Entry::Setup(_) => {
            "One step of the setup. It counts once you have done it by hand on one node. The report \
             shows who did it on each node."
        }
        Entry::Predictions if page.reason.is_some() || !entry.is_done(cx, lab) => {
            let open = missing_predictions::describe(cx);
            let paragraphs = page.reason.into_iter().chain(open.iter().map(String::as_str));
            return paragraphs
                .flat_map(|text| prose::lines(&Block::Text(text), theme, width))
                .collect();
        }
        Entry::Predictions => {
            "Before each step of a guided setup, and each stop in the drill, you can predict what \
             will happen. Wrong answers count, too."
        }
        Entry::Drill => {
            "The leader is the member that puts all writes in order. Stop it while a client \
             writes, and watch the others elect a new one."
        }
        Entry::Exercise(exercise) if entry.is_done(cx, lab) && lab.exercise.is_none() => {
            &exercise.conclusion
        }
        Entry::Exercise(_) if entry.needs_disposable(cx) => {
            "This exercise can take members down, or destroy their data, so it is not required \
             here. If your teacher agrees, add `disposable = true` as the first line of \
             cluster.toml, and open the cluster again. Your progress stays."
        }
        Entry::Exercise(exercise) => &exercise.summary,
        Entry::Surprise => "One of these faults, on any member. You are not told which.",
        Entry::Report => return describe_report(cx, lab, width),
    };
    prose::lines(&Block::Text(text), theme, width)
}

fn describe_report(cx: &Context, lab: &LabState, width: usize) -> Vec<Line<'static>> {
    let saved = lab.report.as_ref().map(|path| format!("Saved: {}", cx.path(path)));
    let intro = saved.as_deref().unwrap_or("Save a record of your work, as a Markdown file.");
    let mut rows = text::wrap_code(intro, width);
    if !cx.inputs.course.syllabus.questions.is_empty() {
        let questions = if cx.inputs.course.syllabus.required.questions {
            "The file has questions for you. Answer them in an editor, and then hand it in. Press w to read them now."
        } else {
            "The file ends with optional questions. Press w to read them now."
        };
        rows.extend(text::wrap(questions, width, "", ""));
    }
    rows.into_iter().map(Line::from).collect()
}

/// The questions that the report of a setup has.
pub(super) fn questions(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let questions =
        cx.inputs.course.syllabus.questions.iter().filter(|question| question.step != Step::Reset);
    let numbered =
        (1..).zip(questions).map(|(number, question)| format!("{number}. {}", question.text));
    numbered.flat_map(|text| prose::lines(&Block::Text(&text), theme, width)).collect()
}

/// The steps of a tutorial, or the checks of an exam. A fault lists none, because they would reveal
/// its cause.
fn steps(entry: Entry, lab: &LabState, theme: &Theme) -> Vec<Line<'static>> {
    let Some(exercise) = entry.exercise().filter(|exercise| !exercise.is_fault()) else {
        return Vec::new();
    };
    let is_in_progress = entry.attempt(lab).is_some();

    let mut lines = Vec::new();
    for (index, step) in exercise.steps.iter().enumerate() {
        let lead = match exam::has_met(lab, index) {
            Some(true) if is_in_progress => Span::styled(" ✓  ", theme.good),
            Some(false) if is_in_progress => Span::styled(" ✗  ", theme.bad),
            _ => theme.muted(format!("{:>2}  ", index + 1)),
        };
        lines.push(Line::from(vec![lead, step.goal.as_str().into()]));
    }
    lines
}
