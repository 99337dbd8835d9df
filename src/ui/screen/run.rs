//! A run: its review, the guided steps, the four panels and the member table.

pub(crate) mod clipboard;
pub mod dialogs;
pub mod findings;
pub mod hand_over;
pub mod jobs;
pub(crate) mod kubernetes;
pub mod pacing;
pub mod pages;
pub mod polls;
pub mod problems;
pub mod widgets;

pub use self::{
    dialogs::RunDialog,
    jobs::{RunJob, RunResult},
    pacing::Pacing,
};
use super::frame::{self, page::Folder};

pub(crate) type Effect = frame::Effect<RunJob, RunDialog>;

impl Folder for Pacing {
    type Job = RunJob;
    type Dialog = RunDialog;
}
