//! Members that have applied the same Raft entries need the same revision.
//!
//! etcd does not read its revision and its index at one moment, so under writes a single answer is
//! only a hint. The proof takes two more polls.

use itertools::Itertools;

use super::Status;
use crate::logic::{
    findings::{Diagnosis, Key, values, warning},
    steps::verify::stall::Position,
    survey::MemberAnswer,
};

impl Status {
    /// Whether a member seems to have revisions that its lead in the Raft log cannot explain.
    pub(crate) fn revisions_seem_to_differ(&self) -> bool {
        // The applied index can lag behind the revision, but the committed one cannot.
        let committed = |seen: &MemberAnswer| {
            Some(Position { index: seen.raft_index?, revision: seen.revision? })
        };
        let is_ahead = |one: Position| {
            self.serving().filter_map(Position::of).any(|other| one.is_ahead_of(other))
        };
        // With an alarm, `/health` skips the linearizable read on which the proof rests.
        !self.has_alarm() && self.serving().filter_map(committed).any(is_ahead)
    }

    /// Marks the members that provably lack revisions. A member that serves a linearizable read in the
    /// `second` poll has applied all that any member had in this one, so the `third` has to show it.
    pub(crate) fn confirm_revisions(&mut self, second: &Self, third: &Self) {
        let Some(highest) = self.serving().filter_map(|seen| seen.revision).max() else { return };
        let answers = self.members.iter_mut().filter_map(|member| member.response.as_mut().ok());
        for seen in answers.filter(|seen| seen.serves_reads) {
            let again = |poll: &Self| poll.serving().find(|again| again.id == seen.id)?.revision;
            let reached = again(second).and(again(third));
            let missing = reached.map(|revision| highest.saturating_sub(revision));
            seen.missing_revisions = missing.filter(|count| *count > 0);
        }
    }

    /// Blames no member, because the one with the most revisions may just as well be the wrong one.
    pub(super) fn revision_finding(&self) -> Option<Diagnosis> {
        self.serving().find(|seen| seen.missing_revisions.is_some())?;
        let describe = |seen: &MemberAnswer| Some(format!("{} at {}", seen.node, seen.revision?));
        let revisions = self.serving().filter_map(describe).join(", ");
        Some(warning(Key::DATA_DIFFERS_REVISIONS, None, values!(revisions = revisions)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::status::tests::status;

    /// Each member's committed index, applied index and revision.
    fn at(positions: [(u64, u64, u64); 3]) -> Status {
        let mut status = status(&[Ok(true), Ok(true), Ok(true)]);
        for (member, (committed, applied, revision)) in status.members.iter_mut().zip(positions) {
            let seen = member.response.as_mut().unwrap();
            seen.raft_index = Some(committed);
            seen.applied_index = Some(applied);
            seen.revision = Some(revision);
        }
        status
    }

    #[test]
    fn different_revisions_at_one_index_are_a_warning() {
        let poll = at([(9, 9, 12), (9, 9, 12), (9, 9, 13)]);
        assert!(poll.revisions_seem_to_differ());

        let mut status = poll.clone();
        status.confirm_revisions(&poll, &poll);
        let [finding] = &status.findings()[..] else { panic!("one finding") };
        assert!(finding.finding().headline.ends_with(": n1 at 12, n2 at 12, n3 at 13."));
        assert!(!finding.is_note() && !finding.is_blocker());
    }

    #[test]
    fn a_member_that_lags_costs_no_second_poll() {
        assert!(!at([(90, 90, 50), (80, 70, 30), (95, 85, 55)]).revisions_seem_to_differ());
    }

    #[test]
    fn a_revision_that_was_read_too_early_is_no_warning() {
        let first = at([(90, 90, 50), (90, 90, 48), (90, 90, 50)]);
        assert!(first.revisions_seem_to_differ());

        let mut without_quorum = first.clone();
        without_quorum.members[1].response.as_mut().unwrap().serves_reads = false;
        for (second, third) in [(&first, &at([(90, 90, 50); 3])), (&without_quorum, &first)] {
            let mut status = first.clone();
            status.confirm_revisions(second, third);
            assert_eq!(status.findings(), []);
        }
    }
}
