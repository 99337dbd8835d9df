//! Callbacks that let the TUI save files, query members and open recordings.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use crate::{
    cli::{
        commands::{certs, export, kubernetes, replay},
        support::{artifacts, find::LoadedCluster},
    },
    cluster::Cluster,
    engine::{
        Vault,
        connector::ssh::SshConnector,
        status::{LogIn, Status, StatusReader, log_in},
    },
    history::run_log_reader::RunLogReader,
    screen::{Artifact, ReplaySource},
    tui,
};

/// Returns the callback that saves an artifact.
pub(super) fn artifact_saver(loaded: &LoadedCluster, log: &Path) -> Arc<tui::ArtifactSaver> {
    let (loaded, log) = (loaded.clone(), log.to_owned());
    let path = |path: PathBuf| path.display().to_string();
    Arc::new(move |artifact: &Artifact| match artifact {
        Artifact::Plan { number, text } => artifacts::save_plan(&loaded, number, text).map(path),
        Artifact::Bundle => artifacts::save_bundle(&loaded, &log).map(path),
        Artifact::Certificates => {
            certs::renew(&loaded, 365).map(|_| String::new()).map_err(|error| format!("{error:#}"))
        }
        Artifact::Kubernetes => {
            kubernetes::save_for_tui(&loaded).map_err(|error| format!("{error:#}"))
        }
    })
}

/// Returns the callback that queries cluster health. It reuses the run's login and never prompts.
pub(super) fn health_reader(
    cluster: Arc<Cluster>,
    vault: Arc<Vault>,
    connector: &Arc<SshConnector>,
) -> Arc<dyn Fn() -> Status + Send + Sync> {
    let (network, connector) = (connector.network().clone(), Arc::clone(connector));
    let log_in: Box<LogIn> = Box::new(move |member| log_in(&connector.non_interactive(), member));
    let status = Arc::new(StatusReader::new(cluster, vault, network, Some(log_in)));
    Arc::new(move || status.poll_and_diagnose())
}

/// The log of this run, and the recorded run that ships with quorate.
pub(super) struct Archive {
    pub(super) log: PathBuf,
}

impl tui::Archive for Archive {
    fn open_log(&self, source: ReplaySource) -> Result<(RunLogReader, tui::ReplayOptions), String> {
        let (opened, from) = match source {
            ReplaySource::CurrentRun => (replay::open_with_narration(&self.log), None),
            ReplaySource::Recorded(step) => (replay::open_demo(), Some(step.id().to_owned())),
        };
        let (reader, narration) = opened.map_err(|error| format!("Cannot show it: {error}."))?;
        let idle = Some(replay::MAX_IDLE_MS);
        Ok((
            reader,
            tui::ReplayOptions {
                narration,
                max_idle_ms: idle,
                speed_percent: 100,
                start_chapter: from,
                ..tui::ReplayOptions::default()
            },
        ))
    }

    fn report(&self) -> Result<PathBuf, String> {
        export::save_report(&self.log).map_err(|error| format!("Cannot write the report: {error}."))
    }
}
