//! Runs the screen's backup jobs on threads of their own.

use std::{
    sync::{Arc, mpsc::SyncSender},
    time::{Duration, Instant},
};

use super::spawn_job;
use crate::screen::{
    Msg,
    backups::{BackupJob, BackupReport},
};

/// A transfer reports every few kilobytes, and each message costs a frame.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// Runs a job. The callback gets the bytes transferred so far, and the total.
pub type BackupRunner = dyn Fn(BackupJob, &mut dyn FnMut(u64, u64)) -> BackupReport + Send + Sync;

pub(super) fn spawn(runner: Option<Arc<BackupRunner>>, job: BackupJob, messages: &SyncSender<Msg>) {
    let (Some(runner), progress_tx) = (runner, messages.clone()) else { return };
    spawn_job("backup", messages, move || {
        let mut reported_at = Instant::now();
        let report = runner(job, &mut |bytes, total| {
            if reported_at.elapsed() >= PROGRESS_INTERVAL {
                reported_at = Instant::now();
                let report = BackupReport::Progress { bytes, total };
                // A busy or closed screen must not stall the transfer.
                drop(progress_tx.try_send(Msg::Backup(Box::new(report))));
            }
        });
        Some(Msg::Backup(Box::new(report)))
    });
}
