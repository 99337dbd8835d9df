//! The help in an exercise: a hint, and then a fault's answer or a step's command. The log records
//! each one.

use super::record;
use crate::{
    cluster::MemberName,
    logic::record::{Hint, exercise::ExerciseAction},
    ui::screen::{
        frame::Context,
        lab::{Effect, LabState, repair_shell},
        run::{polls, widgets::lesson},
    },
};

/// The index of the current step, and the highest level of help that the user has opened for it.
/// The index is `None` for a fault, whose help is not per step.
fn step_and_help_level(cx: &Context, lab: &LabState) -> Option<(Option<usize>, Option<Hint>)> {
    let attempt = lab.exercise.as_ref()?;
    let step =
        if attempt.exercise.is_fault() { None } else { Some(repair_shell::open_step(cx, lab)?.0) };
    Some((step, attempt.record.help_for(step)))
}

/// The help that `h` gives next.
pub fn next(cx: &Context, lab: &LabState) -> Option<Hint> {
    let (_, opened) = step_and_help_level(cx, lab)?;
    [Hint::Hint, Hint::Line].into_iter().find(|help| Some(*help) > opened)
}

/// The key hint for `h`.
pub fn next_label(cx: &Context, lab: &LabState) -> Option<&'static str> {
    Some(match next(cx, lab)? {
        Hint::Hint => "hint",
        _ if lab.fault().is_some() => "answer",
        _ => "command",
    })
}

pub(crate) fn give(cx: &Context, lab: &mut LabState) -> Vec<Effect> {
    let Some(hint) = next(cx, lab) else { return Vec::new() };
    let Some((step, _)) = step_and_help_level(cx, lab) else { return Vec::new() };
    record(cx, lab, &ExerciseAction::Helped { hint, step }).into_iter().collect()
}

/// Counts the command that quorate has typed for the user as help.
pub(crate) fn on_command_typed(cx: &Context, lab: &mut LabState) -> Option<Effect> {
    let step = Some(repair_shell::open_step(cx, lab)?.0);
    let is_new = lab.exercise.as_ref()?.record.help_for(step) < Some(Hint::Line);
    if is_new { record(cx, lab, &ExerciseAction::Helped { hint: Hint::Line, step }) } else { None }
}

/// The highest level of help that the user has opened for the current step of a tutorial.
pub fn opened_for_step(cx: &Context, lab: &LabState) -> Option<Hint> {
    step_and_help_level(cx, lab)?.1
}

/// The hint or the answer of the fault in progress, with its label, once the user has asked.
pub fn for_fault(cx: &Context, lab: &LabState) -> Option<String> {
    let attempt = lab.fault()?;
    let text = match attempt.record.help_for(None)? {
        Hint::Hint => format!("Hint: {}", attempt.exercise.fault.as_ref()?.hint),
        Hint::Line | Hint::Done => format!("Answer: {}", attempt.exercise.conclusion),
    };
    Some(lesson::fill_in(cx, node_to_inspect(cx, &attempt.record.nodes)?, &text))
}

/// The broken node that the help text names. Prefers a node that is down, and then the selected
/// node, because a shell opens there.
fn node_to_inspect<'a>(cx: &Context, broken: &'a [MemberName]) -> Option<&'a MemberName> {
    let selected = cx.selected().map(|node| &node.plan.name);
    let down = polls::down_members(cx);
    broken.iter().min_by_key(|node| {
        (!down.iter().any(|member| member.name == node.as_str()), Some(*node) != selected)
    })
}
