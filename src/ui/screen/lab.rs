//! The lab: work by hand, predictions, the drill and exercises.

pub(crate) mod additions;
pub mod exercise;
pub mod menu;
pub mod other_ca;
pub mod pages;
pub mod predictions;
pub mod repair_shell;
pub(crate) mod report;
pub(crate) mod required_work;
pub mod state;

pub use self::state::LabState;
