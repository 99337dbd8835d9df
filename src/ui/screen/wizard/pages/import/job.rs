//! The jobs that the front end runs to import a cluster, and their results.

use std::path::PathBuf;

use crate::{
    app::importing::{FoundCluster, SavedCluster},
    cluster::ClusterName,
    logic::findings::Diagnosis,
    ui::screen::{
        frame::{Context, JobError, PageId},
        wizard::{Answers, Effect, Outcome},
    },
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportJob {
    Discover {
        /// As typed.
        machine: String,
        folder: String,
    },
    /// Write the files of the cluster that was found last.
    Save { copy_keys: bool },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportReport {
    /// The folder already has this cluster. No machine was contacted.
    Exists {
        name: ClusterName,
        file: PathBuf,
    },
    BadFolder(JobError),
    NeedsRepair(Box<Diagnosis>),
    Found(FoundCluster),
    Saved(SavedCluster),
    Failed(JobError),
}

/// Closes the screen, so that the caller checks the cluster. From there, Esc leads to Welcome.
pub(crate) fn open_cluster(cx: &mut Context, answers: &mut Answers, file: PathBuf) -> Vec<Effect> {
    cx.page = PageId::Welcome;
    answers.finish(Outcome::Imported(file))
}
