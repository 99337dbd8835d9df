//! Predictions: in a lab, quorate asks the course's questions before the steps of a guided setup,
//! and before each stop and split in the drill. The student's answer is compared with what the cluster then
//! does.
//!
//! A question is not modal: continuing without an answer skips it. Only the first choice of a step
//! waits for an answer that the course requires. A question's state is kept in the run's
//! records.

mod observe;
pub(crate) mod view;

pub(crate) use self::observe::on_script_ended;
use super::{
    Effect, LabState,
    pages::{Pages, drill, split},
};
use crate::{
    logic::{
        record::prediction::{AskedQuestion, PredictionEvent},
        run_view::predictions::Prediction,
        script::Step,
        training::predictions::Question,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{Context, PageId, Source},
        kit::{Command, KeyHint},
        run::pages::guided::Guided,
    },
};

/// A smaller window shows no questions: the page needs all its rows.
const MIN_WINDOW: (u16, u16) = (80, 24);

pub(crate) const TOO_LATE: &str = "It is too late to predict: the step has begun.";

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
        /// Enter would make that stop. Until then, the last verdict stays in place of the question.
        is_selected: bool,
    },
    Split,
}

impl Topic {
    fn step(self) -> Step {
        match self {
            Self::Setup { step, .. } | Self::Shell(step) => step,
            Self::Drill { .. } | Self::Split => Step::Drill,
        }
    }
}

/// What a student can predict on the current page.
pub(crate) fn topic(cx: &Context, lab: &LabState, guided: &Guided, pages: &Pages) -> Option<Topic> {
    match cx.page {
        PageId::Guided => {
            Some(Topic::Setup { step: guided.step(cx), is_running: guided.is_running(cx) })
        }
        PageId::ByHand => pages.by_hand.open_step(cx).map(Topic::Shell),
        PageId::Drill => Some(Topic::Drill {
            down_after_stop: drill::down_after_stop(cx),
            is_selected: pages.drill.selects_stop(cx, lab),
        }),
        PageId::Split => Some(Topic::Split),
        // Verify, the last step of a setup, ends on this page, so its result is shown here.
        PageId::Cluster => {
            let has_moved_on =
                cx.run.was_unhealthy || cx.run.drill.is_some() || lab.last_result.is_some();
            (cx.succeeded() && !has_moved_on)
                .then_some(Topic::Setup { step: Step::Verify, is_running: false })
        }
        _ => None,
    }
}

/// Asks the question that is due, or observes the answer to the last one.
pub(crate) fn advance(cx: &Context, lab: &mut LabState, topic: Option<Topic>) -> Option<Effect> {
    if !can_ask(cx) || lab.predicting != State::Idle {
        return None;
    }
    let last = cx.run.predictions.all().last();
    if last.is_some_and(Prediction::is_pending) {
        return observe::advance(cx, lab);
    }
    if last.is_some_and(|last| !last.has_begun && has_started_member(cx, last.question.step)) {
        return Some(record(lab, PredictionEvent::Begun));
    }
    let due = due_question(cx, lab, topic?)?;
    let is_asked = last.is_some_and(|last| !last.has_begun && last.question == due);
    (!is_asked).then(|| ask(lab, due))
}

/// An earlier visit's answer to the same question stays, because the student has read the lesson since.
fn ask(lab: &mut LabState, question: AskedQuestion) -> Effect {
    lab.predicting = State::Recording;
    let earlier = lab.earlier.first_answers.get(&(question.step, question.text.clone()));
    let earlier = earlier.filter(|answer| question.answers.contains(answer));
    let answer = earlier.cloned().map(|answer| PredictionEvent::Predicted { answer });
    let events = [PredictionEvent::Asked(question)].into_iter().chain(answer);
    Effect::Send(RunCommand::Record(events.map(Into::into).collect()))
}

fn can_ask(cx: &Context) -> bool {
    cx.is_lab() && cx.capabilities.refresh && !cx.is_replay() && cx.accepts_commands()
}

fn is_recording(cx: &Context) -> bool {
    cx.source == Source::Export || cx.is_replay()
}

/// Whether a replay or export hides unanswered questions about `step`. It does once one question
/// about the step has been answered: the viewer cannot answer, so more of them would only distract.
fn hides_open_question(cx: &Context, step: Step) -> bool {
    let is_answered = |prediction: &Prediction| {
        prediction.predicted.is_some() && prediction.question.step == step
    };
    is_recording(cx) && cx.run.predictions.all().iter().any(is_answered)
}

fn record(lab: &mut LabState, event: PredictionEvent) -> Effect {
    lab.predicting = State::Recording;
    Effect::Send(RunCommand::Record(vec![event.into()]))
}

