//! Key bindings, their hints, and the form that has every page's fields, list and buttons.

pub(crate) mod addresses;
pub mod controls;
pub mod field;
pub mod focus;
pub(crate) mod form;
pub mod key_hints;
pub mod keymap;
pub mod mouse;
pub mod outline;
pub mod word;
