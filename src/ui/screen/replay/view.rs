//! Draws a replay's progress bar and chapter list.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::State;
use crate::{
    base::units,
    runtime::history::chapters::Chapter,
    ui::screen::{
        frame::{Context, StepStatus, mouse::Target},
        kit::{
            Panel, RowWriter, Theme,
            text::{self, cells},
        },
    },
};

/// The symbol and the time before a chapter's title, in cells.
const LEAD_WIDTH: usize = 9;

/// Formats the position as `2:31 of 4:02`.
pub(crate) fn position_label(replay: &State) -> String {
    format!("{} of {}", units::elapsed(replay.position_ms), units::elapsed(replay.length()))
}

/// Draws the current chapter's title, the progress bar and the speed.
pub(crate) fn draw_progress_bar(
    cx: &Context,
    replay: &State,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    let state = if replay.playing_since.is_some() { "playing" } else { "paused" };
    let text = format!(" {} {state} ", text::align_right(&speed_label(replay.speed), 5));

    // The titles share one column, so that the bar keeps its place.
    let titles = replay.chapters.iter().map(|chapter| text::width(&chapter.title));
    let column = titles.max().unwrap_or_default().min(usize::from(area.width) * 2 / 5);
    let available = usize::from(area.width).saturating_sub(text::width(&text) + column + 3);
    let (played, rest) = bar_symbols(replay, available);

    let title = replay.current_chapter().map_or("", |chapter| &chapter.title);
    let mut writer = RowWriter::new(area, buf);
    writer.put(1, Span::styled(text::fit(title, column), theme.accent));
    cx.add_target(writer.next_cells(column + 3, available), Target::Timeline);
    let bar = vec![Span::styled(played, theme.busy), theme.muted(rest), theme.muted(text)];
    writer.put(cells(column + 3), Line::from(bar));
}

/// Formats a speed in percent as `2×` or `0.25×`.
fn speed_label(percent: u32) -> String {
    match (percent / 100, percent % 100) {
        (whole, 0) => format!("{whole}×"),
        (whole, rest) => format!("{whole}.{}×", format!("{rest:02}").trim_end_matches('0')),
    }
}

/// A bar of `width` cells that marks the chapters: the part up to the position, and the rest.
fn bar_symbols(replay: &State, width: usize) -> (String, String) {
    let length = replay.length().max(1);
    let last = width.saturating_sub(1) as u64;
    let cell =
        |ms: u64| usize::try_from(ms.min(length).saturating_mul(last) / length).unwrap_or_default();
    let current = cell(replay.position_ms);
    let chapters: Vec<_> = replay.chapter_starts().map(cell).collect();

    let played = (0..current).map(|index| if chapters.contains(&index) { '┿' } else { '━' });
    let rest = (current + 1..width).map(|index| if chapters.contains(&index) { '┼' } else { '─' });
    (played.chain(['●']).collect(), rest.collect())
}

/// The chapters, scrolled to keep the current one centered.
pub(crate) fn draw_sidebar(
    cx: &Context,
    replay: &State,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    let listed = || replay.chapters.iter().filter(|chapter| !chapter.is_repeat);
    let begun = replay.chapters.iter().take(replay.chapter().unwrap_or_default() + 1);
    let current = begun.filter(|chapter| !chapter.is_repeat).count().saturating_sub(1);
    let inner = Panel::inner(area);
    let width = usize::from(inner.width).saturating_sub(LEAD_WIDTH);
    let height = usize::from(inner.height);

    let mut rows = Vec::new();
    let mut focus = 0;
    let nearby = listed().enumerate().take(current + height).skip(current.saturating_sub(height));
    for (index, chapter) in nearby {
        if index == current {
            focus = rows.len();
        }
        let lines = chapter_lines(chapter, StepStatus::for_index(index, current), theme, width);
        rows.extend(lines.into_iter().map(|line| (chapter.ms, line)));
    }

    let first = focus.saturating_sub(height / 2).min(rows.len().saturating_sub(height));
    let mut column = RowWriter::new(area, buf);
    let mut writer = Panel::new("Chapters").around(theme, &mut column, rows.len());
    for (ms, line) in rows.into_iter().skip(first).take(height) {
        if !replay.following {
            cx.add_target(writer.next_row(), Target::Chapter(ms));
        }
        writer.line(line);
    }
}

/// The chapter's symbol and time, and its title wrapped to `width`.
fn chapter_lines(
    chapter: &Chapter,
    status: StepStatus,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let style = if status == StepStatus::Current { theme.accent } else { theme.plain };
    let mut lines = Vec::new();
    for title in text::wrap(&chapter.title, width, "", "") {
        let mut spans = if lines.is_empty() {
            let time = theme.muted(format!(" {:>5}  ", units::elapsed(chapter.ms)));
            vec![theme.status(status), time]
        } else {
            vec![" ".repeat(LEAD_WIDTH).into()]
        };
        spans.push(Span::styled(title, style));
        lines.push(Line::from(spans));
    }
    lines
}
