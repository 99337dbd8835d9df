//! How much a run has verified about its cluster.

use crate::event::RunState;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VerificationLevel {
    /// All members agree, and a value written through one was read back through another.
    Healthy,
    /// All members agree; nothing was written.
    Consistent,
    /// A member did not answer as expected, or there is no leader.
    Unverified,
}

pub(crate) fn verification_level(run: &RunState) -> VerificationLevel {
    let cluster_id = run.started.as_ref().map(|started| started.cluster_id);
    let all_agree = run.nodes.iter().all(|node| {
        node.member.as_ref().is_some_and(|member| {
            Some(member.cluster) == cluster_id && member.id == node.plan.id && member.reads
        })
    });
    if !all_agree || run.nodes.is_empty() || run.leader().is_none() {
        return VerificationLevel::Unverified;
    }

    let was_read_back = run.read_by.as_ref().is_some_and(|(_, is_same)| *is_same);
    if run.written_by.is_some() && was_read_back {
        VerificationLevel::Healthy
    } else {
        VerificationLevel::Consistent
    }
}
