//! A running cluster: its page, changes, backups and applications.

pub mod edits;
pub mod fixes;
pub mod live;
pub mod operations;
pub mod pages;
pub(crate) mod widgets;

pub use self::live::Live;
