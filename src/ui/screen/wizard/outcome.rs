//! What the wizard returns to its caller. A cluster is named by the path of its file.

use std::path::PathBuf;

use super::{Answers, Effect};
use crate::{cluster::ClusterName, ui::screen::frame::Exit};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The wizard has saved this cluster, which is not set up yet.
    NewCluster(PathBuf),
    /// The wizard has saved the files of this running cluster.
    Imported(PathBuf),
    /// Open a listed cluster.
    KnownCluster(PathBuf),
    /// Stop listing a cluster whose folder was deleted.
    Forget(ClusterName),
    /// Build practice machines, and a cluster on them.
    Practice,
    /// Watch the recorded run.
    Watch,
}

impl Answers {
    /// Closes the wizard's screen.
    pub(super) fn finish(&mut self, outcome: Outcome) -> Vec<Effect> {
        self.outcome = Some(outcome);
        vec![Effect::Exit(Exit::Done)]
    }
}
