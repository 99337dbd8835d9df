//! The jobs that the front end runs to import a cluster, and their results.

use std::path::PathBuf;

use super::{Context, Effect, Exit, MenuItem, PageId};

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
    /// The reason, as a sentence.
    Failed(String),
}

/// All texts but the file are sentences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundCluster {
    pub headline: String,
    pub notes: Vec<String>,
    /// The content of `cluster.toml`.
    pub file: String,
    /// Which keys would be copied, and why. `None` if the cluster has none.
    pub key_question: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedCluster {
    pub file: PathBuf,
    /// What quorate can and cannot do with the cluster, in sentences.
    pub verdict: String,
    /// Whether the members answer with the saved files, which the cluster page needs.
    pub can_open: bool,
}

impl SavedCluster {
    /// Closes the screen, so that the caller checks the cluster. From there, Esc leads to Welcome.
    pub(crate) fn open(&self, cx: &mut Context) -> Vec<Effect> {
        (cx.menu_choice, cx.page) = (Some(MenuItem::Imported(self.file.clone())), PageId::Welcome);
        vec![Effect::Exit(Exit::MenuChoice)]
    }
}
