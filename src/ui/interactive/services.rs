//! Carries out the slow work of a run's screen, with the run's login.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError, mpsc::Sender},
};

use super::{backups, new_members, replay::default_options};
use crate::{
    app::{
        Result, applications, artifacts,
        certificates::{self, from_nodes, root_user},
        cluster_file::LoadedCluster,
        disposable,
        edits::PendingEdits,
        exercises::{Attempt, PracticeMachines},
        folder_watch::{self, FolderWatch},
        keys::search::KeySearch,
        launch::watch_config,
        recordings,
        report_file::{self, SavedReport},
        run::Run,
        status::{self, Depth, for_run::RunStatus},
        user_files::completion::complete,
    },
    base::parallel::in_parallel,
    logic::{
        connect::{Client, ClientKey, outcome::Outcome},
        run_view::RunView,
        survey::firewall_survey::{self, FirewallSurvey},
    },
    pki::Validity,
    runtime::{
        engine::{RunCommand, Vault, connector::ssh::SshConnector, status::StatusReader},
        history::{connections, run_log_reader::RunLogReader, runs},
        ssh::Cancel,
    },
    ui::{
        export::report::{self, Detail, answers, verify},
        screen::{
            Job, JobError, JobProgress, JobResult, ReplaySource,
            cluster::{
                ClusterJob, ClusterResult,
                jobs::{Artifact, CertificateFiles},
                live::{
                    backups::BackupJob, findings::StatusFindings, repair_options::RepairOptions,
                },
            },
            lab::{
                LabJob, LabResult,
                exercise::{ExerciseJob, ExerciseReport},
            },
            run::{RunJob, RunResult},
        },
        terminal::{ReplayOptions, Service, Services, ShellOpener},
    },
};

