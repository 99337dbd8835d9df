//! The lab: work by hand, predictions, the drill and exercises.

pub mod exercise;
pub mod other_ca;
pub mod pages;
pub mod predictions;
pub mod repair_shell;
