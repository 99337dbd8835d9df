//! The desired state: a cluster, its members, and the values derived from them.
//!
//! This module is pure: it reads no file, clock or network. [`mod@file`] parses user input once,
//! into types that are valid by construction.

pub mod address;
pub(crate) mod application;
pub mod backup;
pub(crate) mod character;
pub mod defaults;
pub mod digest;
pub mod etcd;
pub(crate) mod extra_name;
pub mod file;
pub(crate) mod firewall;
pub mod identity;
pub mod kubeadm;
pub mod member;
pub mod name;
pub(crate) mod releases;
pub mod secret;
pub(crate) mod secret_setting;
pub mod tls;
pub(crate) mod url;
pub(crate) mod url_login;
pub mod version;

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

pub use self::{
    address::Address,
    digest::Digest,
    etcd::Etcd,
    identity::{ClusterId, Identity, MemberId},
    member::{Login, Member},
    name::{ClusterName, MemberName, Token},
    secret::Secret,
    tls::TlsPaths,
    version::{EtcdVersion, Release},
};

/// etcd's port for clients (IANA `etcd-client`).
pub const CLIENT_PORT: u16 = 2379;
/// etcd's port for its peers (IANA `etcd-server`).
pub const PEER_PORT: u16 = 2380;

/// The desired cluster. It has at least one member, and no two members share a name or an address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cluster {
    pub name: ClusterName,
    /// etcd's `--initial-cluster-token`.
    pub token: Token,
    /// The default SSH settings; a member can override them.
    pub login: Login,
    /// The certificate files on this computer.
    pub tls: TlsPaths,
    /// etcd's data directory on the nodes, absolute.
    pub data_dir: PathBuf,
    /// In cluster file order.
    pub members: Vec<Member>,
}

impl Cluster {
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
