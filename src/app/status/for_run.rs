//! Gives a run the findings of `status`.

use std::sync::{Arc, Mutex, PoisonError};

use super::{Depth, StatusReport, query_with_warning_days};
use crate::{
    app::cluster_file::LoadedCluster,
    logic::findings::Diagnosis,
    runtime::engine::{config::StatusSource, connector::ssh::SshConnector},
};

/// Shares the run's logins, and never prompts.
pub(crate) struct RunStatus {
    loaded: LoadedCluster,
    ssh: SshConnector,
    report: Mutex<Option<StatusReport>>,
}

impl RunStatus {
    pub(crate) fn new(loaded: &LoadedCluster, ssh: &SshConnector) -> Arc<Self> {
        Arc::new(Self {
            loaded: loaded.clone(),
            ssh: ssh.non_interactive(),
            report: Mutex::default(),
        })
    }

    /// `None` if the run has not asked.
    pub(crate) fn take_report(&self) -> Option<StatusReport> {
        self.report.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

impl StatusSource for RunStatus {
    fn findings(&self, warning_days: i32) -> Vec<Diagnosis> {
        // This fails only on a local file that the run has just read.
        let report = query_with_warning_days(
            &self.loaded,
            self.ssh.non_interactive(),
            Depth::Run,
            warning_days,
        )
        .inspect_err(|error| tracing::warn!(%error, "failed to query the status"))
        .ok();
        let findings = report.iter().flat_map(StatusReport::findings).cloned().collect();
        *self.report.lock().unwrap_or_else(PoisonError::into_inner) = report;
        findings
    }
}
