//! The pages of a run.

pub mod guided;
pub mod keys;
pub mod progress;
pub mod review;
pub mod unreadable;