pub(super) struct RunServices {
    loaded: LoadedCluster,
    connector: Arc<SshConnector>,
    /// For the checks that repeat while the screen is open.
    watcher: Arc<SshConnector>,
    folder: Mutex<FolderWatch>,
    /// The log of this run.
    log: PathBuf,
    edits: PendingEdits,
    status: Arc<StatusReader>,
    shell_opener: ShellOpener,
    /// `None` outside a lab.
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
        let cluster = Arc::clone(&loaded.cluster);
        let network = connector.network().clone();
        let shell_opener =
            ShellOpener { cluster: Arc::clone(&cluster), connector: Arc::clone(&connector) };
        let watcher = Arc::new(connector.for_watching());
        let status =
            Arc::new(StatusReader::new(cluster, vault, network, Some(Arc::clone(&watcher) as _)));
        Self {
            loaded: loaded.clone(),
            connector,
            watcher,
            folder: Mutex::default(),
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

    /// See [`FolderWatch::has_changed`].
    pub(super) fn watch_folder(&self) -> Result<bool, JobError> {
        let mut folder = self.folder.lock().unwrap_or_else(PoisonError::into_inner);
        folder.has_changed(&self.loaded).map_err(JobError::new)
    }

    /// The backups of the members that the polls cover.
    fn poll_backups(&self) -> ClusterResult {
        let mut polled = self.loaded.clone();
        polled.cluster = self.status.cluster();
        ClusterResult::Backup(Box::new(backups::run(
            &polled,
            &self.watcher,
            BackupJob::Poll,
            &mut drop,
        )))
    }

    /// Runs a check that is neither shown nor logged, and never prompts.
    fn check_repair(&self) -> Result<RepairOptions> {
        let mut config = watch_config(&self.loaded)?;
        config.status = Some(RunStatus::new(&self.loaded, &self.connector));
        let connector = Arc::new(self.connector.non_interactive());
        let (run, records) = Run::start_unlogged(&self.loaded, config, connector)?;
        let mut view = RunView::default();
        for record in records {
            view.apply(&record);
        }
        run.finish()?;
        Ok(RepairOptions::of(&view))
    }

    fn check_status(&self) -> Option<StatusFindings> {
        let loaded = folder_watch::read_again(&self.loaded).unwrap_or_else(|_| self.loaded.clone());
        let report = status::query(&loaded, self.watcher.non_interactive(), Depth::Screen).ok()?;
        tracing::debug!(findings = report.warnings.len(), "checked the status");
        Some(StatusFindings {
            findings: report.warnings.to_vec(),
            certificate_end_unix: report.certificate_end_unix,
        })
    }

    fn read_firewalls(&self) -> Vec<Result<FirewallSurvey, JobError>> {
        let status = &self.status;
        let answers = in_parallel(&self.loaded.cluster.members, |member| {
            let output = status.read(&member.name, &firewall_survey::script(member));
            output.map(|output| FirewallSurvey::parse(&output)).map_err(JobError::new)
        });
        let failed = |_| Err(JobError::new("internal error; please report it"));
        answers.into_iter().map(|answer| answer.unwrap_or_else(failed)).collect()
    }

    /// A new client's folder goes into the cluster's own.
    fn preview_connection(&self, client: Client) -> Result<ClientKey> {
        let parent = artifacts::artifact_dir(&self.loaded)?;
        applications::preview(&self.loaded, self.connect_request(client, &parent))
    }

    fn connect(&self, client: Client, key: &ClientKey) -> Result<Box<Outcome>> {
        let parent = artifacts::artifact_dir(&self.loaded)?;
        let may_share_key = matches!(key, ClientKey::Members { .. });
        let request =
            applications::Request { may_share_key, ..self.connect_request(client, &parent) };
        applications::connect(&self.loaded, request).map(Box::new)
    }

    fn connect_request<'a>(&self, client: Client, parent: &'a Path) -> applications::Request<'a> {
        applications::Request {
            client,
            into: None,
            parent,
            install_dir: None,
            validity: Validity::default(),
            renews: false,
            may_share_key: false,
            ssh: Some(self.connector.non_interactive()),
        }
    }

    /// Saves the report in a new file, with the answers of the lab's earlier reports beside it.
    fn save_report(&self) -> Result<SavedReport> {
        let lab = recordings::lab_runs(&self.log, runs::Run::condensed);
        let blank = report::of_runs(&lab, Detail::Summary);
        let (path, text) = report_file::save_new(&self.log, &blank, |text, earlier| {
            verify::is_same_cluster(text, earlier).then(|| answers::carry_over(text, earlier))
        })?;
        Ok(saved_report(path, &text))
    }

    /// Returns the artifact's path, which is empty for certificates.
    fn save_artifact(&self, artifact: &Artifact) -> Result<PathBuf> {
        Ok(match artifact {
            Artifact::Bundle => artifacts::save_bundle(&self.loaded, &self.log, |records| {
                report::markdown(records, Detail::Commands)
            })?,
            Artifact::Certificates => {
                self.edits.renew(Validity::default())?;
                PathBuf::new()
            }
            Artifact::Files(files) => self.write_certificates(*files)?,
        })
    }

    /// Returns the folder that has the files.
    fn write_certificates(&self, files: CertificateFiles) -> Result<PathBuf> {
        let loaded = &self.loaded;
        let validity = Validity::default();
        let folder = loaded.cluster.tls.ca.parent().unwrap_or(Path::new("."));

        let written = match files {
            CertificateFiles::NewCa => certificates::renew(loaded, validity, true)?,
            CertificateFiles::RootUser => root_user::issue(loaded, validity)?,
            CertificateFiles::RootUserOfNodes => {
                let connector = self.connector.as_ref();
                KeySearch::run(loaded, &[], connector).copy_root_user(loaded, connector)?;
                return Ok(folder.to_owned());
            }
            CertificateFiles::Missing => {
                certificates::issue(loaded, folder, validity, false)?.written
            }
            CertificateFiles::Requests => certificates::request(loaded, None)?,
        };
        let folders = written.iter().filter_map(|path| path.parent());
        Ok(folders.min().unwrap_or(folder).to_owned())
    }

    fn save_plan(&self, number: &str, text: &str) -> Result<PathBuf> {
        self.edits.write()?;
        Ok(artifacts::save_plan(&self.loaded, number, text)?)
    }

    fn run_for_cluster(
        &self,
        job: ClusterJob,
        cancel: &Cancel,
        progress: &mut dyn FnMut(JobProgress),
    ) -> Option<JobResult> {
        Some(JobResult::Cluster(match job {
            ClusterJob::Refresh => {
                return Some(JobResult::Refreshed(Box::new(self.status.poll_and_diagnose())));
            }
            ClusterJob::SaveArtifact(artifact) => ClusterResult::ArtifactSaved {
                result: describe_saved(self.save_artifact(&artifact)),
                artifact,
            },
            ClusterJob::ReadJournal { node, cursor, topic } => {
                let tail = self.status.read_journal(&node, &cursor, topic).map_err(JobError::new);
                ClusterResult::JournalRead { node, topic, tail }
            }
            ClusterJob::CheckRepair => ClusterResult::RepairChecked(
                self.check_repair().unwrap_or_else(RepairOptions::failed),
            ),
            ClusterJob::Backup(BackupJob::Poll) => self.poll_backups(),
            ClusterJob::WatchFolder => ClusterResult::FolderWatched(self.watch_folder()),
            ClusterJob::Backup(job) => {
                let report = backups::run(&self.loaded, &self.connector, job, progress);
                ClusterResult::Backup(Box::new(report))
            }
            ClusterJob::Edit(job) => {
                ClusterResult::Edit(self.edits.run(job).map_err(JobError::new))
            }
            ClusterJob::FindMembers(machines) => {
                let find =
                    |machine| new_members::find(&self.loaded, machine, &self.connector, cancel);
                let result = machines.iter().map(find).collect();
                (!cancel.is_cancelled())
                    .then_some(ClusterResult::MembersFound { machines, result })?
            }
            ClusterJob::CheckApplications => {
                ClusterResult::ApplicationsChecked(applications::client_statuses(&self.loaded).ok())
            }
            ClusterJob::CheckStatus => ClusterResult::StatusChecked(self.check_status()?),
            ClusterJob::ReadFirewalls => ClusterResult::FirewallsRead(self.read_firewalls()),
            ClusterJob::ListConnections => ClusterResult::ConnectionsListed(
                connections::read(&self.loaded.file).map_err(JobError::new),
            ),
            ClusterJob::PreviewConnection(client) => ClusterResult::ConnectionPreviewed(
                self.preview_connection(client).map_err(JobError::new),
            ),
            ClusterJob::Connect(client, key) => {
                ClusterResult::Connected(self.connect(client, &key).map_err(JobError::new))
            }
        }))
    }

    fn run_for_lab(&self, job: LabJob) -> Option<LabResult> {
        Some(match job {
            LabJob::Exercise(job) => {
                LabResult::Exercise(run_exercise(self.exercises.as_ref()?, &job))
            }
            LabJob::Observe { node, script } => {
                LabResult::Observed(self.status.read(&node, &script).map_err(JobError::new))
            }
            LabJob::FindOtherCa(node) => {
                let connector = self.connector.non_interactive();
                let offer =
                    from_nodes::find_other_ca(&self.loaded, &node, &self.status, &connector)?;
                LabResult::OtherCaFound(Box::new(offer))
            }
            LabJob::AdoptCertificates(offer) => {
                let result = from_nodes::adopt(&self.loaded, &offer, self.connector.as_ref());
                LabResult::CertificatesAdopted(result.map_err(JobError::new))
            }
            LabJob::SignReport { path, student } => {
                let text = report_file::edit(&path, |text| report::name::fill_in(text, &student));
                LabResult::ReportWritten(
                    text.map(|text| saved_report(path, &text)).map_err(JobError::new),
                )
            }
            LabJob::RecallDisposable => disposable::is_confirmed_for_drills(&self.loaded)
                .then_some(LabResult::Disposable)?,
            LabJob::RememberDisposable => {
                let error = disposable::confirm_for_drills(&self.loaded).err()?;
                LabResult::DisposableNotRemembered(JobError::new(error))
            }
            LabJob::Report => LabResult::ReportWritten(self.save_report().map_err(JobError::new)),
        })
    }
}

