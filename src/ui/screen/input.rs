//! Key bindings, their hints, and text fields.

pub mod form;
pub mod key_hints;
pub mod keymap;
pub mod questions;
