//! Carries out the screen's backup jobs, with the run's login.

use std::sync::Arc;

use crate::{
    app::{Result, backups, cluster_file::LoadedCluster},
    logic::steps::backup::status::BackupStatus,
    runtime::{
        backup::{self, Progress, Update},
        engine::connector::ssh::SshConnector,
    },
    ui::screen::{
        JobError, JobProgress,
        cluster::{
            ClusterProgress,
            live::backups::{BackupJob, BackupReport},
        },
    },
};

pub(super) fn run(
    loaded: &LoadedCluster,
    ssh: &Arc<SshConnector>,
    job: BackupJob,
    progress: &mut dyn FnMut(JobProgress),
) -> BackupReport {
    let mut forward = |update| match update {
        Update::Transferred { bytes, total } => {
            progress(JobProgress::Cluster(ClusterProgress::Transfer { bytes, total }));
        }
        Update::Notice(sentence) => {
            progress(JobProgress::Cluster(ClusterProgress::TransferNotice(sentence)));
        }
    };
    try_run(loaded, ssh, job, &mut forward)
        .unwrap_or_else(|error| BackupReport::Finished(Err(JobError::new(error))))
}

fn try_run(
    loaded: &LoadedCluster,
    ssh: &Arc<SshConnector>,
    job: BackupJob,
    progress: Progress<'_>,
) -> Result<BackupReport> {
    let dir = backup::default_dir(&loaded.file);
    let nodes = || backups::nodes(loaded, Arc::clone(ssh));

    Ok(match job {
        BackupJob::Poll => listed(backups::status(loaded, ssh)),
        BackupJob::List => listed(backup::list(&backups::listing_nodes(loaded, ssh), &dir)),
        BackupJob::Take => {
            let backup = backups::save(loaded, &nodes()?, &dir, progress)?;
            let warnings: String = backups::warnings(loaded, &backup)
                .iter()
                .map(|warning| format!(" {warning}"))
                .collect();
            BackupReport::Finished(Ok(format!("Saved {}.{warnings}", backup.summary())))
        }
        BackupJob::Rehearse(entry) => {
            let nodes = nodes()?;
            let snapshot = backups::open_entry(loaded, &nodes, &entry, progress)?;
            let rehearsal = backup::rehearse(&nodes, &snapshot, progress)?;
            let sentences = [vec![rehearsal.summary()], rehearsal.warnings()].concat();
            BackupReport::Finished(Ok(sentences.join(" ")))
        }
        BackupJob::Open(entry) => {
            BackupReport::Opened(backups::open_entry(loaded, &nodes()?, &entry, progress)?)
        }
    })
}

fn listed(status: BackupStatus) -> BackupReport {
    BackupReport::Listed { status, now_unix: jiff::Timestamp::now().as_second() }
}
