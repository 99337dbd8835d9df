//! A member that serves reads, but completes no write.
//!
//! A linearizable read adds nothing to the Raft log, so it does not prove that writes work. Listing
//! the alarms does, without changing any data: it is logged, synced, committed and applied like a
//! write. `etcdctl endpoint health` makes the same request.

use crate::{
    base::words::list,
    logic::{
        findings::{Diagnosis, Key, found, values},
        survey::{MemberAnswer, member_answer::Stall},
    },
};

/// A member's Raft log index and store revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    pub index: u64,
    pub revision: u64,
}

impl Position {
    /// Before etcd 3.4, the last entry stands for the last applied one.
    pub fn of(answer: &MemberAnswer) -> Option<Self> {
        Some(Self {
            index: answer.applied_index.or(answer.raft_index)?,
            revision: answer.revision?,
        })
    }

    /// Whether this member has revisions that `other` cannot reach by applying the entries between
    /// them. Members are asked at different times, but an entry adds at most one revision.
    pub fn is_ahead_of(self, other: Self) -> bool {
        self.revision.saturating_sub(other.revision) > self.index.saturating_sub(other.index)
    }
}

/// Finds the cause of two requests that timed out, from the member's position before each.
pub fn explain(first: Option<Position>, second: Option<Position>) -> Stall {
    let (Some(first), Some(second)) = (first, second) else { return Stall::Unexplained };

    // Each revision takes an entry, so a log that is shorter did not produce this database.
    let has_skipped = second.index > first.index
        && second.revision == first.revision
        && second.revision > second.index;
    if has_skipped { Stall::LogBehindDatabase } else { Stall::Unexplained }
}

/// The finding for the members that are stalled, among all `members` that have answered.
pub fn finding(members: &[&MemberAnswer]) -> Option<Diagnosis> {
    let stalled: Vec<_> = members.iter().filter(|seen| seen.stall.is_some()).collect();
    let names: Vec<_> = stalled.iter().map(|seen| &seen.node).collect();
    let is_behind = stalled.iter().any(|seen| seen.stall == Some(Stall::LogBehindDatabase));
    let key = if is_behind { Key::LOG_BEHIND_DATABASE } else { Key::WRITES_TIME_OUT };
    (!names.is_empty()).then(|| found(key, None, values!(nodes = list(&names))))
}

/// Whether blocked peer connections would explain why `member` fails a read or a write.
pub fn may_be_cut_off(member: &MemberAnswer) -> bool {
    (!member.serves_reads && !member.is_learner()) || member.stall == Some(Stall::Unexplained)
}

/// Whether no member that serves reads completes a write.
pub fn blocks_all_writes<'a>(members: impl Iterator<Item = &'a MemberAnswer>) -> bool {
    let mut serving = members.filter(|seen| seen.serves_reads).peekable();
    serving.peek().is_some() && serving.all(|seen| seen.stall.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_is_behind_only_if_entries_pass_without_effect_and_it_is_too_short() {
        let at = |(index, revision)| Some(Position { index, revision });
        for (first, second, expected) in [
            ((8, 320), (11, 320), Stall::LogBehindDatabase),
            // A restored cluster has a short log too. Here, its disks hang.
            ((8, 320), (8, 320), Stall::Unexplained),
            ((8, 320), (11, 321), Stall::Unexplained),
            ((400, 320), (403, 320), Stall::Unexplained),
        ] {
            assert_eq!(explain(at(first), at(second)), expected, "{first:?} {second:?}");
        }
        assert_eq!(explain(None, at((11, 320))), Stall::Unexplained);
    }
}
