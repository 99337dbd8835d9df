//! Why a backup could not be taken, read or rehearsed.

use std::{
    io,
    path::{Path, PathBuf},
};

use crate::{
    cluster::{EtcdVersion, MemberName},
    logic::survey::response::is_denial,
    runtime::{
        engine::node::{Failure, NodeError},
        ssh::{HostError, etcd_login::LoginError},
    },
};

#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    #[error("{}: {error}", path.display())]
    Io { path: PathBuf, error: io::Error },
    /// `problem` continues the sentence.
    #[error("{} {problem}", path.display())]
    Invalid { path: PathBuf, problem: String },
    #[error("{} has {} MB free, but the snapshot needs {} MB; free some space, or use --into", dir.display(), free / 1_000_000, needed.div_ceil(1_000_000))]
    NoSpace { dir: PathBuf, free: u64, needed: u64 },
    #[error(transparent)]
    Node(NodeError),
    #[error(
        "etcd's authentication denies the snapshot on {0}; set ETCDCTL_USER and ETCDCTL_PASSWORD \
         to a user with the role root"
    )]
    Denied(MemberName),
    #[error("root-user.pem has expired on {0}")]
    RootUserExpired(MemberName),
    #[error(transparent)]
    Login(LoginError),
    #[error("the data of {0} differs from a majority's, and no other member could be backed up")]
    Outvoted(MemberName),
    #[error("no reachable node has readable data of this cluster")]
    NoData,
    #[error("no reachable node has an etcd that can read a snapshot from etcd {}.{}", .0.major, .0.minor)]
    NoEtcd(EtcdVersion),
}

impl BackupError {
    pub fn is_connection_lost(&self) -> bool {
        matches!(self, Self::Node(NodeError { failure: Failure::Host(HostError::Lost { .. }), .. }))
    }

    pub fn is_unreachable(&self) -> bool {
        matches!(self, Self::Node(NodeError { failure: Failure::Unreachable(_), .. }))
    }

    pub(super) fn io(path: &Path) -> impl Fn(io::Error) -> Self {
        |error| Self::Io { path: path.to_owned(), error }
    }

    pub(super) fn node(node: &MemberName, reason: &dyn ToString) -> Self {
        Self::Node(NodeError::other(node, reason))
    }
}

impl From<NodeError> for BackupError {
    fn from(error: NodeError) -> Self {
        match &error.failure {
            Failure::Script(line) if is_denial(line) => Self::Denied(error.node),
            _ => Self::Node(error),
        }
    }
}
