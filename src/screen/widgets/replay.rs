//! Draws a replay's progress bar and chapter list.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::Style,
    text::{Line, Span},
};

use super::{header::cells, row_writer::RowWriter, text, theme::Theme};
use crate::{
    screen::{StepStatus, replay::State},
    units,
};

/// Formats the position as `2:31 of 4:02`.
pub(crate) fn position_label(replay: &State) -> String {
    format!("{} of {}", units::elapsed(replay.position_ms), units::elapsed(replay.length()))
}

/// Draws the progress bar over the bottom border, so that the page keeps its layout.
pub(crate) fn draw_progress_bar(replay: &State, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let speed = match (replay.speed / 100, replay.speed % 100) {
        (whole, 0) => format!("{whole}×"),
        (whole, rest) => format!("{whole}.{}×", format!("{rest:02}").trim_end_matches('0')),
    };
    let state = if replay.playing_since.is_some() { "playing" } else { "paused" };
    let text = format!(" {} {state} ", text::align_right(&speed, 5));
    let available = usize::from(area.width).saturating_sub(text::width(&text) + 4);
    let length = replay.length().max(1);
    let cell = |ms: u64| {
        let last = available.saturating_sub(1) as u64;
        usize::try_from(ms.min(length).saturating_mul(last) / length).unwrap_or_default()
    };
    let current = cell(replay.position_ms);
    let chapters: Vec<_> = replay.chapters.iter().map(|(chapter, _)| cell(chapter.ms)).collect();
    let symbol = |index: usize| match (index == current, index < current, chapters.contains(&index))
    {
        (true, ..) => '●',
        (_, true, true) => '┿',
        (_, true, false) => '━',
        (_, false, true) => '┼',
        (_, false, false) => '─',
    };
    let line: String = (0..available).map(symbol).collect();
    let mut writer = RowWriter::new(area, buf);
    writer.put(3, line);
    writer.put(cells(available + 3), Line::from(vec![Span::styled(text, theme.strong)]));
}

/// The chapters, with the current one selected.
pub(crate) fn draw_chapters(replay: &State, theme: &Theme, mut writer: RowWriter<'_>) {
    let current = replay.chapter();
    writer.blank();
    // Scroll to keep the current chapter centered.
    let available = writer.rows_left().saturating_sub(7).max(1);
    let skip = current.unwrap_or_default().saturating_sub(available / 2);
    let skip = skip.min(replay.chapters.len().saturating_sub(available));
    for (index, (chapter, _)) in replay.chapters.iter().enumerate().skip(skip).take(available) {
        let status =
            current.map_or(StepStatus::Pending, |current| StepStatus::for_index(index, current));
        let style = if status == StepStatus::Current { theme.strong } else { Style::new() };
        let time = text::align_right(&units::elapsed(chapter.ms), 5);
        let title = text::fit(&chapter.title, writer.width().saturating_sub(11));
        let title = Span::styled(title, style);
        writer.line(Line::from(vec![
            "  ".into(),
            theme.status(status),
            format!(" {time}  ").into(),
            title,
        ]));
    }
    writer.blank();
    if replay.following {
        writer.paragraph(" Read-only: the run is in another terminal.");
        return;
    }
    let tip = "Look around: every node, log, command and lesson (w) of this run is here.";
    writer.wrapped(" ", " ", tip, Style::new());
}
