//! Tells the cluster's members from those that serve another cluster.

use super::{NoAnswer, NoAnswerKind, Status};
use crate::{
    base::words::list,
    cluster::ClusterId,
    logic::{
        findings::{Diagnosis, Fix, Key, found, values},
        survey::{MemberAnswer, observation::KnownMember},
    },
};

impl Status {
    /// Turns the responses of members of another cluster into errors. The cluster is the `locked` one
    /// if that serves, and otherwise the majority's.
    pub(crate) fn exclude_strangers(&mut self, locked: Option<ClusterId>) {
        let Some(ours) = self.representative(locked).cloned() else { return };
        for member in &mut self.members {
            if let Ok(seen) = &member.response
                && let Some(error) = stranger_error(seen, &ours, locked)
            {
                member.response = Err(error);
            }
        }
    }

    /// The answer that stands for the cluster, with which all others are compared.
    fn representative(&self, locked: Option<ClusterId>) -> Option<&MemberAnswer> {
        self.answers().max_by_key(|seen| {
            let peers = || self.answers().filter(|peer| peer.cluster == seen.cluster);
            let followers = peers().filter(|peer| peer.serves_reads && peer.leader == seen.leader);
            let is_locked = seen.serves_reads && Some(seen.cluster) == locked;
            (is_locked, peers().count(), seen.serves_reads, followers.count(), seen.members.len())
        })
    }

    /// Reports the members that still serve the cluster that a recovery has replaced.
    pub(super) fn former_cluster(&self) -> Option<Diagnosis> {
        let former = self.members.iter().filter(|m| m.fails_with(NoAnswerKind::FormerCluster));
        let nodes: Vec<_> = former.filter_map(|member| member.name.parse().ok()).collect();
        let finding = found(Key::MISSED_RESTORE_SERVING, None, values!(nodes = list(&nodes)));
        (!nodes.is_empty()).then(|| finding.with_fix(Fix::MoveAside { nodes }))
    }
}

/// Why the member that answered `seen` is not part of the cluster of `ours`; `None` if it is.
fn stranger_error(
    seen: &MemberAnswer,
    ours: &MemberAnswer,
    locked: Option<ClusterId>,
) -> Option<NoAnswer> {
    if seen.cluster == ours.cluster {
        // During an election the leaders differ too, but all members know each other.
        let knows_leader = seen.members.iter().any(|entry| Some(entry.id) == ours.leader);
        let has_split =
            seen.serves_reads && ours.serves_reads && seen.leader != ours.leader && !knows_leader;
        let message = "it has split off, and has its own leader";
        return has_split.then(|| NoAnswer::new(NoAnswerKind::Stranger, message));
    }

    let is_shared =
        |entry: &KnownMember| ours.members.iter().any(|our| our.peer_urls == entry.peer_urls);
    if seen.serves_reads && Some(ours.cluster) == locked && seen.members.iter().any(is_shared) {
        let message = format!("it still serves the former cluster, {}", seen.cluster);
        Some(NoAnswer::new(NoAnswerKind::FormerCluster, message))
    } else {
        let message = format!("it belongs to another cluster, {}", seen.cluster);
        Some(NoAnswer::new(NoAnswerKind::Stranger, message))
    }
}
