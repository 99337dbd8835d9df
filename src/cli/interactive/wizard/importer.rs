//! Carries out the wizard's import jobs.

use std::sync::{Arc, Mutex, PoisonError};

use color_eyre::eyre::{Result, eyre};

use crate::{
    cli::support::{
        importing::{PendingImport, import_error},
        user_files::parse_path,
    },
    engine::connector::ssh::SshConnector,
    event::words::capitalize,
    import::Entry,
    sanitize,
    screen::importing::{ImportJob, ImportReport},
    tui,
};

pub(super) fn runner(ssh: &Arc<SshConnector>) -> Arc<tui::ImportRunner> {
    let (ssh, pending) = (Arc::clone(ssh), Mutex::new(None));
    Arc::new(move |job| {
        let mut pending = pending.lock().unwrap_or_else(PoisonError::into_inner);
        run(&ssh, job, &mut pending).unwrap_or_else(|error| {
            ImportReport::Failed(format!("{}.", capitalize(&sanitize::text(&format!("{error:#}")))))
        })
    })
}

fn run(
    ssh: &SshConnector,
    job: ImportJob,
    pending: &mut Option<PendingImport>,
) -> Result<ImportReport> {
    Ok(match job {
        ImportJob::Discover { login, folder } => {
            let entry = Entry::parse(&login).map_err(|error| import_error(&error))?;
            let import = PendingImport::discover(ssh, &entry, &parse_path(&folder))?;
            ImportReport::Found(pending.insert(import).summary())
        }
        ImportJob::Save { copy_keys } => {
            let import = pending.as_ref().ok_or_else(|| eyre!("no cluster was found yet"))?;
            ImportReport::Saved(import.save(ssh, copy_keys)?)
        }
    })
}
