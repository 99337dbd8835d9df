//! A running cluster: its page, changes, backups and applications.

pub mod dialogs;
pub mod edits;
pub mod fixes;
pub mod jobs;
pub mod live;
pub mod operations;
pub mod pages;
pub(crate) mod widgets;

pub use self::{
    dialogs::ClusterDialog,
    jobs::{ClusterJob, ClusterProgress, ClusterResult},
    live::Live,
};
use super::frame::{self, page::Folder};

pub(crate) type Effect = frame::Effect<ClusterJob, ClusterDialog>;

impl Folder for Live {
    type Job = ClusterJob;
    type Dialog = ClusterDialog;
}
