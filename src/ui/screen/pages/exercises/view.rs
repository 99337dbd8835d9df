//! Draws the list of exercises, and the selected one below it.

use ratatui::text::{Line, Span};

use super::{Entry, Exercises, entries, next};
use crate::{
    base::units::TimeStyle,
    logic::training::{exercise::Exercise, lesson::Block},
    runtime::history::exercises::ExerciseRecord,
    ui::screen::{
        Context,
        widgets::{
            member_table,
            panel::{FRAME_COLUMNS, FRAME_ROWS, Panel},
            picture, prose,
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
};

/// The rows for the text about the selected exercise at 80×24.
const TEXT_ROWS: usize = 3;
/// The size from which each entry has its summary below it, in columns and rows per entry.
const ROOM_FOR_SUMMARIES: (usize, usize) = (116, 3);

pub(super) fn draw(page: &Exercises, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let selected = page.selected(cx);
    let room = writer.rows_left().saturating_sub(usize::from(FRAME_ROWS) + TEXT_ROWS + 1);
    let has_summaries =
        writer.width() >= ROOM_FOR_SUMMARIES.0 && room >= entries(cx).len() * ROOM_FOR_SUMMARIES.1;
    let (rows, pointer) = rows(selected, has_summaries, cx, theme);
    let panel = Panel::new("Exercises").active(true);
    let mut list = panel.around(theme, &mut writer, rows.len().min(room));
    let visible = list.visible(rows.len(), pointer, 0);
    list.lines(rows.into_iter().take(visible.end).skip(visible.start));

    let table_rows = usize::from(member_table::live::height(cx));
    let has_table = writer.rows_left() > table_rows + TEXT_ROWS + 1;
    let below = if has_table { table_rows } else { 0 };
    let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
    let mut edge = Line::default();
    if !has_table {
        edge.extend(picture::dots(&cx.cluster(), theme));
        edge.push_span("· ");
    }
    edge.push_span(progress(cx, theme));
    let panel = Panel::new(title(selected)).summary(edge).joined(true).active(true);
    let mut details = panel.fill(theme, &mut writer, below);
    details.lines(describe(selected, cx, theme, width));
    let steps = steps(selected, theme);
    if details.rows_left() > steps.len() {
        details.blank();
        details.lines(steps);
    }
    let (area, buf) = writer.take(below);
    member_table::live::draw(cx, theme, None, area, buf);
}

fn title(entry: Entry) -> &'static str {
    entry.exercise().map_or("Surprise me", Exercise::public_title)
}

fn summary(entry: Entry) -> &'static str {
    let surprise = "One of these faults, on any member. You are not told which.";
    entry.exercise().map_or(surprise, |exercise| &exercise.summary)
}

/// The rows with their headings, and the index of the selected one.
fn rows(
    selected: Entry,
    has_summaries: bool,
    cx: &Context,
    theme: &Theme,
) -> (Vec<Line<'static>>, usize) {
    let entries = entries(cx);
    let column = entries.iter().map(|entry| text::width(title(*entry))).max().unwrap_or_default();
    let (mut rows, mut pointer) = (Vec::new(), 0);
    for group in entries.chunk_by(|a, b| a.is_fault() == b.is_fault()) {
        let heading = if group.iter().any(|entry| entry.is_fault()) {
            "FIND THE FAULT"
        } else {
            "USE THE CLUSTER"
        };
        rows.push(theme.muted(heading).into());
        for entry in group {
            if *entry == selected {
                pointer = rows.len();
            }
            let (arrow, style) = theme.pointer(*entry == selected);
            let (symbol, note) = state(*entry, cx, theme);
            let title = format!(" {}  ", text::pad_to_width(title(*entry), column));
            rows.push(Line::from(vec![arrow, symbol, Span::styled(title, style), note]));
            rows.extend(
                has_summaries.then(|| theme.muted(format!("    {}", summary(*entry))).into()),
            );
        }
    }
    (rows, pointer)
}

/// The symbol before an entry, and the note after it.
fn state(entry: Entry, cx: &Context, theme: &Theme) -> (Span<'static>, Span<'static>) {
    match (entry.attempt(cx), entry.result(cx)) {
        (Some(attempt), _) if attempt.record.id.is_tutorial => {
            let (passed, total) = (attempt.record.steps_passed, attempt.exercise.steps.len());
            (theme.running(), Span::styled(format!("{passed} of {total} steps done"), theme.busy))
        }
        (Some(_), _) => (theme.running(), Span::styled("not repaired yet", theme.busy)),
        (None, Some(record)) => (theme.ok(), theme.muted(describe_result(record, cx))),
        (None, None) if entry == next(cx) => (theme.muted("·"), Span::styled("next", theme.busy)),
        (None, None) => (theme.muted("·"), Span::default()),
    }
}

/// Such as `26 Dec · by hand · 2 hints`.
fn describe_result(record: &ExerciseRecord, cx: &Context) -> String {
    let Some((ending, time)) = record.end else { return String::new() };
    let day = cx.local_time(time, TimeStyle::Day);
    let by = if record.id.is_tutorial { String::new() } else { format!(" · {}", ending.label()) };
    format!("{day}{by} · {}", record.help_summary().as_deref().unwrap_or("no help"))
}

fn progress(cx: &Context, theme: &Theme) -> Span<'static> {
    let entries = entries(cx);
    let total = entries.iter().filter_map(|entry| entry.exercise()).count();
    let done = entries.iter().filter_map(|entry| entry.result(cx)).count();
    Span::styled(format!("{done} of {total} done"), theme.plain)
}

/// What to expect, or once the exercise is done, what it has shown.
fn describe(entry: Entry, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let done =
        entry.exercise().filter(|_| entry.result(cx).is_some() && cx.live.exercise.is_none());
    let text = done.map_or(summary(entry), |exercise| &exercise.conclusion);
    prose::lines(&Block::Text(text), theme, width)
}

/// The steps of a tutorial. Those of a fault would give it away.
fn steps(entry: Entry, theme: &Theme) -> Vec<Line<'static>> {
    let tutorial = entry.exercise().filter(|exercise| !exercise.is_fault());
    let steps = tutorial.into_iter().flat_map(|tutorial| &tutorial.steps).zip(1..);
    steps
        .map(|(step, number)| {
            Line::from(vec![theme.muted(format!("{number}  ")), step.goal.as_str().into()])
        })
        .collect()
}
