//! Carries out the screen's backup jobs, with the run's login.

use std::{path::PathBuf, sync::Arc};

use color_eyre::eyre::Result;

use crate::{
    cli::support::{backups, find::LoadedCluster},
    event::words::capitalize,
    logic::steps::backup::{
        snapshot::Snapshot,
        status::{BackupEntry, BackupStatus},
    },
    runtime::{
        backup::{self, Nodes, Progress},
        engine::connector::ssh::SshConnector,
    },
    ui::screen::backups::{BackupJob, BackupReport},
};

pub(super) fn run(
    loaded: &LoadedCluster,
    ssh: &Arc<SshConnector>,
    job: BackupJob,
    progress: Progress<'_>,
) -> BackupReport {
    try_run(loaded, ssh, job, progress).unwrap_or_else(|error| {
        BackupReport::Finished(Err(format!("{}.", capitalize(&format!("{error:#}")))))
    })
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
            let backup = backup::take(&nodes()?, &dir, progress)?;
            let warnings: String = backup.warnings().map(|warning| format!(" {warning}")).collect();
            BackupReport::Finished(Ok(format!("Saved {}.{warnings}", backup.summary())))
        }
        BackupJob::Rehearse(entry) => {
            let nodes = nodes()?;
            let snapshot = open(loaded, &nodes, &entry, progress)?;
            BackupReport::Finished(Ok(backup::rehearse(&nodes, &snapshot, progress)?.summary()))
        }
        BackupJob::Open(entry) => BackupReport::Opened(open(loaded, &nodes()?, &entry, progress)?),
    })
}

fn listed(status: BackupStatus) -> BackupReport {
    BackupReport::Listed { status, now_unix: jiff::Timestamp::now().as_second() }
}

fn open(
    loaded: &LoadedCluster,
    nodes: &Nodes,
    entry: &BackupEntry,
    progress: Progress<'_>,
) -> Result<Snapshot> {
    let dir = backup::default_dir(&loaded.file);
    let path = match &entry.node {
        Some(node) => backup::fetch(nodes, loaded.member(node)?, &entry.path, &dir, progress)?.path,
        None => PathBuf::from(&entry.path),
    };
    Ok(backup::open(&path)?)
}
