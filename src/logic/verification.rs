//! Judges what Verify has observed: do the members form the planned cluster, and has the run succeeded?

mod findings;
pub mod measured;
mod membership;
pub mod outcome;
mod paths;
#[cfg(test)]
mod tests;

pub use self::findings::{DrillAccessError, findings, has_key_access, may_drill, was_refused};
