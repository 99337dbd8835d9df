//! The rows above a page with the open question, and with the result of the last one.

use ratatui::{
    layout::Rect,
    text::{Line, Span},
};

use super::Topic;
use crate::{
    logic::run_view::predictions::Prediction,
    ui::screen::{
        frame::{Context, mouse::Target},
        kit::{Command, RowWriter, Theme, text},
        lab::{LabState, predictions},
    },
};

/// In a smaller body, the page needs all its rows.
const MIN_BODY: (u16, u16) = (80, 18);
const MAX_RESULT_ROWS: usize = 5;
/// In a narrower panel, the evidence is below the verdict.
const MIN_RESULT_WIDTH: usize = 60;

/// A line, and the widths of the answers that it ends with.
pub(crate) type Row = (Line<'static>, Vec<usize>);

pub(crate) fn rows(
    cx: &Context,
    lab: &LabState,
    topic: Option<Topic>,
    theme: &Theme,
    body: Rect,
    width: usize,
) -> Vec<Row> {
    if body.width < MIN_BODY.0 || body.height < MIN_BODY.1 {
        return Vec::new();
    }
    let (result, next) = predictions::shown(cx, lab, topic);
    let result = result.into_iter().flat_map(|result| result_lines(cx, result, theme, width));
    let question = next.into_iter().flat_map(|next| question_rows(next, theme, width));
    result.map(|line| (line, Vec::new())).chain(question).collect()
}

pub(crate) fn write(cx: &Context, rows: Vec<Row>, mut writer: RowWriter<'_>) {
    for (line, answers) in rows {
        let mut column = line.width() - answers.iter().sum::<usize>();
        for (number, width) in (1..).zip(answers) {
            cx.add_target(writer.next_cells(column, width), Target::Key(Command::Member(number)));
            column += width;
        }
        writer.line(line);
    }
}

fn question_rows(prediction: &Prediction, theme: &Theme, width: usize) -> Vec<Row> {
    let badge = theme.badge("PREDICT", theme.busy);
    let indent = badge.width();
    let mut question = Line::from(vec![
        badge,
        Span::styled(format!(" {}", prediction.question.text), theme.strong),
    ]);

    let mut answers = Line::default();
    let mut widths = Vec::new();
    for (number, answer) in (1..).zip(&prediction.question.answers) {
        if prediction.predicted.as_ref() == Some(answer) {
            answers.extend([" ".into(), Span::styled(format!("▸ {answer} "), theme.selected)]);
        } else if prediction.is_open() {
            widths.push(text::width(answer) + " 1  ".len());
            answers.extend([
                Span::styled(format!(" {number}"), theme.accent),
                format!(" {answer} ").into(),
            ]);
        }
    }

    if question.width() + 1 + answers.width() <= width {
        question.extend([" ".into()].into_iter().chain(answers));
        return vec![(question, widths)];
    }
    answers.spans.insert(0, " ".repeat(indent).into());
    vec![(question, Vec::new()), (answers, widths)]
}

/// The verdict, its evidence and the reason, as one paragraph.
pub(crate) fn result_lines(
    cx: &Context,
    prediction: &Prediction,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let (Some(predicted), Some(observed)) = (&prediction.predicted, &prediction.observed) else {
        return Vec::new();
    };
    let (symbol, verdict) = match &observed.answer {
        Some(answer) if answer == predicted => (theme.ok(), format!("As you predicted: {answer}.")),
        Some(answer) => (theme.warning(), format!("You predicted {predicted}; it is {answer}.")),
        None => ("?".into(), "Your prediction counts, but is not graded.".to_owned()),
    };

    let reason = predictions::reason(cx, prediction).unwrap_or_default();
    let paragraph = format!("{}. {reason}", observed.evidence);
    if width < MIN_RESULT_WIDTH {
        let style = symbol.style.patch(theme.strong);
        let verdict = text::wrap(&verdict, width, &format!("{symbol} "), "  ").into_iter();
        let rest = text::wrap(&paragraph, width, "  ", "  ").into_iter().map(Line::from);
        return verdict.map(|row| Line::styled(row, style)).chain(rest).collect();
    }

    let mut line = theme.headline(symbol, &verdict, "");
    let indent = " ".repeat(line.width() + 1);
    let mut rows = text::wrap(&paragraph, width, &indent, "  ");
    text::truncate_lines(&mut rows, MAX_RESULT_ROWS, width);

    let mut rows = rows.into_iter();
    line.extend(rows.next().map(|first| format!(" {}", first.trim_start()).into()));
    std::iter::once(line).chain(rows.map(Line::from)).collect()
}
