//! Holds certificates, keys and files copied from peers in memory during a run.
//!
//! The members keep an old CA only for an application that `connect` has just found them to accept.
//! Any other record may be stale, and would bring back a CA that was dropped on purpose.

pub(crate) mod archives;
pub(crate) mod key_gaps;
mod member_names;
pub(super) mod old_ca;

use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    io,
    net::IpAddr,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, OnceLock, PoisonError},
};

use itertools::Itertools;
use openssl::error::ErrorStack;

use self::{
    archives::ArchiveError,
    key_gaps::{KeyGaps, StandIn},
    old_ca::OldCa,
};
use crate::{
    cluster::{
        Cluster, ClusterId, Digest, Etcd, MemberName, Secret, etcd::Source, extra_name::ExtraName,
    },
    logic::{
        connect::client_status::ClientStatus,
        reconcile::folder_age::{FolderVersion, LastRun},
        script::{LocalFile, Script},
        side_ports::metrics_port,
        steps::{
            ClientFiles, NodeFiles, RootUserFiles, backup::schedule, private_keys::FolderKeys,
        },
        survey::{endpoint::is_all_plain, observation::KnownMember, records::FileVersion},
    },
    pki::{client::Client, extra_names, files, pem::normalize, root_user, trust},
    runtime::ssh::https::TlsClient,
};

/// A cluster's file and its TLS files, read once.
pub struct Vault {
    cluster: Cluster,
    node_files: BTreeMap<MemberName, NodeFiles>,
    keys: BTreeMap<PathBuf, Secret>,
    key_gaps: KeyGaps,
    /// Files copied from peers, base64-encoded and keyed by SHA-256.
    peer_files: Mutex<BTreeMap<String, Secret>>,
    /// Keyed by the SHA-256 of the CA bundle, the certificate and the key.
    tls_clients: Mutex<BTreeMap<[String; 3], TlsClient>>,
    pub(super) old_ca: OldCa,
    applications: Vec<ClientStatus>,
    listing: Listing,
    /// Replaces the listed members once a run has seen them with TLS.
    members_with_tls: OnceLock<Vec<KnownMember>>,
}

/// What `cluster.lock` says about how to reach the members. The default is quorate's own setup.
#[derive(Clone, Debug, Default)]
pub struct Listing {
    pub cluster: Option<ClusterId>,
    pub members: Vec<KnownMember>,
    /// The imported members that have to be asked at another address than their own.
    pub client_listeners: BTreeMap<MemberName, IpAddr>,
    /// The files in `[tls]` do not exist yet, and the cluster works without them.
    pub lacks_certificates: bool,
    /// The replaced CAs that unknown clients may still need, as PEM.
    pub former_cas: BTreeSet<String>,
    pub last_run: LastRun,
}

/// The credentials of etcd's user root.
pub struct RootUser<'a> {
    /// The CA that signs the certificate, as PEM.
    pub ca: &'a str,
    pub files: &'a RootUserFiles,
    pub key: &'a Secret,
}

pub(crate) type ReadFile<'a> = dyn Fn(&Path) -> io::Result<Vec<u8>> + 'a;

/// An unusable file. The message follows the prefix "failed to read the certificates: ".
#[derive(Debug, thiserror::Error)]
pub enum VaultError {
    #[error("{what} {}: {error}", path.display())]
    Unreadable {
        /// `tls.ca`, `tls.cert` or `tls.key`.
        what: &'static str,
        path: PathBuf,
        error: io::Error,
    },
    #[error("{what} {} is not a PEM file: it has no line -----BEGIN …-----", path.display())]
    NoPem {
        /// `tls.ca`, `tls.cert` or `tls.key`.
        what: &'static str,
        path: PathBuf,
    },
    /// The release in the folder of `etcd.source` cannot be used.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
}

