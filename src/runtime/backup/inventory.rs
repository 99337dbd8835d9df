//! Finds and verifies the backups on this computer and on the nodes.

use std::{
    cmp::Reverse,
    fs,
    path::{Path, PathBuf},
};

use super::{
    error::BackupError,
    metadata::{Metadata, changed_ns, is_settled},
    nodes::Nodes,
    snapshot_file,
};
use crate::{
    base::sanitize,
    cluster::{ClusterId, ClusterName},
    logic::{
        steps::backup::{
            compare::Agreement,
            save, schedule,
            snapshot::Alarm,
            status::{BackupEntry, BackupStatus, NodeSchedule, Scope},
        },
        survey::records::TimerState,
    },
};

/// Lists the backups in `dir` and on all nodes.
pub fn list(nodes: &Nodes, dir: &Path) -> BackupStatus {
    with_nodes(local(&nodes.cluster.name, nodes.locked, dir, Scope::All), nodes, Scope::All)
}

/// Finds the last good backup. Logs in to the nodes only if the cluster file has a schedule.
pub fn status(nodes: &Nodes, dir: &Path) -> BackupStatus {
    let local = local(&nodes.cluster.name, nodes.locked, dir, Scope::Latest);
    if nodes.cluster.backup.expected().is_some() {
        with_nodes(local, nodes, Scope::Latest)
    } else {
        local
    }
}

fn with_nodes(mut status: BackupStatus, nodes: &Nodes, scope: Scope) -> BackupStatus {
    let now = jiff::Timestamp::now().as_second();
    let results = nodes.each(|member, mut node| {
        let files = node.run(&save::list(&nodes.cluster, member, scope))?;
        let timer = node.run(&schedule::read_state(&nodes.cluster))?;
        nodes.connector.kept_nodes().keep(member, node);
        Ok((&member.name, files, timer))
    });

    for result in results {
        match result {
            Ok((name, files, timer)) => {
                let backups = BackupEntry::parse_list(name, &files);
                let timer = TimerState::find_in(&timer);
                if nodes.cluster.backup.expected().is_some() {
                    status.schedules.push(NodeSchedule::new(name, timer.as_ref(), backups.first()));
                }

                let warning = match timer {
                    Some(timer) => timer.warning(name, now),
                    None => nodes.cluster.backup.expected().map(|_| TimerState::missing(name)),
                };
                status.warnings.extend(warning.or_else(|| backups.first()?.damage_warning()));
                status.backups.extend(backups);
            }
            Err(BackupError::Node(error)) => {
                status.unreachable.push((error.node, error.failure.to_string()));
            }
            Err(error) => tracing::warn!(%error, "failed to list backups"),
        }
    }

    status.backups.sort_by_key(|backup| Reverse(backup.taken_unix));
    status
}

fn local(
    cluster: &ClusterName,
    current: Option<ClusterId>,
    dir: &Path,
    scope: Scope,
) -> BackupStatus {
    let mut backups = Vec::new();
    for file in local_files(cluster, dir) {
        let entry = file.verify(current);
        let is_usable = !entry.doubtful;
        backups.push(entry);
        if scope == Scope::Latest && is_usable {
            break;
        }
    }

    let warnings = backups.first().and_then(BackupEntry::damage_warning).into_iter().collect();
    BackupStatus { backups, warnings, ..BackupStatus::default() }
}

/// The cluster's snapshots in `dir`, newest first.
fn local_files(cluster: &ClusterName, dir: &Path) -> Vec<LocalBackup> {
    let paths = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut files: Vec<_> = paths
        .filter(|path| path.extension().is_some_and(|end| end == "db"))
        .filter_map(LocalBackup::read)
        .filter(|file| file.metadata.cluster == *cluster)
        .collect();
    files.sort_by_key(|file| Reverse((file.metadata.taken_unix, file.path.clone())));
    files
}

/// A snapshot on this computer that has a metadata file.
struct LocalBackup {
    path: PathBuf,
    metadata: Metadata,
    stat: fs::Metadata,
}

impl LocalBackup {
    fn read(path: PathBuf) -> Option<Self> {
        Some(Self { metadata: Metadata::read(&path)?, stat: fs::metadata(&path).ok()?, path })
    }

    fn verify(&self, current: Option<ClusterId>) -> BackupEntry {
        let Self { path, metadata, stat } = self;
        let damaged = self.is_damaged();
        let doubtful = damaged
            || metadata.quorum == Some(false)
            || metadata.agreement.is_some_and(Agreement::is_contradicted)
            || metadata.content.alarms.contains(&Alarm::Corrupt);
        let earlier_cluster =
            matches!((metadata.cluster_id, current), (Some(saved), Some(now)) if saved != now);
        BackupEntry {
            node: None,
            path: sanitize::line(path.as_os_str().as_encoded_bytes()),
            taken_unix: metadata.taken_unix,
            bytes: stat.len(),
            doubtful,
            agreement: metadata.agreement,
            damaged,
            earlier_cluster,
        }
    }

