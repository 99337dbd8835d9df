//! The widgets that show the live status.

pub(crate) mod cluster_overview;
pub(crate) mod facts;
pub(crate) mod journal;
