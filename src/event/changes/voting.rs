//! Counts the voters, and follows them through a restart. The program's view of a run shares this.

use super::{REPLACE_DATA_TASK, START_TASK, Voter, VoterStatus};
use crate::{
    cluster::{MemberName, quorum},
    event::{Step, TaskId},
};

pub(crate) fn is_up(voters: &[Voter], voter: &Voter) -> bool {
    voter.status == VoterStatus::Serving
        || (voter.status == VoterStatus::Waiting && serving(voters) == 0)
}

pub(crate) fn has_quorum(voters: &[Voter]) -> bool {
    serving(voters) >= quorum(voters.len())
}

pub(crate) fn describe_count(voters: &[Voter]) -> String {
    let up = voters.iter().filter(|voter| is_up(voters, voter)).count();
    format!("{up} of {} up, {} needed", voters.len(), quorum(voters.len()))
}

pub(crate) fn start_task(voters: &mut [Voter], node: &MemberName, task: &TaskId) {
    let starts = task.step == Step::Start && task.name == START_TASK;
    let stops = task.step == Step::Configure && task.name == REPLACE_DATA_TASK;
    if !starts && !stops {
        return;
    }

    if let Some(voter) = voters.iter_mut().find(|voter| voter.name == *node) {
        voter.status = match voter.status {
            _ if stops => VoterStatus::Down,
            VoterStatus::Down | VoterStatus::Starting => VoterStatus::Starting,
            _ => VoterStatus::Restarting,
        };
    }
}

/// The step ends only once the member has found a quorum, which ends the wait of all others.
pub(crate) fn finish_start(voters: &mut [Voter], node: &MemberName) {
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
