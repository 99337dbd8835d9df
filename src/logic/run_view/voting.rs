//! Counts the voters, and follows them through a restart.

use crate::{
    cluster::{MemberName, quorum},
    logic::{
        record::change::{Voter, VoterStatus},
        script::Transition,
    },
};

pub(super) fn is_up(voters: &[Voter], voter: &Voter) -> bool {
    voter.status == VoterStatus::Serving
        || (voter.status == VoterStatus::Waiting && serving(voters) == 0)
}

pub(super) fn has_quorum(voters: &[Voter]) -> bool {
    serving(voters) >= quorum(voters.len())
}

pub(super) fn describe_count(voters: &[Voter]) -> String {
    let up = voters.iter().filter(|voter| is_up(voters, voter)).count();
    format!("{up} of {} up, {} needed", voters.len(), quorum(voters.len()))
}

pub(super) fn apply_transition(voters: &mut [Voter], node: &MemberName, transition: Transition) {
    if let Some(voter) = voters.iter_mut().find(|voter| voter.name == *node) {
        voter.status = match (transition, voter.status) {
            (Transition::Stopping | Transition::Retired, _) => VoterStatus::Down,
            (Transition::Starting, VoterStatus::Down | VoterStatus::Starting) => {
                VoterStatus::Starting
            }
            (Transition::Starting, _) => VoterStatus::Restarting,
        };
    }
}

/// The step ends only once the member has found a quorum, which ends the wait of all others.
pub(super) fn finish_start(voters: &mut [Voter], node: &MemberName) {
    let is_starting =
        |voter: &Voter| matches!(voter.status, VoterStatus::Starting | VoterStatus::Restarting);
    if !voters.iter().any(|voter| voter.name == *node && is_starting(voter)) {
        return;
    }

    let was_down = serving(voters) == 0;
    for voter in voters {
        if voter.name == *node || (was_down && voter.status == VoterStatus::Waiting) {
            voter.status = VoterStatus::Serving;
        }
    }
}

fn serving(voters: &[Voter]) -> usize {
    voters.iter().filter(|voter| voter.status == VoterStatus::Serving).count()
}
