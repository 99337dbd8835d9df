//! Predictions: in a lab, quorate asks one question before each step of a guided setup,
//! and before each stop in the drill. The student's answer is compared with what the cluster then
//! does.
//!
//! A question is not modal: continuing without an answer skips it. Only the first choice of a step
//! waits for an answer that the course requires. A question's state is kept in the run's
//! records.

mod observe;
pub(crate) mod view;

pub(crate) use self::observe::on_script_ended;
use crate::{
    event::Step,
    logic::{
        record::prediction::{AskedQuestion, PredictionEvent},
        run_view::predictions::Prediction,
        training::predictions::Question,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{Context, Effect},
        kit::{key_hint::KeyHint, keymap::Command},
        model::Model,
    },
};

/// A smaller window shows no questions: the page needs all its rows.
const MIN_WINDOW: (u16, u16) = (80, 24);

const ANSWER_KEYS: &[Command] = &[Command::Member(1), Command::Member(2), Command::Member(3)];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum State {
    #[default]
    Idle,
    /// A script is observing the cluster's answer.
    Observing,
    /// A record was sent to the run log, and has not come back as an event yet.
    Recording,
}

/// What the current page offers to do next, which is what a question is about.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Topic {
    Setup {
        step: Step,
        is_running: bool,
    },
    /// A step in a shell, whose page shows the question itself: digits belong to the shell.
    Shell(Step),
    Drill {
        /// How many members will be down after the next stop; `None` if no stop is on offer.
        down_after_stop: Option<usize>,
    },
}

impl Topic {
    fn step(self) -> Step {
        match self {
            Self::Setup { step, .. } | Self::Shell(step) => step,
            Self::Drill { .. } => Step::Drill,
        }
    }
}

/// Asks the question that is due, or observes the answer to the last one.
pub(crate) fn advance(model: &mut Model) -> Option<Effect> {
    if !can_ask(model) || model.predicting != State::Idle {
        return None;
    }
    let last = model.run.predictions.all().last();
    if last.is_some_and(Prediction::is_pending) {
        return observe::advance(&mut model.cx);
    }
    let due = due_question(model)?;
    let is_asked = last.is_some_and(|last| !last.has_begun && last.question == due);
    (!is_asked).then(|| ask(&mut model.cx, due))
}

/// An answer from an earlier visit stays, because the student has read the lesson since.
fn ask(cx: &mut Context, question: AskedQuestion) -> Effect {
    cx.predicting = State::Recording;
    let mut answers = cx.live.earlier.first_answers.iter();
    let earlier = answers.find_map(|((step, _), answer)| {
        (*step == question.step && question.answers.contains(answer)).then_some(answer)
    });
    let answer = earlier.cloned().map(|answer| PredictionEvent::Predicted { answer });
    let events = [PredictionEvent::Asked(question)].into_iter().chain(answer);
    Effect::Send(RunCommand::Record(events.map(Into::into).collect()))
}

fn can_ask(cx: &Context) -> bool {
    cx.is_lab() && cx.capabilities.refresh && cx.replay.is_none() && cx.accepts_commands()
}

fn is_recording(cx: &Context) -> bool {
    cx.is_export || cx.replay.is_some()
}

/// Whether a replay or export hides unanswered questions about `step`. It does once one question
/// about the step has been answered: the viewer cannot answer, so more of them would only distract.
fn hides_open_question(cx: &Context, step: Step) -> bool {
    let is_answered = |prediction: &Prediction| {
        prediction.predicted.is_some() && prediction.question.step == step
    };
    is_recording(cx) && cx.run.predictions.all().iter().any(is_answered)
}

fn record(cx: &mut Context, event: PredictionEvent) -> Effect {
    cx.predicting = State::Recording;
    Effect::Send(RunCommand::Record(vec![event.into()]))
}

/// Called when a prediction's record has come back from the log.
pub(crate) fn on_recorded(cx: &mut Context, event: &PredictionEvent) {
    // Recording the student's answer does not set `State::Recording`, so it must not reset the
    // state.
    if !matches!(event, PredictionEvent::Predicted { .. }) {
        cx.predicting = State::Idle;
    }
}

/// The question about what the current page offers to do next.
fn due_question(model: &Model) -> Option<AskedQuestion> {
    let topic = model.current_page().prediction_topic(model)?;
    let down = match topic {
        Topic::Drill { down_after_stop } => down_after_stop?,
        Topic::Setup { is_running: true, .. } => return None,
        Topic::Setup { step, .. } | Topic::Shell(step) => {
            if !is_first_setup(model) || has_begun(model, step) {
                return None;
            }
            0
        }
    };
    Some(model.course.prediction(topic.step(), down)?.ask(down, model.run.nodes.len()))
}

fn is_first_setup(cx: &Context) -> bool {
    let is_new = !cx.run.was_running || cx.resumes_at_verify();
    cx.running() && is_new && cx.run.changes.is_empty()
}

