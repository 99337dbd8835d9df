//! What each operation is called in headings and advice.

use super::OperationKind;

impl OperationKind {
    /// The heading above the planned changes.
    pub fn plan_heading(self) -> &'static str {
        match self {
            Self::Restart => "The members restart, one at a time",
            Self::Replace => "The member is replaced, while the others stay up",
            Self::Recover => "The cluster is recovered from its newest data",
            Self::Restore => "The snapshot is restored on all members at once",
            Self::Defragment => "The members are defragmented, one at a time",
            Self::EnableTls => "The cluster moves to TLS, all members at once",
            Self::Apply | Self::Reset | Self::Other => "The cluster changes, one member at a time",
        }
    }

    /// The heading above the changes while they run.
    pub fn progress_heading(self) -> &'static str {
        match self {
            Self::Restart => "Restarting the members",
            Self::Replace => "Replacing a member",
            Self::Recover => "Recovering the cluster",
            Self::Restore => "Restoring the snapshot",
            Self::Defragment => "Defragmenting the members",
            Self::EnableTls => "Moving the cluster to TLS",
            Self::Apply | Self::Reset | Self::Other => "Changing the cluster",
        }
    }

    /// The words before a count of members, as in `restoring 3 members`.
    pub fn verb(self) -> &'static str {
        match self {
            Self::Apply => "applying the cluster file to",
            Self::Restart => "restarting",
            Self::Replace => "replacing one of",
            Self::Recover => "recovering",
            Self::Restore => "restoring a snapshot on",
            Self::Defragment => "defragmenting",
            Self::EnableTls => "enabling TLS on",
            Self::Reset => "resetting",
            Self::Other => "changing",
        }
    }

    /// The subcommand that starts the operation, and continues it after a stop.
    pub fn subcommand(self) -> &'static str {
        match self {
            Self::Apply | Self::Other => "up",
            Self::Restart => "restart",
            Self::Replace => "replace",
            Self::Recover => "recover",
            Self::Restore => "restore",
            Self::Defragment => "defrag",
            Self::EnableTls => "enable-tls",
            Self::Reset => "reset",
        }
    }
}
