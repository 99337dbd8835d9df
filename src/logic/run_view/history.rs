//! How the cluster's state has changed during a run. A log has every change, so a replay has the
//! same history as the live screen.

use std::collections::{BTreeMap, VecDeque};

use super::cluster::{ClusterHealth, ClusterState, MemberState};

/// The length of the history. Beyond it, the oldest moment is dropped.
pub const MAX_MOMENTS: usize = 100;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// Oldest first.
    moments: VecDeque<Moment>,
}

/// The cluster from `ms` on, until the next moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moment {
    pub ms: u64,
    pub members: Vec<(String, MemberState)>,
    pub leader: Option<String>,
    /// The leader's Raft term at `ms`.
    pub term: Option<u64>,
    pub health: ClusterHealth,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transition<'a> {
    Member(&'a str, MemberState),
    Leader(&'a str),
    Health(ClusterHealth),
}

impl History {
    /// Adds a moment if the cluster has changed. The history begins once a member has run.
    pub(super) fn observe(&mut self, ms: u64, cluster: ClusterState) {
        let leader = cluster.leader().and_then(|index| cluster.members.get(index));
        let leader = leader.map(|member| member.name.clone());
        let members: Vec<_> = cluster.members.into_iter().map(|m| (m.name, m.state)).collect();
        let is_new = match self.moments.back() {
            Some(last) => {
                (&last.members, &last.leader, last.health) != (&members, &leader, cluster.health)
            }
            None => members
                .iter()
                .any(|(_, state)| !matches!(state, MemberState::Unknown | MemberState::NotStarted)),
        };
        if is_new {
            if self.moments.len() == MAX_MOMENTS {
                self.moments.pop_front();
            }
            self.moments.push_back(Moment {
                ms,
                members,
                leader,
                term: cluster.term,
                health: cluster.health,
            });
        }
    }

    pub fn moments(&self) -> &VecDeque<Moment> {
        &self.moments
    }

    /// What has changed, oldest first. A value that was unknown for a while has not changed.
    pub fn transitions(&self) -> Vec<(u64, Transition<'_>)> {
        let mut states = BTreeMap::new();
        let mut leader = None;
        let mut health = None;
        let mut transitions = Vec::new();
        for moment in &self.moments {
            let mut add = |transition| transitions.push((moment.ms, transition));
            for (name, seen) in &moment.members {
                let state = match seen {
                    MemberState::Unknown | MemberState::NotStarted => continue,
                    MemberState::Outside if !states.contains_key(name) => continue,
                    // A unit that keeps restarting alternates between `NoAnswer` and `Down`, which
                    // is not worth a transition.
                    MemberState::NoAnswer => MemberState::Down,
                    state => *state,
                };
                if states.insert(name, state) != Some(state) {
                    add(Transition::Member(name, *seen));
                    // Forget a leader that is no longer up. If it leads again later, it has won
                    // another election, which is a new transition.
                    leader.take_if(|leader| *leader == name && state != MemberState::Up);
                }
            }
            if let Some(name) = &moment.leader
                && leader.replace(name) != Some(name)
            {
                add(Transition::Leader(name));
            }
            let is_known = moment.health != ClusterHealth::Unknown;
            if is_known && health.replace(moment.health) != Some(moment.health) {
                add(Transition::Health(moment.health));
            }
        }
        transitions
    }
}
