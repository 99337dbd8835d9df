//! Finds the keys that a copy of a cluster's folder lacks, such as a git clone.

pub(crate) mod application;
pub(crate) mod folder;
pub(crate) mod ignore;
pub(crate) mod previous;
pub(crate) mod search;
mod stand_in;

use std::{
    fmt, io,
    path::{Path, PathBuf},
};

use super::{Exit, cluster_file::LoadedCluster, lock_file};
use crate::{
    base::words::capitalize,
    cluster::{MemberName, Secret},
    logic::{
        findings::{Diagnosis, Key, found, values},
        side_ports::{METRICS_URL, metrics_port},
        survey::endpoint::is_all_plain,
    },
    pki::{client::Client, files, pem, root_user},
    runtime::{engine::vault::ReadFile, fetch::installed::Role, history::cluster_lock},
};

/// What the user has to know before agreeing.
pub(crate) const WARNING: &str = "Anyone with such a key can read and write the cluster's data.";

/// The command cannot do without a key. The `details` are sentences, the last with the remedy.
#[derive(Debug, thiserror::Error)]
#[error("this computer lacks a key; the cluster's health was not checked.\n{}", details.join("\n"))]
pub(crate) struct KeyError {
    details: Vec<String>,
    pub(super) exit: Exit,
}

impl KeyError {
    pub(crate) fn new(keys: &[MissingKey], advice: impl IntoIterator<Item = String>) -> Self {
        let exit = if keys.iter().all(|key| key.file == KeyFile::Outdated) {
            Exit::Refused
        } else {
            Exit::Usage
        };
        Self { details: keys.iter().map(MissingKey::sentence).chain(advice).collect(), exit }
    }
}

/// The paths of a certificate and its key, which the nodes get from this folder.
#[derive(Clone, Debug, PartialEq, Eq)]
struct LocalPair {
    role: Role,
    /// `None` if all nodes get the pair.
    owner: Option<MemberName>,
    certificate: PathBuf,
    key: PathBuf,
}

/// A certificate without its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MissingKey {
    pair: LocalPair,
    certificate_pem: Vec<u8>,
    file: KeyFile,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyFile {
    Absent,
    Empty,
    /// The file has another key.
    Outdated,
}

impl MissingKey {
    pub(crate) fn path(&self) -> &Path {
        &self.pair.key
    }

    pub(crate) fn sentence(&self) -> String {
        format!("{}.", capitalize(&self.to_string()))
    }
}

impl fmt::Display for MissingKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = file_name(&self.pair.key);
        match self.file {
            KeyFile::Absent => write!(f, "the key {key} is not on this computer"),
            KeyFile::Empty => write!(f, "the key file {key} is empty"),
            KeyFile::Outdated => {
                let certificate = file_name(&self.pair.certificate);
                write!(
                    f,
                    "your key is older than the certificate, or another one: {key} does not fit {certificate}"
                )
            }
        }
    }
}

/// Whether the nodes can be expected to have the keys. Before that, preflight judges the files.
pub(crate) fn is_set_up(loaded: &LoadedCluster) -> bool {
    cluster_lock::lock_path(&loaded.file).exists()
}

/// The keys that a cluster lacks after its setup.
pub(crate) fn missing(loaded: &LoadedCluster) -> Vec<MissingKey> {
    if is_set_up(loaded) { missing_with(loaded, &files::read_pem) } else { Vec::new() }
}

/// A file that is unreadable or damaged has an error of its own, and is not listed.
pub(crate) fn missing_with(loaded: &LoadedCluster, read: &ReadFile<'_>) -> Vec<MissingKey> {
    let check = |pair: LocalPair| {
        let certificate_pem = read(&pair.certificate).ok()?;
        let file = match read(&pair.key).map(Secret::new) {
            Ok(key) if key.reveal().trim_ascii().is_empty() => KeyFile::Empty,
            Ok(key)
                if !pem::is_key_of(&key, &certificate_pem) && pem::private_key(&key).is_ok() =>
            {
                KeyFile::Outdated
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => KeyFile::Absent,
            _ => return None,
        };
        pem::certificates(&certificate_pem).ok()?;
        Some(MissingKey { pair, certificate_pem, file })
    };
    local_pairs(loaded).into_iter().filter_map(check).collect()
}

/// Whether quorate can ask the members without the `missing` keys. Any member's key will do.
pub(crate) fn can_connect(loaded: &LoadedCluster, missing: &[MissingKey]) -> bool {
    roles_without_key(loaded, missing).is_empty()
        || is_all_plain(&lock_file::listing(loaded).members)
}

/// For work that needs every key, and contacts no node.
pub(crate) fn require_all(loaded: &LoadedCluster) -> Result<(), KeyError> {
    let missing = missing(loaded);
    if missing.is_empty() { Ok(()) } else { Err(KeyError::new(&missing, [fetch_advice(loaded)])) }
}

/// For `status`, which needs no key if the members have a metrics port.
pub(crate) fn require_way_in(loaded: &LoadedCluster) -> Result<(), KeyError> {
    let missing = missing(loaded);
    if can_connect(loaded, &missing) || metrics_port(&loaded.cluster.etcd).is_some() {
        return Ok(());
    }

    // Any one key would do, so the others are no further reasons.
    let needed = roles_without_key(loaded, &missing);
    let first = Vec::from_iter(missing.into_iter().find(|key| needed.contains(&key.pair.role)));
    Err(KeyError::new(&first, [no_way_in().remedy_for(&loaded.argument())]))
}

/// The finding of `status` if it has neither a key nor a metrics port.
pub(crate) fn no_way_in() -> Diagnosis {
    found(Key::KEY_MISSING_MONITOR, None, values!(urls = METRICS_URL))
}

/// The advice for a command that contacts no node.
pub(crate) fn fetch_advice(loaded: &LoadedCluster) -> String {
    found(Key::KEY_MISSING, None, values!()).remedy_for(&loaded.argument())
}

fn roles_without_key(loaded: &LoadedCluster, missing: &[MissingKey]) -> Vec<Role> {
    let pairs = local_pairs(loaded);
    let lacks_all = |role: Role| {
        let lacking = missing.iter().filter(|key| key.pair.role == role).count();
        lacking > 0 && lacking == pairs.iter().filter(|pair| pair.role == role).count()
    };

    [(Role::Member, &loaded.stand_ins.member), (Role::Client, &loaded.stand_ins.client)]
        .into_iter()
        .filter(|(role, stand_in)| stand_in.is_none() && lacks_all(*role))
        .map(|(role, _)| role)
        .collect()
}

fn local_pairs(loaded: &LoadedCluster) -> Vec<LocalPair> {
    let cluster = &loaded.cluster;
    let tls = &cluster.tls;
    let shared =
        |role, [certificate, key]: [PathBuf; 2]| LocalPair { role, owner: None, certificate, key };

    let members = cluster.members.iter().map(|member| LocalPair {
        role: Role::Member,
        owner: tls.per_member().then(|| member.name.clone()),
        certificate: tls.cert_of(&member.name),
        key: tls.key_of(&member.name),
    });
    let mut pairs: Vec<_> = members.collect();
    pairs.dedup();

    if loaded.cluster.etcd.client_ca.is_some() {
        pairs.push(shared(Role::Client, Client::Operator.pair(cluster)));
    }
    pairs.push(shared(Role::RootUser, root_user::pair(cluster)));
    pairs
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}
