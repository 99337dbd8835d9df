//! The cluster's backups: the latest listing, and the jobs that the front end runs on them.

use std::time::Duration;

use super::folder;
use crate::{
    logic::steps::backup::{
        snapshot::Snapshot,
        status::{BackupEntry, BackupStatus},
    },
    ui::screen::{
        cluster::{ClusterJob, Effect, Live},
        frame::{Context, JobError, PageId},
        run::polls,
    },
};

const POLL_INTERVAL: Duration = Duration::from_mins(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BackupJob {
    /// Find the backups on this computer, and the scheduled ones.
    Poll,
    /// Find the backups on this computer and on all nodes.
    List,
    Take,
    Rehearse(BackupEntry),
    /// Verify a backup for a restore. One on a node is copied to this computer first.
    Open(BackupEntry),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BackupReport {
    Listed {
        status: BackupStatus,
        now_unix: i64,
    },
    /// The summary of a job, for display.
    Finished(Result<String, JobError>),
    Opened(Snapshot),
}

#[derive(Clone, Debug, Default)]
pub struct State {
    listing: Option<Listing>,
    polled_at: Option<Duration>,
}

#[derive(Clone, Debug)]
struct Listing {
    status: BackupStatus,
    /// The Unix time at which the screen opened.
    epoch_unix: i64,
}

/// Starts a poll if the Cluster page is open and one is due. A replay never polls, because it must
/// not show the current backups.
pub(crate) fn tick(cx: &Context, live: &mut Live) -> Option<Effect> {
    // The way back from the plan of a restore leads to a new screen, which has no listing yet.
    let lacks_listing = cx.page == PageId::Backups && live.backups.polled_at.is_none();
    let has_cluster = cx.succeeded() || folder::is_older(cx, live);
    let is_visible =
        cx.capabilities.backups && (lacks_listing || cx.page == PageId::Cluster && has_cluster);
    let is_due = live.backups.polled_at.is_none_or(|last| cx.now >= last + POLL_INTERVAL);
    if !is_visible || !is_due || cx.is_replay() || keeps_listing(cx) {
        return None;
    }

    live.backups.polled_at = Some(cx.now);
    Some(Effect::Job(ClusterJob::Backup(if lacks_listing {
        BackupJob::List
    } else {
        BackupJob::Poll
    })))
}

/// While no node can be asked, the last listing is the best one.
fn keeps_listing(cx: &Context) -> bool {
    cx.page == PageId::Cluster && polls::is_cut_off(cx)
}

pub(crate) fn on_listed(cx: &Context, live: &mut Live, status: BackupStatus, now_unix: i64) {
    if keeps_listing(cx) {
        return;
    }
    let epoch_unix = now_unix - cx.now.as_secs().cast_signed();
    live.backups = State { listing: Some(Listing { status, epoch_unix }), polled_at: Some(cx.now) };
}

/// The latest listing, and the current Unix time. `None` until the first one arrives.
pub fn listing<'a>(cx: &Context, live: &'a Live) -> Option<(&'a BackupStatus, i64)> {
    let Listing { status, epoch_unix } = live.backups.listing.as_ref()?;
    Some((status, epoch_unix + cx.now.as_secs().cast_signed()))
}
