//! Undoes a step on a node by scheduling its tasks' undo scripts in reverse order.
//!
//! Later steps are undone first. The node then waits until the user lets it continue.

use std::collections::VecDeque;

use super::progress::{RunProgress, WriteCheck};
use crate::{
    cluster::{MemberName, Release},
    logic::{
        record::{Event, TaskOutcome},
        script::{Step, Task, task_name},
        steps::{NodeContext, SurveyedNode, setup_tasks},
        survey::Facts,
    },
    runtime::engine::{config::RunConfig, scheduler::progress::Phase},
};

impl RunProgress {
    /// Queues the undo of `step` and all later steps on a node. Returns `false` if there is nothing
    /// to undo, or undoing is not allowed now.
    pub fn begin_undo(&mut self, config: &RunConfig, node: &MemberName, step: Step) -> bool {
        let (Some(member), Some(files)) =
            (config.cluster.member(node), config.vault.files_for(node))
        else {
            return false;
        };
        let is_setup = config.is_mutating() && matches!(self.phase, Phase::Steps) && !self.stopping;
        let Some(progress) = self.nodes.get_mut(node) else { return false };
        if !is_setup || progress.given_up {
            return false;
        }

        // No undo script depends on the facts.
        let assumed = SurveyedNode::new(
            Facts::assumed(Release::Bookworm),
            &files.etcd,
            &config.cluster.backup,
        );
        let surveyed = progress.surveyed.as_ref().unwrap_or(&assumed);
        let context = NodeContext::new(&config.cluster, member, files, surveyed);
        // A node can be at Install before apt knows the packages, and removing them would fail.
        let facts = &surveyed.facts;
        let lacks_packages =
            progress.step == Step::Install && facts.offered.or(facts.installed).is_none();
        let undo: VecDeque<Task> = config
            .steps()
            .iter()
            .rev()
            .filter(|s| (step..=progress.step).contains(s))
            .flat_map(|s| setup_tasks(*s, &context).into_iter().rev())
            .filter(|task| task.undo.is_some())
            .filter(|task| !(lacks_packages && task.id.name == task_name::PACKAGES))
            .collect();

        let has_undo = !undo.is_empty();
        if has_undo {
            progress.undo = Some((step, undo));
            progress.stop_watching();
        }
        has_undo
    }

    /// Records an undo script's outcome. After the last script, the node returns to the previous
    /// step.
    pub(crate) fn record_undo(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        outcome: &TaskOutcome,
    ) -> Vec<Event> {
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

        let previous = config.steps().iter().take_while(|s| **s != step).last().copied();
        progress.ended.retain(|ended, _| *ended < step);
        progress.undo = None;
        progress.surveyed = None;
        progress.verified = false;
        progress.reopen_for_user(step);
        progress.tasks.todo.clear();
        progress.go_to(previous.unwrap_or(step));
        if let Some(previous) = previous {
            self.run_until.insert(node.clone(), previous);
        }
        self.write_check = WriteCheck::Pending;
        vec![Event::StepUndone { node: node.clone(), step }]
    }
}
