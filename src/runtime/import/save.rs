//! Writes an imported cluster's folder, and copies its keys if the user agreed.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use zeroize::Zeroizing;

use super::{Discovery, ImportError, RemoteKey};
use crate::{
    base::atomic_file,
    cluster::{Member, Secret},
    logic::survey,
    pki::{Set, gitignore, pem},
    runtime::{
        engine::{Connector, Node, NodeError},
        history::cluster_lock::{self, ClusterLock, LockedMember},
    },
};

/// An RSA key of 16,384 bits has 13 KB.
const MAX_KEY_BYTES: usize = 64 << 10;

/// Writes the cluster file, its lock and the certificates. Never replaces a file, but the same import
/// can be repeated, to add the keys. They are copied only with a `key_connector`.
///
/// # Errors
/// If a file is in the way or cannot be written, or a key cannot be copied.
pub fn save(
    found: &Discovery,
    file: &Path,
    key_connector: Option<&dyn Connector>,
) -> Result<(), ImportError> {
    let failed = |path: &Path| {
        let path = path.to_owned();
        move |error: io::Error| ImportError::Io { path, error }
    };
    let dir = file.parent().unwrap_or(Path::new("."));
    let text = found.text();
    let lock_path = cluster_lock::lock_path(file);
    if file.exists() && fs::read(file).map_err(failed(file))? != text.as_bytes() {
        return Err(ImportError::Exists(PathBuf::from(file)));
    }
    let lock = cluster_lock::read(file).map_err(failed(&lock_path))?;
    if lock.as_ref().is_some_and(|lock| lock.cluster != found.running.cluster) {
        return Err(ImportError::Exists(lock_path));
    }
    let mut set = Set::default();
    for (name, pem) in &found.certificates {
        set = set.with(name, pem.clone());
    }
    if let Some(connector) = key_connector {
        for key in &found.keys {
            set = set.with_key(&key.files[1], copy_key(found, key, connector)?);
        }
    }
    fs::create_dir_all(dir).map_err(failed(dir))?;
    gitignore::name_keys(dir, set.keys()).map_err(failed(dir))?;
    set.missing_in(dir).write_set(dir)?;
    // Without the lock, the file could be mistaken for a new cluster, so the file comes last.
    if lock.is_none() {
        let members = found.running.members.iter().cloned().map(LockedMember::from).collect();
        let mut lock = ClusterLock::new(found.running.cluster, members);
        lock.index = found.running.quorum.then_some(found.running.index);
        lock.lacks_certificates = found.certificates.is_empty();
        lock.client_listeners.clone_from(&found.client_listeners);
        // The file describes the nodes as they are, so it has seen every earlier run.
        (lock.serial, lock.digest) =
            found.applied.as_ref().map(|file| (file.serial, file.digest.to_string())).unzip();
        cluster_lock::write(file, Some(&lock)).map_err(failed(&lock_path))?;
    }
    atomic_file::write(file, text.as_bytes()).map_err(failed(file))
}

fn copy_key(
    found: &Discovery,
    RemoteKey { member, path, source, files }: &RemoteKey,
    connector: &dyn Connector,
) -> Result<Secret, ImportError> {
    let failed = |error: NodeError| ImportError::Host {
        host: error.node.to_string(),
        reason: error.failure.to_string(),
    };
    let login = Member { login: member.login.or(&found.cluster.login), ..member.clone() };
    let mut node = Node::connect(connector, &login).map_err(failed)?;
    // Allocate once: growing the buffer would leave part of the key in freed memory.
    let mut bytes = Zeroizing::new(Vec::with_capacity(MAX_KEY_BYTES));
    node.download(&survey::read_pem(source, "PRIVATE KEY"), &mut |part| {
        let fits = bytes.len() + part.len() <= MAX_KEY_BYTES;
        if fits {
            bytes.extend(part);
        }
        fits
    })
    .map_err(failed)?;
    let key = Secret::new(pem::normalize(&bytes));
    let chain = found.certificates.get(&files[0]).and_then(|pem| pem::certificates(pem).ok());
    let matches = pem::private_key(&key).is_ok_and(|key| {
        chain
            .iter()
            .flatten()
            .any(|cert| cert.public_key().is_ok_and(|public| public.public_eq(&key)))
    });
    matches
        .then_some(key)
        .ok_or_else(|| ImportError::WrongKey { member: member.name.clone(), path: path.clone() })
}
