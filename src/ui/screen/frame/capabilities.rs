//! What the front end can do for a screen, and where the user can return to.

use crate::logic::record::Intent;

/// The actions that the front end supports. The screen hides all others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Capabilities {
    /// Start the same run again.
    pub rerun: bool,
    /// Stop members on purpose.
    pub drill: bool,
    /// Open a shell on a node.
    pub shell: bool,
    /// Save the plan or a support bundle.
    pub save: bool,
    /// Show a recorded run.
    pub watch: bool,
    /// Replay this run, and write its report.
    pub archive: bool,
    /// Poll the members' status.
    pub refresh: bool,
    /// Follow changes in the cluster's folder.
    pub folder: bool,
    /// Issue new certificates, which needs the CA's key on this computer.
    pub renew: bool,
    /// List, save and restore backups.
    pub backups: bool,
    /// Edit the cluster file and the certificates.
    pub edit: bool,
    /// Find certificates on the nodes, and fetch them.
    pub fetch: bool,
    /// Import a running cluster.
    pub import: bool,
    /// Set up exercises on practice machines.
    pub exercises: bool,
    /// The page that started the run, which the user can return to; `None` if there is none.
    pub back: Option<OpenedFrom>,
}

impl Capabilities {
    /// The capabilities of a run's screen, whether the run is live, replayed or exported.
    pub fn for_intent(intent: Intent) -> Self {
        let drill = matches!(intent, Intent::Up | Intent::Check);
        Self {
            rerun: true,
            drill,
            shell: true,
            save: true,
            archive: true,
            backups: true,
            ..Self::default()
        }
    }
}

/// The page that started a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenedFrom {
    /// The Welcome menu.
    Welcome,
    /// The pages that set up a new cluster.
    Wizard {
        /// A member has only a number for its name, because its machine has not answered there.
        has_unnamed: bool,
    },
    /// The Cluster page, to change or repair the cluster.
    Cluster { in_wizard: bool },
}

impl OpenedFrom {
    /// Whether there is a Welcome page behind the Cluster page.
    pub(crate) fn has_wizard(self) -> bool {
        self != Self::Cluster { in_wizard: false }
    }
}
