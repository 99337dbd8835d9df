//! A run: its review, the guided steps, the four panels and the member table.

pub mod command_line;
pub mod findings;
pub mod hand_over;
pub(crate) mod kubernetes;
pub mod pages;
pub mod problems;
pub(crate) mod verification;
pub mod widgets;