    /// Reads the whole file only if it has changed since the last verdict.
    fn is_damaged(&self) -> bool {
        let Self { path, metadata, stat } = self;
        let ctime_ns = changed_ns(stat);
        if stat.len() != metadata.bytes || metadata.damaged_ctime_ns == Some(ctime_ns) {
            return true;
        }
        if metadata.verified_ctime_ns == Some(ctime_ns) {
            return false;
        }

        let can_remember = is_settled(stat);
        // A read error may be temporary, so this verdict is not stored.
        let Ok(digest) = snapshot_file::digest(path) else { return true };
        let is_damaged = digest.as_ref() != Some(&metadata.sha256);
        if can_remember && let Err(error) = Metadata::store_verdict(path, ctime_ns, is_damaged) {
            tracing::debug!(%error, "failed to store the verdict on a backup");
        }
        is_damaged
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};

    use super::*;
    use crate::runtime::backup::store::PartialFile;

    const SAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/backups/practice.db");

    #[test]
    fn a_backup_is_good_only_while_its_file_verifies() {
        let dir = tempfile::tempdir().unwrap();
        let sample = Metadata::read(SAMPLE.as_ref()).unwrap();
        let [old, new] = [1, 2].map(|taken_unix| {
            let mut file = PartialFile::create(dir.path(), 0).unwrap();
            file.append(&fs::read(SAMPLE).unwrap()).unwrap();
            file.keep(|_, _| Ok(Metadata { taken_unix, ..sample.clone() })).unwrap().0
        });
        let last_good = || {
            let status = local(&sample.cluster, None, dir.path(), Scope::Latest);
            (status.last_good().map(|backup| backup.taken_unix), status.warnings.len())
        };
        let damage = |path: &Path| {
            // The change time advances only with each tick of the kernel's clock.
            let file = fs::OpenOptions::new().write(true).open(path).unwrap();
            let stamp = Metadata::read(path).unwrap().verified_ctime_ns;
            while Some(changed_ns(&file.metadata().unwrap())) == stamp {
                file.write_all_at(b"damage", 10_000).unwrap();
            }
        };
        assert_eq!(last_good(), (Some(2), 0));
        damage(&new);
        assert_eq!(last_good(), (Some(1), 1));
        damage(&old);
        assert_eq!(last_good(), (None, 1));
        fs::copy(SAMPLE, &new).unwrap();
        assert_eq!(last_good(), (Some(2), 0));
    }

    /// A copy of the sample, whose metadata is from another file and from a newer version.
    fn copy_sample(dir: &Path) -> PathBuf {
        let path = dir.join("copy.db");
        fs::write(&path, fs::read(SAMPLE).unwrap()).unwrap();
        let json = fs::read_to_string(Path::new(SAMPLE).with_extension("json")).unwrap();
        fs::write(path.with_extension("json"), json.replacen('{', r#"{"newer": 1,"#, 1)).unwrap();
        path
    }

    /// Whether the backup is damaged, and whether that took a pass over the file.
    fn verdict(path: &Path) -> (bool, bool) {
        while !is_settled(&fs::metadata(path).unwrap()) {
            std::thread::yield_now();
        }
        let file = LocalBackup::read(path.to_owned()).unwrap();
        // Each pass replaces the metadata.
        let json = || fs::metadata(path.with_extension("json")).unwrap().ino();
        let before = json();
        (file.is_damaged(), json() != before)
    }

    #[test]
    fn each_change_of_a_file_costs_one_pass() {
        let dir = tempfile::tempdir().unwrap();
        let path = copy_sample(dir.path());
        let twice = || [verdict(&path), verdict(&path)];
        assert_eq!(twice(), [(false, true), (false, false)], "a copy");

        fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
        assert_eq!(twice(), [(false, true), (false, false)], "chmod");

        let file = fs::OpenOptions::new().write(true).open(&path).unwrap();
        let modified = file.metadata().unwrap().modified().unwrap();
        file.write_all_at(b"damage", 10_000).unwrap();
        file.set_modified(modified).unwrap();
        assert_eq!(twice(), [(true, true), (true, false)], "damage");

        fs::copy(SAMPLE, &path).unwrap();
        assert_eq!(twice(), [(false, true), (false, false)], "a repair");
    }

    #[test]
    fn a_verdict_keeps_the_rest_of_the_metadata() {
        let dir = tempfile::tempdir().unwrap();
        let path = copy_sample(dir.path());
        let json = path.with_extension("json");
        fs::set_permissions(&json, fs::Permissions::from_mode(0o440)).unwrap();
        let before = Metadata::read(&path).unwrap();

        verdict(&path);
        let verified_ctime_ns = Some(changed_ns(&fs::metadata(&path).unwrap()));
        assert_eq!(Metadata::read(&path), Some(Metadata { verified_ctime_ns, ..before }));
        assert!(fs::read_to_string(&json).unwrap().contains(r#""newer": 1"#));
        assert_eq!(fs::metadata(&json).unwrap().mode() & 0o777, 0o440);
    }
}
