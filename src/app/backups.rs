//! Saves, finds and opens a cluster's backups.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use itertools::Itertools;

use super::{Exit, Result, cluster_file::LoadedCluster, lock_file, user_files::parse_path};
use crate::{
    base::sanitize,
    cluster::MemberName,
    logic::{
        findings::{Finding, Key, found, values},
        steps::backup::{
            snapshot::Snapshot,
            status::{BackupEntry, BackupStatus},
        },
    },
    runtime::{
        backup::{self, Backup, BackupError, Nodes, Progress, StoredKey},
        engine::connector::ssh::SshConnector,
    },
};

const MAX_LISTED_KEYS: usize = 50;

#[derive(Debug, thiserror::Error)]
pub(crate) enum BackupRequestError {
    #[error("failed to back up {cluster}: {error}{}", advice(error, cluster))]
    Save { cluster: String, error: BackupError },
    #[error("failed to copy {file}: {error}")]
    Copy { file: String, error: BackupError },
    #[error(transparent)]
    Open(BackupError),
    #[error("the snapshot has no key {key}{}", describe_longer_keys(longer_keys))]
    NoKey { key: String, longer_keys: Vec<Vec<u8>> },
}

/// The end of the message about a missing key.
fn describe_longer_keys(keys: &[Vec<u8>]) -> String {
    if keys.is_empty() {
        return "; check its name, or use an earlier backup".to_owned();
    }
    let shown = keys.iter().take(MAX_LISTED_KEYS).map(|key| sanitize::line(key)).join("\n  ");
    let rest = keys.len().saturating_sub(MAX_LISTED_KEYS);
    let more = if rest == 0 { String::new() } else { format!("\n  and {rest} more") };
    format!("; these keys begin with it:\n  {shown}{more}")
}

/// The end of the message about a failed backup. `cluster` names the cluster in a command.
fn advice(error: &BackupError, cluster: &str) -> String {
    match error {
        BackupError::Denied(_) => {
            format!(". {}", found(Key::ACCESS_DENIED_BACKUP, None, values!()).remedy_for(cluster))
        }
        BackupError::RootUserExpired(node) => {
            format!(". {}", expired_root_user(node, cluster).remedy)
        }
        BackupError::NoData | BackupError::Outvoted(_) => {
            format!("; `quorate check {cluster}` shows why")
        }
        _ if error.is_connection_lost() || error.is_unreachable() => {
            format!(". Once you can log in to the nodes again, run: quorate backup {cluster}")
        }
        _ => String::new(),
    }
}

fn expired_root_user(node: &MemberName, cluster: &str) -> Finding {
    let reason = BackupError::RootUserExpired(node.clone());
    found(Key::ROOT_USER_UNUSABLE, None, values!(reason = reason)).for_cluster(cluster).finding()
}

/// Reasons not to rely on a new backup, or on the next one.
pub(crate) fn warnings(loaded: &LoadedCluster, backup: &Backup) -> Vec<String> {
    let mut warnings: Vec<_> = backup.warnings().map(str::to_owned).collect();
    warnings.extend(backup.outvoted.iter().map(|node| {
        format!(
            "The data of {node} differs from a majority's, so the backup is from {}. For the repair, \
             run: quorate check {}",
            backup.metadata.node,
            loaded.argument()
        )
    }));
    if backup.is_root_user_expired {
        let finding = expired_root_user(&backup.metadata.node, &loaded.argument());
        warnings.push(format!("{} {}", finding.headline, finding.remedy));
    }
    warnings
}

impl BackupRequestError {
    pub(super) fn exit(&self) -> Exit {
        match self {
            Self::Save {
                error: BackupError::Denied(_) | BackupError::Login(_) | BackupError::NoSpace { .. },
                ..
            }
            | Self::Copy { .. }
            | Self::NoKey { .. }
            | Self::Open(_) => Exit::Refused,
            Self::Save { .. } => Exit::Incomplete,
        }
    }
}

pub(crate) fn nodes(loaded: &LoadedCluster, connector: Arc<SshConnector>) -> Result<Nodes> {
    let locked = lock_file::open(loaded)?.and_then(|lock| Some(lock.read()?.cluster));
    let nodes = listing_nodes(loaded, &connector);
    Ok(Nodes { locked, connector, ..nodes })
}

/// Access for listing files, which needs no `cluster.lock` and never prompts.
pub(crate) fn listing_nodes(loaded: &LoadedCluster, connector: &SshConnector) -> Nodes {
    let cluster = Arc::clone(&loaded.cluster);
    Nodes { cluster, locked: None, connector: Arc::new(connector.non_interactive()) }
}

/// Finds the backups in the default folder, and the scheduled ones.
pub(crate) fn status(loaded: &LoadedCluster, connector: &SshConnector) -> BackupStatus {
    let status =
        backup::status(&listing_nodes(loaded, connector), &backup::default_dir(&loaded.file));
    name_cluster(loaded, status)
}

/// Like [`status`], but asks for the passwords that it needs.
pub(crate) fn status_with_prompts(loaded: &LoadedCluster, ssh: &Arc<SshConnector>) -> BackupStatus {
    let nodes = Nodes { connector: Arc::clone(ssh) as _, ..listing_nodes(loaded, ssh) };
    name_cluster(loaded, backup::status(&nodes, &backup::default_dir(&loaded.file)))
}

/// Completes the commands in the warnings' remedies.
pub(crate) fn name_cluster(loaded: &LoadedCluster, mut status: BackupStatus) -> BackupStatus {
    let warnings = status.warnings.into_iter();
    status.warnings = warnings.map(|warning| warning.for_cluster(&loaded.argument())).collect();
    status
}

pub(crate) fn save(
    loaded: &LoadedCluster,
    nodes: &Nodes,
    dir: &Path,
    progress: Progress<'_>,
) -> Result<Backup> {
    let failed = |error| BackupRequestError::Save { cluster: loaded.argument(), error };
    Ok(backup::take(nodes, dir, progress).map_err(failed)?)
}

/// Verifies the snapshot that `argument` names: a local path, or `NODE:/PATH`, which is copied to
/// this computer first.
pub(crate) fn open_argument(
    loaded: &LoadedCluster,
    nodes: &Nodes,
    argument: &str,
    progress: Progress<'_>,
) -> Result<Snapshot> {
    let mut path = parse_path(argument);
    let remote =
        argument.split_once(':').filter(|(_, remote)| remote.starts_with('/') && !path.exists());
    if let Some((Ok(node), remote)) = remote.map(|(node, remote)| (node.parse(), remote)) {
        let member = loaded.member(&node)?;
        let dir = backup::default_dir(&loaded.file);
        let failed = |error| BackupRequestError::Copy { file: argument.to_owned(), error };
        path = backup::fetch(nodes, member, remote, &dir, progress).map_err(failed)?.path;
    }

    Ok(backup::open(&path).map_err(BackupRequestError::Open)?)
}

/// The value that `key` had when the snapshot was taken.
pub(crate) fn stored_value(snapshot: &Snapshot, key: &str) -> Result<Vec<u8>> {
    match backup::read_key(snapshot, key.as_bytes()).map_err(BackupRequestError::Open)? {
        StoredKey::Value(value) => Ok(value),
        StoredKey::Absent { longer_keys } => {
            Err(BackupRequestError::NoKey { key: key.to_owned(), longer_keys }.into())
        }
    }
}

/// Verifies a backup from a listing. One on a node is copied to this computer first.
pub(crate) fn open_entry(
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
