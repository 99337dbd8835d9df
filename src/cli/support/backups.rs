//! Gives commands access to a cluster's backups.

use std::sync::Arc;

use color_eyre::eyre::{Result, WrapErr};
use indicatif::{ProgressBar, ProgressStyle};

use super::{find::LoadedCluster, lock_file};
use crate::{
    cli::args::GlobalArgs,
    logic::steps::backup::{snapshot::Snapshot, status::BackupStatus},
    runtime::{
        backup::{self, Nodes, Progress, Rehearsal},
        engine::connector::ssh::SshConnector,
    },
};

pub(crate) fn nodes(loaded: &LoadedCluster, connector: Arc<SshConnector>) -> Result<Nodes> {
    let locked = lock_file::open(loaded)?.and_then(|lock| Some(lock.read()?.cluster));
    let nodes = listing_nodes(loaded, &connector);
    Ok(Nodes { locked, connector, ..nodes })
}

/// Access for listing files, which needs no `cluster.lock` and never prompts.
pub(crate) fn listing_nodes(loaded: &LoadedCluster, connector: &SshConnector) -> Nodes {
    let (cluster, etcd) = (Arc::clone(&loaded.cluster), Arc::clone(&loaded.etcd));
    Nodes { cluster, etcd, locked: None, connector: Arc::new(connector.non_interactive()) }
}

/// Finds the backups in the default folder, and the scheduled ones.
pub(crate) fn status(loaded: &LoadedCluster, connector: &SshConnector) -> BackupStatus {
    backup::status(&listing_nodes(loaded, connector), &backup::default_dir(&loaded.file))
}

/// Runs a transfer with a progress bar, which appears only on a terminal.
pub(crate) fn with_progress_bar<T>(
    global: &GlobalArgs,
    label: &'static str,
    transfer: impl FnOnce(Progress<'_>) -> T,
) -> T {
    let mut bar =
        if global.quiet || global.json { ProgressBar::hidden() } else { ProgressBar::no_length() };
    let template =
        "{msg} {bar:24} {decimal_bytes} of {decimal_total_bytes}, {decimal_bytes_per_sec}";
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar = bar.with_style(style).with_message(label);
    }
    let result = transfer(&mut |done, total| {
        if bar.length() != Some(total) {
            bar.set_length(total);
        }
        bar.set_position(done);
    });
    bar.finish_and_clear();
    result
}

pub(crate) fn rehearse(
    global: &GlobalArgs,
    nodes: &Nodes,
    snapshot: &Snapshot,
) -> Result<Rehearsal> {
    with_progress_bar(global, "Rehearsing", |progress| backup::rehearse(nodes, snapshot, progress))
        .wrap_err_with(|| {
            format!("failed to rehearse a restore of {}", snapshot.file.path.display())
        })
}
