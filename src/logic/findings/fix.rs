//! What quorate itself can do about a problem.

use serde::{Deserialize, Serialize};

use super::Keep;
use crate::cluster::MemberName;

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
}

/// A [`Fix`] as the catalog names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum FixKind {
    Up,
    Renew,
    Recover,
    Restore,
    Compact,
    EnableTls,
    TakeOver,
    MoveAside,
    StartOver,
    RestoreWithout,
    RecoverWithout,
}

impl FixKind {
    pub(super) fn for_node(self, node: Option<&MemberName>) -> Fix {
        let nodes = node.into_iter().cloned().collect();
        match self {
            Self::Up => Fix::Up,
            Self::Renew => Fix::Renew,
            Self::Recover => Fix::Recover,
            Self::Restore => Fix::Restore,
            Self::Compact => Fix::Compact,
            Self::EnableTls => Fix::EnableTls,
            Self::TakeOver => Fix::TakeOver { nodes },
            Self::MoveAside => Fix::MoveAside { nodes },
            Self::StartOver => Fix::StartOver { nodes, is_unused: false },
            Self::RestoreWithout => {
                Fix::RestoreWithout { file: "FILE".to_owned(), gone: Vec::new() }
            }
            Self::RecoverWithout => Fix::RecoverWithout { gone: Vec::new() },
        }
    }
}

impl Fix {
    /// Whether it is a run of `up` with the user's consent to replace files or data.
    pub fn is_consent(&self) -> bool {
        matches!(self, Self::TakeOver { .. } | Self::MoveAside { .. })
    }

    /// Whether its command needs `--adopt` for a cluster that the folder does not know yet.
    pub(super) fn takes_adopt(&self) -> bool {
        !matches!(self, Self::Renew | Self::Compact | Self::StartOver { .. } | Self::Keep(_))
    }

    /// The members that the fix does without.
    pub fn gone(&self) -> &[String] {
        match self {
            Self::RestoreWithout { gone, .. } | Self::RecoverWithout { gone } => gone,
            _ => &[],
        }
    }

    /// The command line. `cluster` is quoted for a shell. `FILE` and `NODE` are placeholders for unknown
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
    names.extend(nodes.is_empty().then(|| "NODE".to_owned()));
    format!(" {flag} {}", names.join(&format!(" {flag} ")))
}
