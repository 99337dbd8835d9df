//! The slow work that the screen asks its front end for, and the results. Each folder defines its own.

use super::wrap;
use crate::{
    app::user_files::completion::Completion,
    logic::status::Status,
    ui::screen::{
        cluster::{ClusterJob, ClusterProgress, ClusterResult},
        lab::{LabJob, LabResult},
        run::{RunJob, RunResult},
        wizard::{WizardJob, WizardProgress, WizardResult},
    },
};

/// Work that can block on a file or the network. Each job runs on its own thread.
pub enum Job {
    /// Complete a path, up to the cursor; responds with [`JobResult::PathCompleted`].
    CompletePath {
        prefix: String,
    },
    Run(RunJob),
    Wizard(WizardJob),
    Cluster(ClusterJob),
    Lab(LabJob),
}

/// An update from a job that is still running.
pub enum JobProgress {
    /// Progress of building the practice machines.
    Build {
        percent: u8,
        task: String,
    },
    Wizard(WizardProgress),
    Cluster(ClusterProgress),
}

pub enum JobResult {
    /// The work for which the page was shown is done.
    PageWorkFinished,
    PathCompleted {
        prefix: String,
        completion: Completion,
    },
    /// A poll of the members, which concerns both the cluster's pages and the lab.
    Refreshed(Box<Status>),
    Run(RunResult),
    Wizard(WizardResult),
    Cluster(ClusterResult),
    Lab(LabResult),
}

wrap!(Job: Run(RunJob), Wizard(WizardJob), Cluster(ClusterJob), Lab(LabJob));

wrap!(JobProgress: Wizard(WizardProgress), Cluster(ClusterProgress));
wrap!(JobResult: Run(RunResult), Wizard(WizardResult), Cluster(ClusterResult), Lab(LabResult));
