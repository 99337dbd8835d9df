//! The jobs that the front end runs to import a cluster, and their results.

use super::{Context, Effect, Exit, JobError, MenuItem, PageId};
use crate::app::importing::{FoundCluster, SavedCluster};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportJob {
    Discover {
        /// `HOST` or `USER@HOST`, as typed.
        login: String,
        folder: String,
    },
    /// Write the files of the cluster that was found last.
    Save { copy_keys: bool },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportReport {
    Found(FoundCluster),
    Saved(SavedCluster),
    Failed(JobError),
}

/// Closes the screen, so that the caller checks the cluster. From there, Esc leads to Welcome.
pub(crate) fn open_cluster(cx: &mut Context, saved: &SavedCluster) -> Vec<Effect> {
    cx.menu_choice = Some(MenuItem::Imported(saved.file.clone()));
    cx.page = PageId::Welcome;
    vec![Effect::Exit(Exit::MenuChoice)]
}
