//! Explains a failure from evidence collected on the nodes.

#[warn(clippy::disallowed_methods)] // pure
pub(super) mod failures;
pub mod shell;
