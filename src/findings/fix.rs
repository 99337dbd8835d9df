//! What quorate itself can do about a problem.

use serde::{Deserialize, Serialize};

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
    TakeOver { nodes: Vec<MemberName> },
    MoveAside { nodes: Vec<MemberName> },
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
    TakeOver,
    MoveAside,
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
            Self::TakeOver => Fix::TakeOver { nodes },
            Self::MoveAside => Fix::MoveAside { nodes },
        }
    }
}

impl Fix {
    /// Whether it is a run of `up` with the user's consent to replace files or data.
    #[must_use]
    pub fn is_consent(&self) -> bool {
        matches!(self, Self::TakeOver { .. } | Self::MoveAside { .. })
    }

    /// The command line. `FILE` and `NODE` are placeholders for unknown arguments.
    #[must_use]
    pub fn command(&self, cluster: Option<&str>) -> String {
        let cluster = cluster.map(|name| format!(" {name}")).unwrap_or_default();
        match self {
            Self::Up => format!("quorate up{cluster}"),
            Self::Renew => format!("quorate certs renew{cluster}"),
            Self::Recover => format!("quorate recover{cluster}"),
            Self::Restore => format!("quorate restore FILE{cluster}"),
            Self::Compact => format!("quorate defrag{cluster} --compact"),
            Self::TakeOver { nodes } | Self::MoveAside { nodes } => {
                let mut names: Vec<_> = nodes.iter().map(MemberName::as_str).collect();
                names.extend(nodes.is_empty().then_some("NODE"));
                format!("quorate up{cluster} --move-aside {}", names.join(" --move-aside "))
            }
        }
    }
}
