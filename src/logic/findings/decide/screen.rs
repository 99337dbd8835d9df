//! The rules for the Cluster page, where newer checks replace the findings of the run.

use std::cmp::Ordering;

use super::{Detected, Source};
use crate::{
    cluster::MemberName,
    logic::findings::{FindingId, Fix, Key, Tag},
};

/// What the screen has learned since its findings were made. The default is nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct Screen<'a> {
    /// The sources that have a result.
    pub checked: &'a [Source],
    /// The run has failed, but all members are up now.
    pub has_recovered: bool,
    /// The user's own repair has brought all members back.
    pub is_repaired: bool,
    /// An application has got new files since the last `status`.
    pub has_connected: bool,
    /// If the folder is older than the cluster: its nodes that are no longer members.
    pub departed: Option<&'a [MemberName]>,
}

impl Screen<'_> {
    pub(super) fn is_current(self, finding: &Detected) -> bool {
        let is_outdated = match finding.source {
            Source::Run(_) => {
                self.has_recovered
                    || (self.is_repaired && finding.is(Key::REPAIR_FIRST))
                    || (self.checked.contains(&Source::Status) && finding.has_tag(Tag::Rechecked))
                    || self.has_newer_source(finding)
                    || self.is_due_to_older_folder(finding)
            }
            Source::Status => {
                self.has_newer_source(finding)
                    || (self.has_connected && finding.fixes().contains(&Fix::Connect))
            }
            _ => false,
        };
        !is_outdated
    }

    /// Whether the polls, or the quicker check of the applications, keep this kind of finding current.
    fn has_newer_source(self, finding: &Detected) -> bool {
        let source = match FindingId::parse(finding.id()) {
            Some(
                FindingId::ApplicationLockedOut
                | FindingId::ApplicationOutOfDate
                | FindingId::ClosesWayIn,
            ) => Source::Applications,
            Some(FindingId::DatabaseNearlyFull | FindingId::LinkDown) => Source::Poll,
            _ if finding.is(Key::DATA_DIFFERS_REVISIONS) => Source::Poll,
            _ => return false,
        };
        self.checked.contains(&source)
    }

    /// Whether a check has only found that the folder is out of date, or missed a member that has left.
    fn is_due_to_older_folder(self, finding: &Detected) -> bool {
        self.departed.is_some_and(|departed| {
            finding.is(Key::OLDER_FILE)
                || finding.node.as_ref().is_some_and(|node| departed.contains(node))
        })
    }
}

/// Whether two sources have found the same, and `one` is the finding to show: the more severe, or
/// else that of the earlier source.
pub(super) fn stands_for(one: &Detected, other: &Detected) -> bool {
    let is_preferred =
        one.level().cmp(&other.level()).then(other.source.cmp(&one.source)) == Ordering::Greater;
    let is_same = match (one.source.min(other.source), one.source.max(other.source)) {
        (Source::Applications | Source::Run(_), Source::Status) => one.id() == other.id(),
        (_, Source::Poll | Source::Status | Source::Backups) => one.has_same_headline(other),
        _ => false,
    };
    is_preferred && is_same
}
