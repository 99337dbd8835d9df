//! What every page has: the `Page` trait, the context, forms, dialogs and effects.

pub(crate) mod addresses;
pub mod breadcrumbs;
pub(crate) mod buttons;
pub(crate) mod cluster_file;
pub mod context;
pub mod destination;
pub mod dialog;
pub mod effect;
pub mod form;
pub mod mouse;
pub(crate) mod names;
pub(crate) mod page;
pub(crate) mod prose;
pub(crate) mod warnings;