impl Vault {
    /// Reads the CA, and each member's certificate and key.
    ///
    /// # Errors
    /// If a file is unreadable or invalid.
    pub fn open(cluster: &Cluster) -> Result<Self, VaultError> {
        Self::open_with(cluster, Listing::default(), KeyGaps::default(), &files::read_pem)?
            .with_archives()
    }

    /// Like [`Self::open`], with the content of each certificate and key from `read`, and
    /// without the archives.
    pub(crate) fn open_with(
        cluster: &Cluster,
        listing: Listing,
        key_gaps: KeyGaps,
        read: &ReadFile<'_>,
    ) -> Result<Self, VaultError> {
        let mut vault = Self {
            cluster: cluster.clone(),
            node_files: BTreeMap::new(),
            keys: BTreeMap::new(),
            key_gaps,
            peer_files: Mutex::default(),
            tls_clients: Mutex::default(),
            old_ca: OldCa::default(),
            applications: Vec::new(),
            listing,
            members_with_tls: OnceLock::new(),
        };

        if vault.lacks_certificates() {
            vault.add_placeholder_files(cluster);
        } else {
            vault.read_node_files(cluster, read)?;
        }
        Ok(vault)
    }

    /// Hashes the release's archives, if `etcd.source` is a folder.
    pub(crate) fn with_archives(mut self) -> Result<Self, VaultError> {
        let etcd = &self.cluster.etcd;
        if let (Source::Folder(folder), Some(version)) = (&etcd.source, etcd.version) {
            let archives = Arc::new(archives::read(folder, version)?);
            for files in self.node_files.values_mut() {
                files.archives = Some(Arc::clone(&archives));
            }
        }
        Ok(self)
    }

    #[must_use]
    pub(crate) fn with_folder_keys(mut self, keys: FolderKeys) -> Self {
        let keys = Arc::new(keys);
        for files in self.node_files.values_mut() {
            files.folder_keys = Arc::clone(&keys);
        }
        self
    }

    fn add_placeholder_files(&mut self, cluster: &Cluster) {
        for member in &cluster.members {
            self.node_files.insert(member.name.clone(), NodeFiles::for_member(cluster, member));
        }
    }

    fn read_node_files(
        &mut self,
        cluster: &Cluster,
        read: &ReadFile<'_>,
    ) -> Result<(), VaultError> {
        let ca = read_pem_string(read, "tls.ca", &cluster.tls.ca)?;
        let client = self.read_client_files(read, cluster)?;
        let root_user = self.read_root_user_files(read, cluster)?;

        for member in &cluster.members {
            let cert = read_pem_string(read, "tls.cert", &cluster.tls.cert_of(&member.name))?;
            let path = cluster.tls.key_of(&member.name);
            let key = self.read_key(read, "tls.key", path, "kubernetes-key.pem")?;
            let node_files = NodeFiles {
                ca: ca.clone(),
                cert,
                key,
                client: client.clone(),
                root_user: root_user.clone(),
                ..NodeFiles::for_member(cluster, member)
            };
            self.node_files.insert(member.name.clone(), node_files);
        }

        let certificates = Arc::new(member_names::read(cluster, &self.node_files));
        for files in self.node_files.values_mut() {
            files.certificates = Arc::clone(&certificates);
        }
        Ok(())
    }

    /// Notes that the members' CA signs for others too, which its certificates need not show.
    pub(crate) fn mark_ca_as_shared(&mut self) {
        for files in self.node_files.values_mut() {
            Arc::make_mut(&mut files.certificates).is_ca_shared = true;
        }
    }

    pub fn has_shared_ca(&self) -> bool {
        self.node_files.values().any(|files| files.certificates.is_ca_shared)
    }

