//! Decides how a run has ended.

use crate::logic::record::{Intent, RunOutcome, StepOutcome};

/// The facts that decide a run's verdict.
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct RunResults {
    /// At least one member was verified.
    pub is_verified: bool,
    /// Every participating node has passed the last step.
    pub is_complete: bool,
    /// Every member has answered, and nothing that they reported is a blocker.
    pub members_agree: bool,
    pub is_write_verified: bool,
    /// A node differs from the cluster file, and the operation does not leave that to `up`.
    pub differs: bool,
    pub has_warnings: bool,
    pub has_stopped_step: bool,
}

impl RunResults {
    pub fn verdict(&self, intent: Intent, is_stopped: bool) -> RunOutcome {
        let is_healthy = self.is_complete && self.members_agree;
        match intent {
            Intent::Up if is_healthy && self.is_write_verified && !self.differs => {
                RunOutcome::Succeeded
            }
            Intent::Reset if self.is_complete => RunOutcome::Succeeded,
            Intent::Up | Intent::Reset if self.has_stopped_step || is_stopped => {
                RunOutcome::Stopped
            }
            Intent::Up | Intent::Reset => RunOutcome::Incomplete,
            Intent::Check | Intent::Members if self.has_stopped_step => RunOutcome::Stopped,
            Intent::Check | Intent::Members if !self.is_verified || !is_healthy => {
                RunOutcome::Incomplete
            }
            Intent::Check if self.differs || self.has_warnings => RunOutcome::WithWarnings,
            Intent::Check | Intent::Members => RunOutcome::Succeeded,
        }
    }
}

/// Whether the last step's outcome counts as success for `intent`.
pub fn is_success(intent: Intent, outcome: StepOutcome) -> bool {
    match intent {
        Intent::Check | Intent::Members => outcome == StepOutcome::Unchanged,
        Intent::Up | Intent::Reset => matches!(outcome, StepOutcome::Unchanged | StepOutcome::Done),
    }
}
