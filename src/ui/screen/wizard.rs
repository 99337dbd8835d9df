//! The wizard, from Welcome to the cluster file.

pub mod answers;
pub mod dialogs;
pub mod jobs;
pub(crate) mod order;
pub mod outcome;
pub mod pages;
pub(crate) mod save;
pub(crate) mod widgets;

pub use self::{
    answers::Answers,
    dialogs::WizardDialog,
    jobs::{WizardJob, WizardProgress, WizardResult},
    outcome::Outcome,
};
use super::frame::{self, page::Folder};

pub(crate) type Effect = frame::Effect<WizardJob, WizardDialog>;

impl Folder for Answers {
    type Job = WizardJob;
    type Dialog = WizardDialog;
}
