//! Recognizes a folder that was copied for another cluster, and the files of that first cluster.
//!
//! A cluster can get a new name, a new token or all new machines. With two of the three, it is
//! another cluster.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use super::cluster_file::{self, CLUSTER_FILE, LoadedCluster};
use crate::{
    cluster::{Cluster, ClusterId, ClusterName, Member, MemberId},
    logic::{
        findings::{Key, found, values},
        script::quote,
    },
    runtime::history::{
        cluster_lock::{self, ClusterLock, LockOwner},
        known,
    },
};

#[derive(Debug, thiserror::Error)]
#[error("the cluster file does not fit its folder.\n{0}")]
pub(crate) struct CopiedFolder(String);

/// Fails if the lock is another cluster's, because then the CA and the applications are too.
pub(super) fn check(loaded: &LoadedCluster) -> Result<(), CopiedFolder> {
    let Some(lock) = read_lock(loaded) else { return Ok(()) };
    let shares_machine = lists_machine_of(&lock, &loaded.cluster);
    let owner = match &lock.owner {
        None if !shares_machine => find_owner(loaded, &lock),
        owner => owner.clone(),
    };
    let Some(owner) = owner.filter(|owner| is_other(&loaded.cluster, owner, shares_machine)) else {
        return Ok(());
    };

    let dir = loaded.dir().to_string_lossy();
    let aside = format!("{dir}.copied");
    let file = Path::new(&aside).join(loaded.file.file_name().unwrap_or_default());
    let values = values!(
        name = owner.name,
        token = owner.token,
        folder = quote(&dir),
        other = quote(&aside),
        file = quote(&file.to_string_lossy())
    );
    let finding =
        found(Key::COPIED_FOLDER, None, values).for_cluster(&loaded.file_argument()).finding();
    Err(CopiedFolder(format!("{} {}\n{}", finding.headline, finding.cause, finding.remedy)))
}

/// Another cluster that has one of this cluster's members' certificates as its own file.
pub(super) fn certificate_owner(loaded: &LoadedCluster) -> Option<ClusterName> {
    let certificates = |cluster: &Cluster| -> BTreeSet<_> {
        let paths = cluster.members.iter().map(|member| cluster.tls.cert_of(&member.name));
        paths.filter_map(|path| fs::canonicalize(path).ok()).collect()
    };
    let file = fs::canonicalize(loaded.cluster.tls.ca.with_file_name(CLUSTER_FILE)).ok()?;
    let other = read_other_cluster(loaded, &file)?;
    let is_shared = !certificates(&other.cluster).is_disjoint(&certificates(&loaded.cluster));
    is_shared.then(|| other.cluster.name.clone())
}

/// The other existing clusters that this computer has used, or whose folders are beside this one's.
pub(super) fn neighbors(loaded: &LoadedCluster) -> Vec<LoadedCluster> {
    nearby_files(&loaded.file).iter().filter_map(|file| read_other_cluster(loaded, file)).collect()
}

/// The cluster near `own_file` whose lock lists this member.
pub(super) fn member_owner(
    own_file: &Path,
    member: MemberId,
    cluster: ClusterId,
) -> Option<ClusterName> {
    nearby_files(own_file).iter().find_map(|file| {
        let other = cluster_file::read(file).ok()?;
        let lock = read_lock(&other).filter(|lock| lock.cluster == cluster)?;
        let name = lock.owner.map_or_else(|| other.cluster.name.clone(), |owner| owner.name);
        lock.members.iter().any(|entry| entry.id == member).then_some(name)
    })
}

fn nearby_files(own_file: &Path) -> BTreeSet<PathBuf> {
    let siblings = own_file.ancestors().nth(2).and_then(|parent| fs::read_dir(parent).ok());
    let siblings =
        siblings.into_iter().flatten().flatten().map(|dir| dir.path().join(CLUSTER_FILE));
    let used = known::all().into_iter().map(|(_, file)| file);
    siblings.chain(used).filter_map(|file| fs::canonicalize(file).ok()).collect()
}

fn read_other_cluster(loaded: &LoadedCluster, file: &Path) -> Option<LoadedCluster> {
    let other = cluster_file::read(file).ok()?;
    let exists = lists_machine_of(&read_lock(&other)?, &other.cluster);
    let is_shared =
        |theirs: &Member| loaded.cluster.members.iter().any(|own| own.address == theirs.address);
    let shares_machine = other.cluster.members.iter().any(is_shared);
    let differs = is_other(&loaded.cluster, &LockOwner::from(&*other.cluster), shares_machine);
    (exists && differs).then_some(other)
}

/// An older lock does not name its owner, but the original folder has the same cluster ID.
fn find_owner(loaded: &LoadedCluster, lock: &ClusterLock) -> Option<LockOwner> {
    let is_original = |other: &LoadedCluster| {
        read_lock(other).is_some_and(|theirs| theirs.cluster == lock.cluster)
    };
    let original = neighbors(loaded).into_iter().find(is_original)?;
    Some(LockOwner::from(&*original.cluster))
}

fn is_other(cluster: &Cluster, owner: &LockOwner, shares_machine: bool) -> bool {
    let changes = [cluster.name != owner.name, cluster.token != owner.token, !shares_machine];
    changes.into_iter().filter(|has_changed| *has_changed).count() >= 2
}

fn lists_machine_of(lock: &ClusterLock, cluster: &Cluster) -> bool {
    lock.members.iter().any(|entry| cluster.members.iter().any(|member| entry.is_at(member)))
}

/// The commands that need the lock report one that is unreadable.
fn read_lock(loaded: &LoadedCluster) -> Option<ClusterLock> {
    cluster_lock::read(&loaded.file).ok().flatten()
}
