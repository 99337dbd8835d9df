//! What the user can choose on the wizard's screen. Its caller carries out the choice.

use std::path::PathBuf;

use crate::cluster::ClusterName;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MenuItem {
    /// Build practice machines, and a cluster on them.
    Practice,
    /// Set up a cluster on the user's own machines, with the wizard.
    OwnServers,
    /// Import a cluster that is already running.
    Import,
    /// The imported cluster, by the path of its file.
    Imported(PathBuf),
    /// Watch the recorded run.
    Watch,
    /// Continue an unfinished wizard.
    ResumeDraft,
    /// Open a listed cluster, by the path of its file.
    KnownCluster(PathBuf),
    /// Stop listing a cluster whose folder was deleted.
    Forget(ClusterName),
    /// The cluster from the wizard, by the path of its file.
    NewCluster(PathBuf),
}
