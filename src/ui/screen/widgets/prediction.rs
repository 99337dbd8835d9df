//! The rows above a page with the open question, and with the result of the last one.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{header::cells, layout::split_top, row_writer::RowWriter, text, theme::Theme};
use crate::{
    logic::run_view::predictions::Prediction,
    ui::screen::{Model, predictions},
};

/// In a smaller body, the page needs all its rows.
const MIN_BODY: (u16, u16) = (80, 19);

/// Draws into the first rows of `body`, and returns the rest.
pub(crate) fn draw(model: &Model, theme: &Theme, body: Rect, buf: &mut Buffer) -> Rect {
    if body.width < MIN_BODY.0 || body.height < MIN_BODY.1 {
        return body;
    }
    let (width, (result, next)) = (usize::from(body.width - 2), predictions::shown(model));
    let mut lines = result.map(|result| result_lines(result, theme, width)).unwrap_or_default();
    let reason = result.and_then(|result| predictions::reason(model, result));
    let reason = reason.into_iter().flat_map(|reason| text::wrap(reason, width, "  ", "  "));
    lines.extend(reason.take(2).map(Line::from));
    lines.extend(next.into_iter().flat_map(|next| question_lines(next, theme, width)));
    let (top, rest) = split_top(body, cells(lines.len()));
    RowWriter::new(Rect { x: top.x + 1, width: top.width - 2, ..top }, buf).lines(lines);
    rest
}

fn question_lines(prediction: &Prediction, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let badge = theme.badge("PREDICT", theme.busy);
    let indent = badge.width();
    let mut question = Line::from(vec![
        badge,
        Span::styled(format!(" {}", prediction.question.text), theme.strong),
    ]);
    let mut answers = Line::default();
    for (number, answer) in (1..).zip(&prediction.question.answers) {
        if prediction.predicted.as_ref() == Some(answer) {
            answers.extend([" ".into(), Span::styled(format!("▸ {answer} "), theme.selected)]);
        } else if theme.has_keys && prediction.is_open() {
            answers.extend([
                Span::styled(format!(" {number}"), theme.accent),
                format!(" {answer} ").into(),
            ]);
        }
    }
    if question.width() + 1 + answers.width() <= width {
        question.extend([" ".into()].into_iter().chain(answers));
        return vec![question];
    }
    answers.spans.insert(0, " ".repeat(indent).into());
    vec![question, answers]
}

fn result_lines(prediction: &Prediction, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let (Some(predicted), Some(observed)) = (&prediction.predicted, &prediction.observed) else {
        return Vec::new();
    };
    let (symbol, verdict) = match &observed.answer {
        Some(answer) if answer == predicted => (theme.ok(), format!("As you predicted: {answer}.")),
        Some(answer) => (theme.warning(), format!("You predicted {predicted}; it is {answer}.")),
        None => ("?".into(), "Your prediction stays open.".to_owned()),
    };
    let (mut line, evidence) =
        (theme.headline(symbol, &verdict, ""), format!(" {}.", observed.evidence));
    if line.width() + text::width(&evidence) <= width {
        line.push_span(evidence);
        return vec![line];
    }
    let evidence = text::wrap(evidence.trim(), width, "  ", "  ").into_iter().take(2);
    std::iter::once(line).chain(evidence.map(Line::from)).collect()
}
