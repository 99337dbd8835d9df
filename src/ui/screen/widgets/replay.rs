//! Draws a replay's progress bar and chapter list.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{header::cells, panel::Panel, row_writer::RowWriter, text, theme::Theme};
use crate::{
    base::units,
    ui::screen::{Context, StepStatus, input::mouse::Target, replay::State},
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
    let speed = match (replay.speed / 100, replay.speed % 100) {
        (whole, 0) => format!("{whole}×"),
        (whole, rest) => format!("{whole}.{}×", format!("{rest:02}").trim_end_matches('0')),
    };
    let state = if replay.playing_since.is_some() { "playing" } else { "paused" };
    let text = format!(" {} {state} ", text::align_right(&speed, 5));
    // The titles share one column, so that the bar keeps its place.
    let titles = replay.chapters.iter().map(|chapter| text::width(&chapter.title));
    let column = titles.max().unwrap_or_default().min(usize::from(area.width) * 2 / 5);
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
    cx.add_target(writer.next_cells(column + 3, available), Target::Timeline);
    let bar = vec![Span::styled(played, theme.busy), theme.muted(rest), theme.muted(text)];
    writer.put(cells(column + 3), Line::from(bar));
}

/// The chapters, scrolled to keep the current one centered.
pub(crate) fn draw_sidebar(
    cx: &Context,
    replay: &State,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    let current = replay.chapter().unwrap_or_default();
    let inner = Panel::inner(area);
    let (width, height) =
        (usize::from(inner.width).saturating_sub(LEAD_WIDTH), usize::from(inner.height));
    let mut rows = Vec::new();
    let mut focus = 0;
    let nearby = replay
        .chapters
        .iter()
        .enumerate()
        .take(current + height)
        .skip(current.saturating_sub(height));
    for (index, chapter) in nearby {
        if index == current {
            focus = rows.len();
        }
        let style = if index == current { theme.accent } else { theme.plain };
        let time = theme.muted(format!(" {:>5}  ", units::elapsed(chapter.ms)));
        let mut lead = Some(vec![theme.status(StepStatus::for_index(index, current)), time]);
        for title in text::wrap(&chapter.title, width, "", "") {
            let mut spans = lead.take().unwrap_or_else(|| vec![" ".repeat(LEAD_WIDTH).into()]);
            spans.push(Span::styled(title, style));
            rows.push((chapter.ms, spans));
        }
    }
    let first = focus.saturating_sub(height / 2).min(rows.len().saturating_sub(height));
    let mut column = RowWriter::new(area, buf);
    let mut writer = Panel::new("Chapters").around(theme, &mut column, rows.len());
    for (ms, spans) in rows.into_iter().skip(first).take(height) {
        if !replay.following {
            cx.add_target(writer.next_row(), Target::Chapter(ms));
        }
        writer.line(spans);
    }
}
