//! Finds the backups on this computer and on the nodes.

use std::{cmp::Reverse, fs, path::Path};

use super::{error::BackupError, metadata::Metadata, nodes::Nodes};
use crate::{
    cluster::ClusterName,
    sanitize,
    steps::backup::{
        save, schedule,
        snapshot::Alarm,
        status::{BackupEntry, BackupStatus},
    },
    survey::records::TimerState,
};

/// Lists the backups in `dir` and on all nodes.
#[must_use]
pub fn list(nodes: &Nodes, dir: &Path) -> BackupStatus {
    let mut status = local(&nodes.cluster.name, dir);
    let now = jiff::Timestamp::now().as_second();
    let results = nodes.each(|mut node| {
        let files = node.run(&save::list(&nodes.cluster, &nodes.etcd))?;
        Ok((node.member, files, node.run(&schedule::read_state())?))
    });
    for result in results {
        match result {
            Ok((member, files, timer)) => {
                status.backups.extend(
                    files.lines().filter_map(|line| BackupEntry::parse(&member.name, line)),
                );
                status.warnings.extend(match TimerState::parse(&timer) {
                    Some(timer) => timer.warning(&member.name, now),
                    None => nodes.etcd.backup.as_ref().map(|_| TimerState::missing(&member.name)),
                });
            }
            Err(BackupError::Node { node, reason }) => status.unreachable.push((node, reason)),
            Err(error) => tracing::warn!(%error, "failed to list backups"),
        }
    }
    status.backups.sort_by_key(|backup| Reverse(backup.taken_unix));
    status
}

/// Like [`list`], but logs in to the nodes only if the cluster file has a schedule.
#[must_use]
pub fn status(nodes: &Nodes, dir: &Path) -> BackupStatus {
    if nodes.etcd.backup.is_some() { list(nodes, dir) } else { local(&nodes.cluster.name, dir) }
}

fn local(cluster: &ClusterName, dir: &Path) -> BackupStatus {
    let paths = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let entries =
        paths.filter(|path| path.extension().is_some_and(|end| end == "db")).filter_map(|path| {
            let metadata = Metadata::read(&path).filter(|metadata| metadata.cluster == *cluster)?;
            let bytes = fs::metadata(&path).ok()?.len();
            Some(BackupEntry {
                node: None,
                path: sanitize::line(path.as_os_str().as_encoded_bytes()),
                taken_unix: metadata.taken_unix,
                bytes,
                doubtful: bytes != metadata.bytes
                    || metadata.quorum == Some(false)
                    || metadata.content.alarms.contains(&Alarm::Corrupt),
            })
        });
    let mut backups: Vec<_> = entries.collect();
    backups.sort_by_key(|backup| Reverse((backup.taken_unix, backup.path.clone())));
    BackupStatus { backups, ..BackupStatus::default() }
}
