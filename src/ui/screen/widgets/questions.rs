//! Draws a page's questions.

use ratatui::text::Line;

use super::{field, row_writer::RowWriter, text, theme::Theme};
use crate::ui::screen::{
    Context,
    input::{mouse::Target, questions::Questions},
};

const LABEL_WIDTH: usize = 15;

pub(crate) fn draw(cx: &Context, questions: &Questions, theme: &Theme, writer: &mut RowWriter<'_>) {
    let form = &questions.form;
    let cells = writer.width().saturating_sub(LABEL_WIDTH + 2);
    for (index, question) in form.fields.iter().enumerate() {
        let (pointer, _) = theme.pointer(index == form.focus);
        let mut line =
            Line::from(vec![pointer, theme.muted(text::pad_to_width(question.label, LABEL_WIDTH))]);
        line.extend(field::spans(form, index, cells, theme));
        cx.add_target(writer.next_row(), Target::Entry(index));
        writer.line(line);
    }
}