/// Called when a prediction's record has come back from the log.
pub(crate) fn on_recorded(lab: &mut LabState, event: &PredictionEvent) {
    // Recording the student's answer does not set `State::Recording`, so it must not reset the
    // state.
    if !matches!(event, PredictionEvent::Predicted { .. }) {
        lab.predicting = State::Idle;
    }
}

/// The question about what the current page offers to do next.
fn due_question(cx: &Context, lab: &LabState, topic: Topic) -> Option<AskedQuestion> {
    let down = down_after(cx, lab, topic)?;
    Some(cx.inputs.course.prediction(topic.step(), down)?.ask(down, cx.run.nodes.len()))
}

/// How many members will be down after what the page offers; `None` if that cannot be predicted now.
fn down_after(cx: &Context, lab: &LabState, topic: Topic) -> Option<usize> {
    match topic {
        Topic::Drill { down_after_stop, .. } => down_after_stop,
        Topic::Split => split::is_on_offer(cx).then_some(0),
        Topic::Setup { is_running: true, .. } => None,
        Topic::Setup { step, .. } | Topic::Shell(step) => {
            (is_first_setup(cx) && !has_begun(cx, lab, step)).then_some(0)
        }
    }
}

fn is_first_setup(cx: &Context) -> bool {
    let is_new = !cx.run.was_running || cx.resumes_at_verify();
    cx.running() && is_new && cx.run.changes.is_empty()
}

/// Whether it is too late to predict the outcome of `step`.
fn has_begun(cx: &Context, lab: &LabState, step: Step) -> bool {
    let run = &cx.run;
    let has_outcome = run.nodes.iter().any(|node| node.outcome(step).is_some());
    let was_done_earlier = lab.earlier.finished.iter().any(|(_, done)| *done == step);
    let mut predictions = run.predictions.all().iter();
    let was_asked =
        predictions.any(|prediction| prediction.has_begun && prediction.question.step == step);
    has_outcome || was_done_earlier || was_asked || has_started_member(cx, step)
}

/// Start by hand begins with the first member that runs, long before it ends on any node.
fn has_started_member(cx: &Context, step: Step) -> bool {
    step == Step::Start && cx.running() && cx.run.started_members() > 0
}

/// The one prediction to show on the current page: the next one, or else the last one's result.
pub(crate) fn shown<'a>(
    cx: &'a Context,
    lab: &LabState,
    topic: Option<Topic>,
) -> Option<&'a Prediction> {
    let topic = topic.filter(|topic| !matches!(topic, Topic::Shell(_)))?;
    let step = topic.step();
    let drill = if step == Step::Drill { cx.run.drill.as_ref() } else { None };
    if drill.is_some_and(|drill| drill.ended) {
        return None;
    }

    let newest_first = cx.run.predictions.all().iter().rev();
    let mut of_step =
        newest_first.take_while(|prediction| prediction.question.step == step).peekable();
    let next = of_step.next_if(|prediction| !prediction.has_begun || prediction.is_pending());

    // A result in a drill is about the members that were down then.
    let down = drill.map_or(0, |drill| drill.stopped().count());
    let result = if next.is_some_and(Prediction::is_pending) { None } else { of_step.next() };
    // The one about a split gives way to the split's result.
    let is_on_page = |prediction: &&Prediction| {
        let split = drill.and_then(|drill| drill.split.as_ref());
        let has_split = split.is_some_and(|split| split.examination.is_none());
        !prediction.question.is_about_split() || (matches!(topic, Topic::Split) && has_split)
    };
    let result = result
        .filter(|prediction| prediction.observed.is_some() && prediction.question.down == down)
        .filter(is_on_page);

    // A stop that has not begun is no longer the predicted one once a member has returned.
    let has_premise = |next: &&Prediction| {
        let down_after = if matches!(topic, Topic::Split) { 0 } else { down + 1 };
        step != Step::Drill || next.has_begun || next.question.down == down_after
    };
    // The member table must not appear below a question that is about to get its verdict.
    let next = next.filter(|next| cx.page != PageId::Cluster || !next.is_pending());
    let next = next.filter(has_premise).filter(|next| is_visible(cx, lab, topic, next));

    let is_waiting = matches!(topic, Topic::Drill { is_selected: false, .. })
        && next.is_some_and(Prediction::is_open);
    if is_waiting { result.or(next) } else { next.or(result) }
}

/// An unanswered question is hidden once it is no longer due, as when a drill no longer offers its
/// stop.
fn is_visible(cx: &Context, lab: &LabState, topic: Topic, prediction: &Prediction) -> bool {
    if prediction.predicted.is_some() {
        return true;
    }
    let question = &prediction.question;
    // A replay's question need not be one of today's course.
    let is_hidden = hides_open_question(cx, question.step) && !question.is_about_split();
    down_after(cx, lab, topic) == Some(question.down) && !is_hidden
}

