//! Text, theme, panels, fields and keys. Nothing here knows a cluster.

pub(crate) mod ascii;
pub mod field;
mod key_hint;
pub mod keymap;
pub(crate) mod layout;
pub mod outline;
pub(crate) mod panel;
pub mod row_writer;
pub mod scroll;
pub(crate) mod text;
pub(crate) mod theme;
pub mod word;

pub use self::{field::Field, key_hint::KeyHint, keymap::Command, theme::Appearance};
pub(crate) use self::{layout::Parts, panel::Panel, row_writer::RowWriter, theme::Theme};
