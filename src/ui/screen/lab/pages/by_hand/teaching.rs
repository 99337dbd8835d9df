//! The predictions and lessons of a setup by hand. Each appears once, below the checklist, and
//! takes no keys: the menu leads to a question's answers.

use std::collections::BTreeSet;

use ratatui::text::{Line, Span};

use super::{ByHand, advice::wrapped, checklist::first_mistake};
use crate::{
    logic::{record::prediction::AskedQuestion, run_view::predictions::Prediction, script::Step},
    ui::screen::{
        frame::Context,
        kit::{Theme, text},
        lab::{LabState, predictions},
        run::widgets::lesson,
    },
};

/// The length of a lesson's beginning, in cells. The menu leads to the rest.
const LESSON_CELLS: usize = 210;

/// With fewer rows, a result and the next question are both shortened, for the checklist's sake.
const ROWS_FOR_RESULT_AND_QUESTION: usize = 10;

/// The steps whose texts the user has had on the screen.
#[derive(Debug, Default)]
pub(super) struct ReadTexts {
    lessons: BTreeSet<Step>,
    results: BTreeSet<Step>,
}

impl ByHand {
    pub(super) fn open_question<'a>(&self, cx: &'a Context) -> Option<&'a AskedQuestion> {
        predictions::open_about(cx, self.step().filter(|_| self.is_setup())?)
    }

    /// A correction needs the room. Only a question cannot wait for it.
    fn is_correcting(&self, cx: &Context) -> bool {
        self.shell.mistake.is_some() || first_mistake(self, cx).is_some()
    }

    /// A lesson would give the answer to its question away, so it waits for that.
    fn unread_lesson(&self, cx: &Context, lab: &LabState) -> Option<Step> {
        let step = self
            .step()
            .filter(|step| !self.read.lessons.contains(step) && !self.is_correcting(cx))?;
        let is_known = lab.earlier.finished.iter().any(|(_, done)| *done == step);
        let has_room = self.unread_result(cx).is_none() || !self.lesson_covers_shell(cx, lab);
        (has_room && !is_known && !self.is_replay() && !predictions::awaits_answer(cx, lab, step))
            .then_some(step)
    }

    fn unread_result<'a>(&self, cx: &'a Context) -> Option<&'a Prediction> {
        let last = cx
            .run
            .predictions
            .all()
            .iter()
            .rfind(|asked| asked.observed.is_some())
            .filter(|last| last.predicted.is_some())?;
        let step = last.question.step;
        // A log has no keys, so a replay shows the result until a second node has done the step.
        let is_unread = if self.is_replay() {
            cx.run.is_followed && cx.run.nodes.iter().filter(|node| node.is_past(step)).count() == 1
        } else {
            !self.read.results.contains(&step)
        };
        (is_unread && !self.is_correcting(cx)).then_some(last)
    }

    pub(super) fn mark_as_read(&mut self, cx: &Context, lab: &LabState) {
        let lesson = self.unread_lesson(cx, lab);
        let result = self.unread_result(cx).map(|result| result.question.step);
        self.read.lessons.extend(lesson);
        self.read.results.extend(result);
    }
}

/// The result of the last prediction, and then the next question or its lesson. Those two are
/// shortened to fit into `height`.
pub(super) fn paragraphs(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
    height: usize,
) -> Vec<Vec<Line<'static>>> {
    let mut paragraphs = Vec::new();
    if !page.is_setup() {
        return paragraphs;
    }

    let is_crowded = height < ROWS_FOR_RESULT_AND_QUESTION
        && page.unread_result(cx).is_some()
        && page.open_question(cx).is_some();
    if let Some(result) = page.unread_result(cx) {
        let question = wrapped(&result.question.text, theme.dim, width);
        let verdict = predictions::view::result_lines(cx, result, theme, width);
        let has_room = !is_crowded && question.len() + verdict.len() <= height;
        paragraphs.push(if has_room { [question, verdict].concat() } else { verdict });
    }
    let rows_left = height.saturating_sub(paragraphs.concat().len());
    if let Some(question) = page.open_question(cx) {
        let keys = if predictions::is_required(cx, lab, question.step) {
            " Required: press F2."
        } else {
            " Answer with F2."
        };
        let badge = theme.badge("PREDICT", theme.busy);
        let mut lines = vec![Line::from(vec![badge.clone(), theme.muted(keys)])];
        lines.extend(wrapped(&question.text, theme.strong, width));
        if is_crowded || lines.len() > rows_left {
            // The menu leads to the whole question.
            let key = theme.muted(" F2 ");
            let text = text::fit(&question.text, width.saturating_sub(badge.width() + key.width()));
            lines = vec![Line::from(vec![badge, key, Span::styled(text, theme.strong)])];
            lines.truncate(rows_left);
        }
        paragraphs.push(lines);
    } else if let Some(step) = page.unread_lesson(cx, lab).filter(|_| rows_left > 0) {
        let lesson = lesson::of(cx, step);
        let rows = LESSON_CELLS.div_ceil(width.max(1)).min(rows_left - 1);
        let mut lines = wrapped(lesson.headline, theme.strong, width);
        lines.extend(lesson::first_sentences(&lesson.purpose, theme, width, rows));
        paragraphs.push(lines);
    }
    paragraphs
}
