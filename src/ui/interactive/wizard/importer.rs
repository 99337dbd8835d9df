//! Carries out the wizard's import jobs.

use std::{
    path::Path,
    sync::{Mutex, PoisonError},
};

use crate::{
    app::{
        Error, Result,
        cluster_file::{self, LoadedCluster},
        importing::{PendingImport, existing_file},
        user_files::parse_path,
    },
    runtime::{
        engine::connector::ssh::SshConnector,
        import::{Entry, ImportError},
        ssh::Cancel,
    },
    ui::screen::{
        JobError,
        wizard::pages::import::job::{ImportJob, ImportReport},
    },
};

/// Keeps the cluster that was found last, until a job saves it.
#[derive(Default)]
pub(super) struct Importer(Mutex<Option<PendingImport>>);

impl Importer {
    /// Returns `None` if the user has canceled the job.
    pub(super) fn run(
        &self,
        ssh: &SshConnector,
        job: ImportJob,
        cancel: &Cancel,
    ) -> Option<ImportReport> {
        let mut pending = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let report = try_run(ssh, job, &mut pending, cancel)
            .unwrap_or_else(|error| ImportReport::Failed(JobError::new(error)));
        (!cancel.is_cancelled()).then_some(report)
    }

    /// Ends the import, and returns its connector, so that etcd's password is not asked for again.
    pub(super) fn take_connector(&self) -> Option<SshConnector> {
        let pending = self.0.lock().unwrap_or_else(PoisonError::into_inner).take();
        pending.map(PendingImport::into_connector)
    }
}

fn try_run(
    ssh: &SshConnector,
    job: ImportJob,
    pending: &mut Option<PendingImport>,
    cancel: &Cancel,
) -> Result<ImportReport> {
    Ok(match job {
        ImportJob::Discover { machine, folder } => {
            *pending = None;
            let dir = parse_path(&folder);
            match existing_cluster(&dir) {
                Ok(None) => {}
                Ok(Some(LoadedCluster { cluster, file, .. })) => {
                    return Ok(ImportReport::Exists { name: cluster.name.clone(), file });
                }
                Err(error) => return Ok(ImportReport::BadFolder(JobError::new(error))),
            }

            match PendingImport::discover(ssh, &Entry::parse(&machine)?, &dir, cancel) {
                Err(Error::Import(ImportError::NeedsRepair(fault)))
                    if !fault.manual_steps().is_empty() =>
                {
                    ImportReport::NeedsRepair(fault)
                }
                import => ImportReport::Found(pending.insert(import?).summary()),
            }
        }
        ImportJob::Save { copy_keys } => {
            let import =
                pending.as_ref().ok_or_else(|| Error::other("no cluster was found yet"))?;
            ImportReport::Saved(import.save(copy_keys)?)
        }
    })
}

fn existing_cluster(dir: &Path) -> Result<Option<LoadedCluster>> {
    let Some(file) = existing_file(dir)? else { return Ok(None) };
    Ok(Some(cluster_file::read(&file)?))
}
