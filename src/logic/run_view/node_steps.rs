//! Where each node is in a setup that the user does in their own order.

use super::RunView;
use crate::{
    cluster::MemberName,
    logic::{
        record::StepOutcome,
        run_view::node::NodeState,
        script::{Step, task_name},
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepState {
    Open,
    /// quorate works on the step.
    Running,
    /// The member has started, and needs more members to elect a leader.
    WaitsForQuorum,
    Failed,
    Done,
}

impl RunView {
    /// The node's first unfinished step. Verify begins only when all nodes have finished Start.
    pub fn current_step(&self, name: &MemberName) -> Step {
        let is_open = |step: &Step| self.node(name).is_none_or(|node| !node.is_past(*step));
        match Step::BOOTSTRAP.into_iter().filter(|step| step.has_tasks()).find(is_open) {
            Some(step) => step,
            None if self.nodes.iter().all(|node| node.is_past(Step::Start)) => Step::Verify,
            None => Step::Start,
        }
    }

    pub fn step_state(&self, name: &MemberName, step: Step) -> StepState {
        let Some(node) = self.node(name) else { return StepState::Open };
        let is_watched = node.watch.as_ref().is_some_and(|watch| watch.step == step);
        match node.outcome(step) {
            Some(StepOutcome::Done | StepOutcome::Unchanged) => StepState::Done,
            Some(StepOutcome::Failed) => StepState::Failed,
            None if step == Step::Start && self.waits_for_quorum(node) => StepState::WaitsForQuorum,
            None if node.step == Some(step) && !is_watched => StepState::Running,
            None if self.is_done_ahead(name, step) => StepState::Done,
            _ => StepState::Open,
        }
    }

    pub fn waiting_members(&self) -> usize {
        self.nodes.iter().filter(|node| self.waits_for_quorum(node)).count()
    }

    /// How many members run, with or without a quorum.
    pub fn started_members(&self) -> usize {
        self.nodes.iter().filter(|node| self.has_started(node)).count()
    }

    /// Whether the user has stored a value or listed the members, so that only quorate's own check
    /// is left.
    pub fn is_verified_by_hand(&self) -> bool {
        self.credits.verified_on.is_some()
    }

    /// Whether the user has done `step` before an earlier one. Start needs all steps before it.
    fn is_done_ahead(&self, name: &MemberName, step: Step) -> bool {
        self.current_step(name) < step
            && step < Step::Start
            && self.credits.is_found_done(name, step)
    }

    fn has_started(&self, node: &NodeState) -> bool {
        node.is_past(Step::Start)
            || has_passed(node, task_name::STARTED)
            || self.credits.is_found_done(&node.plan.name, Step::Start)
    }

    fn waits_for_quorum(&self, node: &NodeState) -> bool {
        let is_ready = node.is_past(Step::Start) || has_passed(node, task_name::READY);
        // Before Start has a checklist, only the number of members tells.
        let lacks_leader = node.step == Some(Step::Start) || self.started_members() < self.quorum();
        self.has_started(node) && !is_ready && lacks_leader
    }
}

/// Whether the probe of this task of Start has passed.
fn has_passed(node: &NodeState, name: &str) -> bool {
    let mut passed = node.tasks.iter().filter(|task| task.has_passed).map(|task| &task.plan.id);
    passed.any(|id| id.step == Step::Start && id.name == name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::record::{Event, Record};

    const SETUP: &str = include_str!("../../../tests/fixtures/screens/by-hand.ndjson");

    #[test]
    fn a_step_that_is_handed_over_before_it_has_a_checklist_is_shown_as_running() {
        let node = || "icc-etcd-1".parse().unwrap();
        let step = Step::Install;
        let mut view = RunView::default();
        view.apply(&serde_json::from_str(SETUP.lines().next().unwrap()).unwrap());

        view.apply(&Record::new(0, Event::Watching { node: node(), step, script: None }));
        view.apply(&Record::new(0, Event::StepStarted { node: node(), step }));
        assert_eq!(view.step_state(&node(), step), StepState::Open);

        view.apply(&Record::new(0, Event::planned(node(), step, Vec::new())));
        assert_eq!(view.step_state(&node(), step), StepState::Running);
    }
}
