//! How far the user has allowed a run to go, and where its changes wait.

use super::progress::{NodeProgress, Phase, RunProgress, TaskStage};
use crate::{
    cluster::MemberName,
    logic::{
        record::guidance::{Part, Pause, PausedChange},
        script::{Step, Task, task_name},
    },
};

/// The changes to an existing cluster that may run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ChangeLimit {
    #[default]
    All,
    /// No new change begins.
    Current,
    /// Only the change with this serial number.
    One(usize),
    /// The same, but each node needs [`RunProgress::run_until`] in every round.
    ByHand(usize),
}

impl ChangeLimit {
    pub fn includes(self, serial: usize) -> bool {
        [Self::All, Self::One(serial), Self::ByHand(serial)].contains(&self)
    }
}

impl RunProgress {
    /// Whether the user has allowed quorate to run the tasks of `step` on this node.
    pub fn allows(&self, node: &MemberName, step: Step) -> bool {
        (self.is_changing() && !self.is_changing_by_hand())
            || self.run_until.get(node).is_some_and(|last| step <= *last)
    }

    pub fn is_changing_by_hand(&self) -> bool {
        self.is_changing() && matches!(self.change_limit, ChangeLimit::ByHand(_))
    }

    pub fn limit_changes(&mut self, limit: ChangeLimit) {
        if self.is_changing() {
            self.change_limit = limit;
            self.run_until.clear();
            self.is_before_change &= limit == ChangeLimit::Current;
        }
    }

    /// Whether the node has work in this step of a round, and waits for the user.
    pub(super) fn is_held(&self, node: &MemberName, progress: &NodeProgress) -> bool {
        self.round().is_some()
            && !self.stopping
            && !self.allows(node, progress.step)
            && (progress.is_manual() || progress.tasks.stage == TaskStage::Probed)
            && open_tasks(progress).next().is_some()
    }

    /// Whether the user has a checklist open.
    pub fn is_watched(&self) -> bool {
        self.nodes.values().any(NodeProgress::is_watched)
    }

    /// Whether the user is still busy with the current round, or looks at its checklist.
    pub fn is_in_manual_round(&self) -> bool {
        let has_failed =
            self.nodes.iter().any(|(name, node)| self.takes_part(name) && node.failed());
        self.is_changing_by_hand() && !has_failed && (!self.has_ended_round() || self.is_watched())
    }

    /// Drops the surveys of a round that has waited, because the user may have changed its nodes.
    pub fn forget_held_surveys(&mut self) {
        let held = self.nodes.iter().filter(|(name, node)| self.is_held(name, node));
        for name in held.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            self.nodes.entry(name).and_modify(|node| node.surveyed = None);
        }
    }

    /// Where the changes wait for the user.
    pub fn pause(&self) -> Option<Pause> {
        let runs_all_changes = self.change_limit == ChangeLimit::All && !self.is_before_change;
        if self.stopping || runs_all_changes {
            return None;
        }

        let change = self.paused_change.clone();
        match &self.phase {
            Phase::Deciding if self.is_before_change => change.map(Pause::Change),
            Phase::Round(_) => {
                Some(Pause::Change(PausedChange { part: Some(self.part()?), ..change? }))
            }
            Phase::Verifying => self
                .nodes
                .keys()
                .any(|name| !self.allows(name, Step::Verify))
                .then_some(Pause::Verify),
            Phase::Preflight | Phase::Steps | Phase::Deciding => None,
        }
    }

    fn part(&self) -> Option<Part> {
        let nodes = || self.nodes.iter().filter(|(name, _)| self.takes_part(name));
        // A check of a checklist can outlast its shell, and must not interrupt the pause.
        let is_working = |(name, node): (&MemberName, &NodeProgress)| {
            let is_waiting = node.ended.contains_key(&node.step) || self.is_held(name, node);
            node.busy && !is_waiting && !node.is_watched()
        };
        if nodes().any(is_working) {
            return None;
        }

        let held = || nodes().filter(|(name, node)| self.is_held(name, node));
        let step = held().map(|(_, node)| node.step).min()?;
        let held = || held().filter(|(_, node)| node.step == step);
        let mut tasks = Vec::new();
        for task in held().flat_map(|(_, node)| open_tasks(node)) {
            if !tasks.contains(&task.title) {
                tasks.push(task.title.clone());
            }
        }

        let is_begun = nodes().any(|(_, node)| node.ended.contains_key(&step));
        Some(Part { step, nodes: held().map(|(name, _)| name.clone()).collect(), tasks, is_begun })
    }
}

/// The remaining tasks, without quorate's bookkeeping.
fn open_tasks(progress: &NodeProgress) -> impl Iterator<Item = &Task> {
    progress.tasks.todo.iter().filter(|task| task.id.name != task_name::APPLIED)
}