    /// Adds the connected applications. The members keep the old CAs that those still need, and
    /// [`Listing::former_cas`].
    #[must_use]
    pub(crate) fn with_applications(mut self, applications: Vec<ClientStatus>) -> Self {
        // The lock's text ends up in the members' CA file, so only certificates are taken from it.
        let former = self.listing.former_cas.iter().flat_map(|ca| trust::cas(ca.as_bytes()));
        let mut former: BTreeSet<_> = former.collect();
        if !former.is_empty()
            && let Some(files) = self.node_files.values().next()
        {
            former = &former - &trust::cas(files.clients_ca().as_bytes());
        }
        self.listing.former_cas = former;

        let kept = applications.iter().filter_map(|application| application.kept_ca.as_deref());
        let kept = kept.chain(self.listing.former_cas.iter().map(String::as_str));
        let kept: String = kept.collect::<BTreeSet<_>>().into_iter().collect();
        for files in self.node_files.values_mut() {
            files.client.as_mut().map_or(&mut files.ca, |client| &mut client.ca).push_str(&kept);
        }
        Self { applications, ..self }
    }

    /// Whether the nodes' files have a replaced CA, for unknown clients.
    pub fn keeps_former_ca(&self) -> bool {
        !self.listing.former_cas.is_empty()
    }

    pub fn applications(&self) -> &[ClientStatus] {
        &self.applications
    }

    /// Whether the nodes' files are only placeholders, which must never be installed.
    pub fn lacks_certificates(&self) -> bool {
        self.listing.lacks_certificates
    }

    /// The member list in `cluster.lock`.
    pub fn listed_members(&self) -> &[KnownMember] {
        self.members_with_tls.get().unwrap_or(&self.listing.members)
    }

    /// See [`Listing::client_listeners`]. A move to TLS takes all members over.
    pub fn client_listeners(&self) -> BTreeMap<MemberName, IpAddr> {
        if self.members_with_tls.get().is_some() {
            return BTreeMap::new();
        }
        self.listing.client_listeners.clone()
    }

    /// The cluster's ID in `cluster.lock`.
    pub fn listed_cluster(&self) -> Option<ClusterId> {
        self.listing.cluster
    }

    /// From now on, the members are asked at these URLs instead of those in `cluster.lock`.
    pub(super) fn follow_move_to_tls(&self, members: &[KnownMember]) {
        self.members_with_tls.get_or_init(|| members.to_vec());
    }

    /// The folder's present files, and its last run.
    pub fn folder_version(&self) -> FolderVersion {
        let digest = FileVersion::digest(&self.cluster, &self.node_files);
        FolderVersion { digest, last_run: self.listing.last_run.clone() }
    }

    /// The whole cluster file.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// The cluster file's etcd settings.
    pub fn etcd(&self) -> &Arc<Etcd> {
        &self.cluster.etcd
    }

    /// Reads the client files, if clients have a separate CA. Nodes use the operator's certificate.
    fn read_client_files(
        &mut self,
        read: &ReadFile<'_>,
        cluster: &Cluster,
    ) -> Result<Option<ClientFiles>, VaultError> {
        let Some(ca) = &cluster.etcd.client_ca else { return Ok(None) };
        let [cert, key] = Client::Operator.pair(cluster);
        Ok(Some(ClientFiles {
            ca: read_pem_string(read, "tls.client_ca", ca)?,
            cert: read_pem_string(read, "the operator's certificate", &cert)?,
            key: self.read_key(read, "the operator's key", key, "client-key.pem")?,
        }))
    }

    /// Reads the pair of etcd's user root, if its certificate exists.
    fn read_root_user_files(
        &mut self,
        read: &ReadFile<'_>,
        cluster: &Cluster,
    ) -> Result<Option<RootUserFiles>, VaultError> {
        let [cert, key] = root_user::pair(cluster);
        let cert = match read_pem_string(read, "the root user's certificate", &cert) {
            Err(VaultError::Unreadable { error, .. })
                if error.kind() == io::ErrorKind::NotFound =>
            {
                return Ok(None);
            }
            cert => cert?,
        };
        let key = self.read_key(read, "the root user's key", key, "root-user-key.pem")?;
        Ok(Some(RootUserFiles { cert, key }))
    }

