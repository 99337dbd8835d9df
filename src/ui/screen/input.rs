//! Key bindings, their hints, and text fields.

pub(crate) mod addresses;
pub mod form;
pub mod key_hints;
pub mod keymap;
pub mod mouse;
pub mod questions;
