//! What a visit needs to know about the work by hand in the lab's earlier runs.

use std::collections::BTreeMap;

use super::runs::Run;
use crate::{
    cluster::MemberName,
    event::{Step, StepOutcome},
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EarlierWork {
    /// The user's latest choice, if there was one.
    pub hides_commands: Option<bool>,
    /// Whether the user was the last to do each step.
    is_by_user: BTreeMap<(MemberName, Step), bool>,
}

impl EarlierWork {
    /// Reads the runs of a lab, the oldest first.
    #[must_use]
    pub fn new(lab: &[Run]) -> Self {
        let mut work = Self::default();
        for run in lab {
            work.hides_commands = run.state.by_hand.hides_commands.or(work.hides_commands);
            for node in &run.state.nodes {
                let done = node.ended.iter().filter(|(_, end, _)| *end == StepOutcome::Done);
                for (step, ..) in done {
                    let is_by_user = node.by_hand.contains(step);
                    work.is_by_user.insert((node.plan.name.clone(), *step), is_by_user);
                }
            }
        }
        work
    }

    #[must_use]
    pub fn is_by_user(&self, node: &MemberName, step: Step) -> bool {
        self.is_by_user.get(&(node.clone(), step)) == Some(&true)
    }
}
