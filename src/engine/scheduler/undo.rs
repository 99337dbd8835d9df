//! Undoes a step on a node: runs the undo texts of its tasks, the last one first.
//!
//! Pure. Later steps are undone first. The node then waits until the user lets it continue.

use std::collections::VecDeque;

use super::progress::{RunProgress, WriteProof};
use crate::{
    cluster::{MemberName, Release},
    engine::config::RunConfig,
    event::{RunEvent, Step, TaskOutcome},
    steps::{Facts, NodeContext, Task, tasks},
};

impl RunProgress {
    /// Undoes that step and all later ones on a node. False if there is nothing to undo, or it is not
    /// possible.
    pub fn take_back(&mut self, config: &RunConfig, node: &MemberName, step: Step) -> bool {
        let (Some(member), Some(files)) =
            (config.cluster.member(node), config.vault.material(node))
        else {
            return false;
        };
        let steps = config.steps().iter().rev();
        let Some(progress) = self.nodes.get_mut(node) else { return false };
        let busy = self.stopping || !self.cleared || progress.given_up;
        if !config.changes() || self.reconciles || busy {
            return false;
        }
        // No undo text depends on the facts.
        let assumed = Facts::assumed(Release::Bookworm).wanting(&files.etcd);
        let facts = progress.facts.as_ref().unwrap_or(&assumed);
        let context = NodeContext { cluster: &config.cluster, member, files, facts };
        let undo: VecDeque<Task> = steps
            .filter(|s| (step..=progress.step).contains(s))
            .flat_map(|s| tasks(*s, &context).into_iter().rev())
            .filter(|task| task.undo.is_some())
            .collect();
        let any = !undo.is_empty();
        if any {
            (progress.undo, progress.manual_step) = (Some((step, undo)), None);
        }
        any
    }

    /// A task was undone, or could not be. After the last one, the node is back at the step before.
    pub(crate) fn undone(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        outcome: &TaskOutcome,
    ) -> Vec<RunEvent> {
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };
        let Some((step, undo)) = &mut progress.undo else { return Vec::new() };
        let step = *step;
        if matches!(outcome, TaskOutcome::Failed { .. }) {
            progress.undo = None;
            return Vec::new();
        }
        undo.pop_front();
        if !undo.is_empty() {
            return Vec::new();
        }
        let before = config.steps().iter().take_while(|s| **s != step).last().copied();
        progress.ended.retain(|ended, _| *ended < step);
        (progress.undo, progress.facts, progress.proved) = (None, None, false);
        progress.tasks.todo.clear();
        progress.go_to(before.unwrap_or(step));
        if let Some(before) = before {
            self.run_until.insert(node.clone(), before);
        }
        self.write_proof = WriteProof::Before;
        vec![RunEvent::StepUndone { node: node.clone(), step }]
    }
}