fn saved_report(path: PathBuf, text: &str) -> SavedReport {
    let unanswered = answers::unanswered(text, None).map(|left| left.len());
    SavedReport { path, unanswered, lacks_name: report::name::is_missing(text) }
}

fn describe_saved(path: Result<PathBuf>) -> Result<String, JobError> {
    path.map(|path| path.display().to_string()).map_err(JobError::new)
}

impl Services for RunServices {
    fn provides(&self, service: Service) -> bool {
        match service {
            Service::Archive
            | Service::Artifacts
            | Service::Backups
            | Service::Edits
            | Service::Folder
            | Service::Shell
            | Service::Status => true,
            Service::Exercises => self.exercises.is_some(),
            Service::Import => false,
            // Practice machines come with their certificates.
            Service::Fetch => !self.loaded.practice,
        }
    }

    fn run(
        &self,
        job: Job,
        cancel: &Cancel,
        progress: &mut dyn FnMut(JobProgress),
    ) -> Option<JobResult> {
        match job {
            Job::CompletePath { prefix } => {
                Some(JobResult::PathCompleted { completion: complete(&prefix), prefix })
            }
            Job::Run(RunJob::SavePlan { number, text }) => Some(JobResult::Run(
                RunResult::PlanSaved(describe_saved(self.save_plan(&number, &text))),
            )),
            Job::Cluster(job) => self.run_for_cluster(job, cancel, progress),
            Job::Lab(job) => self.run_for_lab(job).map(JobResult::Lab),
            Job::Wizard(_) => None,
        }
    }

    fn shell_opener(&self) -> Option<&ShellOpener> {
        Some(&self.shell_opener)
    }

    fn open_log(&self, source: ReplaySource) -> Result<(RunLogReader, ReplayOptions), JobError> {
        let (opened, start_chapter) = match source {
            ReplaySource::CurrentRun => (recordings::open_with_narration(&self.log), None),
            ReplaySource::Recorded(step) => (recordings::open_demo(), Some(step.id().to_owned())),
        };
        let (reader, narration) = opened.map_err(JobError::new)?;
        Ok((reader, ReplayOptions { start_chapter, ..default_options(narration) }))
    }
}

fn run_exercise(machines: &PracticeMachines, job: &ExerciseJob) -> ExerciseReport {
    let (ExerciseJob::SetUp(current)
    | ExerciseJob::Check(current, _)
    | ExerciseJob::Grade(current)
    | ExerciseJob::CleanUp(current)) = job;
    let attempt = Attempt { exercise: current.exercise, record: &current.record };
    match job {
        ExerciseJob::SetUp(_) => {
            ExerciseReport::SetUp(machines.set_up(attempt).map_err(JobError::new))
        }
        ExerciseJob::Check(_, node) => {
            let progress = machines.check(attempt, node);
            ExerciseReport::Checked { exercise: current.exercise, node: node.clone(), progress }
        }
        ExerciseJob::Grade(_) => {
            ExerciseReport::Graded(machines.grade(attempt).map_err(JobError::new))
        }
        ExerciseJob::CleanUp(_) => {
            ExerciseReport::CleanedUp(machines.clean_up(attempt).map_err(JobError::new))
        }
    }
}
