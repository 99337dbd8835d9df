//! What quorate itself can do about a problem.

use serde::{Deserialize, Serialize};

use super::Keep;
use crate::cluster::{ClusterId, MemberName};

/// The source of both the command in a remedy and the button on the screen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Fix {
    Up,
    Renew,
    Recover,
    Restore,
    Compact,
    EnableTls,
    TakeOver {
        nodes: Vec<MemberName>,
    },
    MoveAside {
        nodes: Vec<MemberName>,
    },
    /// End an earlier attempt on these nodes, and set the cluster up.
    StartOver {
        nodes: Vec<MemberName>,
        /// The attempt is known to have no keys.
        is_unused: bool,
    },
    Keep(Keep),
    /// `file` is quoted for a shell. `gone` has names or IDs, also those that were left out before.
    RestoreWithout {
        file: String,
        gone: Vec<String>,
    },
    RecoverWithout {
        gone: Vec<String>,
    },
    Replace {
        node: MemberName,
    },
    Restart,
    /// `member` is the name or the ID of a member that is not in the cluster file.
    Remove {
        member: String,
    },
    Adopt {
        cluster: ClusterId,
    },
    AcceptOlderFile,
    AcceptHostKeys,
    NewCa,
    RootUser,
    /// Fetch the root user's pair from the nodes.
    CopyRootUser,
    IssueCertificates,
    RequestCertificates,
    /// Bring a connected application's files up to date.
    Connect,
    Backup,
    Reset,
}

/// A [`Fix`] without its arguments, as the catalog and the menus name it. The order is the one in
/// which to try fixes that are equally urgent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FixKind {
    StartOver,
    Keep,
    Adopt,
    AcceptHostKeys,
    EnableTls,
    IssueCertificates,
    CopyRootUser,
    Compact,
    TakeOver,
    NewCa,
    Renew,
    RootUser,
    Up,
    Connect,
    Backup,
    Recover,
    Restore,
    MoveAside,
    Replace,
    RestoreWithout,
    RecoverWithout,
    Restart,
    Remove,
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
    /// Whether the fix leads to a change of the cluster, which an outdated folder must not make.
    pub fn needs_current_folder(&self) -> bool {
        !matches!(self, Self::Connect | Self::Backup | Self::AcceptHostKeys | Self::CopyRootUser)
    }

    pub fn kind(&self) -> FixKind {
        match self {
            Self::Up => FixKind::Up,
            Self::Renew => FixKind::Renew,
            Self::Recover => FixKind::Recover,
            Self::Restore => FixKind::Restore,
            Self::Compact => FixKind::Compact,
            Self::EnableTls => FixKind::EnableTls,
            Self::TakeOver { .. } => FixKind::TakeOver,
            Self::MoveAside { .. } => FixKind::MoveAside,
            Self::StartOver { .. } => FixKind::StartOver,
            Self::Keep(_) => FixKind::Keep,
            Self::RestoreWithout { .. } => FixKind::RestoreWithout,
            Self::RecoverWithout { .. } => FixKind::RecoverWithout,
            Self::Replace { .. } => FixKind::Replace,
            Self::Restart => FixKind::Restart,
            Self::Remove { .. } => FixKind::Remove,
            Self::Adopt { .. } => FixKind::Adopt,
            Self::AcceptOlderFile => FixKind::AcceptOlderFile,
            Self::AcceptHostKeys => FixKind::AcceptHostKeys,
            Self::NewCa => FixKind::NewCa,
            Self::RootUser => FixKind::RootUser,
            Self::CopyRootUser => FixKind::CopyRootUser,
            Self::IssueCertificates => FixKind::IssueCertificates,
            Self::RequestCertificates => FixKind::RequestCertificates,
            Self::Connect => FixKind::Connect,
            Self::Backup => FixKind::Backup,
            Self::Reset => FixKind::Reset,
        }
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
