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

/// A verdict stays at least this long, whatever the user types, and the next question waits for it.
const VERDICT_MS: u64 = 8000;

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
        // From the first start on, the count of the members teaches that step.
        if step == Step::Start && cx.run.started_members() > 0 {
            return None;
        }
        let has_room = self.unread_result(cx).is_none() || !self.lesson_covers_shell(cx, lab);
        (has_room && !is_known && !self.is_replay() && !predictions::awaits_answer(cx, lab, step))
            .then_some(step)
    }

    fn unread_result<'a>(&self, cx: &'a Context) -> Option<&'a Prediction> {
        let last = cx.run.predictions.all().iter().rfind(|asked| asked.observed.is_some())?;
        let is_new = cx.run_ms() < last.observed_ms?.saturating_add(VERDICT_MS);
        // A log has no keys, so only the time ends a verdict in a replay.
        let stays = !self.is_replay()
            && !self.read.results.contains(&last.question.step)
            && self.open_question(cx).is_none();
        ((is_new || stays) && !self.is_correcting(cx)).then_some(last)
    }

    pub(super) fn mark_as_read(&mut self, cx: &Context, lab: &LabState) {
        let lesson = self.unread_lesson(cx, lab);
        let result = self.unread_result(cx).map(|result| result.question.step);
        self.read.lessons.extend(lesson);
        self.read.results.extend(result);
    }
}

/// The verdict on the last prediction or else the next question, and then the step's lesson. They
/// are shortened to fit into `height`.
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

    if let Some(result) = page.unread_result(cx) {
        // Beside the shell, a long verdict takes its rows from the picture.
        let height = if page.lesson_covers_shell(cx, lab) { height } else { usize::MAX };
        paragraphs.push(predictions::view::result_lines(cx, result, theme, width, height));
    } else if let Some(question) = page.open_question(cx) {
        let is_required = predictions::is_required(cx, lab, question.step);
        let keys = match (page.done(cx, lab), is_required) {
            (true, _) => "",
            (false, true) => " Required: F2, Enter.",
            (false, false) => " F2, then Enter.",
        };
        let badge = theme.badge("PREDICT", theme.busy);
        let mut lines = vec![Line::from(vec![badge.clone(), theme.muted(keys)])];
        lines.extend(wrapped(&question.text, theme.strong, width));
        if lines.len() > height {
            // The menu leads to the whole question.
            let key = theme.muted(" F2 ");
            let text = text::fit(&question.text, width.saturating_sub(badge.width() + key.width()));
            lines = vec![Line::from(vec![badge, key, Span::styled(text, theme.strong)])];
            lines.truncate(height);
        }
        return vec![lines];
    }

    let rows_left = height.saturating_sub(paragraphs.concat().len());
    if let Some(step) = page.unread_lesson(cx, lab).filter(|_| rows_left > 0) {
        let lesson = lesson::of(cx, step);
        let mut lines = wrapped(lesson.headline, theme.strong, width);
        let rows = LESSON_CELLS.div_ceil(width.max(1)).min(rows_left.saturating_sub(lines.len()));
        lines.extend(lesson::first_sentences(&lesson.purpose, theme, width, rows));
        paragraphs.push(lines);
    }
    paragraphs
}
