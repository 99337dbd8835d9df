//! The widgets that pages are drawn with.

pub(crate) mod ascii;
pub(crate) mod buttons;
pub(crate) mod change_list;
pub(crate) mod dialog;
pub(crate) mod diffs;
pub mod exit_summary;
pub(crate) mod field;
pub(crate) mod grid;
pub(crate) mod header;
pub(crate) mod help;
pub(crate) mod hints;
pub(crate) mod layout;
pub(crate) mod log;
pub mod member_table;
pub(crate) mod menu;
pub(crate) mod panel;
pub(crate) mod prose;
pub(crate) mod questions;
pub(crate) mod quorum;
pub(crate) mod replay;
pub mod row_writer;
pub(crate) mod script;
pub(crate) mod sidebar;
pub(crate) mod text;
pub(crate) mod theme;
pub(crate) mod warnings;
