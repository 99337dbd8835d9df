//! `cluster.lock`, next to the cluster file: records the ID and members of the existing cluster.
//!
//! Without it, a cluster could be mistaken for a new one after its machines lose their disks, or
//! when the cluster file lists different machines.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::{self, ErrorKind},
    net::IpAddr,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use crate::{
    base::{
        atomic_file,
        input_file::{self, FileKind},
        sanitize,
    },
    cluster::{Address, Cluster, ClusterId, ClusterName, Member, MemberId, MemberName, Token},
    logic::survey::observation::KnownMember,
};

const VERSION: u32 = 1;
const HEADER: &str = "# quorate writes this file. Keep it beside the cluster file, also in version control:\n\
                    # it prevents a second cluster with the same name.\n";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent keys of a stored format")]
pub struct ClusterLock {
    version: u32,
    pub cluster: ClusterId,
    /// The Raft log index at which the members were listed.
    pub index: Option<u64>,
    /// The nodes' highest serial at the last run from this folder. `digest` is the cluster file's
    /// digest at that time.
    pub serial: Option<u64>,
    pub digest: Option<String>,
    /// That run has left differences between the cluster file and the nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_pending_changes: bool,
    /// The cluster was imported without certificates, because it has none from a CA.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_certificates: bool,
    /// The members accept a CA that the folder's own CA files do not have.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accepts_old_ca: bool,
    /// The folder was imported, so it does not know who has certificates from the present CA.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unknown_clients: bool,
    /// Replaced CAs, as PEM. The run that applies the new CA keeps them, for clients without a record.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub former_cas: BTreeSet<String>,
    /// The imported members that have to be asked at another address than their own, until they are
    /// taken over.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub client_listeners: BTreeMap<MemberName, IpAddr>,
    /// The record of the cluster's defaults, for when no node has it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub defaults: String,
    /// The nodes have got the timers of the default backups, so a missing one is a fault.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_default_backups: bool,
    /// Older locks lack it.
    pub owner: Option<LockOwner>,
    pub members: Vec<LockedMember>,
}

/// The name and the token in the cluster file that the lock was written for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockOwner {
    pub name: ClusterName,
    pub token: Token,
}

impl From<&Cluster> for LockOwner {
    fn from(cluster: &Cluster) -> Self {
        Self { name: cluster.name.clone(), token: cluster.token.clone() }
    }
}

impl ClusterLock {
    pub fn new(cluster: ClusterId, mut members: Vec<LockedMember>) -> Self {
        members.sort();
        Self {
            version: VERSION,
            cluster,
            index: None,
            serial: None,
            digest: None,
            has_pending_changes: false,
            lacks_certificates: false,
            accepts_old_ca: false,
            has_unknown_clients: false,
            former_cas: BTreeSet::new(),
            client_listeners: BTreeMap::new(),
            defaults: String::new(),
            has_default_backups: false,
            owner: None,
            members,
        }
    }
}

/// An entry of etcd's member list.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LockedMember {
    pub name: String,
    pub id: MemberId,
    pub peer_urls: Vec<String>,
    /// Only if the member has other URLs than quorate would give it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub client_urls: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub learner: bool,
}

impl LockedMember {
    /// Whether this is the entry of `member`'s machine.
    pub fn is_at(&self, member: &Member) -> bool {
        KnownMember::from(self.clone()).is_at(member)
    }
}

impl From<KnownMember> for LockedMember {
    fn from(KnownMember { name, id, peer_urls, mut client_urls, learner }: KnownMember) -> Self {
        let address = peer_urls.iter().find_map(|url| Address::in_url(url));
        if address.is_some_and(|a| peer_urls == [a.peer_url()] && client_urls == [a.client_url()]) {
            client_urls.clear();
        }
        Self { name, id, peer_urls, client_urls, learner }
    }
}

impl From<LockedMember> for KnownMember {
    fn from(LockedMember { name, id, peer_urls, client_urls, learner }: LockedMember) -> Self {
        Self { id, name, peer_urls, client_urls, learner }
    }
}

/// Returns the lock file's path: `prod.lock` for `prod.toml`.
pub fn lock_path(cluster_file: &Path) -> PathBuf {
    cluster_file.with_extension("lock")
}

/// Reads the lock file next to a cluster file, if there is one.
///
/// # Errors
/// If the lock file is unreadable, malformed or from a newer version.
pub fn read(cluster_file: &Path) -> io::Result<Option<ClusterLock>> {
    let text = match input_file::read_text(&lock_path(cluster_file), FileKind::TOML_METADATA) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        text => text?,
    };
    let lock: ClusterLock = toml::from_str(&sanitize::text(&text))
        .map_err(|error| io::Error::other(error.message().to_owned()))?;
    if lock.version > VERSION {
        return Err(io::Error::other("a newer quorate wrote it"));
    }
    Ok(Some(lock))
}

/// Replaces the lock file next to a cluster file. `None` removes it.
///
/// # Errors
/// If the folder cannot be written.
pub fn write(cluster_file: &Path, lock: Option<&ClusterLock>) -> io::Result<()> {
    let path = lock_path(cluster_file);
    let Some(lock) = lock else { return fs::remove_file(path) };
    let text = toml::to_string(lock).map_err(io::Error::other)?;
    atomic_file::write(&path, format!("{HEADER}{text}").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cluster_is_remembered_until_it_is_reset() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("cluster.toml");
        assert_eq!(read(&file).unwrap(), None);
        let member = LockedMember {
            id: MemberId(0x8e9e_05c5_2164_694d),
            name: "n1".to_owned(),
            peer_urls: vec!["https://10.0.0.1:2380".to_owned()],
            client_urls: Vec::new(),
            learner: false,
        };
        let lock = ClusterLock::new(ClusterId(0xcdf8_1819_4e3a_8c32), vec![member]);
        write(&file, Some(&lock)).unwrap();
        let text = fs::read_to_string(lock_path(&file)).unwrap();
        let version_1 = "version = 1\ncluster = \"cdf818194e3a8c32\"\n\n[[members]]\nname = \"n1\"\n\
                         id = \"8e9e05c52164694d\"\npeer_urls = [\"https://10.0.0.1:2380\"]\n";
        assert_eq!(text, format!("{HEADER}{version_1}"));
        assert_eq!(read(&file).unwrap(), Some(lock));

        write(&file, None).unwrap();
        assert_eq!(read(&file).unwrap(), None);
        fs::write(lock_path(&file), version_1.replace("version = 1", "version = 2")).unwrap();
        assert_eq!(read(&file).unwrap_err().to_string(), "a newer quorate wrote it");
    }
}
