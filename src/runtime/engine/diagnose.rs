//! Turns the failures of a run into findings.

#[warn(clippy::disallowed_methods)] // pure
pub(super) mod failures;