    /// Reads and stores a private key. `name` is its file name on the nodes.
    fn read_key(
        &mut self,
        read: &ReadFile<'_>,
        label: &'static str,
        path: PathBuf,
        name: &str,
    ) -> Result<LocalFile, VaultError> {
        if self.lacks_key(&path) {
            return Ok(LocalFile {
                path,
                name: name.to_owned(),
                bytes: 0,
                digest: Digest::of(b""),
            });
        }

        let key = Secret::new(normalize(&read_pem(read, label, &path)?));
        let file = LocalFile {
            path: path.clone(),
            name: name.to_owned(),
            bytes: key.reveal().len(),
            digest: Digest::of(key.reveal()),
        };
        self.keys.insert(path, key);
        Ok(file)
    }

    /// The client addresses that their members' certificates lack, as `ADDRESS (MEMBER), …`.
    pub fn uncertified_client_addresses(&self) -> Option<String> {
        let mut missing = self.node_files.iter().filter_map(|(name, files)| {
            let address = self.cluster.member(name)?.client_address?;
            let wanted = [ExtraName::Ip(address.ip())];
            let is_missing = !extra_names::missing_in(files.cert.as_bytes(), &wanted).is_empty();
            is_missing.then(|| format!("{address} ({name})"))
        });
        Some(missing.join(", ")).filter(|list| !list.is_empty())
    }

    /// The files to install on each node.
    pub fn node_files(&self) -> &BTreeMap<MemberName, NodeFiles> {
        &self.node_files
    }

    /// The files to install on a member's node.
    pub fn files_for(&self, member: &MemberName) -> Option<&NodeFiles> {
        self.node_files.get(member)
    }

    /// A member's certificates and private key.
    pub fn tls(&self, member: &MemberName) -> Option<(&NodeFiles, &Secret)> {
        let files = self.node_files.get(member)?;
        Some((files, self.keys.get(&files.key.path)?))
    }

    /// The client certificate and key for a member's node, if clients have a separate CA.
    pub fn client(&self, member: &MemberName) -> Option<(&ClientFiles, &Secret)> {
        let client = self.node_files.get(member)?.client.as_ref()?;
        Some((client, self.keys.get(&client.key.path)?))
    }

