//! What the front end tells a screen before it opens.

use std::{path::PathBuf, sync::Arc};

use jiff::tz::Offset;

use crate::{
    cluster::{Cluster, application::Application},
    logic::{steps::Request, training::course::Course},
};

#[derive(Clone, Debug, Default)]
pub struct Computer {
    /// The user's home directory, shown as `~`.
    pub home: Option<PathBuf>,
    /// The folder in which the wizard was started.
    pub current_dir: Option<PathBuf>,
    /// The local offset from UTC; `None` means UTC.
    pub offset: Option<Offset>,
    /// The folder of the practice machines, if it is not the default one.
    pub practice_dir: Option<PathBuf>,
    /// The practice machines run in a user namespace.
    pub is_rootless: bool,
}

/// What the run was started with. A replay knows none of it.
#[derive(Clone, Debug, Default)]
pub struct RunInputs {
    /// After [`Exit::Requested`](super::Exit), this is the request for the next run.
    pub request: Arc<Request>,
    /// The run starts without waiting at its plan.
    pub is_approved: bool,
    /// The cluster file.
    pub cluster: Option<Arc<Cluster>>,
    /// The application that the cluster file names.
    pub used_for: Option<Application>,
    /// The issuer of the members' certificates.
    pub signer: Option<String>,
    pub course: &'static Course,
}
