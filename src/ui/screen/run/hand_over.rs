//! Who does the steps of a setup, and what it costs a student to leave them to quorate.

use crate::{
    cluster::MemberName,
    event::{Step, state::NodeState, words::list},
    logic::{run_view::node_steps::StepState, script::task_name},
    runtime::engine::RunCommand,
    ui::screen::frame::{Context, Destination, Dialog, DialogKind, Effect, PageId},
};

pub(crate) fn is_required(cx: &Context, step: Step) -> bool {
    cx.run.course.as_ref().is_some_and(|course| course.required.by_hand.contains(&step))
}

/// Whether the course requires this step by hand, and the student has not done it yet.
pub(crate) fn is_still_required(cx: &Context, step: Step) -> bool {
    let waits =
        step == Step::Start && cx.run.nodes.iter().any(|node| waits_after_manual_start(cx, node));
    is_required(cx, step) && !waits && !cx.lab_work().has_step(step)
}

/// Such a start counts as soon as the other members release it.
fn waits_after_manual_start(cx: &Context, node: &NodeState) -> bool {
    let mut run_by_quorate = node.tasks.iter().filter(|task| task.outcome.is_some());
    cx.run.step_state(&node.plan.name, Step::Start) == StepState::WaitsForQuorum
        && !run_by_quorate.any(|task| task.plan.id.name == task_name::STARTED)
}

/// The nodes on which the user can still do `step`.
pub(crate) fn open_nodes(cx: &Context, step: Step) -> Vec<MemberName> {
    let names = cx.run.nodes.iter().map(|node| &node.plan.name);
    names.filter(|name| cx.run.step_state(name, step) == StepState::Open).cloned().collect()
}

/// Lets quorate do the steps up to `step` on these nodes, or else everything that is left.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HandOver {
    Until { nodes: Vec<MemberName>, step: Step },
    AllButVerify,
    Rest,
}

impl HandOver {
    /// Asks first if that skips required work.
    pub(crate) fn request(self, cx: &mut Context) -> Vec<Effect> {
        if self.skipped_steps(cx).is_empty() {
            return self.start(cx);
        }
        cx.dialogs.push_front(Dialog::Choose { kind: DialogKind::SkipWork(self), selected: 0 });
        Vec::new()
    }

    pub(crate) fn start(self, cx: &mut Context) -> Vec<Effect> {
        match self {
            Self::Until { nodes, step } => {
                // A check that is under way delays the first sign of quorate's work.
                if cx.page == PageId::ByHand && cx.run.is_followed {
                    cx.notice =
                        Some("Handed to quorate. The marks above show its progress.".to_owned());
                }
                vec![Effect::Send(RunCommand::RunUntil { nodes, step })]
            }
            Self::AllButVerify => {
                Self::Until { nodes: open_nodes(cx, Step::Start), step: Step::Start }.start(cx)
            }
            Self::Rest => {
                cx.run_until = None;
                vec![Effect::Open(Destination::Page(PageId::Run)), Effect::Send(RunCommand::Go)]
            }
        }
    }

    /// The required steps that no node would have left for the student.
    pub(crate) fn skipped_steps(&self, cx: &Context) -> Vec<Step> {
        if !cx.run.changes.is_empty() {
            return Vec::new();
        }

        let takes = |node: &MemberName, step: Step| match self {
            Self::Until { nodes, step: last } => step <= *last && nodes.contains(node),
            Self::AllButVerify => step < Step::Verify,
            Self::Rest => true,
        };
        let is_skipped = |step: &Step| {
            let open = open_nodes(cx, *step);
            is_still_required(cx, *step)
                && !open.is_empty()
                && open.iter().all(|node| takes(node, *step))
        };
        Step::BOOTSTRAP.into_iter().filter(is_skipped).collect()
    }

    /// The dialog's title and paragraphs.
    pub(crate) fn question(&self, cx: &Context) -> (&'static str, Vec<String>) {
        let steps: Vec<_> = self.skipped_steps(cx).into_iter().map(Step::title).collect();
        let paragraphs = vec![
            format!("The lab requires {} by hand.", list(&steps)),
            "If quorate does that work, your report lists it as missing.".to_owned(),
        ];
        ("Skip required work?", paragraphs)
    }
}

/// Whether a setup waits for the user, so that quitting interrupts nothing.
pub(crate) fn is_idle(cx: &Context) -> bool {
    let is_busy = |node: &NodeState| {
        let is_running = |step| cx.run.step_state(&node.plan.name, step) == StepState::Running;
        node.undoing.is_some() || node.step.is_some_and(is_running)
    };
    cx.run.changes.is_empty() && !cx.run.stopping && !cx.run.nodes.iter().any(is_busy)
}
