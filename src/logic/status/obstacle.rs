//! Where the fault is, if the members' answers do not show the cluster's state.

use super::{MemberStatus, NoAnswerKind, Reach, Status};

/// Why a member could not be asked. What is nearest to the user comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Obstacle {
    UnusableCertificate,
    OtherCertificates,
    NoPassword,
    NoLogin,
    NoMetrics,
    NoRoute,
    /// The fault is on the way, unless the machines are off.
    Network,
    /// Without a key, a member is known only by its ID in `cluster.lock`.
    OtherMembers,
    /// The fault is on the node: a connection opens, but brings no status.
    Node,
}

impl Obstacle {
    fn of(member: &MemberStatus) -> Option<Self> {
        Some(match member.response.as_ref().err()?.kind {
            NoAnswerKind::LocalCertificate => Self::UnusableCertificate,
            NoAnswerKind::CertificateMismatch => Self::OtherCertificates,
            NoAnswerKind::NeedsPassword => Self::NoPassword,
            NoAnswerKind::NeedsLogin => Self::NoLogin,
            NoAnswerKind::NoMetrics => Self::NoMetrics,
            NoAnswerKind::Stranger => Self::OtherMembers,
            NoAnswerKind::NoRoute => Self::NoRoute,
            _ if member.reach == Reach::Unreachable => Self::Network,
            _ => Self::Node,
        })
    }

    /// The obstacle, and what it means.
    pub(super) fn sentences(self) -> [&'static str; 2] {
        const MAY_BE_UP: &str = "The cluster may well be up.";
        match self {
            Self::UnusableCertificate => {
                ["The certificate on this computer cannot be used.", MAY_BE_UP]
            }
            Self::OtherCertificates => {
                ["The certificates on this computer do not fit the members.", MAY_BE_UP]
            }
            Self::NoPassword => ["etcd answers, but its status needs a user and password.", ""],
            Self::NoLogin => [
                "etcd answers, but its status needs an SSH login.",
                "`quorate check` asks for one.",
            ],
            Self::NoMetrics => [
                "etcd is running, but its metrics port cannot be reached.",
                "Apply listen-metrics-urls, or admit this computer to that port.",
            ],
            Self::OtherMembers => [
                "The members do not form the cluster in this folder's cluster.lock.",
                "After a restore, get the newer folder.",
            ],
            Self::NoRoute => ["This computer has no route to the members.", MAY_BE_UP],
            Self::Network => [
                "No member can be reached from this computer.",
                "The network is in the way, or the machines are off.",
            ],
            Self::Node => ["No member answers.", ""],
        }
    }
}

impl Status {
    /// `None` if all members have answered.
    pub fn obstacle(&self) -> Option<Obstacle> {
        self.members.iter().filter_map(Obstacle::of).min()
    }
}
