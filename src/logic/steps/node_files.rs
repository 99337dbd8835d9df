//! The files that a node gets from this computer.

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use super::private_keys::FolderKeys;
use crate::{
    cluster::{Cluster, Digest, Etcd, Member, defaults::MemberCertificates},
    logic::script::LocalFile,
};

/// The files to copy to a node. Certificates are public and embedded in the scripts. Keys are
/// represented only by their path, size and digest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeFiles {
    /// The CA certificate, as it is written on the node.
    pub ca: String,
    /// The member's certificate, as it is written on the node.
    pub cert: String,
    /// The member's key.
    pub key: LocalFile,
    /// What all members' certificates say.
    pub certificates: Arc<MemberCertificates>,
    /// The etcd version and this member's settings from the cluster file.
    pub etcd: Arc<Etcd>,
    /// The release archives to upload, by architecture (such as `amd64`). `None` if no folder was read.
    pub archives: Option<Arc<BTreeMap<String, LocalFile>>>,
    /// Present if clients have a separate CA.
    pub client: Option<ClientFiles>,
    /// Present if the cluster's folder has a certificate for etcd's user root.
    pub root_user: Option<RootUserFiles>,
    pub folder_keys: Arc<FolderKeys>,
}

/// The certificate and key of etcd's user root, with which a node's etcdctl and backups log in.
/// etcd itself never presents them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RootUserFiles {
    pub cert: String,
    pub key: LocalFile,
}

/// The files that a node needs to connect to etcd when clients have a separate CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientFiles {
    /// The clients' CA certificate.
    pub ca: String,
    /// The client certificate that the node itself uses.
    pub cert: String,
    pub key: LocalFile,
}

impl NodeFiles {
    /// A member's settings, with placeholders for its certificates.
    pub fn for_member(cluster: &Cluster, member: &Member) -> Self {
        let etcd = Arc::new(cluster.etcd.for_member(member.address));
        Self::placeholder(cluster.tls.key_of(&member.name), etcd)
    }

    /// Returns placeholders, for a `plan` that has no certificates to read yet.
    pub fn placeholder(path: PathBuf, etcd: Arc<Etcd>) -> Self {
        let name = "kubernetes-key.pem".to_owned();
        let key = LocalFile { path, name, bytes: 0, digest: Digest::of(b"") };
        let client = etcd.client_ca.is_some().then(|| ClientFiles {
            ca: "(client-ca.pem)\n".to_owned(),
            cert: "(client.pem)\n".to_owned(),
            key: LocalFile { name: "client-key.pem".to_owned(), ..key.clone() },
        });
        Self {
            ca: "(ca.pem)\n".to_owned(),
            cert: "(kubernetes.pem)\n".to_owned(),
            key,
            certificates: Arc::default(),
            etcd,
            archives: None,
            client,
            root_user: None,
            folder_keys: Arc::default(),
        }
    }

    /// The CAs whose certificates the member accepts from clients.
    pub fn clients_ca(&self) -> &str {
        self.client.as_ref().map_or(&self.ca, |client| &client.ca)
    }

    /// The certificate that etcd's JSON gateway presents to its own member.
    pub fn gateway_cert(&self) -> &str {
        self.client.as_ref().map_or(&self.cert, |client| &client.cert)
    }
}
