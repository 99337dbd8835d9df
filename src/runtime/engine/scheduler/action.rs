//! The scheduler's decision for one node.

use super::by_hand::ManualAction;
use crate::{
    logic::{record::StepOutcome, script::Step},
    runtime::engine::job::Job,
};

#[derive(Clone, Debug)]
pub enum NextAction {
    Job(Job),
    GoTo(Step),
    /// Build the tasks of the node's current step.
    PlanStep,
    ByHand(ManualAction),
    EndStep(StepOutcome),
}
