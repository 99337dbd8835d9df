//! What the user asks for beyond the cluster file: one operation, and consents.

mod wording;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::backup::snapshot::Snapshot;
use crate::{
    cluster::{ClusterId, MemberName},
    logic::{
        findings::{Keep, KeptSettings},
        script::quote,
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    pub operation: Operation,
    pub consents: Consents,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Operation {
    /// Make the cluster match its file.
    #[default]
    Apply,
    /// Restart the members that were started before this Unix time, in milliseconds.
    Restart {
        before_ms: i64,
    },
    /// Move a member to a new machine, which may have another host key. If its address is new, too,
    /// the old entry leaves the cluster. If its name is new, this is either name.
    Replace(MemberName),
    /// If too few members have their data, continue with the newest that is left.
    Recover,
    /// Replace all data with this snapshot.
    Restore(Snapshot),
    Defragment(Defragment),
    /// Move the data of a cluster without TLS to a cluster with TLS.
    EnableTls,
    /// Undo the setup.
    Reset {
        remove_packages: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defragment {
    KeepHistory,
    /// Discard old revisions first.
    Compact,
}

/// An [`Operation`] without its arguments, as the log names it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OperationKind {
    #[default]
    Apply,
    Restart,
    Replace,
    Recover,
    Restore,
    Defragment,
    EnableTls,
    Reset,
    /// From a newer version.
    #[serde(other)]
    Other,
}

/// The user's consents to actions that quorate would otherwise refuse.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Consents {
    /// Nodes whose conflicting data and files may be moved aside.
    pub move_aside: BTreeSet<MemberName>,
    /// Members to remove that are not in the cluster file: names, IDs or peer URLs.
    pub remove: Vec<String>,
    /// The ID of an unknown running cluster that the user has confirmed.
    pub adopt: Option<ClusterId>,
    pub kept: KeptSettings,
    /// The user has given the cluster's name in advance, so starting over may end a cluster with
    /// keys. No advised command repeats this.
    pub ends_used_cluster: bool,
    /// Members whose machines are off for good: names or IDs.
    pub gone: Vec<String>,
    /// Apply this file although another copy of it has changed the cluster since.
    pub accept_older_file: bool,
}

impl From<Operation> for Request {
    fn from(operation: Operation) -> Self {
        Self { operation, consents: Consents::default() }
    }
}

impl From<Keep> for Request {
    fn from(Keep { cluster, needs_tls, nodes, settings }: Keep) -> Self {
        let mut consents = Consents { adopt: Some(cluster), kept: settings, ..Consents::default() };
        if needs_tls {
            return Self { operation: Operation::EnableTls, consents };
        }
        consents.move_aside.extend(nodes);
        Self { operation: Operation::Apply, consents }
    }
}

impl Request {
    /// The command line that makes this request. `cluster` is quoted for a shell.
    pub fn command(&self, cluster: &str) -> String {
        let mut words = vec![self.subcommand(cluster)];
        if self.operation.takes_consents() {
            words.extend(self.consent_flags());
        }
        format!("quorate {}", words.join(" "))
    }

    fn subcommand(&self, cluster: &str) -> String {
        match &self.operation {
            Operation::Apply => format!("up {cluster}"),
            Operation::Restart { .. } => format!("restart {cluster}"),
            Operation::Replace(node) => format!("replace {node} {cluster}"),
            Operation::Recover => format!("recover {cluster}"),
            Operation::Restore(snapshot) => {
                format!("restore {} {cluster}", quote(&snapshot.file.path.to_string_lossy()))
            }
            Operation::Defragment(Defragment::KeepHistory) => format!("defrag {cluster}"),
            Operation::Defragment(Defragment::Compact) => format!("defrag {cluster} --compact"),
            Operation::EnableTls => format!("enable-tls {cluster}"),
            Operation::Reset { remove_packages: false } => format!("reset {cluster}"),
            Operation::Reset { remove_packages: true } => format!("reset {cluster} --packages"),
        }
    }

    fn consent_flags(&self) -> Vec<String> {
        let Consents { move_aside, remove, adopt, kept, gone, accept_older_file, .. } =
            &self.consents;
        let (flag, values) = match self.operation {
            Operation::Apply => ("--remove", remove),
            _ => ("--gone", gone),
        };

        let mut flags: Vec<_> =
            values.iter().map(|value| format!("{flag} {}", quote(value))).collect();
        flags.extend(move_aside.iter().map(|node| format!("--move-aside {node}")));
        flags.extend(adopt.map(|id| format!("--adopt {id}{}", kept.flags())));
        if *accept_older_file {
            flags.push("--accept-older-file".to_owned());
        }
        flags
    }
}

impl Operation {
    /// Whether its command has the flags `--move-aside`, `--adopt` and `--accept-older-file`.
    pub fn takes_consents(&self) -> bool {
        matches!(
            self,
            Self::Apply | Self::Replace(_) | Self::Recover | Self::Restore(_) | Self::EnableTls
        )
    }

    /// Whether members get the file's version of etcd. A restore and a move to TLS set all of them
    /// up again.
    pub fn installs_new_version(&self) -> bool {
        matches!(self, Self::Apply | Self::Restore(_) | Self::EnableTls)
    }

    pub fn kind(&self) -> OperationKind {
        match self {
            Self::Apply => OperationKind::Apply,
            Self::Restart { .. } => OperationKind::Restart,
            Self::Replace(_) => OperationKind::Replace,
            Self::Recover => OperationKind::Recover,
            Self::Restore(_) => OperationKind::Restore,
            Self::Defragment(_) => OperationKind::Defragment,
            Self::EnableTls => OperationKind::EnableTls,
            Self::Reset { .. } => OperationKind::Reset,
        }
    }

    pub fn restart_before(&self) -> Option<i64> {
        if let Self::Restart { before_ms } = self { Some(*before_ms) } else { None }
    }

    pub fn replaced(&self) -> Option<&MemberName> {
        if let Self::Replace(name) = self { Some(name) } else { None }
    }

    pub fn snapshot(&self) -> Option<&Snapshot> {
        if let Self::Restore(snapshot) = self { Some(snapshot) } else { None }
    }
}
