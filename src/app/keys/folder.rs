//! Finds the private keys that the cluster folder has, so that a machine's copies can be deleted.

use std::{collections::BTreeSet, fs, path::PathBuf};

use crate::{
    app::{cluster_file::LoadedCluster, disposable},
    cluster::{Digest, MemberName, Secret},
    logic::steps::private_keys::FolderKeys,
    pki::{client::Client, files, pem::normalize, root_user},
    runtime::history::cluster_lock,
};

/// A file that cannot be read is left out, which only keeps a key on a machine.
pub(crate) fn read(loaded: &LoadedCluster) -> FolderKeys {
    let cluster = &loaded.cluster;
    let lock = cluster_lock::read(&loaded.file).ok().flatten();

    // Only the lock still names a member that is about to leave.
    let locked = lock.iter().flat_map(|lock| &lock.members);
    let locked = locked.filter_map(|entry| entry.name.parse::<MemberName>().ok());
    let names = cluster.members.iter().map(|member| member.name.clone()).chain(locked);
    let clients = [Client::Operator.pair(cluster), root_user::pair(cluster)].map(|[_, key]| key);
    let keys: BTreeSet<_> = names.map(|name| cluster.tls.key_of(&name)).chain(clients).collect();

    let digests = copies(&keys).filter_map(|path| {
        let content = Secret::new(files::read(&path).ok()?);
        Some(Digest::of(Secret::new(normalize(content.reveal())).reveal()).to_string())
    });
    let is_imported = lock.is_some_and(|lock| lock.has_unknown_clients);
    FolderKeys {
        digests: digests.collect(),
        are_also_others: is_imported || disposable::machine_kind(loaded).is_lab(),
    }
}

/// The `keys`, their dated copies, and the keys of former members beside them.
fn copies(keys: &BTreeSet<PathBuf>) -> impl Iterator<Item = PathBuf> {
    let folders: BTreeSet<_> = keys.iter().filter_map(|key| key.parent()).collect();
    let entries = folders.into_iter().filter_map(|folder| fs::read_dir(folder).ok()).flatten();
    entries.filter_map(|entry| Some(entry.ok()?.path())).filter(|path| {
        let has_usual_name =
            path.file_name().is_some_and(|name| name.to_string_lossy().contains("key"));
        let is_copy = || keys.contains(path) || keys.contains(&path.with_extension(""));
        (has_usual_name || is_copy()) && path.is_file()
    })
}
