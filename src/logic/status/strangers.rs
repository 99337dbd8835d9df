//! Tells the cluster's members from those that serve another cluster.

use super::{NoAnswer, NoAnswerKind, Status};
use crate::{
    cluster::ClusterId,
    event::{
        observation::{KnownMember, MemberSeen},
        words::list,
    },
    logic::findings::{Diagnosis, Fix, Key, found, values},
};

impl Status {
    /// Turns the responses of members of another cluster into errors. The cluster is the `locked` one
    /// if that serves, and otherwise the majority's.
    pub(crate) fn exclude_strangers(&mut self, locked: Option<ClusterId>) {
        let all = || self.members.iter().filter_map(|member| member.response.as_ref().ok());
        let support = |seen: &&MemberSeen| {
            let same = all().filter(|other| other.cluster == seen.cluster);
            let followers = same.clone().filter(|other| other.reads && other.leader == seen.leader);
            let is_locked = seen.reads && Some(seen.cluster) == locked;
            (is_locked, same.count(), seen.reads, followers.count(), seen.knows.len())
        };
        let Some(ours) = all().max_by_key(support).cloned() else { return };
        for member in &mut self.members {
            let Ok(seen) = &member.response else { continue };
            // During an election the leaders differ too, but all members know each other.
            let knows_leader = seen.knows.iter().any(|known| Some(known.id) == ours.leader);
            let shares_member =
                |known: &KnownMember| ours.knows.iter().any(|our| our.peer_urls == known.peer_urls);
            let is_former =
                seen.reads && Some(ours.cluster) == locked && seen.knows.iter().any(shares_member);
            if seen.cluster != ours.cluster && is_former {
                let message = format!("it still serves the former cluster, {}", seen.cluster);
                member.response = Err(NoAnswer::new(NoAnswerKind::FormerCluster, message));
            } else if seen.cluster != ours.cluster {
                let message = format!("it belongs to another cluster, {}", seen.cluster);
                member.response = Err(NoAnswer::new(NoAnswerKind::Stranger, message));
            } else if seen.reads && ours.reads && seen.leader != ours.leader && !knows_leader {
                let message = "it has split off, and has its own leader";
                member.response = Err(NoAnswer::new(NoAnswerKind::Stranger, message));
            }
        }
    }

    /// Reports the members that still serve the cluster that a recovery has replaced.
    pub(super) fn former_cluster(&self) -> Option<Diagnosis> {
        let former = self.members.iter().filter(|m| m.fails_with(NoAnswerKind::FormerCluster));
        let nodes: Vec<_> = former.filter_map(|member| member.name.parse().ok()).collect();
        let finding = found(Key::MISSED_RESTORE_SERVING, None, values!(nodes = list(&nodes)));
        (!nodes.is_empty()).then(|| finding.with_fix(Fix::MoveAside { nodes }))
    }
}
