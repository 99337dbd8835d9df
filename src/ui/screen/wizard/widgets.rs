//! The widgets that several of the wizard's pages share.

pub(crate) mod machine_table;
pub(crate) mod offer;
pub(crate) mod sketch;
