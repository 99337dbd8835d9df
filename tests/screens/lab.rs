//! Work by hand, predictions, the drill and exercises.

pub(crate) mod by_hand;
pub(crate) mod drill;
pub(crate) mod exercises;
pub(crate) mod lab_page;
pub(crate) mod predictions;
pub(crate) mod recorded_shell;
pub(crate) mod split;
pub(crate) mod terms;
