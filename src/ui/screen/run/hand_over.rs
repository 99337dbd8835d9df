//! Starts the work that the user leaves to quorate, and tells what is still open.

use crate::{
    cluster::MemberName,
    logic::{
        run_view::{node::NodeState, node_steps::StepState},
        script::Step,
    },
    runtime::engine::RunCommand,
    ui::screen::frame::{Context, Destination, Effect, HandOver, PageId},
};

/// The nodes on which the user can still do `step`.
pub(crate) fn open_nodes(cx: &Context, step: Step) -> Vec<MemberName> {
    let names = cx.run.nodes.iter().map(|node| &node.plan.name);
    names.filter(|name| cx.run.step_state(name, step) == StepState::Open).cloned().collect()
}

/// Whether a setup waits for the user, so that quitting interrupts nothing.
pub(crate) fn is_idle(cx: &Context) -> bool {
    let is_busy = |node: &NodeState| {
        let is_running = |step| cx.run.step_state(&node.plan.name, step) == StepState::Running;
        node.undoing.is_some() || node.step.is_some_and(is_running)
    };
    cx.run.changes.is_empty() && !cx.run.is_stopping && !cx.run.nodes.iter().any(is_busy)
}

pub(crate) fn start<J, D>(cx: &mut Context, work: HandOver) -> Vec<Effect<J, D>> {
    match work {
        HandOver::Until { nodes, step } => {
            // A check that is under way delays the first sign of quorate's work.
            if cx.page == PageId::ByHand && cx.run.is_followed {
                cx.notice =
                    Some("Handed to quorate. The marks above show its progress.".to_owned());
            }
            vec![Effect::Send(RunCommand::RunUntil { nodes, step })]
        }
        HandOver::AllButVerify => {
            start(cx, HandOver::Until { nodes: open_nodes(cx, Step::Start), step: Step::Start })
        }
        HandOver::Rest => {
            vec![Effect::Open(Destination::Page(PageId::Run)), Effect::Send(RunCommand::Go)]
        }
    }
}
