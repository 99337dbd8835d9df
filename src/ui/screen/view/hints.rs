//! Draws the last two rows: the status line and the key hints.

use std::ops::Range;

use ratatui::{
    buffer::Buffer,
    layout::Margin,
    text::{Line, Span},
};

use crate::ui::screen::{
    KeyHint, Model,
    frame::{Source, mouse::Target},
    key_hints,
    kit::{
        Command, Parts, RowWriter, Theme,
        text::{self, cells},
    },
    status_line,
};

/// The space between two hints, in cells.
const GAP: usize = 3;
const MAX_STATUS_ROWS: usize = 4;

/// The status line, wrapped for a window of this width. It can be an error, which must not be cut.
pub(crate) fn status_rows(model: &Model, width: u16) -> Vec<String> {
    let width = usize::from(width).saturating_sub(2);
    let mut rows = text::wrap(&status_line(model), width, "", "");
    // An export draws its caption over the last two rows.
    text::truncate_lines(
        &mut rows,
        if model.source == Source::Export { 1 } else { MAX_STATUS_ROWS },
        width,
    );
    rows
}

pub(crate) fn draw(
    model: &Model,
    theme: &Theme,
    status: Vec<String>,
    parts: &Parts,
    buf: &mut Buffer,
) {
    let chapter = model.replay.as_ref().and_then(|replay| replay.current_chapter());
    let is_caption =
        model.overlay.is_none() && chapter.is_some_and(|shown| shown.caption.is_some());
    // Not yellow, because a notice can be good news.
    let style = if model.notice.is_some() || is_caption { theme.strong } else { theme.dim };
    let rows = status.into_iter().map(|row| Span::styled(row, style));
    RowWriter::new(parts.status_line.inner(Margin::new(1, 0)), buf).lines(rows);

    if theme.has_keys {
        let width = usize::from(parts.status_line.width);
        draw_key_hints(model, theme, width, &mut RowWriter::new(parts.hints, buf));
    }
}

fn draw_key_hints(model: &Model, theme: &Theme, width: usize, writer: &mut RowWriter<'_>) {
    let mut hints = key_hints(model);
    hints.retain(|hint| !hint.label.is_empty());

    let right_aligned: &[Command] =
        if hints.iter().any(|hint| hint.commands == [Command::Interrupt]) {
            &[Command::Interrupt]
        } else {
            &[Command::Back, Command::Help, Command::Quit]
        };
    let left: Vec<_> = hints
        .iter()
        .filter(|hint| !hint.commands.iter().any(|command| right_aligned.contains(command)))
        .collect();
    let right: Vec<_> = right_aligned
        .iter()
        .filter_map(|command| hints.iter().find(|hint| hint.commands.contains(command)))
        .collect();

    let right_width: usize = right.iter().map(|hint| hint_line(hint, theme).width() + GAP).sum();
    let right_column = (width + GAP).saturating_sub(right_width + 1);
    put_hints(model, theme, &left, 1..right_column, writer);
    put_hints(model, theme, &right, right_column..usize::MAX, writer);
}

/// Writes as many of `hints` as fit into `columns`. The others are still listed in the help.
fn put_hints(
    model: &Model,
    theme: &Theme,
    hints: &[&KeyHint],
    columns: Range<usize>,
    writer: &mut RowWriter<'_>,
) {
    let mut column = columns.start;
    for hint in hints {
        let line = hint_line(hint, theme);
        let next = column + line.width() + GAP;
        if next > columns.end {
            break;
        }

        if let Some(command) = hint.single_command() {
            model.add_target(writer.next_cells(column, line.width()), Target::Key(command));
        }
        writer.put(cells(column), line);
        column = next;
    }
}

fn hint_line(hint: &KeyHint, theme: &Theme) -> Line<'static> {
    Line::from(vec![
        Span::styled(hint.keys(), theme.accent),
        theme.muted(format!(" {}", hint.label)),
    ])
}