    /// The certificate and key of etcd's user root, if the cluster has them.
    pub fn root_user(&self) -> Option<RootUser<'_>> {
        let files = self.node_files.values().next()?;
        let root_user = files.root_user.as_ref()?;
        let key = self.keys.get(&root_user.key.path)?;
        Some(RootUser { ca: files.clients_ca(), files: root_user, key })
    }

    /// Whether the folder has a certificate for etcd's user root, with or without its key.
    pub(super) fn has_root_user(&self) -> bool {
        self.node_files.values().any(|files| files.root_user.is_some())
    }

    /// Whether the key at `path` is missing or outdated.
    pub(crate) fn lacks_key(&self, path: &Path) -> bool {
        self.key_gaps.paths.contains(path)
    }

    /// Whether the folder has none of the members' keys, as on a monitoring host.
    pub(crate) fn lacks_members_keys(&self) -> bool {
        self.node_files.values().all(|files| self.lacks_key(&files.key.path))
    }

    /// The metrics port, if there is no key to connect to the client port with.
    pub(crate) fn keyless_port(&self) -> Option<u16> {
        let has_pair = self.node_files.keys().any(|name| self.member_pair(name).is_some())
            && (self.etcd().client_ca.is_none() || self.client_pair().is_some());
        let needs_pair = !self.lacks_certificates() && !is_all_plain(self.listed_members());
        // The metrics do not name the cluster, so only the lock can vouch for a member.
        self.listed_cluster()?;
        metrics_port(self.etcd()).filter(|_| needs_pair && !has_pair)
    }

    /// The certificate and key with which to connect to `member`: its own, or else another member's.
    pub(super) fn member_pair(&self, member: &MemberName) -> Option<(&str, &Secret)> {
        let in_folder =
            [member].into_iter().chain(self.node_files.keys()).find_map(|name| self.tls(name));
        let in_folder = in_folder.map(|(files, key)| (files.cert.as_str(), key));
        in_folder.or(self.key_gaps.stand_ins.member.as_ref().map(StandIn::pair))
    }

    /// Like [`Self::member_pair`], for the client port, if clients have a separate CA.
    pub(super) fn client_pair(&self) -> Option<(&str, &Secret)> {
        let in_folder = self.node_files.keys().find_map(|name| self.client(name));
        let in_folder = in_folder.map(|(files, key)| (files.cert.as_str(), key));
        in_folder.or(self.key_gaps.stand_ins.client.as_ref().map(StandIn::pair))
    }

    /// Returns a cached TLS client: OpenSSL 3 takes milliseconds to parse each key.
    pub(super) fn tls_client(
        &self,
        ca: &str,
        cert: &str,
        key: &Secret,
    ) -> Result<TlsClient, ErrorStack> {
        let ca = ca.as_bytes();
        let cert = cert.as_bytes();
        let digests = [ca, cert, key.reveal()].map(|pem| Digest::of(pem).to_string());
        let mut clients = self.tls_clients.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(match clients.entry(digests) {
            Entry::Occupied(entry) => entry.get().clone(),
            Entry::Vacant(entry) => entry.insert(TlsClient::new(ca, cert, key)?).clone(),
        })
    }

    /// Stores a peer's file as line-wrapped base64. It is a secret because it may contain a proxy
    /// password.
    pub fn store_peer_file(&self, file: &LocalFile, content: Secret) {
        let mut peer_files = self.peer_files.lock().unwrap_or_else(PoisonError::into_inner);
        peer_files.insert(file.digest.to_string(), content);
    }

    /// Returns the script to send, with its placeholder replaced by the file's content.
    pub fn fill_placeholder(&self, script: &Script) -> Secret {
        // Preflight refuses such a run, but it cannot judge a node that answers only later.
        if script.inline_file.as_ref().is_some_and(|file| self.lacks_key(&file.path)) {
            return Secret::new(
                b"echo 'the key is not in the folder of the cluster file' >&2; exit 1\n".to_vec(),
            );
        }

        let peer_files = self.peer_files.lock().unwrap_or_else(PoisonError::into_inner);
        let after = self.cluster.backup.after();
        let after = after.map(|command| (schedule::after_file(command), command.encoded()));
        let content = script.inline_file.as_ref().and_then(|file| match &after {
            Some((after, command)) if after == file => Some(command),
            _ => self.keys.get(&file.path).or_else(|| peer_files.get(file.digest.as_str())),
        });
        match (script.split_at_placeholder(), content) {
            (Some((before, after)), Some(content)) => {
                let parts = [before.as_bytes(), content.reveal(), after.as_bytes()];
                let mut bytes = Vec::with_capacity(parts.iter().map(|p| p.len()).sum());
                for part in parts {
                    bytes.extend_from_slice(part);
                }
                Secret::new(bytes)
            }
            _ => script.text_with_login(),
        }
    }
}

fn read_pem_string(
    read: &ReadFile<'_>,
    label: &'static str,
    path: &Path,
) -> Result<String, VaultError> {
    let bytes = normalize(&read_pem(read, label, path)?);
    String::from_utf8(bytes).map_err(|_| VaultError::NoPem { what: label, path: path.to_owned() })
}

fn read_pem(read: &ReadFile<'_>, label: &'static str, path: &Path) -> Result<Vec<u8>, VaultError> {
    let bytes = read(path).map_err(|error| {
        let path = path.to_owned();
        VaultError::Unreadable { what: label, path, error }
    })?;
    if bytes.windows(11).any(|window| window == b"-----BEGIN ") {
        Ok(bytes)
    } else {
        Err(VaultError::NoPem { what: label, path: path.to_owned() })
    }
}
