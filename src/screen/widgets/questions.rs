//! Draws a page's questions, and the messages below them.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{field, row_writer::RowWriter, text, theme::Theme};
use crate::screen::input::questions::Questions;

const LABEL_WIDTH: usize = 15;

pub(crate) fn draw(questions: &Questions, theme: &Theme, writer: &mut RowWriter<'_>) {
    let form = &questions.form;
    let cells = writer.width().saturating_sub(LABEL_WIDTH + 4);
    for (index, question) in form.fields.iter().enumerate() {
        let (pointer, _) = theme.pointer(index == form.focus);
        let mut line =
            Line::from(vec![pointer, text::pad_to_width(question.label, LABEL_WIDTH).into()]);
        line.extend(field::spans(form, index, cells, theme));
        writer.line(line);
    }
}

pub(crate) fn title(title: &str, theme: &Theme, writer: &mut RowWriter<'_>) {
    writer.blank();
    writer.wrapped("   ", "   ", title, theme.strong);
    writer.blank();
}

pub(crate) fn message(symbol: Span<'static>, text: &str, writer: &mut RowWriter<'_>) {
    writer.put(3, symbol);
    writer.wrapped("     ", "     ", text, Style::new());
}
