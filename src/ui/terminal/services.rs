//! The screen's access to files and the network.

use super::{ReplayOptions, ShellOpener};
use crate::{
    runtime::{history::run_log_reader::RunLogReader, ssh::Cancel},
    ui::screen::{Capabilities, Job, JobError, JobProgress, JobResult, ReplaySource},
};

/// A feature that the screen hides, unless its [`Services`] provide it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    /// Run logs, for replays and reports.
    Archive,
    Artifacts,
    Backups,
    Edits,
    Exercises,
    /// Certificates and keys from the nodes.
    Fetch,
    /// Changes in the cluster's folder.
    Folder,
    Import,
    Shell,
    Status,
}

/// Carries out a screen's slow work.
pub trait Services: Send + Sync {
    fn provides(&self, service: Service) -> bool;

    /// Runs `job` to its end; the caller supplies the thread. Returns `None` if the screen needs no
    /// result, for example because the job was canceled or superseded.
    fn run(
        &self,
        job: Job,
        cancel: &Cancel,
        progress: &mut dyn FnMut(JobProgress),
    ) -> Option<JobResult>;

    /// Needed for [`Service::Shell`].
    fn shell_opener(&self) -> Option<&ShellOpener> {
        None
    }

    /// Opens a recorded run for a replay. Needed for [`Service::Archive`].
    ///
    /// # Errors
    /// If the run log cannot be read.
    fn open_log(&self, _: ReplaySource) -> Result<(RunLogReader, ReplayOptions), JobError> {
        Err(JobError::new("this screen has no recorded runs"))
    }
}

/// Sets every capability that depends on a service.
pub(super) fn set_capabilities(capabilities: &mut Capabilities, services: Option<&dyn Services>) {
    let provides = |service| services.is_some_and(|services| services.provides(service));
    capabilities.archive = provides(Service::Archive);
    capabilities.save = provides(Service::Artifacts);
    capabilities.backups = provides(Service::Backups);
    capabilities.edit = provides(Service::Edits);
    capabilities.exercises = provides(Service::Exercises);
    capabilities.fetch = provides(Service::Fetch);
    capabilities.import = provides(Service::Import);
    capabilities.shell = provides(Service::Shell);
    capabilities.folder = provides(Service::Folder);
    capabilities.refresh = provides(Service::Status);
}
