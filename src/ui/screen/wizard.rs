//! The wizard, from Welcome to the cluster file.

pub mod answers;
pub mod menu_item;
pub(crate) mod order;
pub mod pages;
pub(crate) mod widgets;

pub use self::answers::Answers;
