//! What quorate has noticed about a member, beside the errors that etcd reports.

use strum::VariantArray;

use crate::event::observation::MemberSeen;

/// [`MemberSeen`] is frozen, so a marker travels as one of its `errors`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub enum Marker {
    /// etcd's authentication denies the member's certificate access to the test key.
    AuthEnabled,
    /// Only `etcdctl` works. That is healthy, but rules out a drill.
    NoGateway,
    /// The cluster does not trust the new CA yet, so the node's own certificate was used.
    OldCa,
    LogBehindDatabase,
    WritesTimeOut,
}

impl Marker {
    /// The text in run logs and in `--json`, which must never change.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::AuthEnabled => "authentication is enabled",
            Self::NoGateway => "the JSON gateway is not available",
            Self::OldCa => "the cluster still uses another CA",
            Self::LogBehindDatabase => "the Raft log is behind the database",
            Self::WritesTimeOut => "writes time out",
        }
    }

    /// `None` for an error or an alarm from etcd.
    pub fn parse(error: &str) -> Option<Self> {
        Self::VARIANTS.iter().copied().find(|marker| marker.as_str() == error)
    }

    pub fn is_on(self, member: &MemberSeen) -> bool {
        member.errors.iter().any(|error| error == self.as_str())
    }

    pub fn add_to(self, member: &mut MemberSeen) {
        member.errors.push(self.as_str().to_owned());
    }
}
