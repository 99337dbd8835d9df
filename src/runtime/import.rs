//! Finds a running cluster from one SSH login, and writes its cluster file. Changes no node.

#[warn(clippy::disallowed_methods)] // pure
mod describe;
mod discover;
mod error;
mod members;
mod save;
#[warn(clippy::disallowed_methods)] // pure
mod server_certificate;
mod strays;
#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, net::IpAddr};

pub use self::{
    discover::{Entry, discover},
    error::ImportError,
    save::save,
};
use crate::{
    cluster::{Cluster, Member, MemberName},
    logic::{
        findings::Diagnosis,
        survey::{Facts, observation::KnownMember, records::FileVersion},
    },
    runtime::fetch::{Certificates, RemoteKey},
};

/// A running cluster, described as its cluster file.
pub struct Discovery {
    /// The certificates' paths are relative to the cluster file. Its jump host is the first
    /// machine, if some members can be reached only through it.
    pub cluster: Cluster,
    /// The members that have to be asked at another address than their own.
    client_listeners: BTreeMap<MemberName, IpAddr>,
    /// The member list. Without a quorum, it comes from the members' settings and data.
    pub running: members::ListedCluster,
    /// Why quorate cannot run one of the members as it runs now, and how to get past that.
    pub hindrance: Option<Diagnosis>,
    /// Why a cluster file cannot manage the cluster, as a clause.
    pub obstacle: Option<String>,
    /// The fault that has to be repaired before any other change.
    pub repair: Option<Diagnosis>,
    /// Only `enable-tls` can bring the members under quorate's management.
    pub needs_tls_move: bool,
    /// Whether another unit or configuration than quorate's starts the members.
    pub needs_takeover: bool,
    /// What the file leaves out or could not confirm, one sentence each.
    pub notes: Vec<String>,
    /// The last file with which quorate has changed the nodes, if it ever has.
    applied: Option<FileVersion>,
    certificates: Certificates,
    /// The keys that belong to the certificates. They are still on the nodes.
    pub keys: Vec<RemoteKey>,
}

/// An entry of the member list, and its machine.
struct Node {
    listed: KnownMember,
    member: Member,
    /// The machine through which the login succeeded, after a direct connection had failed.
    jump: Option<String>,
    /// The error is a clause.
    survey: Result<NodeSurvey, String>,
    /// The survey of a machine whose etcd is not running. Only its certificates are of use.
    stopped: Option<NodeSurvey>,
    /// Whether the survey has failed, and nothing shows that the member is down.
    may_be_up: bool,
}

struct NodeSurvey {
    facts: Facts,
    /// PEM, by the setting that names its file. The root user's has no setting, and goes by its path.
    certificates: BTreeMap<&'static str, Vec<u8>>,
    /// Why the member answers no consistent read, as a clause.
    problem: Option<String>,
    has_expired: bool,
}

/// The settings that name a certificate and its key.
type PairSettings = [&'static str; 2];

const PEER_PAIR: PairSettings = ["ETCD_PEER_CERT_FILE", "ETCD_PEER_KEY_FILE"];
const SERVER_PAIR: PairSettings = ["ETCD_CERT_FILE", "ETCD_KEY_FILE"];
const CLIENT_PAIR: PairSettings = ["ETCD_CLIENT_CERT_FILE", "ETCD_CLIENT_KEY_FILE"];
const PEER_CA: &str = "ETCD_PEER_TRUSTED_CA_FILE";
const CLIENT_CA: &str = "ETCD_TRUSTED_CA_FILE";
