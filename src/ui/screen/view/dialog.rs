//! Draws a modal dialog over the page.

use ratatui::{
    buffer::Buffer,
    layout::{Position, Rect},
    text::{Line, Span},
    widgets::{Clear, Widget},
};

use crate::ui::screen::{
    Model,
    frame::{Choice, DialogView, dialog::MAX_WIDTH, mouse::Target},
    kit::{
        Field, Panel, RowWriter, Theme, field,
        text::{self, cells},
    },
    model::dialogs::OpenDialog,
};

/// Draws the dialog; returns the cursor's position if the user is typing.
pub(crate) fn draw(
    model: &Model,
    (open, view): &(&OpenDialog, DialogView),
    theme: &Theme,
    body: Rect,
    buf: &mut Buffer,
) -> Option<Position> {
    let width = MAX_WIDTH.min(body.width);
    let available = usize::from(width.saturating_sub(4));
    let lines: Vec<_> = view
        .paragraphs
        .iter()
        .flat_map(|paragraph| text::wrap(paragraph, available, "", ""))
        .collect();

    let answers = view.choices().len().max(1);
    let height = cells(lines.len() + answers + 3).min(body.height);
    let area = Rect {
        x: body.x + (body.width - width) / 2,
        y: body.y + (body.height - height) / 2,
        width,
        height,
    };

    Clear.render(area, buf);
    let inner = Panel::inner(area);
    let mut writer = Panel::new(view.title).active(true).draw(theme, area, buf);
    let (text_area, buf) = writer.take(writer.rows_left().saturating_sub(answers));
    RowWriter::new(text_area, buf).lines(lines);

    if view.takes_text() {
        return Some(draw_input(&open.input, inner, &mut writer));
    }
    draw_choices(model, view.choices(), open.selected, theme, &mut writer);
    None
}

fn draw_choices(
    model: &Model,
    choices: &[Choice],
    selected: usize,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let visible = writer.visible(choices.len(), selected, 0);
    for (index, choice) in choices.iter().enumerate().take(visible.end).skip(visible.start) {
        model.add_target(writer.next_row(), Target::Entry(index));
        let (pointer, style) = theme.pointer(index == selected);
        writer.line(Line::from(vec![pointer, Span::styled(choice.label.clone(), style)]));
    }
}

/// Writes the line being typed; returns the cursor's position.
fn draw_input(input: &Field, inner: Rect, writer: &mut RowWriter<'_>) -> Position {
    let available = usize::from(inner.width).saturating_sub(2);
    let [before, under, after] =
        field::view::split_at_cursor(&input.display(), input.cursor(), available);
    let column = cells(2 + text::width(&before));
    writer.line(format!("> {before}{under}{after}"));
    Position::new(inner.x.saturating_add(column), inner.bottom().saturating_sub(1))
}