/// Whether it is too late to predict the outcome of `step`.
fn has_begun(cx: &Context, step: Step) -> bool {
    let run = &cx.run;
    let has_outcome = run.nodes.iter().any(|node| node.outcome(step).is_some());
    let was_done_earlier = cx.live.earlier.finished.iter().any(|(_, done)| *done == step);
    let mut predictions = run.predictions.all().iter();
    let was_asked =
        predictions.any(|prediction| prediction.has_begun && prediction.question.step == step);
    has_outcome || was_done_earlier || was_asked
}

/// The predictions to show on the current page: the last one with an observed result, and the next
/// one, which has no result yet.
pub(crate) fn shown(model: &Model) -> (Option<&Prediction>, Option<&Prediction>) {
    let Some(topic @ (Topic::Setup { .. } | Topic::Drill { .. })) =
        model.current_page().prediction_topic(model)
    else {
        return (None, None);
    };
    let step = topic.step();
    let drill = if step == Step::Drill { model.run.drill.as_ref() } else { None };
    if drill.is_some_and(|drill| drill.ended) {
        return (None, None);
    }

    let newest_first = model.run.predictions.all().iter().rev();
    let mut of_step =
        newest_first.take_while(|prediction| prediction.question.step == step).peekable();
    let next = of_step.next_if(|prediction| !prediction.has_begun || prediction.is_pending());

    // A result in a drill is about the members that were down then.
    let down = drill.map_or(0, |drill| drill.stopped().count());
    let result = if next.is_some_and(Prediction::is_pending) { None } else { of_step.next() };
    let result = result
        .filter(|prediction| prediction.observed.is_some() && prediction.question.down == down);

    (result, next.filter(|next| is_visible(model, next)))
}

/// An unanswered question is hidden once it is no longer due, as when a drill no longer offers its
/// stop.
fn is_visible(model: &Model, prediction: &Prediction) -> bool {
    if prediction.predicted.is_some() {
        return true;
    }
    let question = &prediction.question;
    due_question(model).as_ref() == Some(question) && !hides_open_question(model, question.step)
}

fn open_question(model: &Model) -> Option<&AskedQuestion> {
    let open = shown(model).1.filter(|next| can_ask(model) && next.is_open())?;
    Some(&open.question)
}

/// The question about `step`, while the student can answer it.
pub(crate) fn open_about(cx: &Context, step: Step) -> Option<&AskedQuestion> {
    let last = cx.run.predictions.all().last()?;
    (can_ask(cx) && last.is_open() && last.question.step == step).then_some(&last.question)
}

/// Whether a question about `step` is waiting for its answer, which the page must not give away.
pub(crate) fn awaits_answer(cx: &Context, step: Step) -> bool {
    let last = cx.run.predictions.all().last();
    let is_open = last.is_some_and(|last| last.question.step == step && last.is_open());
    // A question that is still being recorded counts too, or the page would briefly reveal the
    // answer.
    let is_coming = cx.predicting == State::Recording && !last.is_some_and(Prediction::is_pending);
    // So does one that is asked as soon as the previous step's answer has been observed.
    let is_next = step != Step::Drill
        && cx.predicting == State::Observing
        && last.is_some_and(|last| last.question.step < step)
        && cx.course.prediction(step, 0).is_some();

    let has_room = cx.window.0 >= MIN_WINDOW.0 && cx.window.1 >= MIN_WINDOW.1;
    let is_shown = (can_ask(cx) || is_recording(cx)) && !hides_open_question(cx, step);
    is_shown && has_room && (is_open || is_coming || is_next)
}

/// Whether the question about `step` is open, and the course requires more answers.
pub(crate) fn is_required(cx: &Context, step: Step) -> bool {
    let required = cx.run.course.as_ref().map(|course| course.required.predictions);
    awaits_answer(cx, step)
        && required.is_some_and(|required| cx.lab_work().predictions.len() < required)
}

/// Why the cluster has answered as it did, unless the student has predicted it.
pub(crate) fn reason(cx: &Context, prediction: &Prediction) -> Option<&'static str> {
    let asked = &prediction.question;
    // A replay may have been recorded with another course, so check that the question is the same.
    let is_same =
        |question: &&Question| question.text(asked.down, cx.run.nodes.len()) == asked.text;
    let question = cx.course.prediction(asked.step, asked.down).filter(is_same)?;
    if prediction.is_right() == Some(true) { None } else { question.reason.as_deref() }
}

/// The keys that answer the open question. The question itself names them.
pub(crate) fn key_hint(model: &Model) -> Option<KeyHint> {
    answer_keys(open_question(model)?)
}

pub(crate) fn answer_keys(question: &AskedQuestion) -> Option<KeyHint> {
    let keys = ANSWER_KEYS.get(..question.answers.len())?;
    let help =
        &["predict the first answer", "predict the second answer", "predict the third answer"];
    Some(KeyHint::new(keys, "").with_help(help))
}

/// Records the answer with this number, counted from one. It is final, because the page then
/// explains the step.
pub(crate) fn answer(model: &Model, number: u8) -> Option<Effect> {
    let answer = open_question(model)?.answers.get(usize::from(number).checked_sub(1)?)?.clone();
    Some(predict(answer))
}

pub(crate) fn predict(answer: String) -> Effect {
    Effect::Send(RunCommand::Record(vec![PredictionEvent::Predicted { answer }.into()]))
}
