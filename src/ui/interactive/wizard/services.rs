//! Carries out the wizard's slow work.

use std::sync::Arc;

use super::importer::Importer;
use crate::{
    app::{known_clusters, new_cluster::LocalFiles, user_files::completion::complete},
    runtime::{
        engine::connector::ssh::SshConnector,
        fetch::search::search,
        practice::{self, Options},
        ssh::Cancel,
    },
    ui::{
        screen::{Job, JobError, JobProgress, JobResult},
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
        Some(match job {
            Job::Scan { check_host } => {
                // The known clusters come first, since they may need attention.
                known_clusters::emit_statuses(&self.options, &mut |cluster| {
                    progress(JobProgress::ClusterFound(cluster));
                });
                if !check_host {
                    return None;
                }
                JobResult::HostChecked(practice::check(&self.options))
            }
            Job::TryLogin(request) => {
                terminal::try_login(self.connector.as_ref(), &request, cancel, progress)?
            }
            Job::Save { answers, move_aside } => {
                let connector = self.connector.non_interactive();
                JobResult::Saved(self.files.save(&answers, move_aside, &connector))
            }
            Job::SearchNodes(request) => {
                let connector = self.connector.non_interactive();
                let result = search(&connector, &request, jiff::Timestamp::now().as_second());
                JobResult::NodesSearched { request, result }
            }
            Job::ReadFolder(request) => {
                let result = self.files.read_folder(&request)?.map(Box::new).map_err(JobError::new);
                JobResult::FolderRead { request, result }
            }
            Job::CompletePath { prefix } => {
                JobResult::PathCompleted { completion: complete(&prefix), prefix }
            }
            Job::WriteCsrs { cluster, folder, members, problems } => JobResult::CsrsWritten(
                LocalFiles::write_csrs(&cluster, &folder, &members, &problems)
                    .map_err(JobError::new),
            ),
            Job::Import(job) => {
                JobResult::Import(self.importer.run(&self.connector, job, cancel)?)
            }
            // Only a run's screen starts these jobs.
            Job::SaveArtifact(_)
            | Job::Exercise(_)
            | Job::FindOtherCa(_)
            | Job::AdoptCertificates(_)
            | Job::Refresh
            | Job::ReadJournal { .. }
            | Job::Observe { .. }
            | Job::CheckRepair
            | Job::Backup(_)
            | Job::Edit(_)
            | Job::FindMembers(_)
            | Job::ReadFirewalls
            | Job::ListConnections
            | Job::CheckApplications
            | Job::CheckStatus
            | Job::WatchFolder
            | Job::Connect(_)
            | Job::SignReport { .. }
            | Job::Report => return None,
        })
    }
}
