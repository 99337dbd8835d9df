//! Pausing a run between its steps.

use super::Effect;
use crate::{logic::script::Step, runtime::engine::RunCommand, ui::screen::frame::Context};

#[derive(Debug, Default)]
pub struct Pacing {
    /// The last step that may run, if the run is paused.
    pub run_until: Option<Step>,
}

impl Pacing {
    /// Pauses the run. A run that changes an existing cluster pauses after the current change.
    /// Otherwise, every node pauses after the step that the furthest node has reached.
    pub(crate) fn pause_after_step(&mut self, cx: &Context) -> Vec<Effect> {
        // Reset is the last of the steps, but an earlier attempt ends before the setup's first.
        let position = |step| {
            if step == Step::Reset && cx.run.starts_over() { Step::Preflight } else { step }
        };
        let furthest = cx.run.nodes.iter().filter_map(|n| n.step).map(position).max();
        let Some(step) = furthest else { return Vec::new() };

        self.run_until = Some(step);
        if !cx.run.changes.is_empty() && !cx.run.changes.is_verifying() {
            return vec![Effect::Send(RunCommand::PauseChanges)];
        }

        let nodes = cx.run.nodes.iter().map(|n| n.plan.name.clone()).collect();
        vec![Effect::Send(RunCommand::RunUntil { nodes, step })]
    }
}
