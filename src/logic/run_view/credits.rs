//! The steps that the user has finished by hand in one run.
//!
//! `NodeState` keeps only the last outcome of each step, but the changes to an existing cluster can
//! run a step many times. So the steps are collected here.

use std::collections::BTreeMap;

use super::guidance::Guidance;
use crate::{
    cluster::MemberName,
    event::{By, Observation, RunEvent, Step},
    logic::{record::guidance::Pause, script::task_name},
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Credits {
    /// The steps done by hand, except those that were undone afterwards.
    pub steps: Vec<CreditedStep>,
    /// The steps that were undone in this run. Undoing a step also cancels the later steps on that
    /// node, even if they were done in an earlier run.
    pub(super) undone: Vec<(MemberName, Step)>,
    /// Whether each node's first survey found nothing of etcd.
    pub(super) was_fresh: BTreeMap<MemberName, bool>,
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

    fn credit(&mut self, node: &MemberName, step: Step, guidance: &Guidance) {
        let change = guidance.last_pause.as_ref().and_then(Pause::change);
        let credited =
            CreditedStep { node: node.clone(), step, change: change.map(|change| change.serial) };
        if !self.steps.contains(&credited) {
            self.steps.push(credited);
        }
    }

    pub(super) fn apply(&mut self, event: &RunEvent, guidance: &Guidance) {
        match event {
            RunEvent::StepEnded { node, step, by: By::Person, .. } => {
                self.credit(node, *step, guidance);
            }
            // Verify ends only after quorate's own check, and the user can quit before that.
            RunEvent::TaskEnded { node, task, .. }
                if task.step == Step::Verify && task.name == task_name::WRITTEN =>
            {
                self.credit(node, Step::Verify, guidance);
            }
            RunEvent::StepUndone { node, step } => {
                self.steps.retain(|credited| credited.node != *node || credited.step < *step);
                self.undone.push((node.clone(), *step));
            }
            RunEvent::Seen { what: Observation::Node(seen) } => {
                self.was_fresh.entry(seen.node.clone()).or_insert(seen.there.is_empty());
            }
            _ => {}
        }
    }
}
