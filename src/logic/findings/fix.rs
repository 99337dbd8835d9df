//! What quorate itself can do about a problem.

use serde::{Deserialize, Serialize};

use super::Keep;
use crate::cluster::{ClusterId, MemberName};

/// The source of both the command in a remedy and the button on the screen. Fixes that are equally
/// urgent are tried in this order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, strum::EnumDiscriminants)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[strum_discriminants(
    name(FixKind),
    doc = "A [`Fix`] without its arguments, as the catalog and the menus name it.",
    derive(PartialOrd, Ord, Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum Fix {
    /// End an earlier attempt on these nodes, and set the cluster up.
    StartOver {
        nodes: Vec<MemberName>,
        /// The attempt is known to have no keys.
        is_unused: bool,
    },
    Keep(Keep),
    Adopt {
        cluster: ClusterId,
    },
    AcceptHostKeys,
    EnableTls,
    IssueCertificates,
    /// Fetch the root user's pair from the nodes.
    CopyRootUser,
    Compact,
    TakeOver {
        nodes: Vec<MemberName>,
    },
    NewCa,
    Renew,
    RootUser,
    Up,
    /// Bring a connected application's files up to date.
    Connect,
    Backup,
    Recover,
    Restore,
    MoveAside {
        nodes: Vec<MemberName>,
    },
    Replace {
        node: MemberName,
    },
    /// `file` is quoted for a shell. `gone` has names or IDs, also those that were left out before.
    RestoreWithout {
        file: String,
        gone: Vec<String>,
    },
    RecoverWithout {
        gone: Vec<String>,
    },
    Restart,
    /// `member` is the name or the ID of a member that is not in the cluster file.
    Remove {
        member: String,
    },
    AcceptOlderFile,
    RequestCertificates,
    Reset,
}

impl FixKind {
    /// Takes the arguments from a finding's node and values. `None` if one is missing.
    pub(super) fn resolve(
        self,
        node: Option<&MemberName>,
        values: &[(String, String)],
    ) -> Option<Fix> {
        let value = |name| values.iter().find(|(key, _)| key == name).map(|(_, value)| value);
        // A refusal belongs to the whole cluster, and names its node as the subject.
        let node = node.cloned().or_else(|| value("subject")?.parse().ok());
        let nodes = node.iter().cloned().collect();

        Some(match self {
            Self::Up => Fix::Up,
            Self::Renew => Fix::Renew,
            Self::Recover => Fix::Recover,
            Self::Restore => Fix::Restore,
            Self::Compact => Fix::Compact,
            Self::EnableTls => Fix::EnableTls,
            Self::TakeOver => Fix::TakeOver { nodes },
            Self::MoveAside => Fix::MoveAside { nodes },
            Self::StartOver => Fix::StartOver { nodes, is_unused: false },
            Self::Keep => return None,
            Self::RestoreWithout => {
                Fix::RestoreWithout { file: "FILE".to_owned(), gone: Vec::new() }
            }
            Self::RecoverWithout => Fix::RecoverWithout { gone: Vec::new() },
            Self::Replace => Fix::Replace { node: node? },
            Self::Restart => Fix::Restart,
            Self::Remove => Fix::Remove { member: value("id").or(value("member"))?.clone() },
            Self::Adopt => Fix::Adopt { cluster: value("cluster")?.parse().ok()? },
            Self::AcceptOlderFile => Fix::AcceptOlderFile,
            Self::AcceptHostKeys => Fix::AcceptHostKeys,
            Self::NewCa => Fix::NewCa,
            Self::RootUser => Fix::RootUser,
            Self::CopyRootUser => Fix::CopyRootUser,
            Self::IssueCertificates => Fix::IssueCertificates,
            Self::RequestCertificates => Fix::RequestCertificates,
            Self::Connect => Fix::Connect,
            Self::Backup => Fix::Backup,
            Self::Reset => Fix::Reset,
        })
    }
}

impl Fix {
    /// Whether the fix applies the cluster file, which an outdated folder must not do.
    pub fn needs_current_folder(&self) -> bool {
        !matches!(
            self,
            Self::Connect
                | Self::Backup
                | Self::Compact
                | Self::AcceptHostKeys
                | Self::CopyRootUser
        )
    }

    pub fn kind(&self) -> FixKind {
        self.into()
    }

    /// Whether it is a run of `up` with the user's consent to replace files or data.
    pub fn is_consent(&self) -> bool {
        matches!(self, Self::TakeOver { .. } | Self::MoveAside { .. })
    }

    /// Whether its command needs `--adopt` for a cluster that the folder does not know yet.
    pub(super) fn takes_adopt(&self) -> bool {
        matches!(
            self,
            Self::Up
                | Self::Recover
                | Self::Restore
                | Self::EnableTls
                | Self::TakeOver { .. }
                | Self::MoveAside { .. }
                | Self::RestoreWithout { .. }
                | Self::RecoverWithout { .. }
                | Self::Remove { .. }
                | Self::AcceptOlderFile
        )
    }

    /// The members that the fix does without.
    pub fn gone(&self) -> &[String] {
        match self {
            Self::RestoreWithout { gone, .. } | Self::RecoverWithout { gone } => gone,
            _ => &[],
        }
    }

    /// The command line. `cluster` is quoted for a shell. Words in capitals are placeholders for unknown
    /// arguments.
    pub fn command(&self, cluster: &str) -> String {
        match self {
            Self::Up => format!("quorate up {cluster}"),
            Self::Renew => format!("quorate certs renew {cluster}"),
            Self::Recover => format!("quorate recover {cluster}"),
            Self::Restore => format!("quorate restore FILE {cluster}"),
            Self::RestoreWithout { file, gone } => {
                format!("quorate restore {file} {cluster}{}", repeat_flag("--gone", gone))
            }
            Self::RecoverWithout { gone } => {
                format!("quorate recover {cluster}{}", repeat_flag("--gone", gone))
            }
            Self::EnableTls => format!("quorate enable-tls {cluster}"),
            Self::Compact => format!("quorate defrag {cluster} --compact"),
            Self::Replace { node } => format!("quorate replace {node} {cluster}"),
            Self::Restart => format!("quorate restart {cluster}"),
            Self::Remove { member } => format!("quorate up {cluster} --remove {member}"),
            Self::Adopt { cluster: id } => format!("quorate up {cluster} --adopt {id}"),
            Self::AcceptOlderFile => format!("quorate up {cluster} --accept-older-file"),
            Self::AcceptHostKeys => format!("quorate check {cluster} --accept-new-host-keys"),
            Self::NewCa => format!("quorate certs renew {cluster} --new-ca"),
            Self::RootUser => format!("quorate certs issue {cluster} --root-user"),
            Self::CopyRootUser => format!("quorate check {cluster} --copy-keys"),
            Self::IssueCertificates => format!("quorate certs issue {cluster} --into FOLDER"),
            Self::RequestCertificates => format!("quorate certs request {cluster}"),
            Self::Connect => format!("quorate connect KIND {cluster}"),
            Self::Backup => format!("quorate backup {cluster}"),
            Self::Reset => format!("quorate reset {cluster}"),
            Self::Keep(keep) => {
                let verb = if keep.needs_tls { Self::EnableTls } else { Self::Up };
                format!("{} --adopt {}{}", verb.command(cluster), keep.cluster, keep.flags())
            }
            Self::TakeOver { nodes }
            | Self::MoveAside { nodes }
            | Self::StartOver { nodes, .. } => {
                format!("quorate up {cluster}{}", repeat_flag("--move-aside", nodes))
            }
        }
    }

    /// The command line, if the fix is a consent that has to be added to the run's own `command`.
    pub(super) fn added_to(&self, command: &str) -> Option<String> {
        let (Self::TakeOver { nodes } | Self::MoveAside { nodes }) = self else { return None };
        Some(format!("{command}{}", repeat_flag("--move-aside", nodes)))
    }
}

pub(super) fn repeat_flag(flag: &str, nodes: &[impl ToString]) -> String {
    let mut names: Vec<_> = nodes.iter().map(ToString::to_string).collect();
    if names.is_empty() {
        names.push("NODE".to_owned());
    }
    format!(" {flag} {}", names.join(&format!(" {flag} ")))
}
