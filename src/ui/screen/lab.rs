//! The lab: work by hand, predictions, the drill and exercises.

pub(crate) mod additions;
pub mod dialogs;
pub mod disposable;
pub(crate) mod drill_background;
pub mod exercise;
pub mod jobs;
pub mod menu;
pub mod other_ca;
pub mod pages;
pub mod predictions;
mod raft_table;
pub mod repair_shell;
pub(crate) mod report;
pub(crate) mod required_work;
pub mod state;

pub use self::{
    dialogs::LabDialog,
    jobs::{LabJob, LabResult},
    state::LabState,
};
use super::frame::{self, page::Folder};

pub(crate) type Effect = frame::Effect<LabJob, LabDialog>;

impl Folder for LabState {
    type Job = LabJob;
    type Dialog = LabDialog;
}
