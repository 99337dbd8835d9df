//! The one place that holds the bytes of certificates, keys and what is lent while a run lasts.

pub(super) mod archives;
pub(super) mod old_ca;

use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

use self::{archives::ArchiveError, old_ca::OldCa};
use crate::{
    cluster::{Cluster, Digest, Etcd, MemberName, Secret, etcd::Source},
    pki::{client::Client, files, pem::normalize},
    steps::{ClientMaterial, LocalFile, Material, Script},
};

/// A cluster's TLS files, read once.
pub struct Vault {
    etcd: Arc<Etcd>,
    materials: BTreeMap<MemberName, Material>,
    keys: BTreeMap<PathBuf, Secret>,
    /// What other nodes lend, as base64: by its SHA-256.
    donated: Mutex<BTreeMap<String, Secret>>,
    /// What running members trust until they have the CA from here.
    pub(super) old_ca: OldCa,
}

/// Why a TLS file cannot be used. Reads on from "failed to read the certificates: ".
#[derive(Debug, thiserror::Error)]
pub enum VaultError {
    /// It cannot be opened.
    #[error("{what} {}: {error}", path.display())]
    Unreadable {
        /// `tls.ca`, `tls.cert` or `tls.key`.
        what: &'static str,
        /// Where it should be.
        path: PathBuf,
        /// What the system says.
        error: io::Error,
    },
    /// It is something else.
    #[error("{what} {} is not a PEM file: it has no line -----BEGIN …-----", path.display())]
    NoPem {
        /// `tls.ca`, `tls.cert` or `tls.key`.
        what: &'static str,
        /// Where it is.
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
    /// The first file that cannot be used.
    pub fn open(cluster: &Cluster, etcd: &Arc<Etcd>) -> Result<Self, VaultError> {
        let ca = text("tls.ca", &cluster.tls.ca)?;
        let mut vault = Self {
            etcd: Arc::clone(etcd),
            materials: BTreeMap::new(),
            keys: BTreeMap::new(),
            donated: Mutex::default(),
            old_ca: OldCa::default(),
        };
        let archives = match (&etcd.source, etcd.version) {
            (Source::Folder(folder), Some(version)) => archives::read(folder, version)?,
            _ => BTreeMap::new(),
        };
        let archives = Arc::new(archives);
        let client = vault.clients(cluster, etcd)?;
        for member in &cluster.members {
            let cert = text("tls.cert", &cluster.tls.cert_of(&member.name))?;
            let path = cluster.tls.key_of(&member.name);
            let key_file = vault.key("tls.key", path, "kubernetes-key.pem")?;
            let material = Material {
                ca: ca.clone(),
                cert,
                key: key_file,
                etcd: Arc::clone(etcd),
                archives: Arc::clone(&archives),
                client: client.clone(),
            };
            vault.materials.insert(member.name.clone(), material);
        }
        Ok(vault)
    }

    /// What the cluster file says about etcd.
    #[must_use]
    pub fn etcd(&self) -> &Arc<Etcd> {
        &self.etcd
    }

    /// The files for clients, where they have a CA of their own. A node connects as the operator.
    fn clients(
        &mut self,
        cluster: &Cluster,
        etcd: &Etcd,
    ) -> Result<Option<ClientMaterial>, VaultError> {
        let Some(ca) = &etcd.client_ca else { return Ok(None) };
        let [cert, key] = Client::Operator.pair(cluster);
        Ok(Some(ClientMaterial {
            ca: text("tls.client_ca", ca)?,
            cert: text("the operator's certificate", &cert)?,
            key: self.key("the operator's key", key, "client-key.pem")?,
        }))
    }

    /// Reads a key, which has that name on the nodes.
    fn key(
        &mut self,
        what: &'static str,
        path: PathBuf,
        name: &str,
    ) -> Result<LocalFile, VaultError> {
        let key = Secret::new(normalize(&pem(what, &path)?));
        let file = LocalFile {
            path: path.clone(),
            name: name.to_owned(),
            bytes: key.reveal().len(),
            digest: Digest::of(key.reveal()),
        };
        self.keys.insert(path, key);
        Ok(file)
    }

    /// What is copied to each node.
    #[must_use]
    pub fn materials(&self) -> &BTreeMap<MemberName, Material> {
        &self.materials
    }

    /// What is copied to that member's node.
    #[must_use]
    pub fn material(&self, member: &MemberName) -> Option<&Material> {
        self.materials.get(member)
    }

    /// What the member proves to others who it is with: its files, and the key itself.
    #[must_use]
    pub fn tls(&self, member: &MemberName) -> Option<(&Material, &Secret)> {
        let files = self.materials.get(member)?;
        Some((files, self.keys.get(&files.key.path)?))
    }

    /// The client that its node is to etcd, where clients have a CA of their own.
    #[must_use]
    pub fn client(&self, member: &MemberName) -> Option<(&ClientMaterial, &Secret)> {
        let client = self.materials.get(member)?.client.as_ref()?;
        Some((client, self.keys.get(&client.key.path)?))
    }

    /// Takes in what another node lends, as base64 in lines. A proxy's password may be in it.
    pub fn donate(&self, file: &LocalFile, content: Secret) {
        let mut donated = self.donated.lock().unwrap_or_else(PoisonError::into_inner);
        donated.insert(file.digest.to_string(), content);
    }

    /// The text as it is sent: with the content of its file.
    #[must_use]
    pub fn fill(&self, script: &Script) -> Secret {
        let donated = self.donated.lock().unwrap_or_else(PoisonError::into_inner);
        let content = script.needs.as_ref().and_then(|file| {
            self.keys.get(&file.path).or_else(|| donated.get(file.digest.as_str()))
        });
        match (script.around_file(), content) {
            (Some((before, after)), Some(content)) => {
                let parts = [before.as_bytes(), content.reveal(), after.as_bytes()];
                let mut bytes = Vec::with_capacity(parts.iter().map(|p| p.len()).sum());
                for part in parts {
                    bytes.extend_from_slice(part);
                }
                Secret::new(bytes)
            }
            _ => Secret::new(script.text.clone().into_bytes()),
        }
    }
}

fn text(what: &'static str, path: &Path) -> Result<String, VaultError> {
    let bytes = normalize(&pem(what, path)?);
    String::from_utf8(bytes).map_err(|_| VaultError::NoPem { what, path: path.to_owned() })
}

fn pem(what: &'static str, path: &Path) -> Result<Vec<u8>, VaultError> {
    let bytes = files::read(path).map_err(|error| {
        let path = path.to_owned();
        VaultError::Unreadable { what, path, error }
    })?;
    if bytes.windows(11).any(|window| window == b"-----BEGIN ") {
        Ok(bytes)
    } else {
        Err(VaultError::NoPem { what, path: path.to_owned() })
    }
}
