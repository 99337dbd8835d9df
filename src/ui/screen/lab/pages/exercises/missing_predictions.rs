//! The predictions that the course still requires after the setup, and how to make up for them.
//!
//! The drill's questions come first, because the cluster answers them. Any other is answered on the
//! Exercises page, so that no requirement is out of reach.

use itertools::Itertools;

use crate::{
    base::words::count,
    logic::{
        record::prediction::{AskedQuestion, ObservedAnswer, PredictionEvent},
        script::Step,
        training::drill::{StopPermission, may_stop},
    },
    runtime::engine::RunCommand,
    ui::screen::{frame::Context, lab::Effect},
};

/// As many open questions as the course still requires, in the order in which to answer them.
fn list(cx: &Context) -> Vec<AskedQuestion> {
    let members = cx.run.nodes.len();
    let mut asked = cx.lab_work().predictions;
    let missing = cx.inputs.course.syllabus.required.predictions.saturating_sub(asked.len());

    // A step has one question, which may have been reworded since its answer.
    let answered: Vec<_> = asked.iter().map(|(step, _)| *step).collect();
    let steps =
        Step::BOOTSTRAP.into_iter().filter(|step| !answered.contains(step)).map(|step| (step, 0));
    // The split, which takes no member down, follows the first stop.
    let drills = [1, 0].into_iter().chain(2..=members).map(|down| (Step::Drill, down));
    let mut open: Vec<_> = steps
        .chain(drills)
        .filter_map(|(step, down)| {
            Some(cx.inputs.course.prediction(step, down)?.ask(down, members))
        })
        .filter(|question| asked.insert((question.step, question.text.clone())))
        .collect();

    open.sort_by_key(|question| !is_in_drill(cx, question));
    open.truncate(missing);
    open
}

/// Whether a drill gets as far as this question, without a student having to call their machines
/// disposable.
fn is_in_drill(cx: &Context, question: &AskedQuestion) -> bool {
    let members = cx.run.nodes.len();
    let stopped_before = question.down.saturating_sub(1);
    let permission = may_stop(members, stopped_before, cx.machines());
    let is_harmless = permission == StopPermission::Safe && !question.is_about_split();
    question.step == Step::Drill
        && cx.capabilities.drill
        && members > 2
        && permission != StopPermission::Forbidden
        && (is_harmless || cx.machines().may_break())
}

/// Whether the next question to answer is asked in the drill.
pub(super) fn need_drill(cx: &Context) -> bool {
    list(cx).first().is_some_and(|question| is_in_drill(cx, question))
}

/// The next question, if it is answered on the Exercises page.
pub(super) fn asked_here(cx: &Context) -> Option<AskedQuestion> {
    list(cx).into_iter().next().filter(|question| !is_in_drill(cx, question))
}

/// What to do, and the questions, as paragraphs. Empty if no prediction is missing.
pub(super) fn describe(cx: &Context) -> Vec<String> {
    if let Some(question) = asked_here(cx) {
        let answers =
            (1..).zip(&question.answers).map(|(key, text)| format!("*{key}* {text}")).join(" · ");
        return vec![
            format!("This question from {} is still open:", question.step.title()),
            format!("*{}*", question.text),
            answers,
        ];
    }

    let (in_drill, others): (Vec<_>, Vec<_>) =
        list(cx).into_iter().partition(|question| is_in_drill(cx, question));
    let (splits, stops): (Vec<_>, Vec<_>) =
        in_drill.into_iter().partition(AskedQuestion::is_about_split);
    let mut paragraphs = Vec::new();
    if let Some(last) = stops.last() {
        let members = count(last.down, "member");
        paragraphs.push(format!("Stop {members} in one drill, and answer before each stop:"));
        paragraphs.extend(stops.iter().map(|question| format!("· {}", question.text)));
    }
    for split in splits {
        paragraphs.push(format!("Split the network in the drill, and answer: {}", split.text));
    }
    if !others.is_empty() {
        paragraphs.push(format!("Then answer {} here.", count(others.len(), "open question")));
    }
    paragraphs
}

/// Records the answer with this number, counted from one.
pub(super) fn answer(question: AskedQuestion, number: u8) -> Option<Effect> {
    let answer = question.answers.get(usize::from(number).checked_sub(1)?)?.clone();
    let evidence = "Answered afterwards, under Exercises".to_owned();
    let events = [
        PredictionEvent::Asked(question),
        PredictionEvent::Predicted { answer },
        PredictionEvent::Observed(ObservedAnswer { answer: None, evidence }),
    ];
    Some(Effect::Send(RunCommand::Record(events.into_iter().map(Into::into).collect())))
}
