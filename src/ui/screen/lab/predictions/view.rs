//! The rows above a page with the open question, or with the verdict on the last one.

use ratatui::{
    layout::Rect,
    text::{Line, Span},
};

use super::Topic;
use crate::{
    base::words::capitalize,
    logic::{run_view::predictions::Prediction, script::Step},
    ui::screen::{
        frame::{Context, mouse::Target},
        kit::{Command, RowWriter, Theme, text},
        lab::{LabState, predictions},
    },
};

/// In a smaller body, the page needs all its rows.
const MIN_BODY: (u16, u16) = (80, 18);
const MAX_EXPLANATION_ROWS: usize = 6;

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
    let Some(shown) = predictions::shown(cx, lab, topic) else { return Vec::new() };
    if shown.observed.is_none() {
        return question_rows(shown, theme, width);
    }
    let lines = result_lines(cx, shown, theme, width, usize::MAX);
    lines.into_iter().map(|line| (line, Vec::new())).collect()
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

/// The question with its verdict, and below them as much of the evidence and the reason as fits into
/// `height`.
pub(crate) fn result_lines(
    cx: &Context,
    prediction: &Prediction,
    theme: &Theme,
    width: usize,
    height: usize,
) -> Vec<Line<'static>> {
    let (Some(predicted), Some(observed)) = (&prediction.predicted, &prediction.observed) else {
        return Vec::new();
    };
    let (symbol, verdict) = match &observed.answer {
        Some(answer) if answer == predicted => (theme.ok(), format!("{answer}, as you predicted.")),
        Some(answer) => (theme.warning(), format!("{answer}; you predicted {predicted}.")),
        None => (theme.muted("·"), "It counts, but is not graded.".to_owned()),
    };
    let verdict = format!("{symbol} {}", capitalize(&verdict));

    let question = &prediction.question.text;
    let mut lines: Vec<_> =
        text::wrap(question, width, "", "").into_iter().map(Line::from).collect();
    let has_room = |last: &&mut Line<'_>| last.width() + 1 + text::width(&verdict) <= width;
    if let Some(last) = lines.last_mut().filter(has_room) {
        last.extend([" ".into(), Span::styled(verdict, symbol.style)]);
    } else {
        let rows = text::wrap(&verdict, width, "", "  ").into_iter();
        lines.extend(rows.map(|row| Span::styled(row, symbol.style).into()));
    }

    // The pages of the cluster and the drill are the evidence, and need their rows.
    let shows_evidence = matches!(prediction.question.step, Step::Verify | Step::Drill);
    // The page of a split gives the reason too.
    let is_explained = prediction
        .is_right()
        .is_some_and(|is_right| is_right || prediction.question.is_about_split());
    let rows_left = height.saturating_sub(lines.len()).min(MAX_EXPLANATION_ROWS);
    if rows_left > 0 && (!shows_evidence || !is_explained) {
        let reason = predictions::reason(cx, prediction).unwrap_or_default();
        let mut rows = text::wrap(&format!("{}. {reason}", observed.evidence), width, "", "");
        text::truncate_lines(&mut rows, rows_left, width);
        lines.extend(rows.into_iter().map(Line::from));
    }
    lines
}
