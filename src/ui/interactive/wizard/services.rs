//! Carries out the wizard's slow work.

use std::sync::Arc;

use super::importer::Importer;
use crate::{
    app::{
        certificates::sorting, known_clusters, new_cluster::LocalFiles,
        user_files::completion::complete,
    },
    runtime::{
        engine::connector::ssh::SshConnector,
        fetch::search::search,
        practice::{self, Options},
        ssh::Cancel,
    },
    ui::{
        screen::{
            Job, JobError, JobProgress, JobResult,
            wizard::{WizardJob, WizardProgress, WizardResult},
        },
        terminal::{self, Service, Services},
    },
};

pub(super) struct WizardServices {
    /// Selects the practice machines.
    pub(super) options: Options,
    pub(super) connector: Arc<SshConnector>,
    pub(super) files: LocalFiles,
    pub(super) importer: Importer,
}

impl Services for WizardServices {
    fn provides(&self, service: Service) -> bool {
        matches!(service, Service::Fetch | Service::Import)
    }

    fn run(
        &self,
        job: Job,
        cancel: &Cancel,
        progress: &mut dyn FnMut(JobProgress),
    ) -> Option<JobResult> {
        let job = match job {
            Job::Wizard(job) => job,
            Job::CompletePath { prefix } => {
                return Some(JobResult::PathCompleted { completion: complete(&prefix), prefix });
            }
            Job::Run(_) | Job::Cluster(_) | Job::Lab(_) => return None,
        };
        Some(JobResult::Wizard(match job {
            WizardJob::Scan { check_host } => {
                // The known clusters come first, since they may need attention.
                known_clusters::emit_statuses(&self.options, &mut |cluster| {
                    progress(JobProgress::Wizard(WizardProgress::ClusterFound(cluster)));
                });
                if !check_host {
                    return None;
                }
                WizardResult::HostChecked(practice::check(&self.options))
            }
            WizardJob::TryLogin(request) => {
                return terminal::try_login(self.connector.as_ref(), &request, cancel, progress);
            }
            WizardJob::Save { answers, move_aside } => {
                let connector = self.connector.non_interactive();
                WizardResult::Saved(self.files.save(&answers, move_aside, &connector))
            }
            WizardJob::SearchNodes(request) => {
                let connector = self.connector.non_interactive();
                let result = search(&connector, &request, jiff::Timestamp::now().as_second());
                WizardResult::NodesSearched { request, result }
            }
            WizardJob::ReadFolder(request) => {
                let result = self.files.read_folder(&request)?.map(Box::new).map_err(JobError::new);
                WizardResult::FolderRead { request, result }
            }
            WizardJob::ReadCurrentFolder(request) => {
                let contents = sorting::glance(&request).map(Box::new);
                WizardResult::CurrentFolderRead { request, contents }
            }
            WizardJob::WriteCsrs { cluster, folder, members, problems } => {
                WizardResult::CsrsWritten(
                    LocalFiles::write_csrs(&cluster, &folder, &members, &problems)
                        .map_err(JobError::new),
                )
            }
            WizardJob::Import(job) => {
                WizardResult::Import(self.importer.run(&self.connector, job, cancel)?)
            }
        }))
    }
}
