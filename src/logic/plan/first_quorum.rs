//! Chooses the members that start first while there is no quorum.
//!
//! Raft keeps every write as long as no member's disk is rolled back. A disk that was restored from
//! a backup can help to elect a leader that lacks the last writes, unless every possible quorum
//! includes the newest data.

use std::cmp::Reverse;

use super::observed::{Data, Node, NodeIndex, Unit};

/// A member that has its data on a node.
#[derive(Clone, Copy)]
pub(super) struct Voter<'a> {
    pub(super) index: NodeIndex,
    pub(super) node: &'a Node,
    pub(super) data: Data,
}

/// Sorts `candidates` so that those that may have the newest writes come first. `chosen` are
/// already part of the quorum, which has `needed` members. An unknown revision may be the highest,
/// so only the highest known one precedes it, and only if that exceeds the revisions of `chosen`.
pub(super) fn sort_newest_first(candidates: &mut [Voter<'_>], chosen: &[Voter<'_>], needed: usize) {
    candidates.sort_by_key(|voter| Reverse(voter.data.revision));
    let covered = chosen.iter().filter_map(|voter| voter.data.revision).max();
    let adds_writes = candidates.first().is_some_and(|voter| voter.data.revision > covered);
    if let Some(rest) = candidates.get_mut(usize::from(adds_writes)..) {
        rest.sort_by_key(|voter| voter.data.revision.is_some());
    }

    // Where revisions cannot be compared, a quorum of members that kept running has every write.
    let is_unknown = chosen.iter().chain(&*candidates).any(|voter| voter.data.revision.is_none());
    let intact = chosen.len() + candidates.iter().filter(|voter| has_kept_running(voter)).count();
    if is_unknown && intact >= needed && chosen.iter().all(has_kept_running) {
        candidates.sort_by_key(|voter| !has_kept_running(voter));
    }
}

/// Whether `needed` of the `active` members could elect a leader without the writes of `member`.
pub(super) fn can_outvote(active: &[Voter<'_>], member: &Voter<'_>, needed: usize) -> bool {
    let older = || active.iter().filter(|voter| may_be_older(voter, member));
    older().count() >= needed && !older().all(has_kept_running)
}

/// Whether `voter` may lack writes that `other` has.
pub(super) fn may_be_older(voter: &Voter<'_>, other: &Voter<'_>) -> bool {
    if voter.index == other.index {
        return false;
    }
    match (voter.data.revision, other.data.revision) {
        (Some(revision), Some(other_revision)) => revision < other_revision,
        _ => true,
    }
}

/// Whether etcd is running and has found a quorum since it started. Its disk then cannot have been
/// replaced with an older copy.
fn has_kept_running(voter: &Voter<'_>) -> bool {
    voter.node.unit == Unit::Running
}
