//! Draws a replay's progress bar and chapter list.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{
    header::cells, help, layout::split_top, panel::Panel, row_writer::RowWriter, text, theme::Theme,
};
use crate::{
    base::units,
    ui::screen::{StepStatus, replay::State},
};

/// The note below the chapters, in the narrowest sidebar.
const NOTE_ROWS: usize = 3;
const MIN_GLOSSARY_ROWS: u16 = 9;

/// Formats the position as `2:31 of 4:02`.
pub(crate) fn position_label(replay: &State) -> String {
    format!("{} of {}", units::elapsed(replay.position_ms), units::elapsed(replay.length()))
}

/// Draws the current chapter's title, the progress bar and the speed.
pub(crate) fn draw_progress_bar(replay: &State, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let speed = match (replay.speed / 100, replay.speed % 100) {
        (whole, 0) => format!("{whole}×"),
        (whole, rest) => format!("{whole}.{}×", format!("{rest:02}").trim_end_matches('0')),
    };
    let state = if replay.playing_since.is_some() { "playing" } else { "paused" };
    let text = format!(" {} {state} ", text::align_right(&speed, 5));
    // The titles share one column, so that the bar keeps its place.
    let titles = replay.chapters.iter().map(|chapter| text::width(&chapter.title));
    let column = titles.max().unwrap_or_default().min(usize::from(area.width) / 3);
    let available = usize::from(area.width).saturating_sub(text::width(&text) + column + 3);
    let length = replay.length().max(1);
    let cell = |ms: u64| {
        let last = available.saturating_sub(1) as u64;
        usize::try_from(ms.min(length).saturating_mul(last) / length).unwrap_or_default()
    };
    let current = cell(replay.position_ms);
    let chapters: Vec<_> = replay.chapters.iter().map(|chapter| cell(chapter.ms)).collect();
    let symbol = |index: usize| match (index == current, index < current, chapters.contains(&index))
    {
        (true, ..) => '●',
        (_, true, true) => '┿',
        (_, true, false) => '━',
        (_, false, true) => '┼',
        (_, false, false) => '─',
    };
    let [played, rest]: [String; 2] =
        [0..current + 1, current + 1..available].map(|cells| cells.map(symbol).collect());
    let title = replay.current_chapter().map_or("", |chapter| &chapter.title);
    let mut writer = RowWriter::new(area, buf);
    writer.put(1, Span::styled(text::fit(title, column), theme.accent));
    let bar = vec![Span::styled(played, theme.busy), theme.muted(rest), theme.muted(text)];
    writer.put(cells(column + 3), Line::from(bar));
}

/// The chapters, and the glossary in the rows that they do not need.
pub(crate) fn draw_sidebar(replay: &State, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let rows = cells(replay.chapters.len() + NOTE_ROWS + 3);
    let is_alone = area.height < rows.saturating_add(MIN_GLOSSARY_ROWS);
    let (chapters, glossary) = split_top(area, if is_alone { area.height } else { rows });
    draw_chapters(replay, theme, Panel::new("Chapters").draw(theme, chapters, buf));
    help::draw_glossary(theme, &mut RowWriter::new(glossary, buf));
}

/// The chapters, with the current one selected.
fn draw_chapters(replay: &State, theme: &Theme, mut writer: RowWriter<'_>) {
    let current = replay.chapter();
    // Scroll to keep the current chapter centered.
    let available = writer.rows_left().saturating_sub(NOTE_ROWS + 1).max(1);
    let skip = current.unwrap_or_default().saturating_sub(available / 2);
    let skip = skip.min(replay.chapters.len().saturating_sub(available));
    for (index, chapter) in replay.chapters.iter().enumerate().skip(skip).take(available) {
        let status =
            current.map_or(StepStatus::Pending, |current| StepStatus::for_index(index, current));
        let style = if status == StepStatus::Current { theme.accent } else { theme.plain };
        let time = text::align_right(&units::elapsed(chapter.ms), 5);
        let title = text::fit(&chapter.title, writer.width().saturating_sub(9));
        let title = Span::styled(title, style);
        writer.line(Line::from(vec![
            theme.status(status),
            theme.muted(format!(" {time}  ")),
            title,
        ]));
    }
    writer.blank();
    if replay.following {
        writer.paragraph("Read-only: the run is in another terminal.");
        return;
    }
    let tip = "Look around: every node, log, command and lesson (w) of this run is here.";
    writer.wrapped("", "", tip, theme.dim);
}
