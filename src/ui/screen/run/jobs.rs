//! The slow work of a run's pages, and its results.

use crate::ui::screen::frame::JobError;

pub enum RunJob {
    /// Save the plan as text, to attach to a change ticket.
    SavePlan {
        /// The value for `quorate up --plan`.
        number: String,
        text: String,
    },
}

pub enum RunResult {
    /// The file's path.
    PlanSaved(Result<String, JobError>),
}
