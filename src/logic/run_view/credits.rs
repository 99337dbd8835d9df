//! Who has done the steps of one run.
//!
//! `NodeState` keeps only the last outcome of each step, but the changes to an existing cluster can
//! run a step many times. So the steps are collected here.

use std::collections::{BTreeMap, BTreeSet};

use super::guidance::Guidance;
use crate::{
    cluster::MemberName,
    logic::{
        record::{By, Event, Observation, PageView, TaskOutcome, guidance::Pause},
        script::{Step, TaskId, task_name},
    },
};

/// Who has done a step of the setup on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Credit {
    User,
    Quorate,
    /// The step was done before quorate first saw the node.
    InPlace,
}

impl Credit {
    pub fn label(self) -> &'static str {
        match self {
            Self::User => "by you",
            Self::Quorate => "by quorate",
            Self::InPlace => "already in place",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Credits {
    /// The steps done by hand, except those that were undone afterwards.
    pub steps: Vec<CreditedStep>,
    /// The steps that were undone in this run. Undoing a step also cancels the later steps on that
    /// node, even if they were done in an earlier run.
    pub(super) undone: Vec<(MemberName, Step)>,
    /// Whether each node's first survey found nothing of etcd.
    pub(super) was_fresh: BTreeMap<MemberName, bool>,
    /// Each node's open steps after Preflight. Empty unless the run expects a setup by hand.
    pub(super) first_open: BTreeMap<MemberName, BTreeSet<Step>>,
    latest_open: BTreeMap<MemberName, BTreeSet<Step>>,
    /// The tasks that [earn credit](task_name::earns_credit), and that quorate has run.
    pub(super) run_by_quorate: BTreeSet<(MemberName, TaskId)>,
    /// The node whose shell is on the screen.
    open_shell: Option<MemberName>,
    /// Where the user has verified the cluster.
    pub(super) verified_on: Option<MemberName>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreditedStep {
    pub node: MemberName,
    pub step: Step,
    /// The serial number of its change to an existing cluster; `None` in a setup.
    pub change: Option<usize>,
}

impl Credits {
    /// Whether the user has done a part of the change with this serial number.
    pub fn has_change(&self, serial: usize) -> bool {
        self.steps.iter().any(|credited| credited.change == Some(serial))
    }

    /// Whether the latest probes of all steps have found this one done.
    pub(super) fn is_found_done(&self, node: &MemberName, step: Step) -> bool {
        self.latest_open.get(node).is_some_and(|open| !open.contains(&step))
    }

    fn credit(&mut self, node: &MemberName, step: Step, guidance: &Guidance) {
        let change = guidance.last_pause.as_ref().and_then(Pause::change);
        let credited =
            CreditedStep { node: node.clone(), step, change: change.map(|change| change.serial) };
        if !self.steps.contains(&credited) {
            self.steps.push(credited);
        }
    }

    pub(super) fn apply(&mut self, event: &Event, guidance: &Guidance) {
        match event {
            Event::StepEnded { node, step, by: By::User, .. } => {
                self.credit(node, *step, guidance);
            }
            // Verify ends only after quorate's own check, and the user can quit before that.
            Event::TaskEnded { node, task, .. }
                if task.step == Step::Verify && task.name == task_name::WRITTEN =>
            {
                self.credit(node, Step::Verify, guidance);
            }
            Event::Viewed(PageView { node, by_hand, .. }) => {
                self.open_shell = by_hand.then(|| node.clone());
            }
            Event::Probed { node, task, passed: true, .. } if task.step == Step::Verify => {
                // The probe passes on every node, and any of them can answer first.
                let users_node = self.open_shell.as_ref().unwrap_or(node);
                self.verified_on.get_or_insert_with(|| users_node.clone());
            }
            Event::TaskStarted { node, task } if task_name::earns_credit(task) => {
                self.run_by_quorate.insert((node.clone(), task.clone()));
            }
            Event::TaskEnded { node, task, outcome: TaskOutcome::Failed { .. }, .. } => {
                self.run_by_quorate.remove(&(node.clone(), task.clone()));
            }
            Event::StepUndone { node, step } => {
                self.run_by_quorate.retain(|(name, task)| name != node || task.step < *step);
                self.latest_open.remove(node);
                self.verified_on = None;
                self.steps.retain(|credited| credited.node != *node || credited.step < *step);
                self.undone.push((node.clone(), *step));
            }
            Event::OpenSteps { node, steps } => {
                self.first_open.entry(node.clone()).or_insert_with(|| steps.clone());
                self.latest_open.insert(node.clone(), steps.clone());
            }
            Event::Seen { what: Observation::Node(seen) } => {
                self.was_fresh.entry(seen.node.clone()).or_insert(seen.is_fresh());
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verify_belongs_to_the_open_shell_whichever_node_answers_first() {
        let [shell, other]: [MemberName; 2] = ["a", "b"].map(|name| name.parse().unwrap());
        let view = PageView {
            node: shell.clone(),
            step: Step::Verify,
            guided: true,
            by_hand: true,
            leads_chapters: false,
        };
        let task = TaskId::new(Step::Verify, task_name::WRITTEN);
        let probed = Event::Probed { node: other, task, passed: true, differences: Vec::new() };

        let mut credits = Credits::default();
        for event in [Event::Viewed(view), probed] {
            credits.apply(&event, &Guidance::default());
        }
        assert_eq!(credits.verified_on, Some(shell));
    }
}
