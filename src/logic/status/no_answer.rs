//! A member that gives no status: the symptom, and the cause if its node could be inspected.

use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoAnswer {
    pub kind: NoAnswerKind,
    /// A lower-case clause without the member's name.
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NoAnswerKind {
    /// etcd is down, or still starting.
    NotListening,
    /// The member hangs, or a firewall drops the packets.
    TimedOut,
    /// The member accepts connections, but does not even answer its own node.
    Hung,
    /// This computer has no route to the member.
    NoRoute,
    /// The certificate or key on this computer cannot be used, so the member was not asked.
    LocalCertificate,
    /// The member refuses this computer's certificate, or has one from another CA.
    CertificateMismatch,
    /// This computer cannot reach the member, but the quorum shows that it may well be up.
    OutOfReach,
    /// The member's certificate has expired. etcd may still be running.
    Expired,
    /// The member ends every TLS handshake with an error of its own. etcd is still running.
    BrokenTls,
    /// The member's client port is open, but this computer has no key, and cannot reach the metrics port.
    NoMetrics,
    /// The member answers, but only `etcdctl` on its node can get its status.
    NeedsLogin,
    /// The member answers, but etcd's authentication needs a user and password.
    NeedsPassword,
    /// The member answers as part of another cluster.
    Stranger,
    /// The member serves the cluster that a recovery or a restore has replaced.
    FormerCluster,
    #[serde(other)]
    Other,
}

/// The diagnosis of a member that is down.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DownCause {
    /// A lower-case clause without the member's name.
    pub message: String,
    /// Whether starting etcd is enough to bring the member back.
    pub can_start: bool,
    /// The end of etcd's log.
    pub log: Vec<String>,
}

impl NoAnswer {
    pub fn new(kind: NoAnswerKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into() }
    }
}

impl fmt::Display for NoAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}
