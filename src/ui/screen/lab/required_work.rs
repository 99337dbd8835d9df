//! The steps that a course requires by hand, and what it costs a student to leave them to quorate.

use super::{Effect, LabDialog};
use crate::{
    cluster::MemberName,
    logic::{
        machine_kind::MachineKind,
        record::Intent,
        run_view::{credits::Credit, node::NodeState, node_steps::StepState},
        script::{Step, task_name},
    },
    ui::screen::{
        frame::{Context, HandOver, RunMode},
        run::{
            hand_over,
            pages::{guided::GuidedChoice, review::ReviewAction},
        },
    },
};

/// Whether the course requires this step by hand, and the student has not done it yet.
pub(crate) fn is_still_required(cx: &Context, step: Step) -> bool {
    let waits =
        step == Step::Start && cx.run.nodes.iter().any(|node| waits_after_manual_start(cx, node));
    cx.requires_by_hand(step) && !waits && !cx.lab_work().has_step(step)
}

/// Such a start counts as soon as the other members release it.
fn waits_after_manual_start(cx: &Context, node: &NodeState) -> bool {
    let mut run_by_quorate = node.tasks.iter().filter(|task| task.outcome.is_some());
    cx.run.step_state(&node.plan.name, Step::Start) == StepState::WaitsForQuorum
        && !run_by_quorate.any(|task| task.plan.id.name == task_name::STARTED)
}

/// The required steps that no node would have left for the student.
pub(crate) fn skipped_steps(cx: &Context, work: &HandOver) -> Vec<Step> {
    if !cx.run.changes.is_empty() {
        return Vec::new();
    }

    let takes = |node: &MemberName, step: Step| match work {
        HandOver::Until { nodes, step: last } => step <= *last && nodes.contains(node),
        HandOver::AllButVerify => step < Step::Verify,
        HandOver::Rest => true,
    };
    let is_skipped = |step: &Step| {
        let open = hand_over::open_nodes(cx, *step);
        is_still_required(cx, *step)
            && !open.is_empty()
            && open.iter().all(|node| takes(node, *step))
    };
    Step::BOOTSTRAP.into_iter().filter(is_skipped).collect()
}

/// Whether to ask before `work`. A student who has skipped one required step has already answered.
pub(crate) fn needs_question(cx: &Context, work: &HandOver) -> bool {
    // Practice machines ask for a name. On others, a student may sign the report only at the end.
    let is_visitor = cx.run.student.is_none() && cx.run.machines() == MachineKind::Practice;
    !is_visitor && !skipped_steps(cx, work).is_empty() && !has_skipped_a_step(cx)
}

/// Whether quorate has taken a required step on all nodes, in this run or an earlier one.
fn has_skipped_a_step(cx: &Context) -> bool {
    let work = cx.lab_work();
    let is_taken = |node: &MemberName, step| match work.credit(node, step) {
        Some(credit) => credit == Credit::Quorate,
        None => matches!(cx.run.step_state(node, step), StepState::Running | StepState::Failed),
    };
    Step::BOOTSTRAP.into_iter().any(|step| {
        is_still_required(cx, step)
            && cx.run.nodes.iter().all(|node| is_taken(&node.plan.name, step))
    })
}

pub(crate) fn hand_over(cx: &mut Context, work: HandOver) -> Vec<Effect> {
    if needs_question(cx, &work) {
        return vec![Effect::Ask(LabDialog::SkipWork(work))];
    }
    hand_over::start(cx, work)
}

/// Whether *Run all steps* on the Review page skips required work.
pub(super) fn is_skipped_by_plan(cx: &Context) -> bool {
    cx.is_lab() && cx.run.has_intent(Intent::Up) && !skipped_steps(cx, &HandOver::Rest).is_empty()
}

/// The sentence about a choice of the Review page that skips required work.
pub(super) fn review_hint(cx: &Context, action: ReviewAction) -> Option<&'static str> {
    let runs_all = cx.mode == RunMode::Live && action == ReviewAction::RunAll;
    (runs_all && is_skipped_by_plan(cx))
        .then_some("This skips steps that the lab requires by hand.")
}

/// The sentence about a choice of the Guided page that does or skips required work.
pub(super) fn guided_hint(cx: &Context, step: Step, choice: &GuidedChoice) -> Option<&'static str> {
    let skips = |work| !skipped_steps(cx, &work).is_empty();
    match choice {
        GuidedChoice::ByHand(_) if is_still_required(cx, step) => {
            Some("The lab requires this step by hand. ↑↓ choose the machine to begin on.")
        }
        GuidedChoice::RunRemaining if skips(HandOver::Rest) => {
            Some("This skips steps that the lab requires by hand.")
        }
        GuidedChoice::Run(nodes) if skips(HandOver::Until { nodes: nodes.clone(), step }) => {
            Some("The lab requires this step by hand. This skips it.")
        }
        _ => None,
    }
}
