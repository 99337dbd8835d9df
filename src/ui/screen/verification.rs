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
    let cluster = run.started.as_ref().map(|s| s.cluster_id);
    let same = run.nodes.iter().all(|n| {
        n.member
            .as_ref()
            .is_some_and(|m| Some(m.cluster) == cluster && m.id == n.plan.id && m.reads)
    });
    let read_back = run.read_by.as_ref().is_some_and(|(_, same)| *same);
    match same && !run.nodes.is_empty() && run.leader().is_some() {
        true if read_back && run.written_by.is_some() => VerificationLevel::Healthy,
        true => VerificationLevel::Consistent,
        false => VerificationLevel::Unverified,
    }
}
