//! A run: its review, the guided steps, the four panels and the member table.

pub mod command_line;
pub mod findings;
pub mod hand_over;
pub(crate) mod kubernetes;
pub mod pacing;
pub mod pages;
pub mod polls;
pub mod problems;
pub(crate) mod verification;
pub mod widgets;

pub use self::pacing::Pacing;
