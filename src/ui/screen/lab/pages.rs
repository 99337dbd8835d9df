//! The lab's pages.

pub mod building;
pub mod by_hand;
pub mod disposable;
pub mod drill;
pub mod exercises;
