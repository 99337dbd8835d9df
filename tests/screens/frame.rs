//! The rules that every page follows.

pub(crate) mod calm;
pub(crate) mod contrast;
pub(crate) mod habits;
pub(crate) mod legibility;
pub(crate) mod mouse;
pub(crate) mod sizes;
