//! What a run takes on this computer before it starts: the cluster's lock, and a log.

use std::path::Path;

use crate::{
    app::{FailedTo, Result, cluster_file::LoadedCluster, launch::LaunchError},
    logic::record::Event,
    runtime::{
        engine::RunConfig,
        history::{
            known,
            lock::{self, RunLock},
            paths::{STATE_DIR_ENV, state_dir},
            run_log::RunLog,
        },
    },
};

pub(crate) struct Claim {
    /// `None` for a read-only run.
    pub(super) lock: Option<RunLock>,
    pub(super) log: RunLog,
    /// The CLUSTER argument for suggested commands.
    pub(super) argument: String,
}

impl Claim {
    /// Records the cluster as known, and locks it if the run makes changes. The run continues the
    /// `earlier_log`, or else gets a new one.
    pub(crate) fn new(
        loaded: &LoadedCluster,
        config: &RunConfig,
        earlier_log: Option<RunLog>,
    ) -> Result<Self> {
        let name = &loaded.cluster.name;
        let state_path = state_dir().map_or_default(|dir| dir.display().to_string());
        known::remember(name, &loaded.file).failed_to(format!(
            "save the cluster in {state_path}; use {STATE_DIR_ENV} to choose another folder"
        ))?;

        let lock = if config.is_mutating() {
            let practice_dir = loaded.custom_practice_dir();
            Some(lock::acquire(name, practice_dir.as_deref()).map_err(LaunchError::Locked)?)
        } else {
            None
        };
        let log = match earlier_log {
            Some(log) => log,
            None => RunLog::create(name, &config.started_at).failed_to("create the log")?,
        };
        Ok(Self { lock, log, argument: loaded.argument() })
    }

    /// Begins the run's log with what the user did before the run, in the wizard.
    pub(crate) fn with_preface(self, preface: Vec<Event>) -> Self {
        Self { log: self.log.with_preface(preface), ..self }
    }

    pub(crate) fn log_path(&self) -> &Path {
        self.log.path()
    }
}
