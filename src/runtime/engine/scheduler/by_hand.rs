//! Work that the user does by hand.

pub(super) mod follow;
pub mod manual_step;
