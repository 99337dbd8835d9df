//! The desired state: a cluster, its members, and the values derived from them.
//!
//! This module is pure: it reads no file, clock or network. [`mod@file`] parses user input once,
//! into types that are valid by construction.

pub mod address;
pub mod application;
pub mod backup;
pub(crate) mod character;
pub mod defaults;
pub mod digest;
pub mod etcd;
pub mod extra_name;
pub mod file;
pub mod firewall;
pub mod identity;
pub mod kubeadm;
pub mod member;
pub mod name;
pub mod purpose;
pub(crate) mod releases;
pub mod secret;
pub(crate) mod secret_setting;
pub mod tls;
pub(crate) mod url;
pub(crate) mod url_login;
pub mod version;

use std::{path::PathBuf, sync::Arc};

pub use self::{
    address::Address,
    digest::Digest,
    etcd::Etcd,
    identity::{ClusterId, Identity, MemberId, MemberPlan},
    member::{Login, Member},
    name::{ClusterName, MemberName, Token},
    purpose::Purpose,
    secret::Secret,
    tls::TlsPaths,
    version::{EtcdVersion, Release},
};

use self::{
    backup::{BackupOrigin, Backups},
    etcd::Baseline,
    extra_name::ExtraName,
    firewall::FirewallPolicy,
};

/// etcd's port for clients (IANA `etcd-client`).
pub const CLIENT_PORT: u16 = 2379;
/// etcd's port for its peers (IANA `etcd-server`).
pub const PEER_PORT: u16 = 2380;

/// Everything in `cluster.toml`. It has at least one member, and no two members share a name or an
/// address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    pub name: ClusterName,
    /// etcd's `--initial-cluster-token`.
    pub token: Token,
    pub purpose: Purpose,
    /// The machines are for a course, and may be broken once the user has confirmed that.
    pub disposable: bool,
    /// The default SSH settings; a member can override them.
    pub login: Login,
    /// The SSH destination through which members without an `ssh_host` are reached.
    pub jump: Option<String>,
    /// The certificate files on this computer.
    pub tls: TlsPaths,
    /// Every member's certificate has these names, besides its own.
    pub extra_names: Vec<ExtraName>,
    /// etcd's data directory on the nodes, absolute.
    pub data_dir: PathBuf,
    pub etcd: Arc<Etcd>,
    pub backup: Backups,
    /// `None`: quorate adds rules only where a firewall blocks the members.
    pub firewall: Option<FirewallPolicy>,
    /// In cluster file order.
    pub members: Vec<Member>,
}

impl Cluster {
    /// What a cluster file with only the required keys describes.
    #[must_use]
    pub fn new(name: ClusterName, token: Token, tls: TlsPaths, members: Vec<Member>) -> Self {
        Self {
            name,
            token,
            purpose: Purpose::Other,
            disposable: false,
            login: Login::default(),
            jump: None,
            tls,
            extra_names: Vec::new(),
            data_dir: file::DATA_DIR.into(),
            etcd: Arc::new(Etcd::safe()),
            backup: Backups::daily(),
            firewall: None,
            members,
        }
    }

    pub fn etcd_mut(&mut self) -> &mut Etcd {
        Arc::make_mut(&mut self.etcd)
    }

    /// Leaves a lab only what its file asks for.
    pub fn follow_handout(&mut self) {
        self.etcd_mut().baseline = Baseline::Handout;
        if self.backup.origin != BackupOrigin::File {
            self.backup = Backups::default();
        }
    }

    /// Whether the file says `schedule = "none"`, where it would otherwise have backups.
    pub fn declines_backups(&self) -> bool {
        self.backup.policy.is_none()
            && self.backup.origin == BackupOrigin::File
            && self.etcd.baseline == Baseline::Safe
    }

    /// The names that a member's certificate needs, besides its name, its address and loopback.
    #[must_use]
    pub fn certificate_names(&self, member: &Member) -> Vec<ExtraName> {
        let client_ip = member.client_address.map(|address| ExtraName::Ip(address.ip()));
        let client_ip = client_ip.filter(|name| !self.extra_names.contains(name));
        self.extra_names.iter().cloned().chain(client_ip).collect()
    }

    #[must_use]
    pub fn member(&self, name: &MemberName) -> Option<&Member> {
        self.members.iter().find(|m| &m.name == name)
    }

    /// The number of members that must be up for the cluster to accept writes: more than half.
    #[must_use]
    pub fn quorum(&self) -> usize {
        quorum(self.members.len())
    }

    /// The number of members that can fail without blocking writes.
    #[must_use]
    pub fn tolerates(&self) -> usize {
        fault_tolerance(self.members.len())
    }

    /// The member that the others contact first at startup, to check whether the cluster already
    /// exists. Its peer URL sorts first (etcd `server/etcdserver/cluster_util.go`,
    /// `getRemotePeerURLs`).
    #[must_use]
    pub fn asked_first(&self) -> Option<&Member> {
        self.members.iter().min_by_key(|member| member.address.peer_url())
    }

    /// etcd's `--initial-cluster`: every member's name and peer URL.
    #[must_use]
    pub fn initial_cluster(&self) -> String {
        let parts: Vec<_> =
            self.members.iter().map(|m| format!("{}={}", m.name, m.address.peer_url())).collect();
        parts.join(",")
    }
}

/// The number of voters that must be up for a cluster to accept writes: more than half.
#[must_use]
pub fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

/// The number of voters that can fail without blocking writes.
#[must_use]
pub fn fault_tolerance(voters: usize) -> usize {
    voters.saturating_sub(quorum(voters))
}
