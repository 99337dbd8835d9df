//! Why a cluster cannot be imported.

use std::{io, path::PathBuf};

use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Finding},
        machine_list::ParseError,
    },
    pki::WriteError,
    runtime::fetch::FetchError,
};

/// Messages follow "failed to import the cluster: ".
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error("name one machine, as [USER@]HOST[:PORT]. {0}")]
    Login(ParseError),
    #[error("{host}: {reason}")]
    Host { host: String, reason: String },
    #[error("no etcd is running on {0}; name a machine whose member is up")]
    NotRunning(String),
    #[error("{}", describe_repair(&.0.finding()))]
    NeedsRepair(Box<Diagnosis>),
    #[error("{0} has no etcdctl to ask its etcd with; install etcdctl there")]
    NoEtcdctl(String),
    #[error(
        "the etcd on {host} does not list its members, because {reason}; name a member that serves"
    )]
    NoMemberList { host: String, reason: String },
    #[error("the cluster lists {0} members, which is more than etcd supports in practice")]
    TooManyMembers(usize),
    #[error("the member {0:?} has no peer URL that leads to an IP address")]
    NoAddress(String),
    #[error("the certificate of {member} cannot be read: {reason}")]
    NoCertificate { member: MemberName, reason: String },
    #[error(transparent)]
    Key(#[from] FetchError),
    #[error("a cluster file cannot describe it: {0}")]
    Unsupported(String),
    #[error("{} already exists; choose another folder. If it is this cluster's and only lacks keys, run `quorate status --copy-keys` there", .0.display())]
    Exists(PathBuf),
    #[error("{} has another command than the nodes; move that file away, and import again", .0.display())]
    OtherCommand(PathBuf),
    #[error(transparent)]
    Certificates(#[from] WriteError),
    #[error("{}: {error}", path.display())]
    Io { path: PathBuf, error: io::Error },
}

fn describe_repair(Finding { headline, cause, remedy, .. }: &Finding) -> String {
    format!("it needs a repair first. {headline} {cause}\n{remedy} Then repeat the import.")
}