fn open_question<'a>(
    cx: &'a Context,
    lab: &LabState,
    topic: Option<Topic>,
) -> Option<&'a AskedQuestion> {
    let open = shown(cx, lab, topic).filter(|next| can_ask(cx) && next.is_open())?;
    Some(&open.question)
}

/// The question about `step`, while the student can answer it.
pub(crate) fn open_about(cx: &Context, step: Step) -> Option<&AskedQuestion> {
    let last = cx.run.predictions.all().last()?;
    (can_ask(cx) && last.is_open() && last.question.step == step).then_some(&last.question)
}

/// Whether a question about `step` is waiting for its answer, which the page must not give away.
pub(crate) fn awaits_answer(cx: &Context, lab: &LabState, step: Step) -> bool {
    let last = cx.run.predictions.all().last();
    let is_open = last.is_some_and(|last| last.question.step == step && last.is_open());
    // A question that is still being recorded counts too, or the page would briefly reveal the
    // answer.
    let is_coming = lab.predicting == State::Recording && !last.is_some_and(Prediction::is_pending);
    // So does one that is asked as soon as the previous step's answer has been observed.
    let is_next = step != Step::Drill
        && lab.predicting == State::Observing
        && last.is_some_and(|last| last.question.step < step)
        && cx.inputs.course.prediction(step, 0).is_some();

    let has_room = cx.window.0 >= MIN_WINDOW.0 && cx.window.1 >= MIN_WINDOW.1;
    let is_shown = (can_ask(cx) || is_recording(cx)) && !hides_open_question(cx, step);
    is_shown && has_room && (is_open || is_coming || is_next)
}

/// The text in place of the page's lesson, while that would answer the page's question.
pub(crate) fn lesson_cover(
    cx: &Context,
    lab: &LabState,
    topic: Option<Topic>,
) -> Option<&'static str> {
    const ON_PAGE: &str =
        "Predict first: press the number of your answer. The step is explained after that.";
    const IN_SHELL: &str =
        "Predict first: choose that in the menu of F2. The step is explained after that.";

    match topic? {
        Topic::Setup { step, .. } => awaits_answer(cx, lab, step).then_some(ON_PAGE),
        Topic::Shell(step) => awaits_answer(cx, lab, step).then_some(IN_SHELL),
        Topic::Drill { .. } | Topic::Split => open_question(cx, lab, topic).map(|_| ON_PAGE),
    }
}

/// Whether the question about `step` is open, and the course requires more answers.
pub(crate) fn is_required(cx: &Context, lab: &LabState, step: Step) -> bool {
    let required = cx.run.course.as_ref().map(|course| course.required.predictions);
    awaits_answer(cx, lab, step)
        && required.is_some_and(|required| cx.lab_work().predictions.len() < required)
}

/// Why the cluster has answered as it did, unless the student has predicted it.
pub(crate) fn reason(cx: &Context, prediction: &Prediction) -> Option<&'static str> {
    let asked = &prediction.question;
    // A replay may have been recorded with another course, so check that the question is the same.
    let is_same =
        |question: &&Question| question.text(asked.down, cx.run.nodes.len()) == asked.text;
    let question = cx.inputs.course.prediction(asked.step, asked.down).filter(is_same)?;
    if prediction.is_right() == Some(true) { None } else { question.reason.as_deref() }
}

/// The keys that answer the open question. The question itself names them.
pub(crate) fn key_hint(cx: &Context, lab: &LabState, topic: Option<Topic>) -> Option<KeyHint> {
    answer_keys(open_question(cx, lab, topic)?)
}

pub(crate) fn answer_keys(question: &AskedQuestion) -> Option<KeyHint> {
    let keys = ANSWER_KEYS.get(..question.answers.len())?;
    let help =
        &["predict the first answer", "predict the second answer", "predict the third answer"];
    Some(KeyHint::new(keys, "").with_help(help))
}

/// Records the answer with this number, counted from one. It is final, because the page then
/// explains the step.
pub(crate) fn answer(
    cx: &Context,
    lab: &LabState,
    topic: Option<Topic>,
    number: u8,
) -> Option<Effect> {
    let answer =
        open_question(cx, lab, topic)?.answers.get(usize::from(number).checked_sub(1)?)?.clone();
    Some(predict(answer))
}

pub(crate) fn predict(answer: String) -> Effect {
    Effect::Send(RunCommand::Record(vec![PredictionEvent::Predicted { answer }.into()]))
}
