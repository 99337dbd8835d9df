//! Carries out the slow work of a run's screen, with the run's login.

use std::{
    path::PathBuf,
    sync::{Arc, mpsc::Sender},
};

use super::{backups, edits::PendingEdits, exercises::PracticeMachines};
use crate::{
    base::sanitize,
    cli::{
        commands::{export, replay},
        support::{artifacts, connecting, find::LoadedCluster, launch::run_config, renewal},
    },
    event::Intent,
    logic::{
        connect::{Client, outcome::Outcome},
        run_view::RunView,
    },
    runtime::{
        engine::{
            self, RunCommand, Vault,
            connector::ssh::{SilentConnector, SshConnector},
            status::StatusReader,
        },
        history::{connections, run_log_reader::RunLogReader},
        ssh::Cancel,
    },
    ui::{
        screen::{Artifact, Job, JobProgress, JobResult, ReplaySource, live::outlook::Outlook},
        terminal::{ReplayOptions, Service, Services, ShellOpener},
    },
};

pub(super) struct RunServices {
    loaded: LoadedCluster,
    connector: Arc<SshConnector>,
    /// The log of this run.
    log: PathBuf,
    edits: PendingEdits,
    status: Arc<StatusReader>,
    shell_opener: ShellOpener,
    /// `None` unless the user may break the machines.
    exercises: Option<PracticeMachines>,
}

impl RunServices {
    pub(super) fn new(
        loaded: &LoadedCluster,
        vault: Arc<Vault>,
        connector: Arc<SshConnector>,
        log: PathBuf,
        edits: PendingEdits,
    ) -> Self {
        let (cluster, network) = (Arc::clone(&loaded.cluster), connector.network().clone());
        let shell_opener =
            ShellOpener { cluster: Arc::clone(&cluster), connector: Arc::clone(&connector) };
        // A status poll never prompts.
        let ssh = Arc::new(SilentConnector(Arc::clone(&connector)));
        let status = Arc::new(StatusReader::new(cluster, vault, network, Some(ssh)));
        Self {
            loaded: loaded.clone(),
            connector,
            log,
            edits,
            status,
            shell_opener,
            exercises: None,
        }
    }

    /// Lets the user do exercises, which the log of `run` records.
    pub(super) fn enable_exercises(&mut self, run: Sender<RunCommand>) {
        self.exercises =
            Some(PracticeMachines::new(&self.loaded, Arc::clone(&self.connector), run));
    }

    /// Runs a check that is neither shown nor logged, and never prompts.
    fn check_repair(&self) -> color_eyre::Result<Outlook> {
        let config = run_config(&self.loaded, Intent::Check)?;
        let run = engine::start(config, Arc::new(self.connector.non_interactive()))?;
        let mut view = RunView::default();
        run.events.iter().for_each(|record| view.apply(&record));
        run.join();
        Ok(Outlook::of(&view))
    }

    /// A new client's folder goes into the cluster's own.
    fn connect(&self, client: Client) -> color_eyre::Result<Box<Outcome>> {
        let request = connecting::Request {
            client,
            into: None,
            parent: &artifacts::artifact_dir(&self.loaded)?,
            install_dir: None,
            days: renewal::DEFAULT_DAYS,
            renews: false,
            ssh: Some(self.connector.non_interactive()),
        };
        connecting::connect(&self.loaded, request).map(Box::new)
    }

    /// Returns the artifact's path. The error is a lower-case clause.
    fn save_artifact(&self, artifact: &Artifact) -> Result<String, String> {
        let loaded = &self.loaded;
        let path = |path: PathBuf| path.display().to_string();
        match artifact {
            Artifact::Plan { number, text } => {
                self.edits.write().map_err(|error| format!("{error:#}"))?;
                artifacts::save_plan(loaded, number, text).map(path)
            }
            Artifact::Bundle => artifacts::save_bundle(loaded, &self.log).map(path),
            Artifact::Certificates => self
                .edits
                .renew(renewal::DEFAULT_DAYS)
                .map(|()| String::new())
                .map_err(|error| format!("{error:#}")),
        }
    }
}

impl Services for RunServices {
    fn provides(&self, service: Service) -> bool {
        match service {
            Service::Archive
            | Service::Artifacts
            | Service::Backups
            | Service::Edits
            | Service::Shell
            | Service::Status => true,
            Service::Exercises => self.exercises.is_some(),
            Service::Import => false,
        }
    }

    fn run(
        &self,
        job: Job,
        _: &Cancel,
        progress: &mut dyn FnMut(JobProgress),
    ) -> Option<JobResult> {
        Some(match job {
            Job::SaveArtifact(artifact) => {
                JobResult::ArtifactSaved { result: self.save_artifact(&artifact), artifact }
            }
            Job::Exercise(job) => JobResult::Exercise(self.exercises.as_ref()?.run(job)),
            Job::Refresh => JobResult::Refreshed(Box::new(self.status.poll_and_diagnose())),
            Job::ReadJournal { node, cursor } => {
                JobResult::JournalRead { tail: self.status.read_journal(&node, &cursor), node }
            }
            Job::Observe { node, script } => JobResult::Observed(self.status.read(&node, &script)),
            Job::CheckRepair => JobResult::RepairChecked(self.check_repair().unwrap_or_default()),
            Job::Backup(job) => {
                let mut progress = |bytes, total| progress(JobProgress::Transfer { bytes, total });
                let report = backups::run(&self.loaded, &self.connector, job, &mut progress);
                JobResult::Backup(Box::new(report))
            }
            Job::Edit(job) => JobResult::Edit(self.edits.run(job)),
            Job::ListConnections => JobResult::ConnectionsListed(
                connections::read(&self.loaded.file).map_err(|error| error.to_string()),
            ),
            Job::Connect(client) => JobResult::Connected(
                self.connect(client).map_err(|error| sanitize::text(&format!("{error:#}"))),
            ),
            Job::Report => JobResult::ReportWritten(
                export::save_report(&self.log)
                    .map_err(|error| format!("Cannot write the report: {error}.")),
            ),
            // Only the wizard starts these jobs.
            Job::Scan { .. }
            | Job::TryLogin(_)
            | Job::Save { .. }
            | Job::ReadFolder(_)
            | Job::CompletePath { .. }
            | Job::WriteCsrs { .. }
            | Job::Import(_) => return None,
        })
    }

    fn shell_opener(&self) -> Option<&ShellOpener> {
        Some(&self.shell_opener)
    }

    fn open_log(&self, source: ReplaySource) -> Result<(RunLogReader, ReplayOptions), String> {
        let (opened, start_chapter) = match source {
            ReplaySource::CurrentRun => (replay::open_with_narration(&self.log), None),
            ReplaySource::Recorded(step) => (replay::open_demo(), Some(step.id().to_owned())),
        };
        let (reader, narration) = opened.map_err(|error| format!("Cannot show it: {error}."))?;
        let options = ReplayOptions {
            narration,
            max_idle_ms: Some(replay::MAX_IDLE_MS),
            speed_percent: 100,
            start_chapter,
            ..ReplayOptions::default()
        };
        Ok((reader, options))
    }
}
