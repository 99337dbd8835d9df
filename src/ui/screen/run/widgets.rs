//! The widgets that show a run and its cluster.

pub(crate) mod activity;
pub(crate) mod change_list;
pub(crate) mod cluster_panel;
pub(crate) mod diffs;
pub(crate) mod history;
pub(crate) mod lesson;
pub(crate) mod log;
pub mod member_table;
pub(crate) mod numbered_steps;
pub(crate) mod overview;
pub(crate) mod picture;
pub(crate) mod progress;
pub(crate) mod quorum;
pub(crate) mod script;
pub(crate) mod step_panels;
pub(crate) mod step_words;
pub(crate) mod task_words;
