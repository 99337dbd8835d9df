//! The scheduler's decision for one node.

use crate::{
    event::{Step, StepOutcome},
    runtime::engine::job::Job,
};

#[derive(Clone, Debug)]
pub enum NextAction {
    Job(Job),
    GoTo(Step),
    /// Build the tasks of the node's current step.
    PlanStep,
    /// Begin a step that the user does by hand.
    BeginManualStep(Step),
    /// Leave this step to a user whom the run follows.
    Follow(Step),
    /// Build the tasks of the step that the user does, or watches.
    PlanManualStep,
    EndStep(StepOutcome),
}
