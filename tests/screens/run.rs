//! The pages of a run: its review, the guided steps and its progress.

pub(crate) mod guided;
pub(crate) mod operations;
pub(crate) mod progress;
pub(crate) mod review;
pub(crate) mod setup;
pub(crate) mod warnings;
