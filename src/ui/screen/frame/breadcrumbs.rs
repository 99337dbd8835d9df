//! The list of steps in the header's second row.

use std::cmp::Ordering;

use super::Context;
use crate::logic::{
    record::{Intent, RunOutcome, StepOutcome},
    run_view::{RunPhase, changes::ChangeRow, node::NodeState},
    script::Step,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepStatus {
    Done,
    Current,
    Pending,
    Failed,
}

impl StepStatus {
    /// The status of the step at `index`, if `current` is the index of the current one.
    pub(crate) fn for_index(index: usize, current: usize) -> Self {
        match index.cmp(&current) {
            Ordering::Less => Self::Done,
            Ordering::Equal => Self::Current,
            Ordering::Greater => Self::Pending,
        }
    }
}

pub(crate) fn for_run(cx: &Context) -> Vec<(StepStatus, &'static str)> {
    let has_failed_step = cx.run.nodes.iter().any(NodeState::failed) && cx.run.ended.is_some();
    let awaits_plan = cx.earlier_cluster().is_some() && cx.run.has_intent(Intent::Up);
    let is_change = !cx.run.changes.is_empty() || awaits_plan;
    if is_change && !has_failed_step {
        return for_change(cx);
    }

    let is_in_review = cx.run.phase == RunPhase::Review && cx.run.ended.is_none();
    let resumed_step = if is_in_review { cx.resumed_step() } else { None };
    for_steps(cx, resumed_step.or_else(|| cx.begun_step()))
}

/// The breadcrumbs for a change to an existing cluster: Preflight, Changes and Verify. Such a
/// change repeats the setup's steps for each member, so those steps would not show its progress.
fn for_change(cx: &Context) -> Vec<(StepStatus, &'static str)> {
    let titles = [Step::Preflight.title(), "Changes", Step::Verify.title()];
    let is_changed = cx.run.changes.rows().iter().all(ChangeRow::is_finished);
    let current = if cx.succeeded() {
        titles.len()
    } else if cx.earlier_cluster().is_some() {
        0
    } else {
        1 + usize::from(is_changed)
    };

    let status = |index| match StepStatus::for_index(index, current) {
        StepStatus::Current if cx.run.ended.is_some() && !cx.was_stopped() => StepStatus::Failed,
        status => status,
    };
    titles.into_iter().enumerate().map(|(index, title)| (status(index), title)).collect()
}

/// The run's steps, with `current` marked.
pub(crate) fn for_steps(cx: &Context, current: Option<Step>) -> Vec<(StepStatus, &'static str)> {
    let steps = cx.run.started.as_ref().map_or_default(|s| s.steps.as_slice());
    steps.iter().map(|step| (status(cx, *step, current), step.title())).collect()
}

fn status(cx: &Context, step: Step, current: Option<Step>) -> StepStatus {
    // A refused run never got past preflight.
    if cx.run.ended == Some(RunOutcome::Refused) {
        return if step == Step::Preflight { StepStatus::Failed } else { StepStatus::Pending };
    }

    let is_failure = |outcome| matches!(outcome, StepOutcome::Failed | StepOutcome::Differs);
    let stopped = cx.run.ended.is_some() && !cx.succeeded();
    let failed = |step| cx.run.nodes.iter().any(|n| n.outcome(step).is_some_and(is_failure));
    if failed(step) {
        StepStatus::Failed
    } else if current.is_none_or(|current| step < current) {
        StepStatus::Done
    } else if stopped && Step::BOOTSTRAP.into_iter().any(failed) {
        // Members that were still waiting for their turn have not failed.
        StepStatus::Pending
    } else if current == Some(step) {
        if stopped && !cx.was_stopped() { StepStatus::Failed } else { StepStatus::Current }
    } else {
        StepStatus::Pending
    }
}
