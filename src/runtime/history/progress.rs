//! What a student has done in a lab, apart from its exercises.

use std::collections::BTreeSet;

use crate::{event::Step, logic::run_view::RunView};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabProgress {
    /// The steps that were done by hand on some node.
    pub by_hand: BTreeSet<Step>,
    /// The step of each prediction that was answered, and how many members it had down.
    pub predictions: BTreeSet<(Step, usize)>,
    pub has_drilled: bool,
}

impl LabProgress {
    /// Adds what was done in `run`.
    #[must_use]
    pub fn with(mut self, run: &RunView) -> Self {
        self.by_hand.extend(run.nodes.iter().flat_map(|node| node.by_hand.iter().copied()));
        let answered = run.predictions.all().iter().filter(|own| own.predicted.is_some());
        self.predictions.extend(answered.map(|own| (own.question.step, own.question.down)));
        self.has_drilled |= run.drill_began_ms.is_some();
        self
    }
}
