//! Implements the engine's [`LockFile`] on top of `cluster.lock` and `cluster.known_hosts`.

use std::{
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

use super::{
    Result,
    cluster_file::{ClusterFileError, LoadedCluster},
    copied_folder,
    keys::ignore::KeyPlaces,
};
use crate::{
    cluster::{
        Cluster, ClusterId, ClusterName, Digest, MemberId,
        backup::BackupOrigin,
        defaults::{CLIENT_CA_FILE, Defaults},
    },
    logic::{
        reconcile::{KnownCluster, folder_age::LastRun},
        survey::{observation::KnownMember, records::FileVersion},
    },
    runtime::{
        engine::{config::LockFile, status::StatusReader, vault::Listing},
        history::cluster_lock::{self, ClusterLock, LockOwner, LockedMember},
        ssh::host_keys::shared::{self, Machine, MachineKeys},
    },
};

struct StoredLock {
    cluster_file: PathBuf,
    owner: LockOwner,
    key_places: KeyPlaces,
    content: Mutex<Option<ClusterLock>>,
}

/// Reads `cluster.lock`. Returns `None` for a practice cluster, which has no lock file.
pub(crate) fn open(loaded: &LoadedCluster) -> Result<Option<Arc<dyn LockFile>>> {
    if loaded.practice {
        return Ok(None);
    }
    let lock = cluster_lock::read(&loaded.file).map_err(|error| {
        ClusterFileError::UnreadableLock { path: cluster_lock::lock_path(&loaded.file), error }
    })?;
    Ok(Some(Arc::new(StoredLock {
        cluster_file: loaded.file.clone(),
        owner: LockOwner::from(&*loaded.cluster),
        key_places: KeyPlaces::of(loaded),
        content: Mutex::new(lock),
    })))
}

/// Adds the defaults that the cluster of `cluster_file` is known to have. The nodes' own record
/// takes precedence once they are surveyed.
pub(super) fn add_defaults(cluster: &mut Cluster, cluster_file: &Path) {
    let Ok(Some(lock)) = cluster_lock::read(cluster_file) else { return };
    let client_ca = cluster.tls.ca.with_file_name(CLIENT_CA_FILE);

    if lock.has_default_backups && cluster.backup.awaits_default() {
        cluster.backup.origin = BackupOrigin::InstalledDefault;
    }
    let etcd = cluster.etcd_mut();
    etcd.defaults = Defaults::parse(&lock.defaults);
    if etcd.defaults.has_client_ca && !etcd.names_client_ca() && client_ca.exists() {
        etcd.client_ca = Some(client_ca);
    }
}

/// How the members are reached. Commands that need the lock itself report one that is unreadable.
pub(crate) fn listing(loaded: &LoadedCluster) -> Listing {
    let Some(lock) = cluster_lock::read(&loaded.file).ok().flatten() else {
        let last_run = if loaded.practice { LastRun::OnlyCopy } else { LastRun::Unknown };
        return Listing { last_run, ..Listing::default() };
    };
    let last_run = match file_version(&lock) {
        Some(file) => LastRun::Recorded { file, is_finished: !lock.has_pending_changes },
        None => LastRun::Unknown,
    };
    let members: Vec<_> = lock.members.into_iter().map(KnownMember::from).collect();
    // Older locks lack the flag.
    let is_plain = members.iter().flat_map(|m| &m.peer_urls).any(|url| url.starts_with("http:"));
    let lacks_certificates =
        (lock.lacks_certificates || is_plain) && !loaded.cluster.tls.ca.exists();
    Listing {
        cluster: Some(lock.cluster),
        members,
        client_listeners: lock.client_listeners,
        lacks_certificates,
        former_cas: lock.former_cas,
        last_run,
    }
}

fn file_version(lock: &ClusterLock) -> Option<FileVersion> {
    Some(FileVersion { serial: lock.serial?, digest: Digest::read(lock.digest.as_deref()?)? })
}

/// `false` for an imported cluster that no run has changed yet.
pub(crate) fn is_managed(loaded: &LoadedCluster) -> bool {
    cluster_lock::read(&loaded.file).ok().flatten().is_none_or(|lock| lock.serial.is_some())
}

/// Whether one of these members' nodes was changed after the last run from this folder.
pub(crate) fn is_behind(loaded: &LoadedCluster, reader: &StatusReader, members: &[&str]) -> bool {
    let seen = cluster_lock::read(&loaded.file).ok().flatten().and_then(|lock| lock.serial);
    seen.is_some_and(|seen| reader.applied_serial(members) > Some(seen))
}

/// The lock for `known`, with what only the `old` one records.
fn updated_lock(known: KnownCluster, old: Option<&ClusterLock>) -> ClusterLock {
    let members = known.members.into_iter().map(LockedMember::from).collect();
    let mut lock = ClusterLock::new(known.cluster, members);
    lock.serial = known.file.as_ref().map(|file| file.serial);
    lock.digest = known.file.map(|file| file.digest.to_string());
    lock.has_pending_changes = known.has_pending_changes;
    lock.accepts_old_ca = known.accepts_old_ca;
    lock.client_listeners = known.client_listeners;
    lock.defaults = known.defaults.to_string();
    lock.has_default_backups = known.has_default_backups;

    if let Some(old) = old {
        lock.index = old.index;
        lock.owner.clone_from(&old.owner);
        lock.has_unknown_clients = old.has_unknown_clients;
        lock.former_cas.clone_from(&old.former_cas);
    }
    lock
}

impl LockFile for StoredLock {
    fn path(&self) -> PathBuf {
        cluster_lock::lock_path(&self.cluster_file)
    }

    fn read(&self) -> Option<KnownCluster> {
        let lock = self.content.lock().unwrap_or_else(PoisonError::into_inner).clone()?;
        let file = file_version(&lock);
        Some(KnownCluster {
            cluster: lock.cluster,
            members: lock.members.into_iter().map(KnownMember::from).collect(),
            index: lock.index,
            has_pending_changes: lock.has_pending_changes,
            accepts_old_ca: lock.accepts_old_ca,
            client_listeners: lock.client_listeners,
            defaults: Defaults::parse(&lock.defaults),
            has_default_backups: lock.has_default_backups,
            file,
        })
    }

    fn write(&self, known: Option<KnownCluster>) -> io::Result<()> {
        let mut content = self.content.lock().unwrap_or_else(PoisonError::into_inner);
        let index = known.as_ref().and_then(|known| known.index);
        let mut new = known.map(|known| updated_lock(known, content.as_ref()));
        let owner = content.as_ref().and_then(|lock| lock.owner.as_ref());
        // The index grows with every write, which alone should not change a file in version control.
        // Nor should the owner that an older lock lacks.
        if new == *content && owner.is_none_or(|owner| *owner == self.owner) {
            return Ok(());
        }

        if let Some(lock) = &mut new {
            lock.index = index;
            lock.owner = Some(self.owner.clone());
        }
        *content = new;

        // The first lock makes the folder worth committing, with any keys that the user has brought.
        if content.is_some() {
            self.key_places.cover();
        }
        match cluster_lock::write(&self.cluster_file, content.as_ref()) {
            // Someone else has removed the file.
            Err(error) if content.is_none() && error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }

    fn share_host_keys(&self, mut machines: MachineKeys) -> io::Result<()> {
        let content = self.content.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(lock) = content.as_ref() else { return shared::remove(&self.cluster_file) };
        // A member that the run has left out keeps its key, until it has left the cluster too.
        for name in lock.members.iter().filter_map(|member| member.name.parse().ok()) {
            machines.entry(Machine::Node(name)).or_default();
        }
        shared::update(&self.cluster_file, &machines)
    }

    fn other_owner(&self, member: MemberId, cluster: ClusterId) -> Option<ClusterName> {
        copied_folder::member_owner(&self.cluster_file, member, cluster)
            .filter(|name| *name != self.owner.name)
    }

    fn release_former_cas(&self) -> io::Result<()> {
        let mut content = self.content.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(lock) = content.as_mut() else { return Ok(()) };
        lock.former_cas.clear();
        lock.has_unknown_clients = false;
        cluster_lock::write(&self.cluster_file, Some(lock))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::{
        cluster::{Identity, file::tests::lab},
        logic::{
            findings::{FindingId, Severity},
            record::{Intent, RunOutcome},
        },
        runtime::engine::{
            RunConfig,
            tests::fake_host::{self, Behavior, FakeCluster},
        },
    };

    /// The lock of the test cluster, as a run has read it from `dir`.
    fn stored_lock(dir: &Path) -> StoredLock {
        let lock = ClusterLock::new(Identity::predict(&lab()).cluster, Vec::new());
        StoredLock {
            cluster_file: dir.join("cluster.toml"),
            owner: LockOwner::from(&lab()),
            key_places: KeyPlaces::default(),
            content: Mutex::new(Some(lock)),
        }
    }

    #[test]
    fn a_lock_that_cannot_be_removed_is_one_warning_of_the_reset() {
        let dir = tempfile::tempdir().unwrap();
        let lock = stored_lock(dir.path());
        let path = lock.path();
        // Unlike a file's mode, this stops root too.
        fs::create_dir(&path).unwrap();
        let config = RunConfig {
            intent: Intent::Reset,
            lock: Some(Arc::new(lock)),
            ..fake_host::config(dir.path())
        };

        let world = Arc::new(FakeCluster::new(&config));
        let every_probe_passes: Behavior = Arc::new(|_, _| Some(Ok(0)));
        let (view, ended) = fake_host::run(config, &world, every_probe_passes, |_, _| ());

        assert_eq!(ended, RunOutcome::Succeeded);
        let warnings: Vec<_> =
            view.findings.iter().filter(|found| found.id == FindingId::LockNotRemoved).collect();
        let [warning] = warnings.as_slice() else { panic!("{:?}", view.findings) };
        assert_eq!(warning.severity, Severity::Warning);
        assert!(warning.headline.contains("os error"), "{}", warning.headline);
        assert!(warning.remedy.contains(path.to_str().unwrap()), "{}", warning.remedy);
    }

    #[test]
    fn a_failed_write_is_an_error_and_the_run_keeps_the_new_content() {
        let dir = tempfile::tempdir().unwrap();
        let lock = stored_lock(&dir.path().join("gone"));
        let changed = KnownCluster { accepts_old_ca: true, ..lock.read().unwrap() };

        assert!(lock.write(Some(changed)).is_err());
        assert!(lock.read().unwrap().accepts_old_ca);
        assert!(lock.release_former_cas().is_err());
        assert!(lock.write(None).is_ok(), "a file that is gone needs no removal");
    }
}
